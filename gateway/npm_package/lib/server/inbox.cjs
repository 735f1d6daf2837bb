// Reads the messages of the child, and executes them in their order.
//
// With the package ws, each read of a connection is a callback of its own, so one client's ticks and microtasks finish before the
// next client's event. Here, each run of one client's events gets such a callback, and so does each other message. An ack or a
// close begins a new run, because Socket.IO would let it overtake the events before it. No callback has the async context of
// another client. A *lone* run, before and after which nothing waits, uses the callback of its read.
'use strict';
const { setImmediate } = require('node:timers');
const { captureContext } = require('../base/context.cjs');
const { guard, isForeign, onFault } = require('../base/faults.cjs');
const { read } = require('../child/from_child.cjs');
const { fromChild, reasons } = require('../child/messages.cjs');
const { deliverOutgoing } = require('../adapter/outgoing.cjs');
const { faultDescriptions } = require('../engine/connection.cjs');
const { noteProgress } = require('../base/progress.cjs');
const { setTraced } = require('../child/tracing.cjs');

/**
 * @typedef {import('../child/fields.cjs').Reader} Reader
 * @typedef {{ session: number, packets: (string | Buffer)[], takesEvents: boolean }} Run
 */

const packetsPerNote = 4;
const faultsMax = 1024;

/** @type {(packet: string | Buffer) => boolean} */
const isEvent = (packet) => packet[0] === '2' || packet[0] === '5';

/** Socket.IO calls the handler of an event two ticks after its packet. So this notes progress between the handlers of a run. */
const planProgress = () => process.nextTick(process.nextTick, noteProgress);

/** @param {() => void} execute */
function executeMessage(execute) {
  noteProgress();
  execute();
}

/** @type {(conn: import('../engine/connection.cjs').Connection, packets: (string | Buffer)[]) => void} */
function deliver(conn, packets) {
  let count = 0;
  for (const packet of packets) {
    if (++count % packetsPerNote === 0) planProgress();
    try {
      conn.onMessage(packet);
    } catch (error) {
      if (!isForeign(error)) return onFault(conn, error);
      // The exception of a listener must not cost the client its further packets.
      process.nextTick(() => {
        throw error;
      });
    }
  }
}

class Inbox {
  /** While the process exits, messages are still read and translated, but only the responses to polling clients are executed. */
  isExiting = false;
  /** @type {Map<number, import('./child.cjs').Answer>} the outcomes and locations that are read, by their request's number */
  unsettledOutcomes = new Map();
  #child;
  /** @type {Run | undefined} the latest message, if it is a run that still waits */
  #lastRun;
  /** @type {Run | undefined} a run that is lone unless the current read has further messages */
  #loneRun;
  #scheduledCount = 0;
  /** @type {import('../adapter/outgoing.cjs').Outgoing} */
  #lastOutgoing = { frames: [], sessions: new Set() };

  /** @param {import('./child.cjs').Child} child */
  constructor(child) {
    this.#child = child;
  }

  /** @param {Reader} batch */
  receive = (batch) => {
    while (batch.offset < batch.end) {
      const kind = batch.number();
      if (kind === fromChild.text) {
        const { session, data } = read.text(batch);
        this.#addPacket(session, data);
      } else if (kind === fromChild.binary) {
        const { session, data } = read.binary(batch);
        this.#addPacket(session, data);
      } else if (kind === fromChild.pipeOutput) {
        this.#child.pipes.onOutput(batch);
      } else if (kind === fromChild.pipeResumes) {
        this.#child.pipes.onResume(batch);
      } else if (kind === fromChild.translate) {
        this.#child.listener.translate(read.translate(batch));
      } else {
        this.#lastRun = undefined;
        const execute = this.#read(kind, batch);
        if (!this.isExiting) this.#schedule(executeMessage, execute);
      }
    }
  };

  /**
   * Binary data may be of any kind, and shares its run with its neighbours as in Engine.IO.
   * @param {number} session
   * @param {string | Buffer} packet
   */
  #addPacket(session, packet) {
    if (this.isExiting) return;
    const run = this.#lastRun;
    if (run?.session === session
      && ((run.takesEvents && isEvent(packet)) || typeof packet !== 'string' || typeof run.packets.at(-1) !== 'string')) {
      run.packets.push(packet);
    } else {
      this.#lastRun = { session, packets: [packet], takesEvents: isEvent(packet) };
      if (this.#scheduledCount === 0 && !this.#loneRun) this.#loneRun = this.#lastRun;
      else this.#schedule(this.#execute, this.#lastRun);
    }
  }

  /**
   * Call this after each read.
   * @param {boolean} hasOwnCallback is false if the read has interrupted other code
   * @returns {boolean} true if a lone run has been executed
   */
  endRead = (hasOwnCallback) => {
    if (!hasOwnCallback) this.#scheduleLoneRun();
    const run = this.#loneRun;
    this.#loneRun = undefined;
    // This uses a new async resource. Under Node's flag `--no-async-context-frame`, a store from `enterWith` would stay on the
    // one that all reads share, and reach the next client.
    if (run) captureContext().runInAsyncScope(this.#execute, null, run);
    return run !== undefined;
  };

  /**
   * @template Argument
   * @param {(argument: Argument) => void} callback
   * @param {Argument} argument
   */
  #schedule(callback, argument) {
    this.#scheduleLoneRun();
    this.#scheduledCount++;
    setImmediate(this.#executeScheduled, callback, argument);
  }

  #scheduleLoneRun() {
    const run = this.#loneRun;
    this.#loneRun = undefined;
    if (run) this.#schedule(this.#execute, run);
  }

  /** @type {(callback: Function, argument: unknown) => void} */
  #executeScheduled = (callback, argument) => {
    this.#scheduledCount--;
    callback(argument);
  };

  /** @param {Run} run */
  #execute = (run) => {
    noteProgress();
    if (this.#lastRun === run) this.#lastRun = undefined;
    const conn = this.#child.sessions.get(run.session);
    if (conn?.context) conn.context.runInAsyncScope(deliver, null, conn, run.packets);
    else if (conn) deliver(conn, run.packets);
  };

  /**
   * @param {number} kind
   * @param {Reader} fields
   * @returns {() => void} a function that executes the message
   */
  #read(kind, fields) {
    const child = this.#child;
    const { commands, listener } = child;
    switch (kind) {
      case fromChild.ready: {
        const { isFirstWorker, hasRedis } = read.ready(fields);
        child.isReady = true;
        child.hasRedis = hasRedis;
        return () => listener.ready(isFirstWorker);
      }
      case fromChild.alive: {
        const { isPeriodic, changeCount, relayedCount } = read.alive(fields);
        return () => child.onAlive(isPeriodic, changeCount, relayedCount);
      }
      case fromChild.gapFound:
        return listener.gap.bind(null, /** @type {import('../../index.d.cts').Gap} */ (read.gapFound(fields)));
      case fromChild.command: {
        const { changeCount, selectedRooms, changes } = read.command(fields);
        return commands.prepare(changeCount, selectedRooms, changes);
      }
      case fromChild.socketRooms: {
        const { socket, changeCount, rooms } = read.socketRooms(fields);
        return commands.prepareRooms(socket, changeCount, rooms);
      }
      case fromChild.operatorEvent: {
        const { number, request } = read.operatorEvent(fields);
        return () => listener.operatorEvent(number, request);
      }
      case fromChild.peerMessage: {
        const { number, payload } = read.peerMessage(fields);
        return () => listener.peerMessage(payload, number ? (data) => child.link.toChild.answerPeer(number, data) : undefined);
      }
      case fromChild.removalBegins:
      case fromChild.removalEnds:
      case fromChild.acksKept:
      case fromChild.keyTaken:
      case fromChild.keyLost:
      case fromChild.keyLease:
      case fromChild.workerNote:
      case fromChild.workerLost:
      case fromChild.workers: return listener.readAffinity(kind, fields);
      default: return this.#readAnswer(kind, fields) ?? this.#readSessionEvent(kind, fields);
    }
  }

  /** @type {(kind: number, fields: Reader) => (() => void) | undefined} returns nothing unless the message answers a request */
  #readAnswer(kind, fields) {
    const child = this.#child;
    switch (kind) {
      case fromChild.settled: return child.settle.bind(child, read.settled(fields).session);
      case fromChild.response: {
        const response = read.response(fields);
        const execute = () => child.settle(response.number, response);
        if (this.isExiting && child.waitingRequests.has(response.number)) execute();
        return execute;
      }
      case fromChild.claimed: {
        const claim = read.claimed(fields);
        return () => child.settle(claim.socket, claim);
      }
      case fromChild.keyLocated:
      case fromChild.outcome: {
        const outcome = kind === fromChild.outcome ? read.outcome(fields) : read.keyLocated(fields);
        this.unsettledOutcomes.set(outcome.number, outcome);
        return () => {
          if (this.unsettledOutcomes.delete(outcome.number)) child.settle(outcome.number, outcome);
        };
      }
      case fromChild.opened: {
        const { session, id } = read.opened(fields);
        return () => {
          if (!child.settle(session, id)) child.link.toChild.close(session, reasons.indexOf('transport error'));
        };
      }
      default: return undefined;
    }
  }

  /** @type {(kind: number, fields: Reader) => () => void} */
  #readSessionEvent(kind, fields) {
    const child = this.#child;
    /**
     * @template {{ session: number }} Message
     * @param {Message} message
     * @param {(conn: import('../engine/connection.cjs').Connection, message: Message) => void} action
     */
    const withSession = (message, action) => () => {
      const conn = child.sessions.get(message.session);
      if (conn) guard(conn, () => action(conn, message));
    };
    switch (kind) {
      case fromChild.traced: return withSession(read.traced(fields), (conn, { isTraced }) => setTraced(conn, isTraced));
      case fromChild.upgraded: return withSession(read.upgraded(fields), (conn) => child.onUpgrade(conn));
      case fromChild.drained: return withSession(read.drained(fields), (conn) => conn.onDrained());
      case fromChild.bytesSent: return withSession(read.bytesSent(fields), (conn, { sizeBytes }) => conn.onBytesSent(sizeBytes));
      case fromChild.heartbeat: return withSession(read.heartbeat(fields), (conn, { isPong }) => conn.onHeartbeat(isPong));
      case fromChild.closed: {
        const { session, reason, fault } = read.closed(fields);
        const description = fault && (child.sessions.get(session)?.fault ?? faultDescriptions.get(fault));
        const { faults } = child;
        if (description && faults.set(session, description).size > faultsMax) faults.delete(Number(faults.keys().next().value));
        return withSession({ session }, (conn) => conn.onLost(reasons[reason], description));
      }
      case fromChild.outgoing: {
        const message = read.outgoing(fields);
        if (message.frames.length > 0) this.#lastOutgoing = { frames: message.frames, sessions: new Set() };
        const outgoing = this.#lastOutgoing;
        if (message.isForeign) outgoing.sessions.add(message.session);
        return withSession(message, (conn) => deliverOutgoing(conn, outgoing, message));
      }
      default: throw new RangeError(`it has sent a message of the unknown kind ${kind}`);
    }
  }
}

exports.Inbox = Inbox;
