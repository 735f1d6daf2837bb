// Reads the child's messages, each from behind its kind. link_messages.hpp explains them, and names the fields. Pure.
'use strict';

/** @satisfies {Record<keyof typeof import('./messages.cjs').fromChild, (fields: import('./fields.cjs').Reader) => object>} */
const read = {
  text: (fields) => ({ session: fields.number(), data: fields.text() }),
  binary: (fields) => ({ session: fields.number(), data: fields.bytes() }),
  opened: (fields) => ({ session: fields.number(), id: fields.text() }),
  settled: (fields) => ({ session: fields.number() }),
  upgraded: (fields) => ({ session: fields.number() }),
  heartbeat: (fields) => ({ session: fields.number(), isPong: fields.flag() }),
  closed: (fields) => ({ session: fields.number(), reason: fields.number(), fault: fields.text() }),
  response: (fields) => ({ number: fields.number(), status: fields.number(), headers: fields.texts(), body: fields.bytes() }),
  command: (fields) => ({
    changeCount: fields.number(),
    selectedRooms: fields.texts(),
    changes: fields.list(() => ({ socket: fields.number(), kind: fields.number(), room: fields.text() })),
  }),
  socketRooms: (fields) => ({ socket: fields.number(), changeCount: fields.number(), rooms: fields.texts() }),
  outgoing: (fields) => ({
    session: fields.number(),
    isForeign: fields.flag(),
    compress: fields.flag(),
    frames: fields.list(() => (fields.flag() ? fields.bytes() : fields.text())),
  }),
  drained: (fields) => ({ session: fields.number() }),
  claimed: (fields) => ({ socket: fields.number(), id: fields.text(), rooms: fields.texts(), data: fields.bytes() }),
  peerMessage: (fields) => ({ number: fields.number(), payload: fields.bytes() }),
  outcome: (fields) => ({ number: fields.number(), isComplete: fields.flag(), items: fields.buffers(), missing: fields.texts() }),
  gapFound: (fields) => ({ cause: fields.text(), node: fields.text(), affectsClients: fields.flag() }),
  ready: (fields) => ({ isFirstWorker: fields.flag(), hasRedis: fields.flag() }),
  alive: (fields) => ({ isPeriodic: fields.flag(), changeCount: fields.number(), relayedCount: fields.number() }),
  bytesSent: (fields) => ({ session: fields.number(), sizeBytes: fields.number() }),
  translate: (fields) => ({
    kind: fields.number(),
    selection: { nsp: fields.text(), rooms: fields.buffers(), except: fields.buffers(), isLocal: fields.flag() },
    rooms: fields.buffers(),
    flags: { volatile: fields.flag(), compress: fields.flag() },
    frames: fields.buffers(),
  }),
  operatorEvent: (fields) => ({ number: fields.number(), request: fields.text() }),
  traced: (fields) => ({ session: fields.number(), isTraced: fields.flag() }),
  keyLocated: (fields) => ({ number: fields.number(), result: fields.number(), worker: fields.text() }),
  keyTaken: (fields) => ({
    key: fields.text(),
    terms: { sinceUs: fields.number(), generation: fields.number(), account: fields.number(), isUsed: fields.flag() },
  }),
  keyLost: (fields) => ({ key: fields.text(), isLapsed: fields.flag() }),
  keyLease: (fields) => ({ heldAtMs: fields.number(), isOutnumbered: fields.flag() }),
  workerNote: (fields) => ({ worker: fields.text(), payload: fields.bytes() }),
  workerLost: (fields) => ({ worker: fields.text() }),
  workers: (fields) => ({
    ownId: fields.text(),
    peers: fields.list(() =>
      ({ id: fields.text(), socketName: fields.text(), isStarting: fields.flag(), isStopping: fields.flag() })),
    otherCount: fields.number(),
  }),
  pipeOutput: (fields) => ({ pipe: fields.number(), data: fields.skipEmptyText() ? undefined : fields.bytes() }),
  pipeResumes: (fields) => ({ pipe: fields.number(), isFinal: fields.flag() }),
  pipeLinkReady: () => ({}),
  removalBegins: (fields) => ({
    selection: { nsp: fields.text(), rooms: fields.texts(), except: fields.texts(), isLocal: fields.flag() },
    kind: fields.number(),
    rooms: fields.texts(),
  }),
  removalEnds: () => ({}),
  acksKept: (fields) => ({ socket: fields.number(), ids: fields.list(() => fields.number()) }),
};

module.exports = { read };
