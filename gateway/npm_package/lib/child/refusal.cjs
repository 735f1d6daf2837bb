// Says why the child refuses to start, in the words of a Node.js application.
//
// The program names a setting by its key in a file, such as `cluster_listen`. The user has typed a variable, an option in the
// code, or a key in the file of GOSSAMER_CONFIG.
'use strict';
const { optionsIn, socketIoOptions } = require('./ignored_options.cjs');

/** The program's own messages begin with this, and the lines of its log do not. */
const prefix = 'gossamer: ';
/** Matches a quoted value, or else a setting's key that is not part of a path. The only key without an underscore comes first. */
const keyPattern = /(?<!\w)'[^']*'|"[^"]*"|^redis(?=:| =)|(?<![^\s(])[a-z]+(?:_[a-z\d]+)+(?=[,:;.)]?(?:\s|$))/g;

/** @type {(key: string) => string | undefined} the name in the application's code of a setting that the child gets as a flag */
const optionOf = (key) => (key === 'redis_key' ? 'redisKey' : socketIoOptions[key]);

/**
 * @param {string} text the program's message
 * @param {string[]} flags those of the child
 * @param {NodeJS.ProcessEnv} environment
 */
function inUsersWords(text, flags, environment) {
  const file = environment.GOSSAMER_CONFIG?.trim();
  if (file && text.startsWith(`${file}:`)) return `GOSSAMER_CONFIG: ${text}`;
  const keysInFile = file ? optionsIn(file) : [];
  /** @param {string} key */
  const nameOf = (key) => {
    const variable = `GOSSAMER_${key.toUpperCase()}`;
    const option = flags.some((flag) => flag.startsWith(`--${key.replaceAll('_', '-')}=`)) && optionOf(key);
    if (option) return `the option ${option}`;
    return keysInFile.includes(key) && environment[variable] === undefined ? `${key} in ${file}` : variable;
  };
  // A wrong value is reported as `PLACE: key = 'value'`, where the place is a variable or a flag. A secret has no value.
  const [, place, key, rest] = /^(GOSSAMER_\w+|--[\w-]+): ([a-z\d_]+)((?: =|:) .*)$/.exec(text) ?? [];
  if (place) return (place.startsWith('--') ? nameOf(key) : place) + rest;
  return text.replace(keyPattern, (word) => (/^['"]/.test(word) ? word : nameOf(word)));
}

/** @type {(line: string) => string | undefined} returns nothing for a line of the log */
const messageIn = (line) => (line.startsWith(prefix) ? line.slice(prefix.length) : undefined);

module.exports = { inUsersWords, messageIn };
