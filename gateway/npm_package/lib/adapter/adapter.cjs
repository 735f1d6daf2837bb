// Takes the place of Socket.IO's in-memory adapter. Its maps stay what the application reads, and the child does the fan-out.
// connection.cjs explains tapped sessions, whose packets pass through this process.
'use strict';
const { randomInt, randomUUID } = require('node:crypto');
const { limitErrorOf } = require('./acks.cjs');
const { emitServerEvent, notifyOutgoing } = require('../base/internals.cjs');
const { wholeAnswer } = require('./large_answers.cjs');
const { asList } = require('../child/fields.cjs');
const { commandKinds } = require('../child/messages.cjs');
const { firstClusterAckId, mirrorOf } = require('./mirror.cjs');
const { watchesOutgoing } = require('./outgoing.cjs');
const { offsetMarker } = require('./recovery.cjs');
const { watchRooms } = require('./rooms.cjs');
const { clamp, keepsBroadcastsLocal } = require('../child/settings.cjs');
const { isHandlingSignal } = require('../process/shutdown.cjs');
const { namesOfRooms, pack, unpack, unpackArguments } = require('../base/values.cjs');
const { askThroughPeers, messageOf, receiveBroadcast, viewOf, watchAdapterClass } = require('./wrapped_adapter.cjs');
const { withCode } = require('../base/warnings.cjs');

/**
 * @typedef {import('../server/child.cjs').Child} Child
 * @typedef {import('../server/child.cjs').Outcome} Outcome
 * @typedef {import('../base/internals.cjs').Socket} Socket
 * @typedef {import('../child/fields.cjs').PacketFlags} PacketFlags
 * @typedef {PacketFlags & { local?: boolean, timeout?: number, expectSingleResponse?: boolean }} Flags
 * @typedef {{ rooms: Set<unknown>, except?: Set<unknown>, flags?: Flags }} Selection
 * @typedef {{ type: number, data: unknown[], id?: number, nsp?: string }} Packet
 * @typedef {import('./wrapped_adapter.cjs').Broadcast} Broadcast
 * @typedef {import('../affinity/sockets/command_log.cjs').Command} Command
 * @typedef {{ fetch?: Selection, event?: unknown[], broadcast?: Broadcast, join?: Command, onlyRooms?: true }} PeerMessage
 * @typedef {InstanceType<ReturnType<typeof adapterClass>>} OwnAdapter
 * @typedef {(failure: Error | null, responses: any) => void} Ack
 */

const eventType = 2;
/** Keeps a silent process from blocking a request. It is the Redis adapter's default for `requestsTimeout`. */
const answerTimeoutMs = 5000;
const roomsMax = 65_536;
const uid = randomUUID().slice(0, 6);
/** Up to this many tapped sockets are tested one by one, and not looked for among the receivers of a broadcast. */
const fewTappedMax = 16;
/** @type {Socket[]} */
const noSockets = [];
// The processes begin at random places, so two open requests to one client practically never have the same id.
let ackCount = randomInt(firstClusterAckId);

/** @type {(missing: string[]) => Error} */
function failureOf(missing) {
  return limitErrorOf(missing)
    ?? withCode('no_response', new Error(`timeout reached: no response from ${missing.join(', ') || 'the other servers'}`));
}

/**
 * Names the receivers of a broadcast or command for the child. `nsp` is the child's name for their namespace.
 * @type {(nsp: string, selection: Selection, isLocal?: boolean) => import('../child/to_child.cjs').SocketSelection}
 */
function receiversOf(nsp, { rooms, except }, isLocal) {
  return { nsp, rooms: namesOfRooms(rooms), except: namesOfRooms(except), isLocal };
}

/**
 * Returns the packet to encode. An event that is stored for recovery gets a last argument that stands for its offset.
 * @type {(integration: import('../integration.cjs').Integration, packet: Packet, flags: Flags) => Packet}
 */
function withOffsetMarker({ recovery }, packet, flags) {
  return recovery && !flags.volatile ? { ...packet, data: [...packet.data, offsetMarker] } : packet;
}

/** @param {Socket} socket */
function detailsOf({ id, handshake, rooms, data }) {
  const sharedHandshake = { ...handshake };
  delete sharedHandshake.sessionStore; // Some session middlewares put the sessions of all users there.
  return { id, handshake: sharedHandshake, rooms: [...rooms], data };
}

/**
 * @param {import('../base/socket_io.d.cts').AdapterClass} InMemoryAdapter
 * @param {import('../integration.cjs').Integration} integration
 */
function adapterClass(InMemoryAdapter, integration) {
  const { lifetime } = integration;
  const inMemory = InMemoryAdapter.prototype;
  const [ownApply, ownBroadcast, ownBroadcastWithAck] = watchAdapterClass(inMemory);
  const isAlwaysLocal = keepsBroadcastsLocal();
  /** @type {(flags: Flags) => boolean} */
  const staysLocal = (flags) => Boolean(flags.local || (isAlwaysLocal && !flags.expectSingleResponse));
  /** @type {(isLocal?: boolean) => Child | undefined} */
  const childFor = (isLocal) => integration.servingChild ?? (isLocal ? undefined : integration.childOrWarn());
  /**
   * Packs a message for `Integration.onPeerMessage` in another process.
   * @type {(nsp: import('../base/internals.cjs').Namespace, message: object) => Buffer}
   */
  const payloadOf = (nsp, message) => pack({ server: lifetime.name.text, nsp: nsp.name, ...message });

  /** @type {(selection: Selection) => boolean | undefined} true if the rooms must stay local; see collisions.cjs */
  const isConfined = ({ rooms }) => integration.affinity?.collisions.confines(rooms);

  // Existing adapters get this class too, so it has no fields, and `init` does the work of a constructor.
  return class GossamerAdapter extends InMemoryAdapter {
    /** @param {import('../base/internals.cjs').Namespace} nsp */
    constructor(nsp) {
      super(nsp);
      this.init();
    }

    init() {
      this.tapped ??= new Set();
      this.requestsTimeout ??= answerTimeoutMs;
      if (Object.hasOwn(this.rooms, 'set')) return;
      watchRooms(this.rooms, (joins, room, id) => mirrorOf(this.nsp.sockets.get(id))?.changeRoom(joins, room));
    }

    /** True if the application has wrapped a method of the in-memory adapter; see wrapped_adapter.cjs. */
    get isWrapped() {
      return this.apply !== ownApply || inMemory.broadcast !== ownBroadcast || inMemory.broadcastWithAck !== ownBroadcastWithAck;
    }

    get inMemory() {
      return inMemory;
    }

    /**
     * Taps all sessions if the adapter is wrapped. Another process may lack the wrapper, and its events must not go from the
     * child straight to the clients.
     * @param {import('../base/filters.cjs').Discovery} discovery
     */
    tapIfWrapped(discovery) {
      if (!this.isWrapped || !integration.servingChild?.hasCluster || this.tapped?.size === this.nsp.sockets.size) return;
      for (const socket of this.nsp.sockets.values()) if (mirrorOf(socket)) socket.conn.noteFilter(discovery);
    }

    // -- rooms --

    /** @type {(id: string, rooms: Set<unknown>) => void} */
    addAll(id, rooms) {
      const link = rooms.size > 1 ? integration.servingChild?.link : undefined;
      if (link) link.together(() => super.addAll(id, rooms));
      else super.addAll(id, rooms);
    }

    /**
     * The child may have a join of another node that this process has not seen yet.
     * @type {(id: string, room: unknown) => void}
     */
    del(id, room) {
      if (!this.rooms.get(room)?.has(id)) mirrorOf(this.nsp.sockets.get(id))?.changeRoom(false, room);
      super.del(id, room);
    }

    /** @type {(selection: Selection, socket: Socket) => boolean} */
    selects({ rooms, except }, { id, adapter }) {
      const isMember = (/** @type {unknown} */ room) => this.rooms.get(room)?.has(id);
      return adapter === this && (rooms.size === 0 || [...rooms].some(isMember)) && ![...except ?? []].some(isMember);
    }

    /** @type {(selection: Selection) => Socket[]} */
    select(selection) {
      /** @type {Socket[]} */
      const sockets = [];
      this.apply(selection, (/** @type {Socket} */ socket) => sockets.push(socket));
      return sockets;
    }

    /** @type {(selection: Selection) => Socket[]} */
    selectTapped(selection) {
      const { tapped = new Set() } = this;
      if (tapped.size === 0) return noSockets;
      if (tapped.size <= fewTappedMax) return [...tapped].filter((socket) => this.selects(selection, socket));
      return this.select(selection).filter((socket) => tapped.has(socket));
    }

    /**
     * True if the child would choose other receivers than Socket.IO: the child is ahead by a command of another node, a socket is
     * just connecting or closing, the child has sockets of a deleted namespace with this name, or a socket is in no room at all.
     * @param {Child} child
     */
    differsFrom({ commands, connectingCount, socketCounts }) {
      const { size } = this.nsp.sockets;
      return commands.unappliedCount + connectingCount > 0 || (socketCounts.get(integration.nameOf(this.nsp)) ?? 0) !== size
        || this.sids.size < size;
    }

    // -- events --

    /** @type {(packet: Packet, selection: Selection) => void} */
    broadcast(packet, selection) {
      // With recovery, `socket.emit` comes here too. An event that wants an ack is neither stored nor for other nodes.
      if (packet.id !== undefined) return super.broadcast(packet, selection);
      if (isAlwaysLocal && lifetime.isJob) {
        lifetime.receipts.noteProblem('the events of a server without a port reach nobody, because GOSSAMER_BROADCASTS is local');
      }
      return this.send(packet, selection, staysLocal(selection.flags ?? {}));
    }

    /** @type {(packet: Packet, selection: Selection, isLocal: boolean) => void} */
    send(packet, selection, isLocal) {
      if (!this.isWrapped) return this.broadcastByChild(packet, selection, isLocal);
      if (!isLocal && !isConfined(selection)) this.notifyPeers(messageOf(this, packet, selection));
      return super.broadcast(packet, selection);
    }

    /** @type {(packet: Packet, selection: Selection, isLocal: boolean) => void} */
    broadcastByChild(packet, selection, isLocal) {
      const flags = selection.flags ?? {};
      const child = childFor(isLocal);
      if (!child) return undefined;
      child.checkNewestSession();
      const { link, hasRecovery } = child;
      const isStored = hasRecovery && !flags.volatile;
      packet = withOffsetMarker(integration, packet, flags);
      packet.nsp = this.nsp.name;
      const frames = asList(this.encoder.encode(packet));
      /** @type {(skipsOwnSockets: boolean) => void} */
      const writeBroadcast = (skipsOwnSockets) => {
        const isNotice = integration.isReportingGap || isHandlingSignal();
        const receivers = receiversOf(integration.nameOf(this.nsp), selection, isLocal);
        link.toChild.broadcast(receivers, skipsOwnSockets, isNotice, frames, flags);
      };
      const tapped = this.selectTapped(selection);
      // A listener of `onAnyOutgoing` may emit an event. Later receivers must get that event before this broadcast.
      const hasWatchers = tapped.some(watchesOutgoing);
      const choosesReceivers = this.differsFrom(child) || (hasWatchers && !hasRecovery);
      if (choosesReceivers && !isStored) {
        if (child.hasCluster && !isLocal) writeBroadcast(true);
        super.broadcast(packet, selection);
        return link.flushEarly();
      }
      if (hasWatchers || choosesReceivers) for (const socket of this.select(selection)) notifyOutgoing(socket, packet);
      writeBroadcast(choosesReceivers);
      if (choosesReceivers) {
        const receivers = this.select(selection).map((socket) => mirrorOf(socket)?.number ?? 0);
        link.atomically(() => link.toChild.deliver(receivers, frames, flags));
      }
      link.noteBroadcast(this, selection);
      link.flushEarly();
      if (hasRecovery || tapped.length === 0) return undefined;
      // Socket.IO's own method writes to the tapped sockets, so their filters get the options that they know.
      const tappedView = Object.assign(viewOf(this, (_, write) => tapped.forEach(write)), { encoder: { encode: () => frames } });
      return super.broadcast.call(tappedView, packet, selection);
    }

    /** @type {(flags: Flags) => boolean} */
    mayAskRemoteClients(flags) {
      return !staysLocal(flags) && !integration.servingChild?.isAlone;
    }

    /**
     * Sends an event with acks to the clients of the other nodes.
     * @type {(data: unknown[], selection: Required<Selection>) => Promise<Outcome>}
     */
    askRemoteClients(data, selection) {
      /** @type {Outcome} */
      const outcome = { isComplete: true, items: [], missing: [] };
      if (this.isWrapped) {
        return isConfined(selection) ? Promise.resolve(outcome) : askThroughPeers(this, { type: eventType, data }, selection);
      }
      const id = firstClusterAckId + (ackCount++ % firstClusterAckId);
      const frames = asList(this.encoder.encode({ type: eventType, data, nsp: this.nsp.name, id }));
      const child = integration.childOrWarn(() => { outcome.isComplete = false; });
      if (!child) return Promise.resolve(outcome);
      const { flags } = selection;
      const receivers = receiversOf(integration.nameOf(this.nsp), selection);
      return child.ask((number) => child.link.toChild.askClients(number, clamp(flags.timeout), id, receivers, frames, flags))
        .then(async (reply) => ({ ...reply, items: await this.completeAnswers(child, reply.items) }))
        .catch((failure) => ({ ...outcome, isComplete: false, missing: [failure.message] }));
    }

    /**
     * Socket.IO's emit does not come here for the clients of other nodes; see acks.cjs.
     * @type {(packet: Packet, selection: Required<Selection>, onCount: (count: number) => void, ack: Function) => void}
     */
    broadcastWithAck(packet, selection, onCount, ack) {
      super.broadcastWithAck(packet, selection, onCount, ack);
      if (this.isAlone || !this.mayAskRemoteClients(selection.flags)) return;
      Promise.all([this.askRemoteClients(packet.data, selection), this.serverCount()]).then(([{ isComplete, items }, count]) => {
        // The child counts the clients of all other servers together.
        for (let server = 1; server < count; server++) onCount(server > 1 ? 0 : items.length + Number(!isComplete));
        for (const item of items) ack(unpackArguments(item)[0]);
      }, () => {});
    }

    // -- commands --

    /**
     * The child passes a command to other nodes and to sessions that are away. It leaves before this returns, because the
     * application may make another process emit next. `changeOwnSockets` is Socket.IO's own method.
     * @type {(kind: number, selection: Selection, rooms: unknown[], changeOwnSockets: () => void) => void}
     */
    runCommand(kind, selection, rooms, changeOwnSockets) {
      const isLocal = selection.flags?.local;
      const child = childFor(isLocal);
      const link = child?.link;
      const selectedRooms = [...selection.rooms];
      // A command can be repeated for a socket, so a command that names too many rooms for a message is split.
      for (let start = 0; link && (start === 0 || start < selectedRooms.length); start += roomsMax) {
        const part = { rooms: new Set(selectedRooms.slice(start, start + roomsMax)), except: selection.except };
        const command = { selection: receiversOf(integration.nameOf(this.nsp), part, isLocal), kind, rooms: namesOfRooms(rooms) };
        link.toChild.command(command.selection, kind, command.rooms);
        if (integration.affinity?.rules.event) this.logCommand(command);
      }
      if (!child?.hasCluster) return changeOwnSockets();
      return child.link.together(() => {
        changeOwnSockets();
        if (!isLocal) child.sendCommand();
      });
    }

    /**
     * Keeps a command for the sockets that are moving. A join goes only to the nodes that have its sockets, so all are told.
     * @param {Command} command
     */
    logCommand(command) {
      const { kind, selection: { rooms, isLocal } } = command;
      if (kind === commandKinds.join) {
        if (rooms.length > 0 && rooms.every((id) => this.nsp.sockets.has(id))) return;
        if (!isLocal) this.notifyPeers({ join: command });
      }
      integration.affinity?.noteCommand(command);
    }

    /** @type {(selection: Selection, rooms: unknown[]) => void} */
    addSockets(selection, rooms) {
      this.runCommand(commandKinds.join, selection, rooms, () => super.addSockets(selection, rooms));
    }

    /** @type {(selection: Selection, rooms: unknown[]) => void} */
    delSockets(selection, rooms) {
      this.runCommand(commandKinds.leave, selection, rooms, () => super.delSockets(selection, rooms));
    }

    /** @type {(selection: Selection, closes: boolean) => void} */
    disconnectSockets(selection, closes) {
      const kind = closes ? commandKinds.disconnectAndClose : commandKinds.disconnect;
      this.runCommand(kind, selection, [], () => super.disconnectSockets(selection, closes));
    }

    // -- other processes --

    /** @type {(child: Child, message: { onlyCounts?: true, partOf?: string }, timeoutMs?: number) => Promise<Outcome>} */
    tellPeers(child, message, timeoutMs = this.requestsTimeout) {
      const payload = payloadOf(this.nsp, message);
      return child.ask((number) => child.link.toChild.tellPeers(number, clamp(timeoutMs), payload, Boolean(message.onlyCounts)));
    }

    /**
     * Fetches the large answers that other processes have only offered.
     * @type {(child: Child, items: Buffer[], timeoutMs?: number) => Promise<Buffer[]>}
     */
    async completeAnswers(child, items, timeoutMs) {
      const fetchPart = async (/** @type {string} */ partOf) => {
        const { isComplete, items: [part], missing } = await this.tellPeers(child, { partOf }, timeoutMs);
        if (!part && !isComplete) throw failureOf(missing);
        return part;
      };
      const answers = [];
      for (const item of items) answers.push(await wholeAnswer(item, fetchPart));
      return answers;
    }

    /**
     * A job that finds no worker gets no answers, so it needs a receipt as for an event. Only a count of servers says so itself.
     * @type {(message: object, timeoutMs?: number) => Promise<{ failure: Error | null, answers: any[] }>}
     */
    async askPeers(message, timeoutMs) {
      const child = 'onlyCounts' in message ? lifetime.childToEmit() : lifetime.childForEvent();
      if (!child) return { failure: null, answers: [] };
      const { isComplete, missing, items } = await this.tellPeers(child, message, timeoutMs);
      const answers = await this.completeAnswers(child, items, timeoutMs);
      return { failure: isComplete ? null : failureOf(missing), answers: answers.map(unpack) };
    }

    /** @type {(message: object, timeoutMs?: number) => Promise<any[]>} rejects unless all peers answer */
    async askAllPeers(message, timeoutMs) {
      const { failure, answers } = await this.askPeers(message, timeoutMs);
      if (failure) throw failure;
      return answers;
    }

    /**
     * Executes the message of another process. An unknown one gets `true`, because a list would make release 0.8 warn.
     * @type {(message: PeerMessage, answer?: (value: unknown) => void) => void}
     */
    onPeerMessage({ fetch, event, broadcast, onlyRooms }, answer) {
      if (event) emitServerEvent(this.nsp, answer ? [...event, answer] : event);
      else if (broadcast) receiveBroadcast(this, broadcast, answer);
      else if (onlyRooms) answer?.([{ rooms: [...this.rooms.keys()] }]);
      else answer?.(fetch ? this.select(fetch).map(detailsOf) : true);
    }

    /**
     * All nodes are asked, so that two sockets which join a room at the same time cannot both miss the other.
     * @type {(selection: Selection) => Promise<{ id: string }[]>}
     */
    fetchSockets(selection) {
      const local = super.fetchSockets(selection);
      if (selection.flags?.local || integration.servingChild?.isAlone || isConfined(selection)) return local;
      const message = { fetch: { rooms: selection.rooms, except: selection.except } };
      const remote = this.askAllPeers(message, selection.flags?.timeout);
      return Promise.all([local, remote]).then(([ownSockets, answers]) => ownSockets.concat(...answers));
    }

    /** @type {(rooms: Set<unknown>) => Promise<Set<string>>} */
    sockets(rooms) {
      if (integration.servingChild?.isAlone) return super.sockets(rooms);
      return this.fetchSockets({ rooms }).then((sockets) => new Set(sockets.map(({ id }) => id)));
    }

    async serverCount() {
      return (await this.askAllPeers({ onlyCounts: true })).length + 1;
    }

    /** @type {(event: unknown[]) => void} */
    serverSideEmit(event) {
      if (typeof event.at(-1) !== 'function') return this.notifyPeers({ event });
      const ack = /** @type {Ack} */ (event.pop());
      this.askPeers({ event }).then(({ failure, answers }) => ack(failure, answers), (failure) => ack(failure, []));
    }

    /** @param {PeerMessage} message gets no answer */
    notifyPeers(message) {
      const link = integration.childOrWarn()?.link;
      if (!link) return;
      const payload = payloadOf(this.nsp, message);
      link.toChild.tellPeers(0, 0, payload, false);
      link.flushEarly();
    }

    // -- what applications call on the Redis adapter --

    get uid() {
      return uid;
    }

    async allRooms() {
      const answers = await this.askAllPeers({ onlyRooms: true });
      return new Set([...this.rooms.keys(), ...answers.flat().flatMap(({ rooms }) => rooms)]);
    }

    /**
     * Resolves when the process of the socket has executed the command.
     * @type {(id: string, command: (selection: Selection) => void) => Promise<void>}
     */
    async commandSocket(id, command) {
      const selection = { rooms: new Set([id]) };
      const sockets = await this.fetchSockets(selection);
      const except = new Set(sockets.map((socket) => socket.id));
      if (!except.delete(id)) throw withCode('no_response', new Error(`timeout reached: no server has the socket ${id}`));
      command({ ...selection, except });
      await this.askAllPeers({});
    }

    /** @type {(id: string, room: unknown) => Promise<void>} */
    remoteJoin(id, room) {
      return this.commandSocket(id, (selection) => this.addSockets(selection, [room]));
    }

    /** @type {(id: string, room: unknown) => Promise<void>} */
    remoteLeave(id, room) {
      return this.commandSocket(id, (selection) => this.delSockets(selection, [room]));
    }

    /** @type {(id: string, closes?: boolean) => Promise<void>} */
    remoteDisconnect(id, closes = false) {
      return this.commandSocket(id, (selection) => this.disconnectSockets(selection, closes));
    }

    // -- recovery --

    /** @type {(session: { sid: string }) => void} */
    persistSession({ sid }) {
      const socket = this.nsp.sockets.get(sid);
      if (socket) integration.recovery?.save(socket);
    }

    /** Returns the session that the integration has just claimed, if any. */
    restoreSession() {
      return integration.claimedSession;
    }
  };
}

module.exports = { adapterClass, eventType, receiversOf, withOffsetMarker };
