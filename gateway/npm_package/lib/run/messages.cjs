// The messages between the primary and the agents in its workers.
//
// A reload may upgrade the package under a running primary. So fields and types are only ever added, and both sides ignore those
// that they do not know. Node keeps a message whose `cmd` begins with NODE_ from the listeners of `message`.
'use strict';

/**
 * @typedef {object} Status
 * @property {boolean} [isReady] The worker listens, and its children have joined the others.
 * @property {boolean} [isSignalled] The application's listeners have got a signal to stop.
 * @property {boolean} [expectsPeers] The application has affinity or a cluster, and so is meant for several workers.
 * @property {boolean} [hasAffinity]
 * @property {boolean} [hasDebugger]
 * @property {boolean} [hasCalledListen]
 * @property {boolean} [canBorrow] The worker's release knows the message `lend`, which carries a port's handle.
 * @property {boolean} [hasLostPort] The worker has closed all its ports, or those of a Socket.IO server.
 * @property {number} [exitCode] what the application has assigned to `process.exitCode`
 * @property {string[]} [addresses] the addresses that it shares with other workers
 * @property {string[]} [unserved] the addresses of Socket.IO servers that run without gossamer
 * @property {number} [ports]
 * @property {number} [servers]
 * @property {number} [keys]
 * @property {number} [clients]
 * @typedef {{ type: 'status', status: Status } | { type: 'output', text: string } | { type: 'stop', signal: NodeJS.Signals }
 *   | { type: 'retire', drainMs?: number, defaultDrainMs: number, spreadMs: number }
 *   | { type: 'lend', loanNumber: number, backlog: number } | { type: 'borrowed', loanNumber: number } | { type: 'endLoans' }
 *   | { type: 'plan', plan: { stopMs: number, ignoresListener: boolean, isAlone?: boolean } }} Message
 */

const cmd = 'NODE_GOSSAMER';

/** @type {(peer: { send?: Function }, message: Message, handle?: object) => void} A peer that has ended is no error. */
const send = (peer, message, handle) => peer.send?.({ cmd, ...message }, handle, () => {});

/** @type {(peer: NodeJS.EventEmitter, listener: (message: Message, handle?: object) => void) => unknown} */
const receive = (peer, listener) =>
  peer.on('internalMessage', (message, handle) => message.cmd === cmd && listener(message, handle));

module.exports = { receive, send };
