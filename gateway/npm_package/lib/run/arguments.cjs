// Reads the command lines of `run` and `reload`. A mistake throws.
'use strict';
const { parseArgs } = require('node:util');

const usages = {
  run: `Usage: gossamer run [FLAGS] [NODE_FLAGS] SCRIPT [ARGUMENTS]

Runs a Node.js application in one worker, or in several that act as one server. SIGHUP and SIGUSR2 reload it.
Exit code 3 means that the stop has cut work.

  --workers N         a number, or auto for each core that this process may use; the default is 1,
                      and auto with affinity or GOSSAMER_CLUSTER_LISTEN
  --drain DURATION    how long a worker may finish its work after SIGTERM, as 0, 8s or 2m; the default is 5s
  --wait-ready        a worker counts only once it has called process.send("ready")
  --stop-first        a reload stops the old workers before it starts new ones; connections wait meanwhile
  --app-instance      sets NODE_APP_INSTANCE to each worker's GOSSAMER_WORKER_SLOT, which counts from 0
  NODE_FLAGS          join each flag and its value, as in --max-old-space-size=512`,
  reload: `Usage: gossamer reload [FLAGS] [SCRIPT | PID]

Replaces the workers of \`gossamer run\` with the code that is now on disk.

  --drain DURATION    how long all old workers may finish their work and their games, as 0, 90s, 10m or 2h;
                      the default is 60s, and with affinity drainMs or 1h
  --workers N         changes the number of workers, also for later reloads; auto means one for each core
  --batch N           replaces N workers at a time, and not all at once; this is refused with affinity
  --force             ends the oldest generation if two still have games, and accepts the loss of an address or a server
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

/** @type {Record<string, 'waitsForReady' | 'stopsFirst' | 'setsAppInstance'>} */
const switches = { '--wait-ready': 'waitsForReady', '--stop-first': 'stopsFirst', '--app-instance': 'setsAppInstance' };
/** @type {Record<string, keyof RunOptions>} */
const optionsByFlag = { '--workers': 'workerCount', '--drain': 'stopMs', ...switches };

/** @type {Record<string, string>} Node would take their values for the script. */
const pm2Flags = { '-i': '--workers', '--instances': '--workers', '--worker': '--workers', '--kill-timeout': '--drain' };

/**
 * @typedef {object} RunOptions
 * @property {number | 'auto'} [workerCount]
 * @property {number} [stopMs]
 * @property {boolean} [waitsForReady]
 * @property {boolean} [stopsFirst]
 * @property {boolean} [setsAppInstance]
 */

/** @param {string[]} commandLine */
function parseRun([...commandLine]) {
  const flags = [];
  /** @type {RunOptions} */
  const options = {};
  while (commandLine[0]?.startsWith('-')) {
    const word = String(commandLine.shift());
    const [name, value] = word.split('=');
    if (word === '--') break;
    if (name.startsWith('--watch')) throw new Error(`${name} does not work in workers; use \`gossamer reload\``);
    if (name in switches && value !== undefined) throw new Error(`${name} takes no value`);
    if (name in switches) options[switches[name]] = true;
    else if (name === '--workers') options.workerCount = parseWorkerCount(value ?? commandLine.shift());
    else if (name === '--drain') options.stopMs = parseDuration(value ?? commandLine.shift());
    else if (!(name in pm2Flags)) flags.push(word, ...commandLine.splice(0, flagsWithValue.includes(word) ? 1 : 0));
    else throw new Error(`${name} is not a flag of \`run\`. Did you mean ${pm2Flags[name]}?`);
  }
  const [script, ...args] = commandLine;
  if (!script) throw new Error('name your application, as in `gossamer run server.js`');
  return { ...options, flags, script, args };
}

/**
 * Names the flags that a user may expect `run` to obey.
 * @param {ReturnType<typeof parseRun>} options
 */
function hintsFor(options) {
  return options.args.map((word) => word.split('=')[0])
    .filter((name) => Object.hasOwn(optionsByFlag, name) && options[optionsByFlag[name]] === undefined)
    .map((name) => `${name} stands behind the script, so your application gets it. If it is meant for \`run\`, put it first`);
}

function parseWorkerCount(text = '') {
  const count = Number(text);
  if (Number.isInteger(count) && count >= 1 && count <= workersMax) return count;
  if (text === 'auto') return text;
  throw new Error(`--workers needs auto, or a number from 1 to ${workersMax}`);
}

function parseBatchSize(text = '') {
  if (/^[1-9]\d*$/.test(text)) return Number(text);
  throw new Error('--batch needs a number of workers, from 1 on');
}

function parseDuration(text = '') {
  const [, number, unit] = /^(\d+(?:\.\d+)?)(ms|s|m|h)$/.exec(text) ?? [];
  const durationMs = text === '0' ? 0 : Math.round(Number(number) * unitsMs[unit]);
  if (!(durationMs <= timerMsMax)) throw new Error('--drain needs a duration such as 0, 90s, 10m or 2h, up to 596h');
  return durationMs;
}

/** @type {(args: string[]) => import('./supervisor.cjs').Request & { target?: string }} */
function parseReload(args) {
  const { values: { batch, drain, force, workers }, positionals: [target, surplus] } = parseArgs({
    args, allowPositionals: true,
    options: { batch: { type: 'string' }, drain: { type: 'string' }, force: { type: 'boolean' }, workers: { type: 'string' } },
  });
  if (surplus !== undefined) throw new Error(`${surplus} is not expected; see --help`);
  return {
    batchSize: batch === undefined ? undefined : parseBatchSize(batch),
    drainMs: drain === undefined ? undefined : parseDuration(drain),
    workerCount: workers === undefined ? undefined : parseWorkerCount(workers),
    isForced: force, target,
  };
}

module.exports = { hintsFor, parseReload, parseRun, usages };
