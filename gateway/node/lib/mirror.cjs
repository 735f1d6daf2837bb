// Keeps a socket of Socket.IO and its mirror in the child the same.
//
// Both sides change rooms: the application by `join` and `leave`, and the child by the commands of other nodes. The order in the
// child counts. It reports a socket's rooms together with the number of the application's changes that it has seen.
'use strict';
const { reasons, toChild } = require('./messages.cjs');
const { extendClassOf, wrap } = require('./releases.cjs');
const { nameOfRoom, namesOfRooms, pack, roomOfName } = require('./values.cjs');

/** @typedef {import('./releases.cjs').Socket} Socket */

const mirrorKey = Symbol('mirror');
/** The ack ids of other nodes' broadcasts begin here. They stay below 2^31, which all clients can hold. */
const firstClusterAckId = 2 ** 30;

/** @type {(socket: Socket) => Mirror | undefined} */
const mirrorOf = (socket) => socket?.[mirrorKey];

class Mirror {
  /** @type {import('./child.cjs').Child} */
  #child;
  #number;
  #bridge;
  #id;
  #ticket;
  #isAttached = false;
  #changeCount = 0;
  /** @type {Set<string> | undefined} the rooms that the application has changed since the list that is awaited or applied */
  #touched;
  reason = 'server namespace disconnect';

  /**
   * @param {import('./bridge.cjs').Bridge} bridge
   * @param {Socket} socket
   * @param {number} number
   * @param {string} ticket
   */
  constructor(bridge, socket, number, ticket) {
    this.socket = socket;
    this.#bridge = bridge;
    this.#child = socket.conn.child;
    this.#number = number;
    this.#ticket = ticket;
    // If middleware changes the id, the new one becomes an ordinary room.
    this.#id = socket.conn.protocol === 4 ? socket.id : '';
    socket[mirrorKey] = this;
    extendClassOf(socket, extendSockets);
  }

  /** @param {number} kind */
  #begin(kind) {
    return this.#child.link.begin(kind).number(this.#number);
  }

  /** @param {() => void} connect sends CONNECT, which no event of another node may precede */
  attach(connect) {
    const { nsp, adapter, conn, pid, id } = this.socket;
    const { link, namespaces, sockets } = this.#child;
    const name = this.#bridge.nameOf(nsp);
    if (!namespaces.has(nsp)) {
      namespaces.add(nsp);
      // A dynamic namespace may have been cleaned up while the middleware decided.
      const { _nsps: existing, parentNsps: parents } = nsp.server;
      const isStatic = existing.get(nsp.name) === nsp && ![...parents.values()].some((parent) => parent.children.has(nsp));
      if (isStatic) link.begin(toChild.declare).text(name);
    }
    const isOwn = this.#bridge.owns(adapter);
    const rooms = namesOfRooms(isOwn ? adapter.socketRooms(id) : []);
    this.#begin(toChild.attach).number(conn.number).text(name).text(this.#ticket).text(isOwn ? this.#id : '')
      .text((isOwn && pid) || '').texts(rooms);
    this.#isAttached = true;
    this.#ticket = '';
    sockets.set(this.#number, this);
    link.atomically(() => {
      if (this.socket._anyOutgoingListeners?.length > 0) this.watch();
      connect();
    });
  }

  detach() {
    if (this.#isAttached || this.socket.recovered) this.#begin(toChild.detach).number(Math.max(0, reasons.indexOf(this.reason)));
    this.#isAttached = false;
    this.#child.sockets.delete(this.#number);
  }

  /** @param {string} data */
  save(data) {
    this.#begin(toChild.save).text(data);
  }

  watch() {
    this.#child.hasWatchers = true;
    if (this.#isAttached) this.#begin(toChild.watch);
  }

  /** @param {{ id: number, data: unknown[] }} packet */
  passAck({ id, data }) {
    if (!Number.isInteger(id) || id < firstClusterAckId || id >= 2 * firstClusterAckId) return;
    const payload = pack(data?.[0]);
    this.#begin(toChild.clientAck).number(id).text(payload);
  }

  /**
   * @param {boolean} joins
   * @param {Iterable<unknown>} rooms
   */
  changeRooms(joins, rooms) {
    if (!this.#isAttached) return;
    const names = namesOfRooms(rooms);
    if (names.length === 1 && this.#id && names[0] === this.#id) return;
    this.#changeCount++;
    for (const name of names) this.#touched?.add(name);
    this.#begin(toChild.changeRooms).flag(joins).texts(names);
  }

  /** @param {{ changeCount: number, isAnswer: boolean, names: string[] }} list */
  onRooms({ changeCount, isAnswer, names }) {
    const { adapter, id, rooms } = this.socket;
    if (!this.#bridge.owns(adapter) || (this.#touched && !isAnswer)) return;
    const touched = (this.#touched ??= new Set());
    if (!isAnswer && changeCount !== this.#changeCount) return void this.#begin(toChild.askRooms);
    const added = new Set(names);
    try {
      for (const room of [...rooms]) {
        const name = nameOfRoom(room);
        if (!added.delete(name) && room !== id && !touched.has(name)) adapter.applyChange(id, room, false);
      }
      for (const name of added) {
        if (this.#isAttached && !touched.has(name)) adapter.applyChange(id, roomOfName(name), true);
      }
    } finally {
      this.#touched = undefined;
    }
  }

  /** @param {import('./messages.cjs').Frame[]} frames an event of another node, which the client has already been sent */
  onOutgoing(frames) {
    const decoder = new this.socket.server._parser.Decoder();
    let event;
    decoder.on('decoded', (/** @type {unknown} */ packet) => (event = packet));
    try {
      for (const frame of frames) decoder.add(frame);
    } catch (failure) {
      this.socket._onerror(failure);
    }
    if (event) this.socket.notifyOutgoingListeners(event);
  }
}

/** @param {object} prototype is shared with the sockets of servers that do not run on gossamer */
function extendSockets(prototype) {
  /** @type {(name: string, tell: (mirror: Mirror, argument: any) => void) => void} */
  const before = (name, tell) => wrap(prototype, name, (socket, original, args) => {
    if (socket[mirrorKey]) tell(socket[mirrorKey], args[0]);
    return original.apply(socket, args);
  });
  before('_onclose', (mirror, reason) => (mirror.reason = reason));
  before('_cleanup', (mirror) => mirror.detach());
  before('onack', (mirror, packet) => mirror.socket.acks.has(packet.id) || mirror.passAck(packet));
  before('onAnyOutgoing', (mirror) => mirror.watch());
  before('prependAnyOutgoing', (mirror) => mirror.watch());
  wrap(prototype, '_onconnect', (socket, original) => {
    const connect = () => original.call(socket);
    return socket[mirrorKey] ? socket[mirrorKey].attach(connect) : connect();
  });
}

module.exports = { Mirror, firstClusterAckId, mirrorOf };
