// Takes the requests of one HTTP server before any listener sees them, and lets the holders of their keys serve them. It also
// serves the requests that other workers have accepted; see forwarding.cjs. The worker with the client's connection is the front.
'use strict';
const http = require('node:http');
const { unescape: unescapeQuery } = require('node:querystring');
const { adopt, announce, uncount } = require('../../engine/accepted.cjs');
const { guard, onFault } = require('../../base/faults.cjs');
const { wrap } = require('../../base/internals.cjs');
const { isWorker } = require('../../process/groups.cjs');
const { endKeepAlive } = require('../../process/listeners.cjs');
const { CloseLimits } = require('./close_limits.cjs');
const { forwardRequest, forwardUpgrade, forwardWebSocket } = require('./forwarding.cjs');
const { openGuest, tieToRequest } = require('../sockets/guests.cjs');
const { callApplication, claimantOf } = require('../keys/keys.cjs');
const { RemoteSocket, copyRequest, hasBody, requestOf, urlOf } = require('./request_copy.cjs');
const { delayInputEnd, onRequestOver } = require('./request_ends.cjs');
const { refuseConnection, refuseRequest, watchResponse } = require('./responses.cjs');
const { Refusal, keyOf } = require('../keys/rules.cjs');
const { TunnelReader } = require('./tunnel_reader.cjs');
const { Tunnel } = require('./tunnels.cjs');

/**
 * @typedef {import('../keys/keys.cjs').HeldKey} HeldKey
 * @typedef {import('./request_copy.cjs').RequestCopy} RequestCopy
 */

const requestEvents = new Set(['request', 'upgrade', 'checkContinue', 'checkExpectation']);
const seenKey = Symbol('seen');
const copyKey = Symbol('copy');
const noBytes = Buffer.alloc(0);
/** @type {WeakMap<object, Entrance[]>} Several Socket.IO servers can share an HTTP server. The first one gets its routes. */
const entrancesByServer = new WeakMap();

/** @type {(server: object, request: { url: string }) => boolean} An application may pass handshakes to the engine itself. */
const hasRules = (server, { url }) => entrancesByServer.has(server) || /[?&]EIO=/.test(url);

class Entrance {
  #affinity;
  #index;
  #server;
  #enginePath;
  /** @type {TunnelReader | undefined} */
  #reader;
  /** @type {(event: string, args: any[]) => void} runs the application's listeners */
  #dispatch;
  #forwardedCount = 0;
  /** @type {Set<http.ServerResponse>} the open responses to this worker's own clients, apart from those of Engine.IO */
  #responses = new Set();
  #closeLimits = new CloseLimits(() => !this.#server.listening && !this.#affinity.handover.running);

  /**
   * @param {import('../affinity.cjs').Affinity} affinity
   * @param {number} index
   * @param {import('../../base/internals.cjs').Engine} engine
   * @param {any} [server] is missing if the application passes the requests to the engine
   */
  constructor(affinity, index, engine, server) {
    this.engine = engine;
    this.#affinity = affinity;
    this.#index = index;
    this.#server = server;
    this.#enginePath = server ? String(engine.opts.path ?? '/socket.io').replace(/\/$/, '') : '';
    if (server) {
      this.#dispatch = (event, args) => server.emit(event, ...args);
      this.#watch(server);
      return;
    }
    this.#dispatch = (event, args) =>
        Reflect.apply(engine[event === 'upgrade' ? 'handleUpgrade' : 'handleRequest'], engine, args);
    for (const [event, method] of [['request', 'handleRequest'], ['upgrade', 'handleUpgrade']]) {
      wrap(engine, method, (_, handle, args) => {
        if (!this.#divert(event, args)) handle.apply(engine, args);
      });
    }
  }

  /** @param {object} server */
  #watch(server) {
    const entrances = entrancesByServer.getOrInsert(server, []);
    if (entrances.unshift(this) > 1) return;
    wrap(server, 'emit', (_, emit, [event, ...args]) => {
      if (!requestEvents.has(event)) return emit.call(server, event, ...args);
      const entrance = entrances.find((candidate) => candidate.#isForEngine(args[0])) ?? this;
      return entrance.#divert(event, args) || emit.call(server, event, ...args);
    });
  }

  /** @param {{ url: string }} request */
  #isForEngine({ url }) {
    return url.startsWith(this.#enginePath) && /[?&]transport=/.test(url);
  }

  /** @type {(request: any) => RequestCopy} returns the first request of a session, as it was before any middleware */
  copyOf(request) {
    const event = request._query.transport === 'websocket' ? 'upgrade' : 'request';
    return request[copyKey] ?? copyRequest(request, event, this.#index);
  }

  /** @type {(request: any) => string | Promise<string>} A framework may have given the engine a handshake by another way. */
  keyOfHandshake(request) {
    return request[copyKey]?.key ?? keyOf(this.#affinity.rules, 'request', [urlOf(request), request]);
  }

  // -- at the front --

  get hasRequests() {
    return this.#responses.size > 0;
  }

  get hasUnansweredRequests() {
    return this.#responses.values().some(({ headersSent }) => !headersSent);
  }

  get #isClosed() {
    return this.#affinity.keys.isStopping && !this.#server.listening;
  }

  /** The open responses will close their connections, whose later requests a closed server could not forward. */
  onServerClose() {
    for (const response of this.#responses) response.shouldKeepAlive = false;
    this.#closeLimits.start();
  }

  /** @type {(request: http.IncomingMessage, response: http.ServerResponse) => void} */
  #track(request, response) {
    this.#responses.add(response);
    onRequestOver(request, response, () => {
      this.#responses.delete(response);
      this.#affinity.noteRequestEnd();
    });
    if (this.#isClosed) response.shouldKeepAlive = false;
  }

  /** @type {(event: string, args: any[]) => boolean} returns false if the application gets the request at once */
  #divert(event, args) {
    try {
      return this.#applyRule(event, args);
    } catch (failure) {
      onFault(args[0].socket, failure);
      return true;
    }
  }

  /** @type {(event: string, args: any[]) => boolean} */
  #applyRule(event, args) {
    const [request] = args;
    const { drain, keys, rules } = this.#affinity;
    const isForEngine = this.#isForEngine(request);
    if (request[seenKey]) return false;
    request[seenKey] = true;
    if (drain.hasLeftPorts && event !== 'upgrade') endKeepAlive(args[1]);
    const sessionId = isForEngine && /[?&]sid=([^&]+)/.exec(request.url)?.[1];
    if (sessionId) {
      this.#noteCarried(event, args, unescapeQuery(sessionId));
      return false; // The id of a session already leads to its worker.
    }
    if (isForEngine) request[copyKey] = copyRequest(request, event, this.#index);
    else if (event !== 'upgrade' && this.#server) this.#track(request, args[1]);
    const key = rules.request ? keyOf(rules, 'request', [urlOf(request), request]) : '';
    const entry = typeof key === 'string' ? keys.active(key) : undefined;
    if (entry || (!key && this.#substitutesFor(request).length === 0)) {
      this.#prepare(event, args, entry);
      return false;
    }
    guard(request.socket, () => this.#route(event, args, key));
    return true;
  }

  /** @type {(event: string, args: any[], sessionId: string) => void} */
  #noteCarried(event, [request, output], sessionId) {
    const { dependents } = this.#affinity;
    if (event === 'upgrade') return dependents.noteUpgrade(sessionId, Boolean(request.socket.encrypted));
    const onEnd = dependents.notePoll(sessionId);
    if (onEnd) onRequestOver(request, output, onEnd);
  }

  /**
   * A stopping worker passes on new sessions without a key. While it drains, it also passes on other requests, which could make
   * games. A GET may be a balancer's probe of this port, so only the workers that share the port may answer that.
   * @type {(request: any) => string[]} the workers that should serve the request instead, on this host if possible
   */
  #substitutesFor(request) {
    const { drain, keys, workers } = this.#affinity;
    if (!keys.isStopping || !(request[copyKey] || drain.isRunning || drain.isRetiring)) return [];
    const { stayingIds } = workers;
    const siblings = stayingIds.filter((id) => isWorker && workers.isOnHost(id));
    const mayBeProbe = !request[copyKey] && ['GET', 'HEAD', 'OPTIONS'].includes(request.method);
    if (mayBeProbe) return drain.hasLeftPorts ? siblings : [];
    return siblings.length > 0 ? siblings : stayingIds;
  }

  /** @type {(event: string, args: any[], result: string | Promise<string>) => Promise<void>} */
  async #route(event, args, result) {
    const [request, output] = args;
    const { keys } = this.#affinity;
    /** @type {RequestCopy} */
    const copy = request[copyKey] ?? copyRequest(request, event, this.#index);
    const claimant = claimantOf(request);
    if (event === 'upgrade') output.on('error', () => {});
    const mayLoseRequest = event !== 'upgrade' && !request[copyKey] && request.httpVersionMajor === 1;
    const endDelay = mayLoseRequest ? delayInputEnd(request.socket) : undefined;
    try {
      copy.key = await result;
      this.#affinity.startChild();
      if (!copy.key) {
        const substitutes = this.#substitutesFor(request);
        substitutes.push(...substitutes.splice(0, this.#forwardedCount++ % substitutes.length));
        for (const worker of substitutes) if (await this.#forward(worker, copy, args) || request.socket.destroyed) return;
        return this.#serve(event, args);
      }
      for await (const holder of keys.holders(copy.key, claimant, true)) {
        if (request.socket.destroyed) return;
        if (typeof holder !== 'string') return this.#serve(event, args, holder);
        if (await this.#forward(holder, copy, args)) return;
      }
    } catch (failure) {
      const refusal = keys.noteRefusal(failure, copy.key);
      if (event === 'upgrade') refuseConnection(output, refusal);
      else refuseRequest(output, refusal);
    } finally {
      endDelay?.();
    }
  }

  /** @type {(worker: string, copy: RequestCopy, args: any) => Promise<boolean>} */
  #forward(worker, copy, args) {
    const { tunnels, workers: { child, peers } } = this.#affinity;
    if (!child) throw new Refusal('unavailable');
    const [request, output, head] = args;
    const mayOpenSession = /[?&]transport=/.test(request.url); // The application may pass any path to the engine.
    const isOwnUpgrade = copy.event === 'upgrade' && !mayOpenSession;
    const tunnel = tunnels.open(worker, isOwnUpgrade ? { ...copy, head, hasUpgradeBody: hasBody(request) } : copy);
    if (copy.key) this.#affinity.dependents.noteTunnel(tunnel);
    if (!request[copyKey] && this.#server) {
      this.#closeLimits.add(tunnel, request, output);
      if (this.#isClosed) this.#closeLimits.start();
    }
    if (copy.event !== 'upgrade') return forwardRequest(tunnel, request, output);
    if (isOwnUpgrade) return forwardUpgrade(tunnel, args);
    return forwardWebSocket(tunnel, args, child, peers.find(({ id }) => id === worker)?.socketName ?? '');
  }

  // -- at the holder --

  /** @type {(event: string, args: any[], entry?: HeldKey, onJoined?: () => void) => void} */
  #serve(event, args, entry, onJoined) {
    args[0][seenKey] = true;
    this.#prepare(event, args, entry);
    onJoined?.();
    callApplication(() => this.#dispatch(event, args));
  }

  /**
   * A body parser calls the route at the end of the body. If the key or the lease ends during the upload, that waits too.
   * @type {(request: any, entry: HeldKey, member: import('../keys/keys.cjs').Member) => void}
   */
  #delayBodyEnd(request, entry, member) {
    const { keys } = this.#affinity;
    /** @type {Promise<unknown> | undefined} */
    let loading;
    wrap(request, 'emit', (_, emit, args) => {
      if (args[0] === 'end' && member.isPending() && keys.mustWait(entry)) loading = keys.own(entry.key);
      if (!loading) return emit.apply(request, args);
      // The event `close` must not overtake the end. After a failure, only that event follows.
      loading.then(() => callApplication(() => emit.apply(request, args)), (failure) => {
        if (args[0] !== 'end') return callApplication(() => emit.apply(request, args));
        keys.noteRefusal(failure, entry.key);
        return member.close();
      });
      return true;
    });
  }

  /**
   * Ties a request to its key. A handshake uses its key only when a socket is admitted.
   * @type {(event: string, args: any[], entry?: HeldKey) => void}
   */
  #prepare(event, [request, output], entry) {
    const { keys, rules } = this.#affinity;
    if (request[copyKey]) {
      request[copyKey].key ||= entry?.key ?? '';
      return;
    }
    const isRequest = event !== 'upgrade';
    if (isRequest && rules.response) watchResponse(this.#affinity, urlOf(request), output);
    if (!entry) return;
    const isPending = () => (isRequest ? !output.headersSent : !output.bytesWritten);
    const { socket, method } = request;
    const close = () => {
      if (socket instanceof Tunnel) socket.abort();
      (output.writableFinished ? socket : output).destroy();
    };
    const member = { close, isPending, isRequest };
    const leave = () => keys.leave(entry, member);
    keys.join(entry, member);
    if (isRequest) {
      onRequestOver(request, output, leave);
      this.#delayBodyEnd(request, entry, member);
      // Only an answer counts, because the client may leave before the application has refused it.
      let writeCount = 0;
      for (const name of ['flushHeaders', 'write', 'end']) {
        wrap(output, name, (_, send, args) => {
          keys.noteAnswer(entry, method, output.statusCode, ++writeCount === 1);
          const result = send.apply(output, args);
          keys.noteProgress(entry);
          return result;
        });
      }
      return;
    }
    output.once('close', leave);
    wrap(output, 'write', (_, write, args) => {
      output.write = write;
      if (String(args[0]).startsWith('HTTP/1.1 101')) keys.noteAnswer(entry, method, 101);
      const result = write.apply(output, args);
      keys.noteProgress(entry);
      return result;
    });
  }

  /** @type {(request: any, copy: RequestCopy, otherArgs: any[], entry?: HeldKey, onJoined?: () => void) => void} */
  #serveCopy(request, copy, otherArgs, entry, onJoined) {
    request.socket.server ??= this.#server;
    if (this.#isForEngine(request)) request[copyKey] = copy;
    this.#serve(copy.event, [request, ...otherArgs], entry, onJoined);
  }

  /** @type {(tunnel: Tunnel, copy: RequestCopy, front: string) => Promise<void>} */
  async serveTunnel(tunnel, copy, front) {
    const { keys } = this.#affinity;
    const entry = await keys.own(copy.key).catch((failure) => keys.noteRefusal(failure, copy.key));
    if (tunnel.isDetached || (copy.key ? !entry : keys.isStopping)) return tunnel.signal('declined');
    tunnel.signal('accepted', true); // A front of release 0.8 needs the value.
    if (entry instanceof Refusal) return refuseConnection(tunnel.resume(), entry);
    // If the handler crashes this worker, the front must not take the request to the next worker.
    if (!this.#isForEngine(copy)) this.#affinity.workers.child?.link.flushNow();
    if (typeof this.#server?._connections === 'number') {
      this.#server._connections++; // So `server.close()` waits for the request.
      Object.assign(tunnel, { _server: this.#server }).once('close', () => uncount(/** @type {any} */ (tunnel)));
    }
    if (copy.event === 'upgrade') {
      tunnel.takeHandshake = (handshake, responseLines) => this.#fetchWebSocket(tunnel, front, handshake, responseLines);
      // A session of Engine.IO gets its connection when it opens.
      if (this.#server && !this.#isForEngine(copy)) announce(this.#server, tunnel, copy.connection.encrypted);
      if (!tunnel.destroyed) this.#serveCopy(requestOf(tunnel, copy), copy, [tunnel, copy.head ?? noBytes], entry);
      return;
    }
    // A handover must wait for the request, even before its head has arrived.
    const member = { close: () => tunnel.abort(), isPending: () => true, isRequest: true };
    const leave = () => entry && keys.leave(entry, member);
    if (entry) keys.join(entry, member);
    (this.#reader ??= new TunnelReader(this.#server)).read(tunnel.on('close', leave), copy, (request, response) => {
      this.#serveCopy(request, copy, [response], entry, leave);
    });
  }

  /**
   * Asks the front to bring a checked WebSocket to this worker's child.
   * @type {(tunnel: Tunnel, front: string, handshake: import('../../engine/connection.cjs').Handshake,
   *   responseLines: string[]) => void}
   */
  #fetchWebSocket(tunnel, front, handshake, responseLines) {
    const { child } = this.#affinity.workers;
    if (!child || tunnel.isDetached) {
      tunnel.destroy();
      return;
    }
    let isCarried = Boolean(Reflect.get(tunnel, 'encrypted'));
    tunnel.once('opened', () => { isCarried = true; });
    const session = child.expectSession(handshake, (conn) => {
      if (isCarried) this.#affinity.dependents.noteCarrier(conn, front);
      tunnel.detach();
      adopt(conn);
      uncount(/** @type {any} */ (tunnel));
      tieToRequest(conn);
    }, () => tunnel.destroy());
    tunnel.bytesWritten++; // Other listeners of `upgrade` must not take the socket for abandoned.
    tunnel.once('close', () => child.settle(session));
    tunnel.once('opened', ({ session: frontSession, id }) =>
      guard(tunnel, () => openGuest(child, session, handshake, { worker: front, session: frontSession, id }, '')));
    tunnel.signal('checked', { session, query: { ...handshake.request._query }, responseLines });
  }

  /**
   * Runs the application's checks on the handshake of a client whose socket moves here.
   * @param {RequestCopy} copy
   * @param {(handshake?: import('../../engine/connection.cjs').Handshake) => void} done gets nothing after a refusal. It runs in
   *   the async context that the middleware has made.
   */
  repeatHandshake(copy, done) {
    const socket = new RemoteSocket(copy.connection);
    const request = Object.assign(requestOf(socket, copy), { [copyKey]: copy });
    const response = copy.event === 'upgrade' ? undefined : new http.ServerResponse(request);
    const refuse = () => socket.destroy();
    const onRefused = () => done();
    socket.once('written', refuse).once('finish', refuse).once('close', onRefused);
    socket.takeHandshake = (handshake) => {
      if (socket.destroyed) return;
      socket.off('written', refuse).bytesWritten++;
      response?.end();
      done(handshake);
      socket.off('close', onRefused); // An exception above closes the socket, and so counts as a refusal.
    };
    response?.assignSocket(/** @type {any} */ (socket));
    this.#serveCopy(request, copy, response ? [response] : [socket, noBytes]);
  }
}

exports.Entrance = Entrance;
exports.hasRules = hasRules;
