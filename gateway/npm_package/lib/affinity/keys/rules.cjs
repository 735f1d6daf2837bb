// Reads and checks the rules of affinity, and turns their results into keys. index.d.cts describes the rules.
'use strict';
const { createRequire } = require('node:module');
const path = require('node:path');
const { within } = require('./waits.cjs');
const { lookupResults } = require('../../child/messages.cjs');
const { warnOnce, withCode } = require('../../base/warnings.cjs');
const { ruleMs } = require('../../base/timeouts.cjs');

/** @typedef {import('../../../index.d.cts').AffinityRules<any>} Rules */

const keyLengthMax = 256;
const repeatsMax = 8;

/** @type {(min: number) => (value: any) => boolean} */
const isIntegerFrom = (min) => (value) => Number.isInteger(value) && value >= min && value < 2 ** 31;
/** @type {[(value: any) => boolean, string]} */
const functionCheck = [(value) => typeof value === 'function', 'a function'];
/** @type {[(value: any) => boolean, string]} */
const booleanCheck = [(value) => typeof value === 'boolean', 'true or false'];
/** @type {Record<string, [(value: any) => boolean, string]>} */
const memberChecks = {
  request: functionCheck,
  connect: functionCheck,
  event: functionCheck,
  sent: functionCheck,
  response: functionCheck,
  has: functionCheck,
  load: functionCheck,
  save: functionCheck,
  restore: functionCheck,
  repeat: [(names) => Array.isArray(names) && names.length <= repeatsMax && names.every((name) => typeof name === 'string'),
    `a list of up to ${repeatsMax} event names`],
  keepData: booleanCheck,
  numberKeys: booleanCheck,
  drainMs: [isIntegerFrom(0), 'a whole number of milliseconds'],
  keysMax: [isIntegerFrom(1), 'a positive whole number'],
};

const refusalTexts = {
  rule: 'a rule of affinity has failed',
  limit: 'too many keys',
  unavailable: 'the key is unavailable',
};

const refusalCodes = { rule: 'rule_failed', limit: 'keys_max', unavailable: 'key_unavailable' };

/** Why a request, a connect or an event does not reach a holder. Its message is fit for the client. */
class Refusal extends Error {
  /**
   * @param {keyof typeof refusalTexts} reason
   * @param {unknown} [cause]
   */
  constructor(reason, cause) {
    super(refusalTexts[reason], { cause });
    this.reason = reason;
    this.code = refusalCodes[reason];
  }

  /** @param {boolean} isOutnumbered */
  static unavailable(isOutnumbered) {
    const refusal = new Refusal('unavailable');
    if (isOutnumbered) refusal.message += ', because too few hosts are reachable';
    return refusal;
  }

  /** @param {number} result of a lookup that has failed */
  static ofLookup(result) {
    return result === lookupResults.overLimit ? new Refusal('limit') : Refusal.unavailable(result === lookupResults.outnumbered);
  }
}

/** @type {(text: string, origin: string) => unknown} */
function rulesOfText(text, origin) {
  const name = /^query:\s*([^\s,&=]+)$/.exec(text)?.[1];
  // Of a repeated parameter, Socket.IO shows the application the last value.
  if (name) return { request: (/** @type {URL} */ url) => url.searchParams.getAll(name).at(-1) };
  const { resolve } = createRequire(path.resolve('any.js'));
  let file;
  try {
    file = resolve(path.resolve(text));
  } catch {
    throw withCode('invalid_rules', new Error(`socket.io-gossamer: ${origin} = '${text}': must be query:NAME or a module's path, `
      + `but ${path.resolve(text)} does not exist`));
  }
  try {
    const exported = createRequire(file)(file);
    return exported?.default ?? exported;
  } catch (cause) {
    const { message } = /** @type {Error} */ (cause);
    throw withCode('invalid_rules', new Error(`socket.io-gossamer: ${origin}: cannot load ${file}: ${message}`, { cause }));
  }
}

/**
 * Throws if the rules are malformed.
 * @param {unknown} source the rules, their short form, or the path of their module
 * @param {string} origin names the source in errors
 * @returns {Rules}
 */
function readRules(source, origin) {
  /** @type {any} */
  const members = typeof source === 'string' ? rulesOfText(source.trim(), origin) : source;
  const errorOf = (/** @type {string} */ problem) => withCode('invalid_rules',
    new TypeError(`socket.io-gossamer: ${origin}: ${problem}`));
  if (typeof members !== 'object' || members === null) throw errorOf('the rules must be an object');
  const names = Object.keys(memberChecks);
  const unknownName = Object.keys(members).find((name) => !names.includes(name) && name !== '__esModule');
  if (unknownName) throw errorOf(`${unknownName} is unknown; the members are ${names.join(', ')}`);
  const entries = names.map((name) => [name, members[name]]).filter(([, value]) => value !== undefined);
  if (entries.length === 0 && typeof source === 'string') throw errorOf(`${source} exports no rule`);
  for (const [name, value] of entries) {
    const [isValid, expectation] = memberChecks[name];
    if (!isValid(value)) throw errorOf(`${name} must be ${expectation}`);
  }
  if (!members.save !== !members.restore) throw errorOf('save and restore need each other');
  return Object.fromEntries(entries);
}

/**
 * @param {unknown} value
 * @returns {string} an empty string if the value is no key
 */
function asKey(value) {
  if (typeof value === 'number') return Number.isFinite(value) ? String(value) : '';
  // Half of a surrogate pair would not come back unchanged from the child.
  return typeof value === 'string' && value.length <= keyLengthMax && !/\p{Surrogate}/u.test(value) ? value : '';
}

/** @type {(rules: Rules, key: unknown) => void} The string of a number would not be found in the application's own `Map`. */
function warnOfNumber({ numberKeys, has, load, save }, key) {
  if (typeof key !== 'number' || numberKeys !== undefined || !(has || load || save)) return;
  warnOnce('number_keys', 'a key of affinity is a number, but has, load, save and restore get it as a string. '
    + 'If you keep your state by number, set numberKeys to true, and otherwise to false');
}

/** @param {unknown} value */
const isBadString = (value) => typeof value === 'string' && value !== '' && asKey(value) === '';

/** @type {(rules: Rules, result: unknown) => string} */
function keyOfResult(rules, result) {
  warnOfNumber(rules, result);
  if (Array.isArray(result)) {
    warnOnce('rule_failed', 'a rule of affinity has returned an array, which is no key. If a game has two names, '
      + 'map both to one key; see "Two names for one key" in the guide to affinity');
  }
  const key = asKey(result);
  if (key || !isBadString(result)) return key;
  const problem = `a string that is no key, because it has over ${keyLengthMax} characters, or half of a surrogate pair`;
  // The handlers would take the missing state for a new game, and overwrite the stored one.
  if (rules.load) throw new RangeError(`it has returned ${problem}`);
  warnOnce('rule_failed', `a rule of affinity has returned ${problem}`);
  return '';
}

/** @type {(rules: Rules, result: unknown) => Promise<string>} */
async function awaitKey(rules, result) {
  const key = await within(Promise.resolve(result).then((value) => keyOfResult(rules, value)), ruleMs).catch((cause) => {
    throw new Refusal('rule', cause);
  });
  if (key === undefined) throw new Refusal('rule', new Error(`it has given no result within ${ruleMs} ms`));
  return key;
}

/**
 * Runs a rule. Clients choose its input, so an exception only means that there is no key.
 * @param {Rules} rules
 * @param {'request' | 'connect' | 'event' | 'sent' | 'response'} name
 * @param {unknown[]} args
 * @param {unknown} [socket]
 * @returns {string | Promise<string>} a key or an empty string. The promise rejects with a `Refusal`.
 */
function keyOf(rules, name, args, socket) {
  try {
    /** @type {any} */
    const result = /** @type {Function | undefined} */ (rules[name])?.apply(socket, args);
    const mayReject = typeof result?.then === 'function' || (rules.load && isBadString(result));
    return mayReject ? awaitKey(rules, result) : keyOfResult(rules, result);
  } catch (failure) {
    if (failure instanceof ReferenceError) warnOnce('rule_failed', `a rule of affinity finds no key, because ${failure.message}`);
    return '';
  }
}

/** @type {(rules: Rules, key: string) => string | number} the form in which the application gets a key */
const applicationKey = ({ numberKeys }, key) => (numberKeys && String(Number(key)) === key && Number.isFinite(Number(key))
  ? Number(key) : key);

/** @type {(rule: Function | undefined) => boolean} true if the rule may use `this`, which is the socket */
const readsSocket = (rule) => /\bthis\b/.test(String(rule));

exports.Refusal = Refusal;
exports.applicationKey = applicationKey;
exports.asKey = asKey;
exports.keyOf = keyOf;
exports.readRules = readRules;
exports.readsSocket = readsSocket;
exports.warnOfNumber = warnOfNumber;
