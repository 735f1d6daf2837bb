// The holder's side of a move (moves.cjs). It repeats the handshake, opens a guest (guests.cjs), repeats CONNECT and the events
// of the rule `repeat`, and applies the commands that the socket has missed. Then the route goes on with the waiting packets.
'use strict';
const { performance } = require('node:perf_hooks');
const { setImmediate: nextTurn } = require('node:timers/promises');
const { adopt } = require('../../engine/accepted.cjs');
const { guard } = require('../../base/faults.cjs');
const { decodePacket, sendPacket, skipAckIds, stopConnectTimeout, wrap } = require('../../base/internals.cjs');
const { commandKinds } = require('../../child/messages.cjs');
const { roomOfName, unpack } = require('../../base/values.cjs');
const { Cause } = require('./causes.cjs');
const { openGuest, tieToRequest } = require('./guests.cjs');
const { callApplication } = require('../keys/keys.cjs');
const { whenHandled } = require('./moves.cjs');
const { inputOf, packetTypes } = require('./packets.cjs');
const { handlerWaitMs } = require('./route_state.cjs');
const { Refusal } = require('../keys/rules.cjs');
const { within } = require('../keys/waits.cjs');
const { warnOnce } = require('../../base/warnings.cjs');

/**
 * @typedef {import('../../base/internals.cjs').Socket} Socket
 * @typedef {import('./command_log.cjs').Entry} Entry
 * @typedef {import('./moves.cjs').Identity} Identity
 * @typedef {import('./moves.cjs').Move} Move
 * @typedef {import('./socket_route.cjs').SocketRoute} SocketRoute
 * @typedef {'accepted' | 'declined' | 'refused'} Verdict
 */

/** Keeps an event that nobody handles from blocking the socket. The old socket may have moved before it got that listener. */
const unknownListenerWaitMs = 1000;
/** A socket that the application closes later than this after its arrival causes no warning. */
const warningSpanMs = 1000;
const closeReasons = ['server namespace disconnect', 'forced close', 'forced server close'];
/** Socket.IO's `emit` refuses the event `newListener`, so these methods are watched instead. */
const listenerMethods = ['on', 'addListener', 'prependListener', 'onAny', 'prependAny'];

function warnOfClose() {
  warnOnce('closed_after_move', 'the application has refused or closed a socket right after its move to the holder of its key, '
    + 'where its checks and its connection handler run again. If joins fail, put the key into the handshake');
}

/**
 * Gives a new socket the ids and the data of the socket that has moved.
 * @type {(socket: Socket, identity: Identity, makeMirror: () => import('../../adapter/mirror.cjs').Mirror) => void}
 */
function assumeIdentity(socket, { id, firstId, pid, user, nextAckId, data }, makeMirror) {
  socket.id = firstId || id;
  socket.pid &&= pid;
  if (data) socket.data = unpack(data);
  makeMirror().setUser(user);
  if (socket.id !== id) Object.defineProperty(socket, 'id', { get: () => id, set() {} });
  // The client may still answer the old socket's events, so the new socket's events must have other ids.
  skipAckIds(socket.nsp, nextAckId);
}

/** @type {(socket: Socket, commands: Entry[]) => void} */
function applyCommands(socket, commands) {
  for (const { kind, rooms } of commands) {
    callApplication(() => {
      if (kind >= commandKinds.disconnect) socket.disconnect(kind === commandKinds.disconnectAndClose);
      else if (kind === commandKinds.join) socket.join(rooms.map(roomOfName));
      else for (const room of rooms) socket.leave(roomOfName(room));
    });
  }
}

class Arrival {
  /** @type {Identity | undefined} is dropped by `finish` */
  identity;
  #isAdmitted = false;
  #warnsUntil = Infinity;
  #route;
  #endedAt;
  #cause;

  /**
   * @param {SocketRoute} route
   * @param {Identity} identity
   * @param {number} endedAt when the old socket has ended
   * @param {Cause} cause
   */
  constructor(route, identity, endedAt, cause) {
    this.identity = identity;
    this.#route = route;
    this.#endedAt = endedAt;
    this.#cause = cause;
  }

  onAdmission() {
    this.#isAdmitted = true;
  }

  /** @param {string} name The handler of `connection` may add its listeners after an `await`. */
  listenerWaitMs(name) {
    const { socket } = this.#route;
    if (!socket || socket.listenerCount(name) > 0) return 0;
    if (this.identity?.eventNames.includes(name)) return handlerWaitMs;
    return socket.listenersAny().length > 0 ? 0 : unknownListenerWaitMs;
  }

  /** @param {Promise<unknown>} wait Until its end, each new listener wakes the route. */
  async watchListeners(wait) {
    /** @type {any} */
    const socket = this.#route.socket;
    const restorers = listenerMethods.map((name) => {
      const original = socket[name];
      wrap(socket, name, (self, add, args) => {
        this.#route.wake();
        return add.apply(self, args);
      });
      const wrapper = socket[name];
      return () => {
        if (socket[name] === wrapper) socket[name] = original;
      };
    });
    await wait;
    for (const restore of restorers) restore();
  }

  /**
   * Keeps the second ack of a repeated event from the client. Resolves when the event has been handled.
   * @param {import('./packets.cjs').Packet} packet
   */
  prepareRepeat(packet) {
    const { socket } = this.#route;
    const ack = packet.id !== undefined && new Promise((resolve) => packet.data.push(() => resolve(undefined)));
    packet.id = undefined;
    return within(Promise.all([ack, socket && whenHandled(socket, packet.data[0]), nextTurn()]), handlerWaitMs);
  }

  finish() {
    const { socket, router: { affinity: { commandLog }, conn } } = this.#route;
    const [receipt, { count }] = [this.identity?.receipt, commandLog];
    const findMissed = () => (receipt ? commandLog.missed(receipt, this.#endedAt, this.#cause) : []);
    this.identity = undefined;
    this.#warnsUntil = performance.now() + warningSpanMs;
    this.#apply(socket, findMissed());
    if (receipt && !commandLog.hasAllSince(this.#endedAt)) {
      warnOnce('limit_reached', 'limit reached: a client is closed, because too many commands were given during its move');
      this.#route.close();
    }
    // The child may have executed further commands of other nodes before it knew the socket's rooms.
    conn.child.afterRoundTrip(() => guard(conn, () => {
      if (socket && commandLog.count > count) this.#apply(socket, findMissed().filter((one) => one.number > count && !one.cause));
    }));
  }

  /** @type {(socket: Socket | undefined, commands: Entry[]) => void} */
  #apply(socket, commands) {
    const { namespace, router } = this.#route;
    const kick = commands.find(({ kind }) => kind >= commandKinds.disconnect);
    if (kick) this.#warnsUntil = 0;
    if (socket) applyCommands(socket, commands);
    if (this.#isAdmitted) return;
    // A logout both kicks the client and makes the middleware refuse it.
    if (kick) sendPacket(router.client, { type: packetTypes.disconnect, nsp: namespace });
    else warnOfClose();
    if (kick?.kind === commandKinds.disconnectAndClose) router.onKick();
    if (kick?.kind !== commandKinds.disconnect) router.close();
  }

  /** @param {string} reason */
  onSocketEnd(reason) {
    const { affinity, conn, isLost } = this.#route.router;
    const isCommanded = affinity.isCommanding || conn.child.commands.unappliedCount > 0;
    if (closeReasons.includes(reason) && !isLost && !isCommanded && performance.now() < this.#warnsUntil) warnOfClose();
    this.#warnsUntil = 0;
  }
}

/** @type {(route: SocketRoute, move: Move, endedAt: number, cause: Cause) => void} */
function resumeRoute(route, { key, identity, packets }, endedAt, cause) {
  const { affinity, client } = route.router;
  const decode = (/** @type {Move['packets'][0]} */ frames) => inputOf(decodePacket(affinity.io, frames), frames);
  const inputs = packets.map(decode);
  stopConnectTimeout(client);
  inputs[0].key = key;
  if (!identity) return route.resume(inputs);
  const repeats = [identity.connect, ...identity.repeats].map((frames) => ({ ...decode(frames), isRepeated: true }));
  repeats[0].key = key;
  route.askers = identity.askers;
  cause.run(() => route.resume([...repeats, ...inputs], new Arrival(route, identity, endedAt, cause)));
}

/** @type {(affinity: import('../affinity.cjs').Affinity, move: Move, cause: Cause) => Promise<Verdict>} */
async function admitMove(affinity, move, cause) {
  const { front, namespace } = move;
  const endedAt = performance.now() - move.ageMs;
  const entry = await affinity.keys.own(move.key).catch((failure) => affinity.keys.noteRefusal(failure, move.key));
  if (entry instanceof Refusal) return 'refused';
  if (!entry) return 'declined';
  const entrance = affinity.entranceAt(move.handshake.entrance);
  return new Promise((resolve) => entrance.repeatHandshake(move.handshake, (handshake) => {
    const { child } = affinity.workers;
    if (!handshake && move.identity) warnOfClose();
    if (!handshake || !child) return resolve('refused');
    const session = child.expectSession({ ...handshake, id: front.id, isGuest: true }, (conn) => {
      const route = affinity.addRouter(entrance, conn, front).routeOf(namespace);
      adopt(conn);
      tieToRequest(conn);
      // Socket.IO gets the session after this call, and the client's next packets come in a later turn.
      process.nextTick(() => {
        if (conn.readyState === 'open') guard(conn, () => resumeRoute(route, move, endedAt, cause));
      });
      resolve('accepted');
    }, () => resolve('refused'));
    openGuest(child, session, handshake, front, namespace);
  }));
}

/**
 * The old worker closes a client whose move is refused.
 * @type {(affinity: import('../affinity.cjs').Affinity, move: Move) => Promise<Verdict>}
 */
function receiveMove(affinity, move) {
  const cause = new Cause();
  return new Promise((resolve) => {
    const client = { remoteAddress: move.handshake.connection.remoteAddress, destroy: () => resolve('refused') };
    const admit = () => guard(client, () => admitMove(affinity, move, cause).then(resolve));
    if (move.identity) cause.run(admit);
    else admit();
  });
}

exports.Arrival = Arrival;
exports.assumeIdentity = assumeIdentity;
exports.receiveMove = receiveMove;
