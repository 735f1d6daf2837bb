// Writes the messages for the child. link_messages.hpp explains them, and names the parameters. Pure.
'use strict';
const { Writer, asFrame, lengthBytes } = require('./fields.cjs');
const { toChild } = require('./messages.cjs');

/**
 * @import { Frame, PacketFlags } from './fields.cjs'
 * @typedef {{ nsp: string, rooms: string[], except: string[], isLocal?: boolean }} SocketSelection
 * @typedef {{ address: string, forwardedFor: string }} ClientOrigin
 * @typedef {{ sinceUs: number, generation: number, account: number, isUsed: boolean, isLapsed?: boolean }} Tenure
 *   See key_messages.hpp. A lapsed key is not served until the child has won it again.
 * @typedef {{ session: number, address: string, request: Frame, server: string, sessionId: string, pipe: number,
 *   socketOffer: string, isPipeLink: boolean }} PassedUpgrade
 */

/** @type {(fields: Writer, selection: SocketSelection) => Writer} */
const writeSelection = (fields, { nsp, rooms, except, isLocal }) => fields.text(nsp).texts(rooms).texts(except).flag(isLocal);

class ToChild {
  #begin;

  /** @param {(kind: number) => Writer} begin starts a message of this kind */
  constructor(begin) {
    this.#begin = begin;
  }

  /** @type {(session: number, frames: unknown[], flags: PacketFlags) => void} */
  send(session, frames, flags) {
    this.#begin(toChild.send).number(session).packet(frames, flags);
  }

  /** @type {(session: number, reason: number) => void} */
  close(session, reason) {
    this.#begin(toChild.close).number(session).number(reason);
  }

  /**
   * @type {(socket: number, session: number, nsp: string, ticket: string, id: string, pid: string, rooms: string[],
   *   user: string) => void}
   */
  attach(socket, session, nsp, ticket, id, pid, rooms, user) {
    this.#begin(toChild.attach).number(socket).number(session).text(nsp).text(ticket).text(id).text(pid).texts(rooms).text(user);
  }

  /** @type {(socket: number, session: number, nsp: string, ticket: string) => void} */
  claim(socket, session, nsp, ticket) {
    this.#begin(toChild.claim).number(socket).number(session).text(nsp).text(ticket);
  }

  /** @type {(socket: number, data: string, mayMove: boolean) => void} */
  save(socket, data, mayMove) {
    this.#begin(toChild.save).number(socket).text(data).flag(mayMove);
  }

  /** @type {(socket: number, reason: number) => void} */
  detach(socket, reason) {
    this.#begin(toChild.detach).number(socket).number(reason);
  }

  /** @param {number} socket */
  dropAcks(socket) {
    this.#begin(toChild.dropAcks).number(socket);
  }

  /** @type {(socket: number, joins: boolean, room: string, madeAtMs: number) => void} */
  changeRoom(socket, joins, room, madeAtMs) {
    this.#begin(toChild.changeRoom).number(socket).flag(joins).text(room).number(madeAtMs);
  }

  /** @param {number} socket */
  repeatChange(socket) {
    this.#begin(toChild.repeatChange).number(socket);
  }

  /** @type {(session: number) => void} */
  divert(session) {
    this.#begin(toChild.divert).number(session);
  }

  /** @type {(session: number) => void} */
  awaitDrain(session) {
    this.#begin(toChild.awaitDrain).number(session);
  }

  /** @type {(socket: number, ackId: number, payload: Frame) => void} */
  clientAck(socket, ackId, payload) {
    this.#begin(toChild.clientAck).number(socket).number(ackId).text(payload);
  }

  /** @type {(nsp: string) => void} */
  declare(nsp) {
    this.#begin(toChild.declare).text(nsp);
  }

  /**
   * @type {(selection: SocketSelection, skipsOwnSockets: boolean, isNotice: boolean, frames: unknown[],
   *   flags: PacketFlags) => void}
   */
  broadcast(selection, skipsOwnSockets, isNotice, frames, flags) {
    writeSelection(this.#begin(toChild.broadcast), selection).flag(skipsOwnSockets).flag(isNotice).packet(frames, flags);
  }

  /** @type {(sockets: number[], frames: unknown[], flags: PacketFlags) => void} */
  deliver(sockets, frames, flags) {
    this.#begin(toChild.deliver).numbers(sockets).packet(frames, flags);
  }

  /** @type {(selection: SocketSelection, kind: number, rooms: string[]) => void} */
  command(selection, kind, rooms) {
    writeSelection(this.#begin(toChild.command), selection).number(kind).texts(rooms);
  }

  /**
   * @type {(number: number, timeoutMs: number, ackId: number, selection: SocketSelection, frames: unknown[],
   *   flags: PacketFlags) => void}
   */
  askClients(number, timeoutMs, ackId, selection, frames, flags) {
    writeSelection(this.#begin(toChild.askClients).number(number).number(timeoutMs).number(ackId), selection)
      .packet(frames, flags);
  }

  /** @type {(number: number, timeoutMs: number, payload: Frame, onlyCounts: boolean) => void} */
  tellPeers(number, timeoutMs, payload, onlyCounts) {
    this.#begin(toChild.tellPeers).number(number).number(timeoutMs).text(payload).flag(onlyCounts);
  }

  /** @type {(number: number, payload: Frame) => void} */
  answerPeer(number, payload) {
    this.#begin(toChild.answerPeer).number(number).text(payload);
  }

  /** @type {(number: number, kind: number, session?: number) => void} */
  query(number, kind, session) {
    this.#begin(toChild.query).number(number).number(kind).number(session ?? 0);
  }

  /**
   * @type {(number: number, method: string, target: string, headers: string[], address: string, isComplete: boolean,
   *   body: Frame) => void}
   */
  request(number, method, target, headers, address, isComplete, body) {
    this.#begin(toChild.request).number(number).text(method).text(target).texts(headers).text(address).flag(isComplete)
      .text(body);
  }

  /** @type {(number: number, body: Frame) => void} */
  requestBody(number, body) {
    this.#begin(toChild.requestBody).number(number).text(body);
  }

  /** @type {(number: number) => void} */
  requestAborted(number) {
    this.#begin(toChild.requestAborted).number(number);
  }

  alive() {
    this.#begin(toChild.alive);
  }

  /** @type {(number: number) => void} */
  retire(number) {
    this.#begin(toChild.retire).number(number);
  }

  /** @type {(user: number, group: number, groups: number[]) => void} */
  credentials(user, group, groups) {
    this.#begin(toChild.credentials).number(user).number(group).numbers(groups);
  }

  /** @type {(session: number) => void} */
  countBytes(session) {
    this.#begin(toChild.countBytes).number(session);
  }

  /** @type {(session: string, option: number, value: number) => void} */
  setTcpOption(session, option, value) {
    this.#begin(toChild.setTcpOption).text(session).number(option).number(value);
  }

  /** @type {(kind: number, selection: SocketSelection, rooms: string[], frames: unknown[], flags: PacketFlags) => void} */
  translation(kind, selection, rooms, frames, flags) {
    writeSelection(this.#begin(toChild.translation).number(kind), selection).texts(rooms).packet(frames, flags);
  }

  /** @type {(number: number, failure: string, socketCount: number, selection: SocketSelection) => void} */
  operatorResult(number, failure, socketCount, selection) {
    writeSelection(this.#begin(toChild.operatorResult).number(number).text(failure).number(socketCount), selection);
  }

  /** @type {(socket: number, user: string, isConnecting: boolean) => void} */
  nameUser(socket, user, isConnecting) {
    this.#begin(toChild.nameUser).number(socket).text(user).flag(isConnecting);
  }

  /** @type {(socket: number, name: string, items: string, sizeBytes: number) => void} */
  received(socket, name, items, sizeBytes) {
    this.#begin(toChild.received).number(socket).text(name).text(items).number(sizeBytes);
  }

  /** @type {(session: number, nsp: string, id: string, user: string, reason: string) => void} */
  refusal(session, nsp, id, user, reason) {
    this.#begin(toChild.refusal).number(session).text(nsp).text(id).text(user).text(reason);
  }

  /** @type {(keysMax: number, isStopping: boolean, hasStore?: boolean) => void} */
  serveKeys(keysMax, isStopping, hasStore) {
    this.#begin(toChild.serveKeys).number(keysMax).flag(isStopping).flag(hasStore);
  }

  /** @type {(number: number, key: string, onlyFinds: boolean, mode: number, user: string, origin: ClientOrigin) => void} */
  locateKey(number, key, onlyFinds, mode, user, origin) {
    this.#begin(toChild.locateKey).number(number).text(key).flag(onlyFinds).number(mode).text(user).text(origin.address)
      .text(origin.forwardedFor);
  }

  /** @type {(key: string, terms: Tenure, isLapsed?: boolean) => void} */
  holdKey(key, terms, isLapsed) {
    this.#begin(toChild.holdKey).text(key).number(terms.sinceUs).number(terms.generation).number(terms.account)
      .flag(terms.isUsed).flag(isLapsed);
  }

  /** @type {(key: string) => void} */
  releaseKey(key) {
    this.#begin(toChild.releaseKey).text(key);
  }

  /** @type {(worker: string, payload: Frame) => void} */
  tellWorker(worker, payload) {
    this.#begin(toChild.tellWorker).text(worker).text(payload);
  }

  /**
   * @type {(session: number, front: string, frontSession: number, nsp: string, id: string, revision: number,
   *   origin: ClientOrigin) => void}
   */
  openGuest(session, front, frontSession, nsp, id, revision, origin) {
    this.#begin(toChild.openGuest).number(session).text(front).number(frontSession).text(nsp).text(id).number(revision)
      .text(origin.address).text(origin.forwardedFor);
  }

  /** @type {(number: number, session: number, nsp: string, action: number) => void} */
  routeSocket(number, session, nsp, action) {
    this.#begin(toChild.routeSocket).number(number).number(session).text(nsp).number(action);
  }

  /** @type {(session: number, nsp: string, frames: Frame[]) => void} */
  routeInput(session, nsp, frames) {
    const fields = this.#begin(toChild.routeInput).number(session).text(nsp).number(frames.length);
    for (const frame of frames) fields.flag(typeof frame !== 'string').text(asFrame(frame));
  }

  /** @type {(event: number, key: string, user: string, socketId: string, holder: string) => void} */
  keyReport(event, key, user, socketId, holder) {
    this.#begin(toChild.keyReport).number(event).text(key).text(user).text(socketId).text(holder);
  }

  /** @type {(pipe: number, offersLink: boolean, readBytes: number) => void} */
  pipeFlow(pipe, offersLink, readBytes) {
    this.#begin(toChild.pipeFlow).number(pipe).flag(offersLink).number(readBytes);
  }

  /** @type {(number: number) => void} */
  responseWritten(number) {
    this.#begin(toChild.responseWritten).number(number);
  }

  /** @type {(timeMs: number) => void} */
  spareReaders(timeMs) {
    this.#begin(toChild.spareReaders).number(timeMs);
  }

  /** @type {(isListening: boolean) => void} */
  listenForGaps(isListening) {
    this.#begin(toChild.listenForGaps).flag(isListening);
  }
}

/** @type {(upgrade: Partial<PassedUpgrade>) => Buffer} returns the packet that goes with a descriptor */
function encodeUpgrade(upgrade) {
  const { session = 0, address = '', request = '', server = '', sessionId = '', pipe = 0, socketOffer = '' } = upgrade;
  return new Writer(request.length + 200).number(session).text(address).text(request).text(server).text(sessionId)
    .number(pipe).text(socketOffer).flag(upgrade.isPipeLink).take().subarray(lengthBytes);
}

exports.ToChild = ToChild;
exports.encodeUpgrade = encodeUpgrade;
