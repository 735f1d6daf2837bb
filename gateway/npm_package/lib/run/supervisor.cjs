// Decides when the workers of `gossamer run` start, retire and end. A generation is the workers of one start or reload.
//
// Pure: the caller feeds events and time, and applies the effects that `advance` returns.
'use strict';
const { hangMs, missingPortMs, repeatedSignalMs, spreadMs, startMsMax, trialMs } = require('../base/timeouts.cjs');

/**
 * @typedef {import('./messages.cjs').Status} Status
 * @typedef {{ drainMs?: number, isForced?: boolean }} Request A request for a reload.
 * @typedef {object} Worker
 * @property {number} id
 * @property {number} generation
 * @property {'starting' | 'serving' | 'retiring' | 'stopping'} state
 * @property {number} since when it got this state
 * @property {number} heardAt
 * @property {number} crashCount how many of its predecessors have crashed in a row
 * @property {Status} status
 * @property {number} [readyAt]
 * @property {number} [signalledAt] when the application's listeners got a signal to stop
 * @property {boolean} [skipsDraining]
 * @property {string} [killReason]
 * @typedef {{ type: 'fork', id: number, generation: number } | { type: 'retire', id: number, drainMs?: number }
 *   | { type: 'stop' | 'signal', id: number, signal: NodeJS.Signals } | { type: 'log', id?: number, text: string }
 *   | { type: 'served', request: Request } | { type: 'failed', request: Request, text: string, output?: string }
 *   | { type: 'exit', code: number }} Effect
 */

const restartMsMin = 250;
const restartMsMax = 30_000;
/** A crash after this time begins a new series. */
const stableMs = 60_000;
const crashesMax = 5;
const oldGenerationsMax = 2;
/** A longer pause between two steps means that the machine or the process group was suspended. */
const stepMsMax = 2000;

/** @param {Worker[]} workers */
const generationsOf = (workers) => [...new Set(workers.map(({ generation }) => generation))];

class Supervisor {
  /** @type {Map<number, Worker>} */
  workers = new Map();
  /** The generation that serves, or 0 before the first one does. */
  generation = 0;
  /** @type {{ generation: number, request: Request } | undefined} */
  #start;
  /** @type {Request | undefined} One reload can wait, and further ones are refused. */
  #nextRequest;
  /** @type {{ at: number, crashCount: number }[]} */
  #restarts = [];
  /** @type {{ at: number, code: number } | undefined} */
  #stop;
  /** @type {Effect[]} */
  #effects = [];
  #now = 0;
  #lastId = 0;
  #lastGeneration = 0;
  #workerCount;

  /** @param {number} workerCount */
  constructor(workerCount) {
    this.#workerCount = workerCount;
    this.#beginStart({});
  }

  /** @param {Worker['state'][]} states */
  workersIn(...states) {
    return [...this.workers.values()].filter(({ state }) => states.includes(state));
  }

  /** @param {Request} request gets exactly one effect `served` or `failed` */
  reload(request) {
    if (this.#stop) this.#refuse(request, 'the application is stopping');
    else if (this.#nextRequest) this.#refuse(request, 'another reload is already waiting');
    else this.#nextRequest = request;
  }

  /** @param {NodeJS.Signals} signal */
  stop(signal, code = 0) {
    if (this.#stop) {
      if (this.#now - this.#stop.at < repeatedSignalMs) return;
      for (const id of this.workers.keys()) this.#effects.push({ type: 'signal', id, signal });
      return;
    }
    this.#stop = { at: this.#now, code };
    for (const request of [this.generation && this.#start?.request, this.#nextRequest]) if (request) this.reload(request);
    this.#start = this.#nextRequest = undefined;
    for (const worker of this.workers.values()) {
      this.#enter(worker, 'stopping');
      this.#effects.push({ type: 'stop', id: worker.id, signal });
    }
  }

  /** @type {(id: number, status: Status) => void} */
  onStatus(id, status) {
    const worker = this.workers.get(id);
    if (!worker) return;
    if (!status.isReady || status.ports !== worker.status.ports) worker.readyAt = undefined;
    if (status.isReady) worker.readyAt ??= this.#now;
    if (status.isSignalled) worker.signalledAt ??= this.#now;
    worker.status = status;
    worker.heardAt = this.#now;
    if (worker.state !== 'starting' || worker.readyAt === undefined) return;
    const lacksPorts = this.workersIn('serving')
      .some((other) => other.generation < worker.generation && Number(other.status.ports) > Number(status.ports));
    if (lacksPorts && !status.servers) return;
    if (this.#now - worker.readyAt >= (lacksPorts ? missingPortMs : trialMs)) this.#enter(worker, 'serving');
  }

  /** @type {(id: number, cause: string, output?: string) => void} */
  onExit(id, cause, output) {
    const worker = this.workers.get(id);
    if (!worker) return;
    this.workers.delete(id);
    const text = worker.killReason ?? `has ended with ${cause}`;
    if (worker.state === 'stopping' || worker.state === 'retiring') {
      const isClean = /^(code (0|130|143)|SIGTERM|SIGINT)$/.test(cause);
      if (!isClean) this.#effects.push({ type: 'log', id, text });
      if (this.#stop) this.#stop.code ||= Number(!isClean);
      else if (worker.generation < this.generation && this.workersIn('retiring').length === 0) {
        this.#effects.push({ type: 'log', text: 'the old workers have ended' });
      }
    } else if (this.generation === 0) {
      this.#giveUp(text);
    } else if (worker.generation === this.#start?.generation) {
      this.#refuse(this.#start.request, `a new worker ${text}, so the old workers stay`, output);
      this.#start = undefined;
      for (const other of this.workers.values()) if (other.generation === worker.generation) this.#retire(other);
    } else {
      this.#replace(worker, text);
    }
  }

  /**
   * Call this several times a second, and whenever an event should take effect at once.
   * @param {number} elapsedMs since the last call
   */
  advance(elapsedMs) {
    this.#now += Math.min(elapsedMs, stepMsMax);
    for (const worker of this.workers.values()) this.#killIfOverdue(worker);
    this.#finishStart();
    if (!this.#start && this.#nextRequest) this.#tryReload(this.#nextRequest);
    if (!this.#start && !this.#stop) {
      for (const { at, crashCount } of this.#restarts) if (at <= this.#now) this.#fork(this.generation, crashCount);
      this.#restarts = this.#restarts.filter(({ at }) => at > this.#now);
    }
    if (this.#stop && this.workers.size === 0) this.#effects.push({ type: 'exit', code: this.#stop.code });
    return this.#effects.splice(0);
  }

  /** @param {Worker} worker */
  #killIfOverdue(worker) {
    if (worker.killReason || (worker.status.hasDebugger && !this.#stop)) return;
    if (worker.state === 'starting' && worker.readyAt === undefined) worker.heardAt = this.#now; // It may be compiling.
    if (worker.state === 'starting' && this.#now - worker.since >= startMsMax) {
      worker.killReason = `has not listened and joined the others within ${startMsMax / 1000} s`;
    } else if (this.#now - worker.heardAt >= hangMs) {
      worker.killReason = `has hung for ${hangMs / 1000} s`;
    } else if (this.#now - (worker.signalledAt ?? Infinity) >= hangMs) {
      worker.killReason = `has not ended within ${hangMs / 1000} s of its signal`;
    }
    if (worker.killReason) this.#effects.push({ type: 'signal', id: worker.id, signal: 'SIGKILL' });
  }

  /** @type {(worker: Worker, text: string) => void} */
  #replace(worker, text) {
    const crashCount = worker.state === 'serving' && this.#now - worker.since >= stableMs ? 1 : worker.crashCount + 1;
    const isHopeless = worker.state === 'starting' && crashCount > crashesMax && !this.#start;
    if (isHopeless && this.workersIn('serving', 'retiring').length === 0) return this.#giveUp(text);
    const delayMs = Math.min(restartMsMin * 2 ** (crashCount - 1), restartMsMax);
    this.#restarts.push({ at: this.#now + delayMs, crashCount });
    this.#effects.push({ type: 'log', id: worker.id, text: `${text}, and is replaced in ${delayMs / 1000} s` });
  }

  /** @param {string} text */
  #giveUp(text) {
    this.#effects.push({ type: 'log', text: `the application cannot start: a worker ${text}` });
    this.stop('SIGTERM', 1);
  }

  /**
   * The ranges of ports cover three generations, so the oldest one must end before a fourth starts. The request waits for a
   * generation that only closes its clients.
   * @param {Request} request
   */
  #tryReload(request) {
    const oldWorkers = this.workersIn('retiring');
    if (generationsOf(oldWorkers).length < oldGenerationsMax) {
      this.#nextRequest = undefined;
      return this.#beginStart(request);
    }
    const generations = generationsOf(oldWorkers.filter(({ skipsDraining, status, since }) => !skipsDraining
      && !status.isSignalled && (status.keys || this.#now - since > 2 * spreadMs)));
    if (generations.length < oldGenerationsMax) return;
    if (request.isForced) {
      for (const worker of oldWorkers) if (worker.generation === generations[0]) this.#retire(worker, 0);
    } else {
      this.#nextRequest = undefined;
      this.#refuse(request, 'two old generations still drain. Wait, or end the oldest with `gossamer reload --force`');
    }
  }

  /** @param {Request} request */
  #beginStart(request) {
    this.#start = { generation: ++this.#lastGeneration, request };
    for (let i = 0; i < this.#workerCount; i++) this.#fork(this.#lastGeneration, 0);
  }

  #finishStart() {
    if (!this.#start) return;
    const { generation, request } = this.#start;
    if (generationsOf(this.workersIn('starting')).includes(generation)) return;
    this.generation = generation;
    this.#start = undefined;
    this.#restarts = [];
    for (const worker of this.workers.values()) {
      const needsOrder = worker.state !== 'retiring' || request.drainMs !== undefined;
      if (worker.generation !== generation && needsOrder) this.#retire(worker, request.drainMs);
    }
    this.#effects.push({ type: 'served', request });
  }

  /** @type {(generation: number, crashCount: number) => void} */
  #fork(generation, crashCount) {
    const id = ++this.#lastId;
    this.workers.set(id, { id, generation, crashCount, state: 'starting', since: this.#now, heardAt: this.#now, status: {} });
    this.#effects.push({ type: 'fork', id, generation });
  }

  /** @type {(worker: Worker, drainMs?: number) => void} */
  #retire(worker, drainMs) {
    this.#enter(worker, 'retiring');
    worker.skipsDraining ||= drainMs === 0;
    this.#effects.push({ type: 'retire', id: worker.id, drainMs });
  }

  /** @type {(worker: Worker, state: Worker['state']) => void} */
  #enter(worker, state) {
    if (worker.state !== state) worker.since = this.#now;
    worker.state = state;
  }

  /** @type {(request: Request, text: string, output?: string) => void} */
  #refuse(request, text, output) {
    this.#effects.push({ type: 'failed', request, text, output });
  }
}

module.exports = { Supervisor };
