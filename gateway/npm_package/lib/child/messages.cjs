// The numbers of the link's messages and enumerations, as gateway/program/npm_child/link_messages.hpp defines them.
// to_child.cjs and from_child.cjs have a function for each message.
'use strict';

const linkVersion = '7';

const toChild = Object.freeze({
  send: 0, close: 1, attach: 2, claim: 3, save: 4, detach: 5, changeRoom: 6, divert: 7, awaitDrain: 8, clientAck: 9, declare: 10,
  broadcast: 11, deliver: 12, command: 13, askClients: 14, tellPeers: 15, answerPeer: 16, query: 17, request: 18, requestBody: 19,
  requestAborted: 20, alive: 21, retire: 22, credentials: 23, countBytes: 24, setTcpOption: 25, translation: 26,
  operatorResult: 27, nameUser: 28, received: 29, refusal: 30, serveKeys: 31, locateKey: 32, holdKey: 33, releaseKey: 34,
  tellWorker: 35, openGuest: 36, routeSocket: 37, routeInput: 38, keyReport: 39, pipeFlow: 40, responseWritten: 41,
  spareReaders: 42, dropAcks: 43, listenForGaps: 44, repeatChange: 45,
});
const fromChild = Object.freeze({
  text: 0, binary: 1, opened: 2, settled: 3, upgraded: 4, heartbeat: 5, closed: 6, response: 7, command: 8, socketRooms: 9,
  outgoing: 10, drained: 11, claimed: 12, peerMessage: 13, outcome: 14, gapFound: 15, ready: 16, alive: 17, bytesSent: 18,
  translate: 19, operatorEvent: 20, traced: 21, keyLocated: 22, keyTaken: 23, keyLost: 24, workerNote: 25, workerLost: 26,
  workers: 27, pipeOutput: 28, pipeResumes: 29, pipeLinkReady: 30, removalBegins: 31, removalEnds: 32, acksKept: 33,
  keyLease: 34,
});
const commandKinds = Object.freeze({ join: 0, leave: 1, disconnect: 2, disconnectAndClose: 3 });
const tcpOptions = Object.freeze({ keepAliveSeconds: 0, noDelay: 1, reset: 2 });
const queryKinds = Object.freeze({ metrics: 0, members: 1, synced: 2, roundTrip: 3, obstacle: 4, sent: 5, acks: 6 });
const emitterKinds = Object.freeze({ ...commandKinds, event: 4, serverEvent: 5, none: 6, lost: 7 });
const lookupModes = Object.freeze({ spread: 0, claim: 1, make: 2 });
const lookupResults = Object.freeze({ held: 0, offered: 1, overLimit: 2, unavailable: 3, outnumbered: 4 });
const routeActions = Object.freeze({ pause: 0, take: 1, giveBack: 2 });
const keyEvents = Object.freeze({ joined: 0, restored: 1, moved: 2, conflict: 3, rule: 4, limit: 5, unavailable: 6 });
const reasons = ['transport error', 'transport close', 'forced close', 'ping timeout', 'parse error', 'server shutting down',
  'forced server close', 'client namespace disconnect', 'server namespace disconnect'];

module.exports = {
  commandKinds, emitterKinds, fromChild, keyEvents, linkVersion, lookupModes, lookupResults, queryKinds, reasons, routeActions,
  tcpOptions, toChild,
};
