// The official Redis adapter, with one documented difference of gossamer: another worker's command selects all its sockets before
// it changes the first. The original iterates over rooms that the listeners of those sockets may change meanwhile.
'use strict';
const { RedisAdapter } = require('@socket.io/redis-adapter');
const { Adapter } = require('./internals.cjs');

const adapterClass = (clients, key) => class extends RedisAdapter {
  #selectsFirst = false;

  constructor(nsp) { super(nsp, ...clients, { key }); }

  onrequest(channel, message) {
    // Only a broadcast with acks is not JSON.
    const { uid, rooms, close } = String(message).startsWith('{') ? JSON.parse(message) : {};
    this.#selectsFirst = uid !== this.uid && (rooms ?? close) !== undefined;
    const handled = super.onrequest(channel, message);
    this.#selectsFirst = false;
    return handled;
  }

  /** The original takes one more microtask than the in-memory adapter, which can change the order of two handlers. */
  fetchSockets(selection) {
    return selection.flags?.local ? Adapter.prototype.fetchSockets.call(this, selection) : super.fetchSockets(selection);
  }

  apply(selection, action) {
    if (!this.#selectsFirst) return super.apply(selection, action);
    this.#selectsFirst = false;
    const sockets = [];
    super.apply(selection, (socket) => sockets.push(socket));
    for (const socket of sockets) if (socket.connected) action(socket);
  }
};

module.exports = { adapterClass };
