// Warns if several workers use the default store of express-session, in which only one of them knows a login.
'use strict';
const { wrap } = require('../base/internals.cjs');
const { warnOnce } = require('../base/warnings.cjs');
const { cluster } = require('./groups.cjs');

/** One worker of each host warns. The second one exists only if there are several. */
function isWitness() {
  const { GOSSAMER_WORKER_SLOT: slot, NODE_APP_INSTANCE: instance, GOSSAMER_CLUSTER_JOIN: seeds } = process.env;
  return Number(slot ?? instance ?? (cluster.worker?.id ?? 1) - 1) === (seeds?.trim() ? 0 : 1);
}

/** @param {any} MemoryStore The middleware listens to its store when it is made. A subclass may keep the sessions elsewhere. */
function watchMemoryStore(MemoryStore) {
  if (typeof MemoryStore?.prototype?.on !== 'function' || !isWitness()) return;
  wrap(MemoryStore.prototype, 'on', (store, on, args) => {
    if (Object.getPrototypeOf(store) === MemoryStore.prototype) {
      warnOnce('memory_store', 'express-session uses its MemoryStore, so only one worker knows each login. '
        + 'Give it a shared store, or run one worker');
    }
    return on.apply(store, args);
  });
}

module.exports = { watchMemoryStore };
