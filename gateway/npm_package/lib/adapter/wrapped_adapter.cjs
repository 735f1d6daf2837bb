// Broadcasts of an application that has wrapped `broadcast`, `broadcastWithAck` or `apply` of Socket.IO's in-memory adapter.
//
// Such a wrapper may change a packet or choose its receivers. So, as with the Redis adapter, every process gets the broadcast and
// passes it to the in-memory adapter. The child neither fans these events out nor stores them for recovery.
//
// Limits: a process without the wrapper sends through its child, which reports the receivers of an event but not its rooms.
// That causes a warning.
'use strict';
const { clearTimeout, setTimeout } = require('node:timers');
const { isOwnMethod, onAssignment } = require('../base/filters.cjs');
const { decodePacket } = require('../base/internals.cjs');
const { asFrame, asList } = require('../child/fields.cjs');
const { mirrorOf } = require('./mirror.cjs');
const { clamp } = require('../child/settings.cjs');
const { packArguments } = require('../base/values.cjs');
const { warnOnce } = require('../base/warnings.cjs');

/**
 * @typedef {import('./adapter.cjs').OwnAdapter} OwnAdapter
 * @typedef {import('./adapter.cjs').Packet} Packet
 * @typedef {import('./adapter.cjs').Selection} Selection
 * @typedef {import('../base/internals.cjs').Socket} Socket
 * @typedef {{ frames: (string | Uint8Array)[], selection: Selection }} Broadcast
 * @typedef {{ isComplete: boolean, items: Buffer[] }} Answers
 */

/** A peer reports its missing answers at the timeout, and the sender waits this much longer for that report. */
const reportWaitMs = 1000;
const watchedMethods = ['apply', 'broadcast', 'broadcastWithAck'];

/**
 * These functions are called when the in-memory adapter's class gets a wrapper.
 * @type {Set<(discovery: import('../base/filters.cjs').Discovery) => void>}
 */
const adapterListeners = new Set();
/** @type {WeakMap<object, unknown[]>} */
const ownMethods = new WeakMap();

/**
 * @param {any} inMemory the prototype of the in-memory adapter
 * @returns {unknown[]} Socket.IO's own `watchedMethods`, with false for each that is wrapped now and has always been
 */
function watchAdapterClass(inMemory) {
  const knownMethods = ownMethods.get(inMemory);
  const methods = watchedMethods.map((name, i) => knownMethods?.[i] || (isOwnMethod(inMemory, name) && inMemory[name]));
  ownMethods.set(inMemory, methods);
  const onWrapper = (/** @type {any} */ owner) => {
    if (Object.hasOwn(owner, 'nsp')) owner.tapIfWrapped?.('assignment');
    else for (const listener of adapterListeners) listener('assignment');
  };
  if (!knownMethods) for (const name of watchedMethods) onAssignment(inMemory, name, onWrapper);
  return methods;
}

/**
 * Returns a view of the adapter with another way to choose the receivers, which does not count as a wrapper of the application.
 * @type {(adapter: OwnAdapter, apply: (selection: Selection, write: (socket: Socket) => void) => void) => OwnAdapter}
 */
const viewOf = (adapter, apply) => Object.create(adapter, { apply: { value: apply, writable: true } });

/** @type {(adapter: Socket['adapter'], packet: Packet, selection: Selection) => { broadcast: Broadcast }} */
function messageOf(adapter, packet, { rooms, except, flags }) {
  const frames = asList(adapter.encoder.encode({ ...packet, nsp: adapter.nsp.name })).map(asFrame);
  return { broadcast: { frames, selection: { rooms, except, flags } } };
}

/**
 * Sends an event with acks to the clients of the other processes.
 * @type {(adapter: OwnAdapter, packet: Packet, selection: Selection) => Promise<import('../server/child.cjs').Outcome>}
 */
async function askThroughPeers(adapter, packet, selection) {
  /** @type {{ failure: Error | null, answers: Answers[] }} */
  const { failure, answers } = await adapter
    .askPeers(messageOf(adapter, packet, selection), clamp(selection.flags?.timeout) + reportWaitMs)
    .catch((/** @type {Error} */ error) => ({ failure: error, answers: [] }));
  const isComplete = !failure && answers.every((answer) => answer.isComplete);
  return { isComplete, items: answers.flatMap(({ items }) => items ?? []), missing: failure ? [failure.message] : [] };
}

/**
 * @param {import('../base/internals.cjs').Server} io
 * @param {Broadcast['frames']} frames
 * @returns {Packet | undefined} nothing if the parser refuses the frames, as a client would
 */
function decode(io, frames) {
  try {
    return decodePacket(io, frames.map((frame) => (typeof frame === 'string' ? frame : Buffer.from(frame))));
  } catch {
    warnOnce('event_dropped', 'a broadcast of another process is dropped, because the parser refuses it');
    return undefined;
  }
}

/**
 * Executes the broadcast of another process.
 * @param {OwnAdapter} adapter
 * @param {Broadcast} broadcast
 * @param {(answers: Answers) => void} [answer] is given if the sender wants acks
 */
function receiveBroadcast(adapter, { frames, selection }, answer) {
  const { inMemory } = adapter;
  const packet = decode(adapter.nsp.server, frames);
  if (!packet) return answer?.({ isComplete: false, items: [] });
  // Without a wrapper, this process's sessions can recover, so the child must store the event.
  if (!answer && !adapter.isWrapped) return adapter.broadcastByChild(packet, selection, true);
  if (!answer) return inMemory.broadcast.call(adapter, packet, selection);
  /** @type {Buffer[]} */
  const items = [];
  let clientCount = -1;
  const finish = () => {
    clearTimeout(timer);
    answer({ isComplete: items.length === clientCount, items });
    clientCount = -1;
  };
  const timer = setTimeout(finish, clamp(selection.flags?.timeout)).unref();
  return inMemory.broadcastWithAck.call(adapter, packet, selection,
    (/** @type {number} */ count) => {
      clientCount = count;
      if (items.length === clientCount) finish();
    },
    (/** @type {unknown[]} */ ...args) => {
      items.push(packArguments(args));
      if (items.length === clientCount) finish();
    });
}

/**
 * Passes an event of a process without the wrapper through the wrapper of this process.
 * @param {Socket[]} sockets the sockets of one namespace that the child has chosen. The wrapper cannot add others.
 * @param {Broadcast['frames']} frames
 * @param {boolean} compress
 */
function sendThroughWrapper(sockets, frames, compress) {
  warnOnce('adapters_differ',
    'a process that does not wrap the in-memory adapter has emitted, so the wrapper here gets the ids of the receivers in '
    + 'place of the rooms. Wrap the adapter in all processes');
  const [{ server }] = sockets;
  const adapter = /** @type {OwnAdapter} */ (sockets[0].adapter);
  /** @type {(method: Function, receivers: Socket[], ...callbacks: Function[]) => void} */
  const send = (method, receivers, ...callbacks) => {
    const ids = new Set(receivers.map(({ id }) => id));
    const rooms = new Set(receivers.every((socket) => socket.rooms.has(socket.id)) ? ids : []);
    const view = viewOf(adapter, (selection, write) => adapter.apply(selection, (/** @type {Socket} */ socket) => {
      if (ids.has(socket.id)) write(socket);
    }));
    // The wrapper may edit the packet, so each call gets its own copy.
    method.call(view, decode(server, frames), { rooms, except: new Set(), flags: { compress } }, ...callbacks);
  };
  const id = decode(server, frames)?.id;
  if (id === undefined) return send(adapter.inMemory.broadcast, sockets);
  for (const socket of sockets) {
    const passAck = (/** @type {unknown[]} */ ...data) => mirrorOf(socket)?.passAck({ id, data });
    send(adapter.inMemory.broadcastWithAck, [socket], () => {}, passAck);
  }
}

exports.adapterListeners = adapterListeners;
exports.askThroughPeers = askThroughPeers;
exports.decode = decode;
exports.messageOf = messageOf;
exports.receiveBroadcast = receiveBroadcast;
exports.sendThroughWrapper = sendThroughWrapper;
exports.viewOf = viewOf;
exports.watchAdapterClass = watchAdapterClass;
