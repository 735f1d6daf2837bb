// Broadcasts of an application that has wrapped `broadcast` or `apply` of Socket.IO's in-memory adapter.
//
// Such a wrapper may change a packet or choose its receivers. So, as with the Redis adapter, every process gets the broadcast and
// passes it to the in-memory adapter. The child neither fans these events out nor stores them for recovery.
'use strict';
const { clearTimeout, setTimeout } = require('node:timers');
const { decodePacket } = require('./internals.cjs');
const { asFrame, asList } = require('./messages.cjs');
const { warnOnce } = require('./program.cjs');
const { within } = require('./settings.cjs');
const { packArguments } = require('./values.cjs');

/**
 * @typedef {import('./adapter.cjs').Packet} Packet
 * @typedef {import('./adapter.cjs').Selection} Selection
 * @typedef {{ frames: (string | Uint8Array)[], selection: Selection }} Broadcast
 * @typedef {{ isComplete: boolean, items: Buffer[] }} Answers
 */

/** A peer reports its missing answers at the timeout, and the sender waits so much longer for that report. */
const reportWaitMs = 1000;

/** @type {(adapter: any, packet: Packet, selection: Selection) => { broadcast: Broadcast }} */
function messageOf(adapter, packet, { rooms, except, flags }) {
  const frames = asList(adapter.encoder.encode({ ...packet, nsp: adapter.nsp.name })).map(asFrame);
  return { broadcast: { frames, selection: { rooms, except, flags } } };
}

/**
 * Sends an event with acks to the clients of the other processes.
 * @type {(adapter: any, packet: Packet, selection: Selection) => Promise<import('./child.cjs').Outcome>}
 */
async function askThroughPeers(adapter, packet, selection) {
  /** @type {{ failure: Error | null, answers: Answers[] }} */
  const { failure, answers } = await adapter
    .askPeers(messageOf(adapter, packet, selection), within(selection.flags?.timeout) + reportWaitMs)
    .catch((/** @type {Error} */ thrown) => ({ failure: thrown, answers: [] }));
  const isComplete = !failure && answers.every((answer) => answer.isComplete);
  return { isComplete, items: answers.flatMap(({ items }) => items), missing: [] };
}

/**
 * @param {import('./internals.cjs').Server} io
 * @param {Broadcast['frames']} frames
 * @returns {Packet | undefined} nothing if the parser refuses it, as a client would
 */
function decode(io, frames) {
  try {
    return decodePacket(io, frames.map((frame) => (typeof frame === 'string' ? frame : Buffer.from(frame))));
  } catch {
    warnOnce('a broadcast of another process is dropped, because the parser refuses it');
    return undefined;
  }
}

/**
 * Executes the broadcast of another process.
 * @param {any} inMemory the prototype of the in-memory adapter
 * @param {any} adapter
 * @param {Broadcast} broadcast
 * @param {(answers: Answers) => void} [answer] is given if the sender wants acks
 */
function receiveBroadcast(inMemory, adapter, { frames, selection }, answer) {
  const packet = decode(adapter.nsp.server, frames);
  if (!packet) return answer?.({ isComplete: false, items: [] });
  if (!answer) return inMemory.broadcast.call(adapter, packet, selection);
  /** @type {Buffer[]} */
  const items = [];
  let clientCount = -1;
  const finish = () => {
    clearTimeout(timer);
    answer({ isComplete: items.length === clientCount, items });
    clientCount = -1;
  };
  const timer = setTimeout(finish, within(selection.flags?.timeout)).unref();
  return inMemory.broadcastWithAck.call(adapter, packet, selection,
    (/** @type {number} */ count) => (clientCount = count) === items.length && finish(),
    (/** @type {unknown[]} */ ...args) => items.push(packArguments(args)) === clientCount && finish());
}

module.exports = { askThroughPeers, messageOf, receiveBroadcast };
