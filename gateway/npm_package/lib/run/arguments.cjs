// Reads the command lines of `run` and `reload`. A mistake throws.
'use strict';

const usages = {
  run: `Usage: gossamer run [--workers N] [NODE_FLAGS] SCRIPT [ARGUMENTS]

Runs a Node.js application in several workers that act as one server. SIGHUP and SIGUSR2 reload it.

  --workers N    the default is the number of cores that this process may use
  NODE_FLAGS     join each flag and its value, as in --max-old-space-size=512`,
  reload: `Usage: gossamer reload [--drain DURATION] [--force] [SCRIPT | PID]

Replaces the workers of \`gossamer run\` with the code that is now on disk.

  --drain DURATION    how long all old workers may wait for their keys, as 0, 90s, 10m or 2h; the default is drainMs, or 1h
  --force             ends the oldest generation if two still drain
  SCRIPT, PID         chooses the \`run\`; the default is the one in this folder`,
};

const workersMax = 512;
const timerMsMax = 2 ** 31 - 1;
/** @type {Record<string, number>} */
const unitsMs = { ms: 1, s: 1000, m: 60_000, h: 3_600_000 };
/** The flags of Node whose value is often a separate word. */
const flagsWithValue = ['-r', '--require', '--import', '--loader', '--experimental-loader', '-C', '--conditions', '--env-file',
  '--env-file-if-exists', '--title', '--inspect-port', '--unhandled-rejections', '--dns-result-order', '--disable-warning',
  '--max-http-header-size'];

/** @param {string[]} commandLine */
function parseRun([...commandLine]) {
  const flags = [];
  let workerCount;
  while (commandLine[0]?.startsWith('-')) {
    const word = String(commandLine.shift());
    const [name, value] = word.split('=');
    if (word === '--') break;
    if (name.startsWith('--watch')) throw new Error(`${name} does not work in workers; use \`gossamer reload\``);
    if (name === '--workers') workerCount = Number(value ?? commandLine.shift());
    else flags.push(word, ...commandLine.splice(0, flagsWithValue.includes(word) ? 1 : 0));
  }
  if (workerCount !== undefined && !(Number.isInteger(workerCount) && workerCount >= 1 && workerCount <= workersMax)) {
    throw new Error(`--workers needs a number from 1 to ${workersMax}`);
  }
  const [script, ...args] = commandLine;
  if (!script) throw new Error('name your application, as in `gossamer run server.js`');
  return { workerCount, flags, script, args };
}

function parseDuration(text = '') {
  const [, number, unit] = /^(\d+(?:\.\d+)?)(ms|s|m|h)$/.exec(text) ?? [];
  const durationMs = text === '0' ? 0 : Math.round(Number(number) * unitsMs[unit]);
  if (!(durationMs <= timerMsMax)) throw new Error('--drain needs a duration such as 0, 90s, 10m or 2h, up to 596h');
  return durationMs;
}

/** @param {string[]} commandLine */
function parseReload([...commandLine]) {
  /** @type {import('./supervisor.cjs').Request & { target?: string }} */
  const options = {};
  while (commandLine.length > 0) {
    const word = String(commandLine.shift());
    const [name, value] = word.split('=');
    if (name === '--drain') options.drainMs = parseDuration(value ?? commandLine.shift());
    else if (word === '--force') options.isForced = true;
    else if (word.startsWith('-') || options.target) throw new Error(`${word} is not expected; see --help`);
    else options.target = word;
  }
  return options;
}

module.exports = { parseReload, parseRun, usages };
