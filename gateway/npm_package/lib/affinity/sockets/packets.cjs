// The packets of Socket.IO as a route sees them. Pure.
'use strict';

/**
 * @typedef {import('../../child/fields.cjs').Frame} Frame
 * @typedef {{ type: number, nsp: string, id?: number, data?: any }} Packet
 * @typedef {object} Content
 * @property {Packet} packet
 * @property {Frame[]} frames
 * @property {Promise<string>} [pendingKey] the result of an async rule
 * @property {AsyncGenerator<unknown, never>} [holders] names the next holder, if `holder` has given the key up
 * @typedef {import('./route_state.cjs').Item & Content} Input
 */

const packetTypes = Object.freeze({ connect: 0, disconnect: 1, event: 2, ack: 3, connectError: 4, binaryEvent: 5, binaryAck: 6 });

/** @type {(packet: Packet) => Input['kind']} */
function kindOf({ type, data }) {
  if (type === packetTypes.event || type === packetTypes.binaryEvent) return Array.isArray(data) ? 'event' : 'other';
  if (type === packetTypes.ack || type === packetTypes.binaryAck) return 'ack';
  return type === packetTypes.connect ? 'connect' : 'other';
}

/** @type {(packet: Packet, frames: Frame[]) => Input} */
const inputOf = (packet, frames) => ({ kind: kindOf(packet), packet, frames, key: undefined });

module.exports = { inputOf, kindOf, packetTypes };
