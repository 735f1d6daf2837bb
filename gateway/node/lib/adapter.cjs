// Takes the place of Socket.IO's in-memory adapter. Its maps stay what the application reads, and the child does the fan-out.
'use strict';
const { randomInt } = require('node:crypto');
const { wholeAnswer } = require('./large_answers.cjs');
const { commandKinds, toChild } = require('./messages.cjs');
const { firstClusterAckId, mirrorOf } = require('./mirror.cjs');
const { offsetMarker } = require('./recovery.cjs');
const { extendClassOf, wrap } = require('./releases.cjs');
const { keepsBroadcastsLocal, within } = require('./settings.cjs');
const { namesOfRooms, pack, unpack } = require('./values.cjs');

/**
 * @typedef {import('./messages.cjs').PacketFlags & { local?: boolean, timeout?: number, expectSingleResponse?: boolean }} Flags
 * @typedef {{ rooms: Set<unknown>, except?: Set<unknown>, flags?: Flags }} Selection
 * @typedef {{ type: number, data: unknown[], id?: number, nsp?: string }} Packet
 * @typedef {(failure: Error | null, responses: any) => void} Ack
 */

const eventType = 2;
const answerTimeoutMs = 5000;
// The processes begin at random places, so two open requests to one client practically never have the same id.
let ackCount = randomInt(firstClusterAckId);

/** @type {(frames: unknown) => unknown[]} */
const asList = (frames) => (Array.isArray(frames) ? frames : [frames]);
/** @type {(missing: string[]) => Error} */
const timeoutOf = (missing) => new Error(`timeout reached: no response from ${missing.join(', ') || 'the other servers'}`);

/** @param {import('./releases.cjs').Socket} socket */
function detailsOf({ id, handshake, rooms, data }) {
  const shown = { ...handshake };
  delete shown.sessionStore; // Some session middlewares put the sessions of all users there.
  return { id, handshake: shown, rooms: [...rooms], data };
}

/**
 * @param {any} InMemoryAdapter
 * @param {import('./bridge.cjs').Bridge} bridge
 */
function adapterClass(InMemoryAdapter, bridge) {
  const isAlwaysLocal = keepsBroadcastsLocal();
  /** @type {(flags: Flags) => boolean} */
  const staysLocal = (flags) => Boolean(flags.local || (isAlwaysLocal && !flags.expectSingleResponse));

  // Existing adapters get this class too, so it has no constructor and no fields.
  return class GossamerAdapter extends InMemoryAdapter {
    /** Applications empty a room by deleting it from the map. */
    init() {
      const value = (/** @type {unknown} */ room) => {
        for (const id of this.rooms.get(room) ?? []) mirrorOf(this.nsp.sockets.get(id))?.changeRooms(false, [room]);
        return Map.prototype.delete.call(this.rooms, room);
      };
      Object.defineProperty(this.rooms, 'delete', { value, configurable: true });
    }

    /** @type {(id: string, rooms: Set<unknown>) => void} */
    addAll(id, rooms) {
      mirrorOf(this.nsp.sockets.get(id))?.changeRooms(true, rooms);
      super.addAll(id, rooms);
    }

    /** @type {(id: string, room: unknown) => void} */
    del(id, room) {
      mirrorOf(this.nsp.sockets.get(id))?.changeRooms(false, [room]);
      super.del(id, room);
    }

    /** @type {(id: string) => void} */
    delAll(id) {
      mirrorOf(this.nsp.sockets.get(id))?.changeRooms(false, this.sids.get(id) ?? []);
      super.delAll(id);
    }

    /**
     * Makes a change that the child has already made.
     * @type {(id: string, room: unknown, joins: boolean) => void}
     */
    applyChange(id, room, joins) {
      if (joins) super.addAll(id, new Set([room]));
      else super.del(id, room);
    }

    /** @type {(to: import('./messages.cjs').Writer, which: Selection, isLocal?: boolean) => import('./messages.cjs').Writer} */
    writeSelection(to, { rooms, except }, isLocal) {
      return to.text(bridge.nameOf(this.nsp)).texts(namesOfRooms(rooms)).texts(namesOfRooms(except)).flag(isLocal);
    }

    /** @type {(packet: Packet, which: Selection) => void} */
    broadcast(packet, which) {
      // With recovery, `socket.emit` comes here too. If it wants an ack, it is neither stored nor for other nodes.
      if (packet.id !== undefined) return super.broadcast(packet, which);
      const flags = which.flags ?? {};
      const isLocal = staysLocal(flags);
      if (!bridge.child.isRunning && (isLocal || !bridge.hasCluster)) return;
      if (bridge.recovery && !flags.volatile) packet = { ...packet, data: [...packet.data, offsetMarker] };
      packet.nsp = this.nsp.name;
      const frames = bridge.child.hasWatchers ? this.tellWatchers(packet, which) : asList(this.encoder.encode(packet));
      this.writeSelection(bridge.child.link.begin(toChild.broadcast), which, isLocal).packet(frames, flags);
    }

    /**
     * Calls the listeners of `onAnyOutgoing` and `packetCreate`, and returns the frames.
     * @type {(packet: Packet, which: Selection) => unknown[]}
     */
    tellWatchers(packet, which) {
      const options = { preEncoded: true, volatile: which.flags?.volatile, compress: which.flags?.compress };
      const frames = asList(this._encode(packet, options));
      this.apply(which, (/** @type {import('./releases.cjs').Socket} */ socket) => {
        socket.notifyOutgoingListeners(packet);
        if (socket.conn.isWatched) socket.conn.reportSent(frames, options);
      });
      return frames;
    }

    /**
     * Sends an event with acks to the clients of the other nodes. Returns nothing if the event is not for those.
     * @type {(data: unknown[], which: Required<Selection>) => Promise<import('./child.cjs').Outcome> | undefined}
     */
    askRemoteClients(data, which) {
      if (!bridge.reachesPeers || staysLocal(which.flags)) return undefined;
      const id = firstClusterAckId + (ackCount++ % firstClusterAckId);
      const frames = asList(this.encoder.encode({ type: eventType, data, nsp: this.nsp.name, id }));
      return bridge.child.ask(toChild.askClients, (fields) => {
        this.writeSelection(fields.number(within(which.flags.timeout)).number(id), which).packet(frames, which.flags);
      });
    }

    /** @type {(kind: number, which: Selection, rooms?: unknown[]) => void} */
    sendCommand(kind, which, rooms) {
      if (!bridge.hasCluster && !bridge.child.isRunning) return;
      this.writeSelection(bridge.child.link.begin(toChild.command), which, which.flags?.local).number(kind)
        .texts(namesOfRooms(rooms));
    }

    /** @type {(which: Selection, rooms: unknown[]) => void} */
    addSockets(which, rooms) {
      this.sendCommand(commandKinds.join, which, rooms);
      super.addSockets(which, rooms);
    }

    /** @type {(which: Selection, rooms: unknown[]) => void} */
    delSockets(which, rooms) {
      this.sendCommand(commandKinds.leave, which, rooms);
      super.delSockets(which, rooms);
    }

    /** @type {(which: Selection, closes: boolean) => void} */
    disconnectSockets(which, closes) {
      this.sendCommand(closes ? commandKinds.disconnectAndClose : commandKinds.disconnect, which);
      super.disconnectSockets(which, closes);
    }

    /** @type {(message: object, timeoutMs?: number) => Promise<{ failure: Error | null, answers: any[] }>} */
    async askPeers(message, timeoutMs = answerTimeoutMs) {
      if (!bridge.reachesPeers) return { failure: null, answers: [] };
      const ask = (/** @type {object} */ request) => {
        const payload = pack({ server: bridge.name, nsp: this.nsp.name, ...request });
        return bridge.child.ask(toChild.tellPeers, (fields) => fields.number(within(timeoutMs)).text(payload));
      };
      const { isComplete, missing, items } = await ask(message);
      const answers = [];
      for (const item of items) answers.push(unpack(await wholeAnswer(item, async (partOf) => (await ask({ partOf })).items[0])));
      return { failure: isComplete ? null : timeoutOf(missing), answers };
    }

    /**
     * Executes the message of another process.
     * @type {(message: { fetch?: Selection, event?: unknown[] }, answer?: (value: unknown) => void) => void}
     */
    onPeerMessage({ fetch, event }, answer) {
      if (event) return this.nsp._onServerSideEmit(answer ? [...event, answer] : event);
      /** @type {object[]} */
      const found = [];
      if (fetch) this.apply(fetch, (/** @type {import('./releases.cjs').Socket} */ socket) => found.push(detailsOf(socket)));
      answer?.(found);
    }

    /**
     * All nodes are asked, so that two sockets which join a room at the same time cannot both miss the other.
     * @type {(which: Selection) => Promise<{ id: string }[]>}
     */
    fetchSockets(which) {
      const local = super.fetchSockets(which);
      if (which.flags?.local || !bridge.reachesPeers) return local;
      const remote = this.askPeers({ fetch: { rooms: which.rooms, except: which.except } }, which.flags?.timeout);
      return Promise.all([local, remote]).then(([own, { failure, answers }]) => {
        if (failure) throw failure;
        return own.concat(...answers);
      });
    }

    /** @type {(rooms: Set<unknown>) => Promise<Set<string>>} */
    async sockets(rooms) {
      return new Set((await this.fetchSockets({ rooms })).map(({ id }) => id));
    }

    async serverCount() {
      const { failure, answers } = await this.askPeers({});
      if (failure) throw failure;
      return answers.length + 1;
    }

    /** @type {(event: unknown[]) => void} */
    serverSideEmit(event) {
      if (typeof event.at(-1) === 'function') {
        const ack = /** @type {Ack} */ (event.pop());
        this.askPeers({ event }).then(({ failure, answers }) => ack(failure, answers), (failure) => ack(failure, []));
      } else if (bridge.hasCluster) {
        const payload = pack({ server: bridge.name, nsp: this.nsp.name, event });
        bridge.child.link.begin(toChild.tellPeers).number(0).number(0).text(payload);
      }
    }

    /** @type {(session: { sid: string }) => void} */
    persistSession({ sid }) {
      const socket = this.nsp.sockets.get(sid);
      if (socket) bridge.recovery?.save(socket);
    }

    /** Returns the session that the bridge has just claimed, if any. */
    restoreSession() {
      return bridge.claimedSession;
    }
  };
}

/**
 * Socket.IO's code asks the clients of this process, and the child those of the others. The child reports all its answers at the
 * end, so Socket.IO's timer must not end the whole request.
 * @param {any} operator
 * @param {Function} emit
 * @param {any[]} args
 */
function emitWithAcks(operator, emit, args) {
  const { adapter, rooms, exceptRooms: except, flags } = operator;
  /** @type {Ack} */
  const ack = args.pop();
  const alone = Object.assign(Object.create(adapter), { serverCount: async () => 1 });
  const local = new operator.constructor(alone, rooms, except, { ...flags, expectSingleResponse: false });
  /** @type {Ack} */
  const finish = (failure, all) => ack.call(operator, failure, flags.expectSingleResponse ? (failure ? null : all[0]) : all);
  emit.call(local, ...args, /** @type {Ack} */ (failure, responses) => {
    if (!remote) return finish(failure, responses);
    remote.then(({ isComplete, items }) => process.nextTick(finish,
      failure ?? (isComplete ? null : new Error('operation has timed out')), responses.concat(items.map(unpack))));
  });
  /** @type {Promise<import('./child.cjs').Outcome> | undefined} */
  const remote = adapter.askRemoteClients(args, { rooms, except, flags });
  return true;
}

/** @type {WeakMap<object, any[]>} */
const defaultAdapters = new WeakMap();

/**
 * The names of classes may not survive a bundler, so two unused servers show what the defaults are.
 * @param {import('./releases.cjs').Server} io
 * @returns {any[]} Socket.IO's adapters without and with recovery
 */
function defaultAdaptersOf(io) {
  let prototype = io;
  while ('attachServe' in Object.getPrototypeOf(prototype)) prototype = Object.getPrototypeOf(prototype);
  const known = defaultAdapters.get(prototype)
    ?? [{}, { connectionStateRecovery: {} }].map((options) => new prototype.constructor(options).adapter());
  defaultAdapters.set(prototype, known);
  return known;
}

/**
 * Replaces the default adapter. The existing ones stay the same objects, because the application may listen to their events.
 * @param {import('./releases.cjs').Server} io
 * @param {import('./bridge.cjs').Bridge} bridge
 * @returns {Function} the class
 */
function installAdapter(io, bridge) {
  const defaults = defaultAdaptersOf(io);
  const Adapter = adapterClass(defaults[0], bridge);
  if (!defaults.includes(io.adapter())) return Adapter;
  io._adapter = Adapter;
  for (const { adapter } of io._nsps.values()) Object.setPrototypeOf(adapter, Adapter.prototype).init();
  extendClassOf(io.local, (prototype) => wrap(prototype, 'emit', (operator, emit, args) => {
    const hasAcks = typeof args[args.length - 1] === 'function' && operator.adapter.askRemoteClients;
    return hasAcks ? emitWithAcks(operator, emit, args) : emit.apply(operator, args);
  }));
  return Adapter;
}

module.exports = { asList, installAdapter };
