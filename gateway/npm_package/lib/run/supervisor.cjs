// Decides when the workers of `gossamer run` start, retire and end. A generation is the workers of one start or reload.
//
// Pure: the caller feeds events and time, and applies the effects that `advance` returns.
'use strict';
const {
  busyClientMs, hangMs, hiddenWorkMs, missingPortMs, repeatedSignalMs, spreadMs, startMsMax, stuckMs, trialMs,
} = require('../base/timeouts.cjs');
const { cleanCodes, lossCode } = require('../process/exit_code.cjs');
const { addressLossOf, serverLossOf, startedServerLossOf } = require('./losses.cjs');

/**
 * @typedef {import('./messages.cjs').Status} Status
 * @typedef {{ min: number, max: number }} Range A generation has `max` workers only if its first one expects peers.
 * @typedef {{ drainMs?: number, isForced?: boolean, batchSize?: number, workerCount?: number | 'auto', range?: Range }} Request
 *   A request for a reload. The primary derives its `range` from its `workerCount`.
 * @typedef {object} Worker
 * @property {number} id
 * @property {number} generation
 * @property {number} slot is its place within its generation, from 0 on. A replacement has the same one.
 * @property {'starting' | 'serving' | 'retiring' | 'stopping'} state
 * @property {number} since when it got this state
 * @property {number} heardAt
 * @property {number} crashCount how many of its predecessors have crashed in a row
 * @property {number} restartCount how many predecessors it has in its generation
 * @property {Status} status
 * @property {number} [readyAt]
 * @property {boolean} [hasSentReady]
 * @property {number} [portLostAt]
 * @property {number} [signalledAt] when the application's listeners got a signal to stop
 * @property {boolean} [skipsDraining]
 * @property {string} [killReason]
 * @typedef {object} Start
 * @property {number} generation
 * @property {Request} request
 * @property {Range} range
 * @property {number} workerCount
 * @property {number} forkedCount
 * @property {number} batchEnd the first slot that must wait for a later batch
 * @property {number} vacantCount the first slots, whose old workers have been told to end
 * @property {Status[]} oldStatuses what the workers that it replaces have served
 * @typedef {{ type: 'fork', id: number, generation: number, slot: number, restartCount: number, range: Range }} Fork
 * @typedef {Fork | { type: 'retire', id: number, drainMs?: number }
 *   | { type: 'stop' | 'signal', id: number, signal: NodeJS.Signals } | { type: 'log', id?: number, text: string }
 *   | { type: 'makeWay', id: number, drainMs?: number } | { type: 'holdPorts' | 'releasePorts' }
 *   | { type: 'served', request: Request, hasCutWork: boolean } | { type: 'exit', code: number }
 *   | { type: 'failed', request: Request, text: string, output?: string }} Effect
 */

const restartMsMin = 250;
const restartMsMax = 30_000;
/** A crash after this time begins a new series. */
const stableMs = 60_000;
const crashesMax = 5;
const oldGenerationsMax = 2;
/** A longer pause between two steps means that the machine or the process group was suspended. */
const stepMsMax = 2000;
const batchAdvice = ' A reload doubles the workers. If that has passed a limit, such as that of a database, add --batch 1.';

class Supervisor {
  /** @type {Map<number, Worker>} */
  workers = new Map();
  /** The generation that serves, or 0 before the first one does. */
  generation = 0;
  /** The number of workers that this generation should have. */
  workerCount = 0;
  /** @type {Status[]} what the workers of that generation had when their start succeeded */
  #firstStatuses = [];
  /** @type {Start | undefined} */
  #start;
  /** @type {Request | undefined} One reload can wait, and further ones are refused. */
  #nextRequest;
  /** @type {WeakSet<Request>} the reloads that have waited for the end of a worker which has cut work */
  #cuttingRequests = new WeakSet();
  /** @type {{ at: number, slot: number, crashCount: number, restartCount: number }[]} */
  #restarts = [];
  /** @type {{ at: number, code: number } | undefined} */
  #stop;
  /** @type {Effect[]} */
  #effects = [];
  #now = 0;
  #lastId = 0;
  #lastGeneration = 0;
  #workerRange;
  #options;

  /**
   * @param {Range} workerRange
   * @param {{ waitsForReady?: boolean, stopsFirst?: boolean, isDiskFull?: () => boolean }} [options] While the disk is full,
   *   workers are replaced however often they fail, because they may start once there is room.
   */
  constructor(workerRange, options = {}) {
    this.#workerRange = workerRange;
    this.#options = options;
    this.#beginStart({});
  }

  /** @param {Worker['state'][]} states */
  workersIn(...states) {
    return [...this.workers.values()].filter(({ state }) => states.includes(state));
  }

  /** The worker that may accept by itself, because no other one should get a share of the connections. */
  get loneWorker() {
    return this.workerCount === 1 && !this.#start ? this.workersIn('serving').at(0) : undefined;
  }

  /** @param {Request} request gets exactly one effect `served` or `failed` */
  reload(request) {
    if (this.#stop) this.#refuse(request, 'the application is stopping');
    else if (this.#nextRequest) this.#refuse(request, 'another reload is already waiting');
    else if (request.batchSize && this.#batchObstacle) this.#refuse(request, `--batch does not work with ${this.#batchObstacle}`);
    else this.#nextRequest = request;
  }

  get #batchObstacle() {
    if (this.#options.stopsFirst) return '--stop-first, which never doubles the workers';
    const hasAffinity = this.workersIn('starting', 'serving').some(({ status }) => status.hasAffinity);
    return hasAffinity ? 'affinity, because each batch would wait for its games, or give them to old workers' : '';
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
    worker.portLostAt = status.hasLostPort ? worker.portLostAt ?? this.#now : undefined;
    worker.status = status;
    worker.heardAt = this.#now;
    if (status.expectsPeers && worker.generation === this.#start?.generation) this.#start.workerCount = this.#start.range.max;
    const isTried = this.#now - (worker.readyAt ?? Infinity) >= trialMs;
    if (worker.state !== 'starting' || !isTried || (this.#options.waitsForReady && !worker.hasSentReady)) return;
    this.#enter(worker, 'serving');
    if (!this.#start) this.#releasePorts();
  }

  /** @param {number} id has sent the message `ready` */
  onReady(id) {
    const worker = this.workers.get(id);
    if (worker) worker.hasSentReady = true;
  }

  /** @param {number} id has closed its channel, and so gets no more connections */
  onDisconnect(id) {
    const worker = this.workers.get(id);
    if (!worker) return;
    const { heardAt } = worker;
    this.onStatus(id, { ...worker.status, isReady: false, hasLostPort: true });
    worker.heardAt = heardAt; // The end of a blocked worker closes the channel too.
  }

  /** @type {(id: number, cause: string, output?: string) => void} */
  onExit(id, cause, output) {
    const worker = this.workers.get(id);
    if (!worker) return;
    this.workers.delete(id);
    const text = worker.killReason ?? `has ended with ${cause}`;
    if (worker.state === 'stopping' || worker.state === 'retiring') {
      this.#onOrderedEnd(worker, this.#codeOf(worker, cause), text);
    } else if (this.generation === 0) {
      this.#giveUp(text);
    } else if (worker.generation === this.#start?.generation) {
      const mayNeedBatches = this.#start.forkedCount > 1 && !this.#start.request.batchSize && !this.#batchObstacle;
      this.#failStart(this.#start, `a new worker ${text}`, output, mayNeedBatches ? batchAdvice : '');
    } else {
      this.#replace(worker, text);
    }
  }

  /**
   * Returns 0 if a worker has stopped in order. The signal ends a blocked worker before its code has seen that signal.
   * @type {(worker: Worker, cause: string) => number}
   */
  #codeOf({ killReason, status, heardAt }, cause) {
    const code = Number(/^code (\d+)$/.exec(cause)?.[1] ?? NaN);
    if (code >= 0) return cleanCodes.includes(code) ? 0 : code;
    if (cause !== 'SIGTERM' && cause !== 'SIGINT') return killReason ? lossCode : 1;
    return !status.isSignalled && this.#now - heardAt >= stuckMs / 2 ? lossCode : 0;
  }

  /** @type {(worker: Worker, code: number, text: string) => void} A worker's own failure counts for more than a loss. */
  #onOrderedEnd({ id, state, generation, skipsDraining }, code, text) {
    if (code) this.#effects.push({ type: 'log', id, text });
    if (this.#stop) {
      if (code && [0, lossCode].includes(this.#stop.code)) this.#stop.code = code;
      return;
    }
    const waitingRequest = state === 'stopping' ? this.#start?.request : skipsDraining && this.#nextRequest;
    if (waitingRequest && code === lossCode) this.#cuttingRequests.add(waitingRequest);
    const isLast = state === 'stopping' ? this.workers.size === 0
      : generation < this.generation && this.workersIn('retiring').length === 0;
    if (isLast) this.#effects.push({ type: 'log', text: 'the old workers have ended' });
  }

  /**
   * Call this several times a second, and whenever an event should take effect at once.
   * @param {number} elapsedMs since the last call
   */
  advance(elapsedMs) {
    this.#now += Math.min(elapsedMs, stepMsMax);
    for (const worker of this.workers.values()) this.#killIfOverdue(worker);
    for (const worker of this.workersIn('serving')) this.#replaceIfPortless(worker);
    if (this.#start) this.#finishStart(this.#start);
    else if (this.#nextRequest) this.#tryReload(this.#nextRequest); // The caller first describes the workers that have started.
    if (this.#start) this.#continueStart(this.#start);
    if (!this.#stop) this.#restart();
    if (this.#stop && this.workers.size === 0) this.#effects.push({ type: 'exit', code: this.#stop.code });
    return this.#effects.splice(0);
  }

  /** With `stopsFirst`, a replacement waits for the end of each worker that it could get in the way of. */
  #restart() {
    if (this.#options.stopsFirst && (this.#start || this.workersIn('retiring', 'stopping').length > 0)) return;
    for (const restart of this.#restarts) if (restart.at <= this.#now) this.#fork(this.generation, this.#workerRange, restart);
    this.#restarts = this.#restarts.filter(({ at }) => at > this.#now);
  }

  /** @param {Worker} worker An application may close its server only to listen again, so this waits for the time of a trial. */
  #isPortless({ portLostAt = Infinity }) {
    return this.#now - portLostAt >= trialMs;
  }

  /** @param {Worker} worker */
  #replaceIfPortless(worker) {
    if (!this.#isPortless(worker) || worker.killReason) return;
    if (worker.generation === this.#start?.generation) return this.#failStart(this.#start, 'a new worker no longer listens');
    this.#replace(worker, 'no longer listens');
    if (!this.#stop) this.#retire(worker);
  }

  /** @param {Worker} worker */
  #killIfOverdue(worker) {
    if (worker.killReason || (worker.status.hasDebugger && !this.#stop)) return;
    const isStarting = worker.state === 'starting';
    if (isStarting && worker.readyAt === undefined) worker.heardAt = this.#now; // It may be compiling.
    if (isStarting && this.#now - worker.since >= startMsMax) {
      const omission = worker.readyAt === undefined ? 'listened and joined the others' : 'sent "ready"';
      worker.killReason = `has not ${omission} within ${startMsMax / 1000} s`;
    } else if (isStarting && worker.status.exitCode) {
      worker.killReason = `has set the exit code ${worker.status.exitCode}`;
    } else if (isStarting && this.#isPortless(worker)) {
      worker.killReason = 'no longer listens';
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
    const isHopeless = worker.state === 'starting' && crashCount > crashesMax && !this.#start && !this.#options.isDiskFull?.();
    if (isHopeless && this.workersIn('serving', 'retiring').length === 0) return this.#giveUp(text);
    const delayMs = Math.min(restartMsMin * 2 ** (crashCount - 1), restartMsMax);
    this.#restarts.push({ at: this.#now + delayMs, slot: worker.slot, crashCount, restartCount: worker.restartCount + 1 });
    this.#effects.push({ type: 'log', id: worker.id, text: `${text}, and is replaced in ${delayMs / 1000} s` });
  }

  /** @param {string} text */
  #giveUp(text) {
    this.#effects.push({ type: 'log', text: `the application cannot start: a worker ${text}` });
    this.stop('SIGTERM', 1);
  }

  /**
   * The ranges of ports cover three generations, so one of two old ones must end before a fourth starts. A generation without
   * keys first gets the time to close its clients, and to finish their hidden work.
   * @param {Request} request
   */
  #tryReload(request) {
    const oldWorkers = this.workersIn('retiring').filter(({ generation }) => generation !== this.generation);
    const generations = [...Map.groupBy(oldWorkers, ({ generation }) => generation).values()];
    if (generations.length < oldGenerationsMax) {
      this.#nextRequest = undefined;
      return this.#beginStart(request);
    }
    const isEnding = (/** @type {Worker[]} */ workers) => workers.every((one) => one.skipsDraining || one.status.isSignalled);
    if (generations.filter((workers) => !isEnding(workers)).length < oldGenerationsMax) return;
    const keyless = generations.find((workers) => !workers.some(({ status }) => status.keys));
    if (keyless?.some(({ since }) => this.#now - since < spreadMs + busyClientMs + hiddenWorkMs)) return;
    const endingWorkers = keyless ?? (request.isForced || request.drainMs === 0 ? generations[0] : undefined);
    if (endingWorkers) {
      this.#effects.push({ type: 'log', text: 'an old generation ends now, to make way for the next reload' });
      for (const worker of endingWorkers) this.#retire(worker, 0);
    } else {
      this.#nextRequest = undefined;
      this.#refuse(request, 'two old generations still drain. Wait, or end the oldest with `gossamer reload --force`');
    }
  }

  /** @param {Request} request */
  #beginStart(request) {
    const statuses = this.workersIn('serving').map(({ status }) => status).filter(({ isReady }) => isReady);
    const oldStatuses = statuses.length > 0 ? statuses : this.#firstStatuses;
    const range = request.range ?? this.#workerRange;
    const vacantCount = this.#options.stopsFirst ? this.workerCount : 0;
    this.#start = {
      generation: ++this.#lastGeneration, request, range, workerCount: range.min, forkedCount: 0,
      batchEnd: request.batchSize ?? Infinity, vacantCount, oldStatuses,
    };
    if (vacantCount === 0) return;
    this.#effects.push({ type: 'holdPorts' });
    for (const worker of this.workers.values()) {
      this.#enter(worker, 'stopping');
      this.#effects.push({ type: 'makeWay', id: worker.id, drainMs: request.drainMs });
    }
  }

  /** @param {number} number */
  #workersOf(number) {
    return [...this.workers.values()].filter(({ generation }) => generation === number);
  }

  /** @param {Start} start The first worker starts alone, so that a migration runs once. Its readiness may need the others. */
  #continueStart(start) {
    const [first] = this.#workersOf(start.generation);
    if (!first && this.#options.stopsFirst && this.workers.size > 0) return;
    if (start.request.batchSize && this.workersIn('retiring').length > 0) return;
    const count = first?.status.hasCalledListen || first?.status.ports ? Math.min(start.workerCount, start.batchEnd) : 1;
    while (start.forkedCount < count) this.#fork(start.generation, start.range, { slot: start.forkedCount++ });
  }

  /** @param {Start} start */
  #finishStart(start) {
    const { generation, request, workerCount, oldStatuses } = start;
    const workers = this.#workersOf(generation);
    if (workers.filter(({ state }) => state === 'serving').length < Math.min(workerCount, start.batchEnd)) return;
    const statuses = workers.map(({ status }) => status);
    const omission = addressLossOf(oldStatuses, statuses) || startedServerLossOf(this.#firstStatuses, statuses);
    if (omission && workers.some(({ since }) => this.#now - since < missingPortMs - trialMs)) return;
    const loss = request.isForced ? '' : omission || serverLossOf(oldStatuses, statuses);
    if (loss && !this.#options.stopsFirst) return this.#failStart(start, loss, undefined, ' If you mean that, add --force.');
    if (start.batchEnd < workerCount) return this.#finishBatch(start);
    this.generation = generation;
    this.workerCount = workerCount;
    this.#workerRange = start.range;
    this.#firstStatuses = statuses;
    this.#start = undefined;
    this.#restarts = [];
    for (const worker of this.workers.values()) {
      const needsOrder = worker.state !== 'retiring' || request.drainMs !== undefined;
      if (worker.generation !== generation && needsOrder) this.#retire(worker, request.drainMs);
    }
    this.#releasePorts();
    if (loss) this.#refuse(request, `${loss}, and the old workers have stopped`);
    else this.#effects.push({ type: 'served', request, hasCutWork: this.#cuttingRequests.has(request) });
  }

  /** @param {Start} start The last old worker stays until the end, so that it keeps the ports open after a failure. */
  #finishBatch(start) {
    const { batchSize = Infinity, drainMs } = start.request;
    start.vacantCount = Math.min(start.batchEnd, this.workerCount - 1);
    start.batchEnd += batchSize;
    this.#restarts = this.#restarts.filter(({ slot }) => slot >= start.vacantCount);
    for (const worker of this.workersIn('starting', 'serving')) {
      if (worker.generation !== start.generation && worker.slot < start.vacantCount) this.#retire(worker, drainMs);
    }
  }

  /** @type {(start: Start, cause: string, output?: string, advice?: string) => void} */
  #failStart({ generation, request, vacantCount }, cause, output, advice = '') {
    if (this.generation === 0) return this.#giveUp(cause.replace('a new worker ', ''));
    const { stopsFirst } = this.#options;
    const outcome = vacantCount === 0 ? ', so the old workers stay'
      : `. ${stopsFirst ? 'The' : `${vacantCount} of the`} old workers have stopped, so their files are started again`;
    this.#refuse(request, `${cause}${outcome}${advice && '.'}${advice}`, output);
    this.#start = undefined;
    for (const worker of this.#workersOf(generation)) this.#retire(worker, stopsFirst ? 0 : undefined);
    this.#restarts = this.#restarts.filter(({ slot }) => slot >= vacantCount);
    for (let slot = 0; slot < vacantCount; slot++) this.#restarts.push({ at: 0, slot, crashCount: 0, restartCount: 0 });
  }

  #releasePorts() {
    if (this.#options.stopsFirst) this.#effects.push({ type: 'releasePorts' });
  }

  /** @type {(generation: number, range: Range, place: Pick<Worker, 'slot'> & Partial<Worker>) => void} */
  #fork(generation, range, { slot, crashCount = 0, restartCount = 0 }) {
    const [id, now] = [++this.#lastId, this.#now];
    this.workers.set(id,
      { id, generation, slot, crashCount, restartCount, state: 'starting', since: now, heardAt: now, status: {} });
    this.#effects.push({ type: 'fork', id, generation, slot, restartCount, range });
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

exports.Supervisor = Supervisor;
