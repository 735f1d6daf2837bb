// One child process, with the sessions, sockets and requests that end with it.
'use strict';
const { spawn } = require('node:child_process');
const { closeSync, readFileSync } = require('node:fs');
const { setImmediate } = require('node:timers');
const { Connection } = require('./connection.cjs');
const { Link, blockUntil } = require('./link.cjs');
const { fromChild, linkVersion, reasons, toChild } = require('./messages.cjs');
const { programEnvironment, socketPair } = require('./program.cjs');
const { applicationName } = require('./settings.cjs');
const { Upgrades } = require('./upgrades.cjs');

/**
 * @typedef {{ isComplete: boolean, items: Buffer[], missing: string[] }} Outcome
 * @typedef {{ id: string, rooms: string[], data: Buffer }} Claim
 * @typedef {{ status: number, headers: string[], body: Buffer }} Response
 * @typedef {object} Listener
 * @property {(isFirstWorker: boolean) => void} ready
 * @property {(gap: import('../index.d.cts').Gap) => void} gap
 * @property {(payload: Buffer, answer?: (payload: Buffer | string) => void) => void} peerMessage
 * @property {(why: string, hasRefusedToStart: boolean) => void} ended
 */

const exitWaitMs = 10_000;
const eventPacket = '2';
let lastNumber = 0;

class Child {
  link = new Link();
  /** @type {Map<number, Connection>} */
  sessions = new Map();
  /** @type {Map<number, import('./mirror.cjs').Mirror>} */
  sockets = new Map();
  /** @type {WeakSet<object>} the namespaces that have had a socket */
  namespaces = new WeakSet();
  /** @type {Upgrades | undefined} */
  upgrades;
  isRunning = false;
  /** True once the application listens to outgoing packets, so that a broadcast must visit its receivers. */
  hasWatchers = false;
  /** @type {Map<number, (answer: any) => void>} */
  #waiting = new Map();
  #listener;
  #pid = 0;
  #isReady = false;
  /** @type {{ session: number, packets: (string | Buffer)[] } | undefined} */
  #lastDeferred;
  #deferredCount = 0;
  /** @type {import('./messages.cjs').Frame[]} */
  #lastOutgoing = [];

  /** @param {Listener} listener */
  constructor(listener) {
    this.#listener = listener;
  }

  /**
   * @param {import('./program.cjs').Program} program
   * @param {string} folder
   * @param {string[]} flags
   */
  start({ path, addon }, folder, flags) {
    const [link, upgrades] = [socketPair(addon, 'stream'), socketPair(addon, 'packet')];
    const env = { GOSSAMER_LOG_LEVEL: 'warn', GOSSAMER_OPS_LISTEN: '', ...programEnvironment() };
    // pm2 collects only what passes through process.stderr. A detached child does not get the terminal's signals.
    const spawned = spawn(path, ['bridge', linkVersion, folder, applicationName(), ...flags],
      { env, detached: true, stdio: ['ignore', 'ignore', applicationName() ? 'pipe' : 'inherit', link[1], upgrades[1]] });
    [link[1], upgrades[1]].forEach(closeSync);
    spawned.unref();
    /** @type {import('node:net').Socket | null} */ (spawned.stderr)?.unref().on('data', (lines) => process.stderr.write(lines));
    this.#pid = spawned.pid ?? 0;
    this.isRunning = true;
    this.upgrades = new Upgrades(addon, upgrades[0], folder);
    /** @type {Promise<string>} */
    const exited = new Promise((resolve) => {
      spawned.on('error', (failure) => resolve(failure.message));
      spawned.on('exit', (code, signal) => resolve(signal ?? `exit code ${code}`));
    });
    this.link.open(link[0], (batch) => this.#receive(batch), async (failure) => {
      spawned.ref();
      if (failure) spawned.kill('SIGKILL');
      const status = await exited;
      setImmediate(() => this.#end(failure?.message ?? status, !this.#isReady && !spawned.signalCode));
    });
  }

  /**
   * The listener comes first, so that what the `disconnect` handlers emit goes to the next child.
   * @param {string} why
   * @param {boolean} hasRefusedToStart
   */
  #end(why, hasRefusedToStart) {
    this.isRunning = false;
    this.upgrades?.close();
    for (const number of this.#waiting.keys()) setImmediate(() => this.settle(number));
    for (const session of this.sessions.values()) setImmediate(() => session.onClose('transport error'));
    this.#listener.ended(why, hasRefusedToStart);
  }

  /** Blocks until the process has ended, or for `exitWaitMs`. */
  waitForExit() {
    blockUntil(() => {
      try {
        return /\) Z /.test(readFileSync(`/proc/${this.#pid}/stat`, 'latin1'));
      } catch {
        return true;
      }
    }, exitWaitMs);
  }

  nextNumber() {
    return ++lastNumber;
  }

  /**
   * @template Answer
   * @param {(answer?: Answer) => void} done gets nothing if no answer will come
   * @returns {number} the number that the request must carry
   */
  expect(done) {
    const number = this.nextNumber();
    this.#waiting.set(number, done);
    this.updateKeepAlive();
    if (!this.isRunning) setImmediate(() => this.settle(number));
    return number;
  }

  /**
   * @param {number} number
   * @param {Outcome | Claim | Response | string} [answer]
   * @returns {boolean} false if nobody waits for it
   */
  settle(number, answer) {
    const done = this.#waiting.get(number);
    this.#waiting.delete(number);
    this.updateKeepAlive();
    done?.(answer);
    return done !== undefined;
  }

  updateKeepAlive() {
    this.link.keepAlive(this.#waiting.size + this.sessions.size > 0);
  }

  /**
   * @param {number} kind
   * @param {(fields: import('./messages.cjs').Writer) => void} write
   * @returns {Promise<Outcome>}
   */
  ask(kind, write) {
    return new Promise((resolve) => {
      const number = this.expect((outcome) => resolve(outcome ?? { isComplete: false, items: [], missing: ['its own child'] }));
      write(this.link.begin(kind).number(number));
    });
  }

  /**
   * Waits for the session of a handshake.
   * @param {import('./connection.cjs').Handshake} handshake
   * @param {(opened: Connection, id: string) => void} prepare runs before Socket.IO gets the session
   * @param {() => void} refused
   * @returns {number}
   */
  expectSession(handshake, prepare, refused) {
    const number = this.expect((/** @type {string | undefined} */ id) => {
      if (!id) return refused();
      const opened = new Connection(this, number, id, handshake);
      prepare(opened, id);
      opened.announce();
    });
    return number;
  }

  /**
   * Socket.IO takes several ticks to dispatch an event, and a later ack or close would overtake it. So only events are dispatched
   * at once. Each other message, and all that follow it, get a callback of their own. Binary data shares its callback with its
   * client's next packet if that is already there, as in Engine.IO.
   * @param {import('./messages.cjs').Reader} batch
   */
  #receive(batch) {
    while (batch.at < batch.end) {
      const kind = batch.number();
      if (kind > fromChild.binary) {
        // The answer leaves at the end of this turn, when the earlier events have been dispatched.
        if (kind === fromChild.alive) this.link.begin(toChild.alive);
        else this.#defer(this.#read(kind, batch));
        continue;
      }
      const session = batch.number();
      const data = kind === fromChild.text ? batch.text() : batch.bytes();
      if (this.#deferredCount === 0 && data[0] === eventPacket) this.#deliver(session, data);
      else this.#deliverLater(session, data);
    }
  }

  /** @type {(session: number, data: string | Buffer) => void} */
  #deliverLater(session, data) {
    const last = this.#lastDeferred;
    if (last?.session === session && Buffer.isBuffer(last.packets.at(-1))) return void last.packets.push(data);
    const packets = [data];
    this.#defer(() => packets.splice(0).forEach((one) => this.#deliver(session, one)));
    this.#lastDeferred = { session, packets };
  }

  /** @param {() => void} action */
  #defer(action) {
    this.#deferredCount++;
    this.#lastDeferred = undefined;
    setImmediate(() => {
      this.#deferredCount--;
      action();
    });
  }

  /**
   * @param {number} session
   * @param {string | Buffer} data
   */
  #deliver(session, data) {
    try {
      this.sessions.get(session)?.onMessage(data);
    } catch (thrown) {
      // The exception of a listener must not cost other clients the rest of the batch.
      process.nextTick(() => {
        throw thrown;
      });
    }
  }

  /**
   * @param {number} kind
   * @param {import('./messages.cjs').Reader} from
   * @returns {() => void} what executes the message
   */
  #read(kind, from) {
    if (kind === fromChild.ready) {
      this.#isReady = true;
      return this.#listener.ready.bind(null, from.flag());
    }
    if (kind === fromChild.gapFound) {
      const cause = /** @type {import('../index.d.cts').Gap['cause']} */ (from.text());
      return this.#listener.gap.bind(null, { cause, node: from.text(), affectsClients: from.flag() });
    }
    const number = from.number();
    /** @type {(answer?: Outcome | Claim | Response) => () => void} */
    const settle = (answer) => () => this.settle(number, answer);
    switch (kind) {
      case fromChild.settled: return settle();
      case fromChild.response: return settle({ status: from.number(), headers: from.texts(), body: from.bytes() });
      case fromChild.claimed: return settle({ id: from.text(), rooms: from.texts(), data: from.bytes() });
      case fromChild.outcome: return settle({ isComplete: from.flag(), items: from.buffers(), missing: from.texts() });
      case fromChild.peerMessage: {
        const answer = (/** @type {Buffer | string} */ data) => this.link.begin(toChild.answerPeer).number(number).text(data);
        return this.#listener.peerMessage.bind(null, from.bytes(), number ? answer : undefined);
      }
      default: return this.#readForClient(kind, number, from);
    }
  }

  /**
   * @param {number} kind
   * @param {number} number that of a session or a socket
   * @param {import('./messages.cjs').Reader} from
   * @returns {() => void}
   */
  #readForClient(kind, number, from) {
    switch (kind) {
      case fromChild.upgraded: return () => this.sessions.get(number)?.onUpgrade();
      case fromChild.opened: {
        const id = from.text();
        return () => this.settle(number, id) || this.link.begin(toChild.close).number(number).number(0);
      }
      case fromChild.heartbeat: {
        const isPong = from.flag();
        return () => this.sessions.get(number)?.onHeartbeat(isPong);
      }
      case fromChild.closed: {
        const reason = reasons[from.number()];
        return () => this.sessions.get(number)?.onClose(reason);
      }
      case fromChild.socketRooms: {
        const list = { changeCount: from.number(), isAnswer: from.flag(), names: from.texts() };
        return () => this.sockets.get(number)?.onRooms(list);
      }
      case fromChild.disconnect: {
        const closes = from.flag();
        return () => this.sockets.get(number)?.socket.disconnect(closes);
      }
      case fromChild.outgoing: {
        const read = from.frames();
        const frames = (this.#lastOutgoing = read.length > 0 ? read : this.#lastOutgoing);
        return () => this.sockets.get(number)?.onOutgoing(frames);
      }
      default: throw new RangeError(`it has sent a message of the unknown kind ${kind}`);
    }
  }
}

module.exports = { Child };
