// The child routes broadcasts, so it has a copy of each socket and its rooms: the mirror. This file keeps the two the same. The
// child learns each change where Socket.IO makes it.
'use strict';
const { guard, unguarded } = require('../base/faults.cjs');
const { checkClasses } = require('../base/filters.cjs');
const { abandonSocket, isDynamic, namespacesOf } = require('../base/internals.cjs');
const { offer } = require('./large_answers.cjs');
const { reasons } = require('../child/messages.cjs');
const { nameOfRoom, namesOfRooms, packArguments, roomOfName } = require('../base/values.cjs');

/** @typedef {import('../base/internals.cjs').Socket} Socket */

const mirrorKey = Symbol('mirror');
/** The ack ids of other nodes' broadcasts begin here. They stay below 2^31, which all clients can hold. */
const firstClusterAckId = 2 ** 30;
/** A larger ack does not fit into a message between nodes. */
const ackBytesMax = 15 << 20;
const reasonLengthMax = 1024;

/** @type {(socket?: Socket) => Mirror | undefined} */
const mirrorOf = (socket) => /** @type {Mirror | undefined} */ (socket?.[mirrorKey]);

class Mirror {
  /** The name that the application has given the socket's user, or an empty string. */
  user = '';
  /** @type {import('../engine/connection.cjs').Connection} */
  #conn;
  #integration;
  #ticket;
  #connectFrames;
  /** The name of the socket's namespace in the child, while the mirror is attached. */
  #namespace = '';
  /** @type {string | undefined} the room whose next change the child already has */
  #knownChange;
  #reason = 'server namespace disconnect';
  /** @type {(() => void) | undefined} listens for the end of the session, until middleware has decided on a recovered socket */
  #abandon;

  /**
   * @param {import('../integration.cjs').Integration} integration
   * @param {Socket} socket
   * @param {number} number
   * @param {string} ticket
   * @param {import('../child/fields.cjs').Frame[]} [connectFrames] the socket's CONNECT, which affinity repeats after a move
   */
  constructor(integration, socket, number, ticket, connectFrames) {
    this.#connectFrames = connectFrames;
    this.socket = socket;
    this.number = number;
    this.#integration = integration;
    this.#conn = socket.conn;
    this.#ticket = ticket;
    // If middleware changes the id, the new id becomes an ordinary room.
    this.firstId = socket.conn.protocol === 4 ? socket.id : '';
    socket[mirrorKey] = this;
    if (socket.recovered) this.#conn.once('close', (this.#abandon = () => abandonSocket(socket)));
  }

  #endAdmission() {
    if (this.#abandon) this.#conn.off('close', this.#abandon);
    this.#abandon = undefined;
  }

  get #toChild() {
    return this.#conn.child.link.toChild;
  }

  /** Makes the last change of this socket's rooms count for each event that another process emits from now on. */
  #announce() {
    const { hasCluster, link } = this.#conn.child;
    if (hasCluster) link.announce();
  }

  /** @param {() => void} connect sends CONNECT, which no event of another node may precede */
  attach(connect) {
    const { nsp, adapter, pid, id, recovered } = this.socket;
    const conn = this.#conn;
    const { link, namespaces, sockets, socketCounts, hasCluster, hasOtherSenders } = conn.child;
    const name = this.#integration.nameOf(nsp);
    this.#endAdmission();
    conn.routeOf(this.socket)?.onConnect(this.socket, this.#connectFrames);
    if (!namespaces.has(nsp)) {
      namespaces.add(nsp);
      // A dynamic namespace may have been cleaned up while the middleware decided.
      if (namespacesOf(nsp.server).get(nsp.name) === nsp && !isDynamic(nsp)) link.toChild.declare(name);
    }
    checkClasses();
    conn.checkFilters();
    // The handlers of `connection` may join rooms and set filters, which must apply to the first event of another node.
    if (hasOtherSenders) link.holdTick();
    conn.child.checkNewestSession();
    conn.child.newestSession = conn;
    process.nextTick(() => {
      conn.child.newestSession = undefined;
      guard(conn, () => conn.checkFilters());
    });
    const isOwn = this.#integration.owns(adapter);
    if (isOwn && hasCluster && adapter.isWrapped) conn.tap();
    const rooms = namesOfRooms(isOwn ? adapter.socketRooms(id) : []);
    this.#toChild.attach(this.number, conn.number, name, this.#ticket, isOwn && id === this.firstId ? id : '',
      (isOwn && pid) || '', rooms, this.user);
    conn.firstBatchNumber = Math.min(conn.firstBatchNumber, link.batchNumber);
    this.#namespace = name;
    this.#ticket = '';
    // A recovered id may come from earlier middleware, and the child must then hear of the join of its room.
    this.#knownChange = (!recovered && this.firstId) || undefined;
    if (recovered && pid) this.#integration.recovery?.forget(pid);
    sockets.set(this.number, this);
    socketCounts.set(name, (socketCounts.get(name) ?? 0) + 1);
    conn.mirrors = [...conn.mirrors, this];
    if (conn.isTapped) this.noteTap();
    conn.child.connectingCount++;
    try {
      link.atomically(() => {
        connect();
        this.#announce();
      });
    } finally {
      conn.child.connectingCount--;
      this.#knownChange = undefined;
    }
  }

  /**
   * A connection is charged to the user only once its socket is admitted, because a refused client may have claimed the name.
   * @param {string} user
   */
  setUser(user) {
    this.user = user;
    if (this.#namespace) this.#toChild.nameUser(this.number, user, this.#conn.child.newestSession === this.#conn);
  }

  /** @param {any} failure */
  traceRefusal(failure) {
    if (failure?.type === 'TransportError') return; // Socket.IO reports transport errors by the same method.
    const reason = [failure, failure?.message].find((text) => typeof text === 'string') ?? '';
    const { nsp, id } = this.socket;
    this.#conn.child.link.toChild.refusal(this.#conn.number, nsp.name, String(id), this.user, reason.slice(0, reasonLengthMax));
  }

  /** @param {string} reason why the socket is about to close */
  setReason(reason) {
    this.#reason = reason === 'moved' ? 'client namespace disconnect' : reason; // The child knows only Socket.IO's reasons.
  }

  detach() {
    const { sockets, socketCounts } = this.#conn.child;
    const name = this.#namespace;
    this.#endAdmission();
    this.#conn.routeOf(this.socket)?.onSocketEnd(this.socket, this.#reason);
    if (name || this.socket.recovered) this.#toChild.detach(this.number, Math.max(0, reasons.indexOf(this.#reason)));
    if (!name) return;
    if (this.#reason === 'server namespace disconnect') this.#announce();
    this.#namespace = '';
    sockets.delete(this.number);
    const count = Number(socketCounts.get(name)) - 1;
    if (count > 0) socketCounts.set(name, count);
    else socketCounts.delete(name);
    this.#conn.mirrors = this.#conn.mirrors.filter((mirror) => mirror !== this);
    this.socket.adapter.tapped?.delete(this.socket);
  }

  noteTap() {
    this.socket.adapter.tapped?.add(this.socket);
  }

  /** @type {(data: string, mayMove: boolean) => void} */
  save(data, mayMove) {
    this.#toChild.save(this.number, data, mayMove);
  }

  /** @param {{ id: number, data: unknown[] }} packet */
  passAck({ id, data }) {
    if (!Number.isInteger(id) || id < firstClusterAckId || id >= 2 * firstClusterAckId) return;
    const packed = packArguments(Array.isArray(data) ? data : []);
    const payload = packed.length > ackBytesMax ? offer(packed) : packed;
    this.#toChild.clientAck(this.number, id, payload);
  }

  /** @type {(joins: boolean, room: unknown) => void} */
  changeRoom(joins, room) {
    if (!this.#namespace) return;
    const name = nameOfRoom(room);
    if (name === this.#knownChange) {
      this.#knownChange = undefined;
      return;
    }
    const { child } = this.#conn;
    child.link.changeRoom(this.number, joins, name);
    if (child.hasOtherSenders && child.commands.noteOwnChange(this.number, name)) child.confirmChanges();
    this.#announce();
  }

  /**
   * Makes a change that the child has already made.
   * @param {boolean} joins
   * @param {string} name
   */
  follow(joins, name) {
    const { socket } = this;
    if (!this.#integration.owns(socket.adapter)) return;
    let room = roomOfName(name);
    // An object stands in for a room that its name does not spell out, and the socket may have the room itself.
    if (room instanceof Object) room = socket.rooms.values().find((joined) => nameOfRoom(joined) === name) ?? room;
    this.#knownChange = name;
    try {
      if (joins) unguarded(() => socket.join([room]));
      else unguarded(() => socket.leave(room));
    } finally {
      this.#knownChange = undefined;
    }
  }
}

exports.Mirror = Mirror;
exports.firstClusterAckId = firstClusterAckId;
exports.mirrorOf = mirrorOf;
