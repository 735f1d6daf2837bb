// The classes of the selected socket.io, into which the files in defects/ plant their defects.
'use strict';
const { createRequire } = require('node:module');
const { socketIoPackage } = require('../../variant.cjs');

const requireOfServer = createRequire(require.resolve(socketIoPackage));

/** Replaces a method. The replacement gets the object, the original method bound to it, and the arguments. */
function replace({ prototype }, method, replacement) {
  const original = prototype[method];
  prototype[method] = function (...args) { return replacement(this, original.bind(this), ...args); };
}

module.exports = {
  Adapter: requireOfServer('socket.io-adapter').Adapter,
  SessionAwareAdapter: requireOfServer('socket.io-adapter').SessionAwareAdapter,
  // A closing server restores the methods that the adapter had when socket.io was loaded, so a defect must be planted before.
  get Server() { return require(socketIoPackage).Server; },
  Client: requireOfServer('./client').Client,
  Socket: requireOfServer('./socket').Socket,
  EngineSocket: requireOfServer('engine.io').Socket,
  replace,
};
