// Relays the requests of long polling to the child, and writes its responses.
//
// A proxy repeats a poll whose connection closes without a response. So the child learns whether each response has left this
// process, and ends the session otherwise; see unconfirmed_polls.hpp.
'use strict';
const { clearTimeout, setImmediate, setTimeout } = require('node:timers');
const { captureContext } = require('../base/context.cjs');
const { guard, unguarded } = require('../base/faults.cjs');
const { sessionOf } = require('../base/internals.cjs');
const { endKeepAlive } = require('../process/listeners.cjs');
const { headersOf, noteCookies, pollingHeaders, targetOf } = require('./request_head.cjs');
const { transportClassesOf } = require('./transport_classes.cjs');

/** @typedef {import('../server/child.cjs').Response} Response */

/**
 * @param {Record<string, any>} cookie the option of Engine.IO
 * @param {string} id
 */
function cookieOf({ name, maxAge, domain, path, expires, httpOnly, secure, partitioned, priority, sameSite }, id) {
  /** @type {(word: string) => string} */
  const capital = (word) => word[0].toUpperCase() + word.slice(1).toLowerCase();
  return [`${name}=${id}`, maxAge != null && `Max-Age=${Math.floor(maxAge)}`, domain && `Domain=${domain}`,
    path && `Path=${path}`, expires && `Expires=${expires.toUTCString()}`, httpOnly && 'HttpOnly', secure && 'Secure',
    partitioned && 'Partitioned', priority && `Priority=${capital(priority)}`,
    sameSite && `SameSite=${sameSite === true ? 'Strict' : capital(sameSite)}`].filter(Boolean).join('; ');
}

/** @type {(headers: import('node:http').OutgoingHttpHeaders) => string[]} */
const cookieLinesOf = (headers) => Object.keys(headers).filter((name) => name.toLowerCase() === 'set-cookie')
  .flatMap((name) => headers[name] ?? []).map((value) => `Set-Cookie: ${value}`);

class RelayedRequest {
  #child;
  #handshake;
  #socket;
  #refuse;
  /** @type {import('node:http').ServerResponse} */
  #response;
  #number;
  #session = 0;
  #isSent = false;
  #isDone = false;
  /** True while the child waits to learn whether the response to a poll has left. */
  #owesReport = false;
  /** @type {Response | undefined} the response to a handshake, until its session is known */
  #heldResponse;
  /** @type {NodeJS.Timeout | undefined} */
  #bodyTimer;
  /** @type {import('./connection.cjs').Connection | undefined} the session of a POST, if this process has it */
  #conn;

  /**
   * @param {import('../server/child.cjs').Child} child
   * @param {import('./connection.cjs').Handshake} handshake
   * @param {(code: number, context: object) => void} refuse answers with an error of Engine.IO
   */
  constructor(child, handshake, refuse) {
    const { engine, request } = handshake;
    this.#child = child;
    this.#handshake = handshake;
    this.#socket = request.socket;
    this.#refuse = refuse;
    this.#response = request.res;
    // A session keeps its first request, so newer releases free the response. Applications on older ones pass it to middleware.
    if (transportClassesOf(engine).polling?.dropsResponse) /** @type {{ res: unknown }} */ (request).res = null;
    const context = captureContext();
    const respond = (/** @type {Response | undefined} */ answer) =>
      context.runInAsyncScope(() => this.#guard(() => this.#respond(answer)));
    this.#number = child.expect((/** @type {Response | undefined} */ answer) => {
      if (this.#session && answer?.status === 200) this.#heldResponse = answer;
      else child.waitingRequests.answer(this.#number, () => respond(answer));
    });
    if (!request._query.sid) {
      this.#session = child.expectSession(handshake, (_, id) => this.#guard(() => this.#respond(this.#heldResponse, id)),
        () => this.#guard(() => this.#respond()));
    } else if (request.method === 'GET') {
      child.waitingRequests.add(this.#number, request, this.#response);
    }
  }

  /** @param {() => void} action */
  #guard(action) {
    guard(this.#socket, action);
  }

  start() {
    this.#response.on('close', () => this.#guard(() => this.#abort()));
    if (this.#handshake.request.method === 'POST') this.#readBody();
    else this.#send('');
  }

  /** @param {Buffer | string} [body] is missing if it follows later */
  #send(body) {
    if (this.#isDone) return;
    const { link } = this.#child;
    const { request, address } = this.#handshake;
    if (this.#isSent) {
      link.toChild.requestBody(this.#number, body ?? '');
      return;
    }
    this.#isSent = true;
    const [target, headers] = [targetOf(request), headersOf(request, pollingHeaders, this.#session)];
    link.toChild.request(this.#number, String(request.method), target, headers, address, body !== undefined, body ?? '');
  }

  #readBody() {
    const { request, engine } = this.#handshake;
    const { maxHttpBufferSize, maxBufferedChunks = 10_000, httpRequestBodyTimeout = 30_000 } = engine.opts;
    /** @type {Buffer[]} */
    const chunks = [];
    const { sid } = request._query;
    let size = 0;
    request.on('data', (chunk) => {
      if (this.#isDone) return;
      size += chunk.length;
      if (size <= maxHttpBufferSize) {
        chunks.push(chunk);
        const hasTooManyChunks = chunks.length > maxBufferedChunks;
        if (!hasTooManyChunks) return;
      }
      this.#guard(() => this.#abort(413));
    });
    request.on('end', () => {
      clearTimeout(this.#bodyTimer);
      // As in Engine.IO, the handlers of its packets run in the context of the request.
      this.#conn = this.#isDone ? undefined : sessionOf(engine, sid);
      if (this.#conn) this.#conn.context = captureContext();
      if (!this.#isDone) this.#child.waitingRequests.add(this.#number, request, this.#response);
      this.#guard(() => this.#send(Buffer.concat(chunks.splice(0))));
    });
    // The session must learn of a slow POST before a WebSocket can overtake it.
    setImmediate(() => {
      if (this.#isSent) return;
      this.#guard(() => this.#send());
      this.#bodyTimer = setTimeout(() => this.#guard(() => this.#abort(408)), httpRequestBodyTimeout).unref();
    });
  }

  /** @returns {boolean} false if the request had already ended */
  #finish() {
    if (this.#isDone) return false;
    this.#isDone = true;
    clearTimeout(this.#bodyTimer);
    if (this.#conn) this.#conn.context = undefined;
    this.#child.settle(this.#number);
    if (this.#session) this.#child.settle(this.#session);
    return true;
  }

  /** @param {number} [status] */
  #abort(status) {
    if (!this.#isSent) this.#send();
    if (!this.#finish()) return this.#report(false);
    const { engine, request } = this.#handshake;
    const conn = status || (request.method === 'POST' && !request.complete) ? sessionOf(engine, request._query.sid) : undefined;
    if (conn) conn.fault = status === 413 ? 'payload too large' : 'data request connection closed prematurely';
    this.#child.link.toChild.requestAborted(this.#number);
    if (status && !this.#response.headersSent) unguarded(() => this.#response.writeHead(status, { Connection: 'close' }).end());
  }

  /** @param {boolean} isWritten */
  #report(isWritten) {
    if (!this.#owesReport) return;
    this.#owesReport = false;
    if (isWritten) this.#child.link.toChild.responseWritten(this.#number);
    else this.#child.link.toChild.requestAborted(this.#number);
  }

  /**
   * @param {Response} [answer] is missing if the child has ended
   * @param {string} [id] the id of a new session
   */
  #respond(answer, id) {
    if (!this.#finish()) return;
    const { engine, request } = this.#handshake;
    const isPoll = request.method === 'GET' && !this.#session;
    this.#owesReport = isPoll;
    if (this.#response.headersSent) return this.#report(false);
    if (this.#child.hasServerClosed) endKeepAlive(this.#response);
    if (isPoll) this.#response.on('finish', () => this.#report(true));
    if (!answer) {
      unguarded(() => this.#response.writeHead(503).end());
      return;
    }
    const code = answer.status === 400 && /^{"code":(\d)/.exec(answer.body.toString());
    if (code) return unguarded(() => this.#refuse(Number(code[1]), { sid: request._query.sid }));
    /** @type {import('node:http').OutgoingHttpHeaders} */
    const headers = { 'Content-Length': answer.body.length };
    for (let i = 0; i < answer.headers.length; i += 2) {
      // Vary would replace that of CORS, and no cache stores these responses.
      if (answer.headers[i] !== 'Vary') headers[answer.headers[i]] = answer.headers[i + 1];
    }
    if (id && engine.opts.cookie) headers['Set-Cookie'] = [cookieOf(engine.opts.cookie, id)];
    unguarded(() => {
      if (id) engine.emit('initial_headers', headers, request);
      if (answer.status === 200) engine.emit('headers', headers, request);
      if (this.#socket.writable === false) this.#report(false);
      this.#response.writeHead(answer.status, headers);
      if (id) noteCookies(request, cookieLinesOf({ ...headers, ...this.#response.getHeaders?.() }), Date.now());
      this.#response.end(answer.body);
    });
    if (!isPoll || !this.#response.writableLength) return;
    // The head has left, so the client would notice if the rest were lost.
    this.#report(true);
    this.#child.unsentResponses.replace(request._query.sid, this.#response);
  }
}

exports.RelayedRequest = RelayedRequest;
