// Moves a socket, or a CONNECT, to the holder of its key. The client notices nothing.
//
// This worker ends the socket, pauses the namespace's packets, and sends the note `move` with those that wait. arrival.cjs is the
// holder's side.
//
// Limits: with the rule `keepData`, a client is closed if its `socket.data` exceeds `dataBytesMax`.
'use strict';
const { performance } = require('node:perf_hooks');
const { closeMovedSocket, nextAckIdOf } = require('../../base/internals.cjs');
const { mirrorOf } = require('../../adapter/mirror.cjs');
const { namesOfRooms } = require('../../base/values.cjs');
const { Cause } = require('./causes.cjs');
const { withCookies } = require('./cookies.cjs');
const { callApplication } = require('../keys/keys.cjs');
const { handlerWaitMs } = require('./route_state.cjs');
const { Refusal } = require('../keys/rules.cjs');
const { packState } = require('../keys/saved_state.cjs');
const { within } = require('../keys/waits.cjs');
const { warnOnce } = require('../../base/warnings.cjs');

/**
 * @typedef {import('../../child/fields.cjs').Frame} Frame
 * @typedef {import('../../base/internals.cjs').Socket} Socket
 * @typedef {import('./socket_route.cjs').SocketRoute} SocketRoute
 * @typedef {object} Identity What a connected socket takes along.
 * @property {string} id
 * @property {string} firstId differs from `id` if middleware has chosen the id
 * @property {string | undefined} pid
 * @property {string} user
 * @property {number} nextAckId
 * @property {unknown[]} eventNames the events to which the old socket has listened
 * @property {Frame[]} connect
 * @property {Frame[][]} repeats
 * @property {Buffer} [data]
 * @property {import('./questions.cjs').Asker[]} askers
 * @property {import('./command_log.cjs').Receipt} receipt
 * @typedef {object} Move
 * @property {string} key
 * @property {string} namespace
 * @property {import('./guests.cjs').Front} front
 * @property {import('../requests/request_copy.cjs').RequestCopy} handshake
 * @property {Identity} [identity] is missing if the first packet is a CONNECT
 * @property {Frame[][]} packets
 * @property {number} ageMs the time since the end of the old socket
 */

const dataBytesMax = 1 << 20;

/**
 * Resolves when the socket's next event of this name has been handled, also by listeners that are async functions.
 * @type {(socket: Socket, name: string) => Promise<unknown> | undefined}
 */
function whenHandled(socket, name) {
  /** @type {Function[]} */
  const listeners = socket.rawListeners(name);
  if (listeners.length === 0) return undefined;
  return new Promise((resolve) => socket.removeAllListeners(name).once(name, (/** @type {unknown[]} */ ...args) => {
    for (const listener of listeners) socket.on(name, /** @type {() => void} */ (listener));
    // A rejection stays unhandled, as it would without this wait.
    Promise.all(listeners.map((listener) => listener.apply(socket, args))).finally(() => resolve(undefined));
  }));
}

/** @type {(socket: Socket) => Buffer | undefined} */
function copyData(socket) {
  try {
    return packState(socket.data, dataBytesMax, 'keepData');
  } catch (failure) {
    const cause = failure instanceof RangeError ? 'exceeds 1 MiB' : 'cannot be copied';
    warnOnce('data_not_kept', `a client is closed instead of moved, because keepData is set and its socket.data ${cause}`);
    return undefined;
  }
}

/**
 * Ends the route's sockets, and waits for their handlers.
 * @type {(route: SocketRoute, cause: Cause) => Promise<unknown>}
 */
function endSockets({ sockets }, cause) {
  const handlers = sockets.flatMap((socket) => [whenHandled(socket, 'disconnecting'), whenHandled(socket, 'disconnect')]);
  for (const socket of sockets) callApplication(() => cause.run(() => closeMovedSocket(socket)));
  return within(Promise.all(handlers), handlerWaitMs);
}

/**
 * Call it before the socket ends, and its result once the namespace is paused.
 * @type {(route: SocketRoute, socket: Socket, data: Buffer | undefined, cause: Cause) => () => Identity}
 */
function beginIdentity(route, socket, data, cause) {
  const { router: { affinity }, connectFrames: connect } = route;
  const { id, pid, nsp } = socket;
  const { firstId = '', user = '' } = mirrorOf(socket) ?? {};
  const eventNames = socket.eventNames().filter((/** @type {unknown} */ name) => typeof name === 'string');
  const repeats = [...route.repeats.values()];
  const makeReceipt = affinity.commandLog.beginReceipt(affinity.nameOf(nsp.name), namesOfRooms(socket.rooms), performance.now());
  const formerAskers = route.askers?.splice(0) ?? [];
  const findAskers = affinity.questions.keep(socket);
  return () => ({
    id, firstId, pid, user, nextAckId: nextAckIdOf(nsp), eventNames, connect, repeats, data,
    askers: affinity.questions.limit([...formerAskers, ...findAskers()]), receipt: makeReceipt(cause),
  });
}

/** @param {import('./session_router.cjs').SessionRouter} router */
function handshakeOf({ request, entrance, isGuest }) {
  const copy = entrance.copyOf(request);
  // The response to a guest's handshake never reaches the client.
  return isGuest ? copy : { ...copy, rawHeaders: withCookies(copy, request.cookiesSet) };
}

/**
 * Moves a route with its waiting packets. Throws a `Refusal` if no holder takes it.
 * @type {(route: SocketRoute, input: Required<import('./packets.cjs').Input>) => Promise<void>}
 */
async function moveAway(route, { key, holder: worker, holders }) {
  const { router, namespace, socket } = route;
  const { keys, questions, rules, workers } = router.affinity;
  const data = socket && rules.keepData ? copyData(socket) : undefined;
  if (socket && rules.keepData && !data) return router.close();
  keys.report('moved', key, socket, worker);
  router.noteMovedSocket(namespace, socket?.id);
  const [cause, endedAt] = [new Cause(), performance.now()];
  const makeIdentity = socket && beginIdentity(route, socket, data, cause);
  if (route.sockets.length > 0) await endSockets(route, cause);
  await router.pause(namespace);
  const identity = makeIdentity?.();
  let verdict;
  try {
    if (!router.isOpen) return;
    const packets = route.leave().map(({ frames }) => frames);
    /** @type {Omit<Move, 'ageMs'>} */
    const move = { key, namespace, front: router.front, handshake: handshakeOf(router), identity, packets };
    while ((verdict = await workers.ask(worker, { kind: 'move', ...move, ageMs: performance.now() - endedAt })) === 'declined') {
      const { value: holder } = await holders.next();
      worker = typeof holder === 'string' ? holder : workers.ownId;
    }
  } finally {
    if (verdict !== 'accepted') questions.dismiss(identity?.askers ?? []);
  }
  // Without an answer, the holder may have run the packets, so they cannot go to another worker.
  if (!verdict) throw new Refusal('unavailable');
  if (verdict === 'accepted') route.closeGuest();
  else router.close();
}

module.exports = { moveAway, whenHandled };
