// The process of `gossamer run`: it tells the supervisor what happens, and applies its effects with Node's `cluster`.
'use strict';
const fs = require('node:fs');
const path = require('node:path');
const { setImmediate, setInterval } = require('node:timers');
const { isatty } = require('node:tty');
const { hintsFor } = require('./arguments.cjs');
const { listenForReloads } = require('./control.cjs');
const { usableCores } = require('./cores.cjs');
const { unservedText } = require('./losses.cjs');
const { receive, send } = require('./messages.cjs');
const { locate, workingFolder } = require('./paths.cjs');
const { Ports } = require('./ports.cjs');
const { keepSocketFiles, restoreSocketFiles } = require('./socket_files.cjs');
const { Supervisor } = require('./supervisor.cjs');
const { closeUnansweredConnections } = require('./unanswered_connections.cjs');
const { explainCount, workerRange } = require('./worker_count.cjs');
const { findProgram } = require('../child/program.cjs');
const { cluster, hasCluster, isDiskFull } = require('../process/groups.cjs');
const { keysDrainMs, spreadMs, stopMs } = require('../base/timeouts.cjs');
const { counted } = require('../base/warnings.cjs');

/** @typedef {import('node:child_process').ChildProcess} ChildProcess */

/** The supervisor's limits are noticed at most this much too late. */
const tickMs = 250;

/** @param {string} text */
const log = (text) => process.stderr.write(`gossamer run: ${text}\n`);

/** Returns an empty string if there is a program. Throws if it is broken, or if this host must join others. */
function whyNoProgram() {
  if (process.platform !== 'linux') return 'gossamer runs only on Linux';
  try {
    findProgram();
    return '';
  } catch (/** @type {any} */ failure) {
    if (failure.code !== 'program_missing' || hasCluster()) throw failure;
    return String(failure.message);
  }
}

class Primary {
  /** @type {Map<number | undefined, ChildProcess>} by the supervisor's ids */
  #processes = new Map();
  /** @type {Map<number, ReturnType<typeof locate>>} A crashed worker's replacement runs the files of its generation. */
  #locations = new Map();
  /** @type {WeakMap<object, (answer: import('./control.cjs').Answer) => void>} by the requests */
  #answers = new WeakMap();
  #steppedAt = performance.now();
  #obstacle = whyNoProgram();
  #hasSeenClusterAdapter = false;
  #explainedCount = 0;
  #options;
  #folder;
  #supervisor;
  #ports;

  /** @param {ReturnType<typeof import('./arguments.cjs').parseRun>} options */
  constructor(options) {
    this.#options = options;
    this.#folder = workingFolder(options.script);
    this.#supervisor = new Supervisor(this.#rangeOf(options), { ...options, isDiskFull });
    keepSocketFiles(log);
    this.#ports = new Ports();
    if (options.stopsFirst) cluster.schedulingPolicy = cluster.SCHED_RR;
  }

  /** @param {{ workerCount?: number | 'auto' }} options */
  #rangeOf(options) {
    return workerRange(this.#obstacle ? { workerCount: 1 } : options, usableCores(), process.env);
  }

  start() {
    const supervisor = this.#supervisor;
    process.stderr.on('error', () => {}); // The terminal or the reader of the log may end first.
    if (this.#obstacle) log(`one worker runs, without gossamer: ${this.#obstacle}`);
    hintsFor(this.#options).forEach(log);
    const terminals = [1, 2].filter(isatty);
    for (const signal of /** @type {const} */ (['SIGTERM', 'SIGINT', 'SIGHUP', 'SIGUSR2'])) {
      process.on(signal, () => {
        if (signal === 'SIGTERM' || signal === 'SIGINT') supervisor.stop(signal);
        else if (signal === 'SIGHUP' && !terminals.every(isatty)) supervisor.stop('SIGTERM'); // The terminal was closed.
        else supervisor.reload({});
        this.#step();
      });
    }
    const folders = () => [this.#folder, ...[...this.#locations.values()].map(({ cwd }) => cwd)];
    const greet = () => ({ pid: process.pid, script: this.#options.script, folders: folders(), takesCounts: true });
    listenForReloads(greet, (request, answer) => {
      if (request.workerCount) request.range = this.#rangeOf(request);
      this.#answers.set(request, answer);
      supervisor.reload(request);
      this.#step();
    }, ({ message }) => log(`\`gossamer reload\` cannot reach this process: ${message}`));
    if (process.pid === 1 && !this.#obstacle) process.on('SIGCHLD', () => this.#reapOrphans());
    setInterval(() => this.#step(), tickMs);
    this.#step();
  }

  /** The first process of a container inherits all orphans, and Node waits only for the processes that it has started. */
  #reapOrphans() {
    const workerPids = [...this.#processes.values()].map(({ pid }) => pid);
    for (const pid of fs.readdirSync('/proc').map(Number)) if (pid && !workerPids.includes(pid)) findProgram().addon.reap(pid);
  }

  #step() {
    const elapsedMs = performance.now() - this.#steppedAt;
    this.#steppedAt += elapsedMs;
    const effects = this.#supervisor.advance(elapsedMs);
    const { id, status } = this.#supervisor.loneWorker ?? {};
    this.#ports.lendTo(status?.canBorrow && !this.#obstacle ? this.#processes.get(id) : undefined);
    for (const effect of effects) this.#apply(effect);
  }

  /** @type {(effect: import('./supervisor.cjs').Effect) => unknown} */
  #apply(effect) {
    const worker = 'id' in effect ? this.#processes.get(effect.id) : undefined;
    switch (effect.type) {
      case 'fork': return this.#fork(effect);
      case 'retire':
        return worker && send(worker, { type: 'retire', drainMs: effect.drainMs, defaultDrainMs: keysDrainMs, spreadMs });
      case 'makeWay':
        if (worker) this.#sendPlan(worker, { ignoresListener: true }, effect.drainMs);
        return this.#apply({ type: 'stop', id: effect.id, signal: 'SIGTERM' });
      case 'holdPorts': return this.#ports.hold();
      case 'releasePorts': return this.#ports.release();
      case 'stop': return worker?.connected ? send(worker, { type: 'stop', signal: effect.signal }) : worker?.kill(effect.signal);
      case 'signal': return worker?.kill(effect.signal);
      case 'log': return log(effect.id ? `worker ${worker?.pid ?? 'without a process'} ${effect.text}` : effect.text);
      case 'served': {
        const { request, hasCutWork } = effect;
        this.#options.workerCount = request.workerCount ?? this.#options.workerCount;
        const lines = [...this.#explainNewCount(), ...this.#describeWorkers()];
        if (hasCutWork) lines.push('the old workers have cut work to make way; see the log of `gossamer run`');
        lines.forEach(log);
        return this.#answers.get(request)?.({ isDone: true, hasCutWork, text: lines.join('\n') });
      }
      case 'failed': {
        log(`the reload has failed: ${effect.text}`);
        // Many loggers write to stdout, or past Node's streams.
        const details = effect.output === undefined ? '' : `${effect.output.trimEnd()}\nSee also the log of \`gossamer run\`.`;
        return this.#answers.get(effect.request)?.({ isDone: false, text: `${effect.text}\n${details.trim()}`.trim() });
      }
      default: return process.exit(effect.code);
    }
  }

  /** @type {(worker: ChildProcess, terms: { ignoresListener: boolean, isAlone?: boolean }, drainMs?: number) => void} */
  #sendPlan(worker, terms, drainMs) {
    send(worker, { type: 'plan', plan: { stopMs: drainMs ?? this.#options.stopMs ?? stopMs, ...terms } });
  }

  /** The number of workers is known only when they serve, and a reload can change it. */
  #explainNewCount() {
    const count = this.#supervisor.workerCount;
    const text = this.#obstacle || count === this.#explainedCount ? '' : explainCount(this.#options, count, process.env);
    this.#explainedCount = count;
    return text ? [text] : [];
  }

  #describeWorkers() {
    const workers = this.#supervisor.workersIn('serving');
    const pids = workers.map(({ id }) => this.#processes.get(id)?.pid);
    const oldWorkers = this.#supervisor.workersIn('retiring').map(({ id, skipsDraining, status: { keys = 0, clients = 0 } }) =>
      `old worker ${this.#processes.get(id)?.pid} ${skipsDraining || keys + clients === 0 ? 'stops with' : 'waits for'} `
      + (keys > 0 ? `${counted(keys, 'key')} and ` : '') + counted(clients, 'client'));
    const subject = pids.length === 1 ? '1 worker serves' : `${pids.length} workers serve`;
    const problem = unservedText(workers.map(({ status }) => status));
    return [`${subject} (${pids.join(', ')}); the primary is ${process.pid}${problem && '; but '}${problem}`,
      `loaded ${this.#locations.get(this.#supervisor.generation)?.exec}`, ...oldWorkers];
  }

  /** @param {number} generation */
  #settingsFor(generation) {
    const { script, flags, args } = this.#options;
    const location = this.#locations.get(generation) ?? locate(this.#folder, script);
    for (const other of this.#locations.keys()) {
      if (other < generation && other !== this.#supervisor.generation) this.#locations.delete(other);
    }
    this.#locations.set(generation, location);
    // On Linux, the preload throws without the program.
    const preloads = ['lib/run/agent.cjs', ...(this.#obstacle && process.platform === 'linux' ? [] : ['register.cjs'])];
    const preloadFlags = preloads.flatMap((file) => ['-r', path.join(location.packageFolder, file)]);
    // The agent must see the first listener of a signal. The application's preloads may set variables for gossamer's.
    const execArgv = [...process.execArgv, ...preloadFlags.slice(0, 2), ...flags, ...preloadFlags.slice(2)];
    return { cwd: location.cwd, exec: location.exec, args, execArgv };
  }

  /** @param {any} message is one of the application. This primary passes none of them on. */
  #noteClusterAdapter(message) {
    if (message?.source !== '_sio_adapter' || this.#hasSeenClusterAdapter) return;
    this.#hasSeenClusterAdapter = true;
    log('the application sets @socket.io/cluster-adapter, so its events do not reach the clients of other workers. Remove it');
  }

  /** @param {import('./supervisor.cjs').Fork} effect */
  #fork({ id, generation, slot, restartCount, range }) {
    let output = '';
    // The worker's last messages are read first.
    const onEnd = (/** @type {string} */ cause) => setImmediate(() => {
      this.#supervisor.onExit(id, cause, output);
      this.#step();
      this.#processes.delete(id);
    });
    try {
      cluster.setupPrimary(this.#settingsFor(generation));
      // The first worker may stay the only one.
      const env = { GOSSAMER_WORKER_SLOT: slot, GOSSAMER_INTERNAL_MEMORY_SHARES: range[slot === 0 ? 'min' : 'max'],
        GOSSAMER_INTERNAL_RESTARTS: restartCount, ...this.#options.setsAppInstance && { NODE_APP_INSTANCE: slot } };
      /** @type {ChildProcess} */
      const worker = cluster.fork(env).on('error', ({ message }) => worker.pid || onEnd(message)).process;
      if (!worker.pid) return;
      this.#processes.set(id, worker.once('exit', (code, signal) => onEnd(signal ?? `code ${code}`)));
      closeUnansweredConnections(worker.once('disconnect', () => this.#supervisor.onDisconnect(id)));
      worker.prependListener('internalMessage', ({ act }) => {
        // The answer to `listen` must find the file, because many applications then change its mode.
        if (act === 'queryServer') restoreSocketFiles();
        // The worker's ports change, so the next step lends them anew.
        if (act === 'queryServer' || act === 'close') this.#ports.endLoansOf(worker);
      });
      this.#sendPlan(worker, { ignoresListener: false, isAlone: range.min === 1 });
      worker.on('message', (message) => (message === 'ready' ? this.#supervisor.onReady(id) : this.#noteClusterAdapter(message)));
      this.#supervisor.onStatus(id, { hasDebugger: this.#options.flags.some((flag) => /^--inspect-(brk|wait)/.test(flag)) });
      receive(worker, (message, handle) => {
        if (message.type === 'borrowed') this.#ports.onBorrowed(message.loanNumber, handle);
        if (message.type === 'output') output = message.text;
        if (message.type !== 'status') return;
        this.#supervisor.onStatus(id, message.status);
        if (slot === 0) this.#step(); // The other workers may wait for this report.
      });
    } catch (failure) {
      onEnd(/** @type {Error} */ (failure).message);
    }
  }
}

exports.Primary = Primary;
