// The ways in which applications filter what a socket sends. Each filter replaces the word "secret" by "masked".
'use strict';
const { createRequire } = require('node:module');
const { socketIoPackage } = require('./variant.cjs');

const requireInSocketIo = createRequire(require.resolve(socketIoPackage));
const requireInEngineIo = createRequire(requireInSocketIo.resolve('engine.io'));
const mask = (data) => (typeof data === 'string' ? data.replaceAll('secret', 'masked') : data);

/** A broadcast carries a finished WebSocket frame in its options, which Engine.IO would send in place of the data. */
const withoutFrame = (options) => ({ ...options, wsPreEncodedFrame: undefined });

const argumentFilters = {
  write: (data, options, ...rest) => [mask(data), withoutFrame(options), ...rest],
  sendPacket: (type, data, options, ...rest) => [type, mask(data), withoutFrame(options), ...rest],
  send: (packets) => [packets.map(({ type, data, options }) => ({ type, data: mask(data), options: withoutFrame(options) }))],
  onPacket: (packet) => [{ ...packet, data: mask(packet.data) }],
  writeToEngine: (packets, options) => [[packets].flat().map(mask), withoutFrame(options)],
};

/** Wraps a method, and returns the function that restores it. */
function wrap(owner, name, assign = Reflect.set) {
  const original = owner[name];
  assign(owner, name, function (...args) { return original.apply(this, argumentFilters[name](...args)); });
  return () => assign(owner, name, original);
}

/** Instrumentation libraries replace a method in this way, which calls no setter. */
const define = (owner, name, value) => Object.defineProperty(owner, name, { value, configurable: true, writable: true });

function editPackets(conn, method = 'on') {
  const edit = (packet) => Object.assign(packet, { data: mask(packet.data), options: withoutFrame(packet.options) });
  conn[method]('packetCreate', edit);
  return () => conn.off('packetCreate', edit);
}

/** Each takes a socket, or an object with its `conn`, and returns the function that removes the filter. */
const connectionFilters = {
  'conn.write': ({ conn }) => wrap(conn, 'write'),
  'conn.sendPacket': ({ conn }) => wrap(conn, 'sendPacket'),
  packetCreate: ({ conn }) => editPackets(conn),
};

const instanceFilters = {
  ...connectionFilters,
  'client.writeToEngine': ({ client }) => wrap(client, 'writeToEngine'),
};

/** Other spellings of the filters above. */
const rareFilters = {
  'conn.write, set by defineProperty': ({ conn }) => wrap(conn, 'write', define),
  'client.writeToEngine, set by defineProperty': ({ client }) => wrap(client, 'writeToEngine', define),
  'packetCreate, added by prependListener': ({ conn }) => editPackets(conn, 'prependListener'),
};

/** The prototypes of Engine.IO's transports. */
const transportPrototypes = () =>
  [requireInEngineIo('./transports/polling').Polling.prototype, requireInEngineIo('./transports/websocket').WebSocket.prototype];

/** These apply to all sockets of the process. */
const prototypeFilters = {
  'write of Engine.IO\'s Socket class': () => wrap(requireInSocketIo('engine.io').Socket.prototype, 'write'),
  'sendPacket of Engine.IO\'s Socket class': () => wrap(requireInSocketIo('engine.io').Socket.prototype, 'sendPacket'),
  'writeToEngine of the Client class': () => wrap(requireInSocketIo('./client').Client.prototype, 'writeToEngine'),
};

/** Each takes an adapter, keeps its broadcasts from the sockets with `auth.isMuted`, and returns the function that removes it. */
const adapterFilters = {
  'adapter.apply': (adapter) => {
    const { apply } = adapter;
    adapter.apply = (selection, visit) =>
      apply.call(adapter, selection, (socket) => socket.handshake.auth.isMuted || visit(socket));
    return () => delete adapter.apply;
  },
  'broadcast of the Adapter class': () => {
    const { prototype } = requireInSocketIo('socket.io-adapter').Adapter;
    const originals = { broadcast: prototype.broadcast, broadcastWithAck: prototype.broadcastWithAck };
    for (const [name, original] of Object.entries(originals)) {
      prototype[name] = function (packet, selection, ...rest) {
        const muted = [...this.nsp.sockets.values()].filter(({ handshake }) => handshake.auth.isMuted).map(({ id }) => id);
        return original.call(this, packet, { ...selection, except: new Set([...selection.except, ...muted]) }, ...rest);
      };
    }
    return () => Object.assign(prototype, originals);
  },
};

module.exports = {
  adapterFilters, connectionFilters, instanceFilters, mask, prototypeFilters, rareFilters, transportPrototypes, wrap,
};
