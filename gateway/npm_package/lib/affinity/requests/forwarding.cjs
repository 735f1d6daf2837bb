// Forwards a client's request from the worker that has accepted it, the front, to the holder of its key. entrance.cjs serves
// the request there.
//
// The holder answers with the signal `accepted` or `declined`. A body follows only after `accepted`, so a request that is
// declined can go to another worker. A WebSocket of Engine.IO leaves Node once the holder has checked it (`checked`): its
// descriptor goes to the holder's child if that is on this host. Otherwise the front's child opens the session (`opened`), and
// passes its packets on.
'use strict';
const http = require('node:http');
const { setImmediate } = require('node:timers');
const { guard } = require('../../base/faults.cjs');
const { hasBody } = require('./request_copy.cjs');
const { onSocketClose } = require('./request_ends.cjs');
const { Refusal } = require('../keys/rules.cjs');
const { within } = require('../keys/waits.cjs');
const { warnOnce } = require('../../base/warnings.cjs');

/** @typedef {import('./tunnels.cjs').Tunnel} Tunnel */

/** A blocked holder must not make its fronts keep connections for ever. */
const acceptTimeoutMs = 60_000;
const headerBytesMax = 1 << 20;
/** The signals that carry the body of an upgrade have no window. */
const upgradeBodyBytesMax = 1 << 20;
const hopHeaders = new Set(['connection', 'keep-alive', 'transfer-encoding']);

/**
 * Throws a `Refusal` if the holder may have run a request that HTTP does not allow a proxy to repeat.
 * @type {(tunnel: Tunnel, method: string | undefined) => Promise<boolean>}
 */
async function isAccepted(tunnel, method) {
  const verdict = await within(new Promise((resolve) => {
    for (const signal of ['accepted', 'declined', 'close']) tunnel.once(signal, () => resolve(signal));
  }), acceptTimeoutMs);
  if (verdict === 'accepted') return true;
  if (!verdict) {
    warnOnce('limit_reached', `limit reached: the holder of a key has not accepted a request within ${acceptTimeoutMs / 1000} s`);
  }
  tunnel.abort();
  if (verdict === 'declined' || method === 'GET' || method === 'HEAD') return false;
  throw new Refusal('unavailable');
}

/** @type {(rawHeaders: string[]) => [string, string][]} */
const pairsOf = (rawHeaders) => rawHeaders.flatMap((name, i) => (i % 2 === 0 ? [[name, rawHeaders[i + 1]]] : []));
/** @type {(rawHeaders: string[]) => string} */
const linesOf = (rawHeaders) => pairsOf(rawHeaders).map(([name, value]) => `${name}: ${value}\r\n`).join('');

/** @type {(information: http.InformationEvent, response: any) => void} */
function relayInformation({ statusCode, statusMessage, headers, rawHeaders }, response) {
  if (statusCode === 100) response.writeContinue();
  else if (response.req.httpVersionMajor === 2) response.stream.additionalHeaders({ ...headers, ':status': statusCode });
  else response._writeRaw(`HTTP/1.1 ${statusCode} ${statusMessage}\r\n${linesOf(rawHeaders)}\r\n`, 'latin1');
}

/** @type {(response: any) => void} `flushHeaders` would encode the head's bytes as UTF-8 once more. */
const flushHead = (response) => (response.req.httpVersionMajor === 2 ? response.flushHeaders() : response._send('', 'latin1'));

/** @type {(answer: http.IncomingMessage, response: http.ServerResponse) => void} */
function relayResponse(answer, response) {
  const { rawHeaders, headersDistinct, statusCode } = answer;
  for (const name of rawHeaders.filter((_, i) => i % 2 === 0)) {
    const values = headersDistinct[name.toLowerCase()] ?? [];
    if (!hopHeaders.has(name.toLowerCase())) response.setHeader(name, values.length === 1 ? values[0] : values);
  }
  if (response.req.httpVersionMajor === 1) response.statusMessage = String(answer.statusMessage);
  if (/\bclose\b/i.test(answer.headers.connection ?? '')) response.shouldKeepAlive = false;
  response.sendDate = false;
  response.writeHead(Number(statusCode));
  // A head that has come with its body leaves in one write with it.
  const { socket } = response.req;
  setImmediate(() =>
    guard(socket, () => answer.readableDidRead || answer.readableEnded || response.destroyed || flushHead(response)));
  answer.on('end', () => answer.rawTrailers.length > 0 && guard(socket, () =>
    response.addTrailers(response.req.httpVersionMajor === 1 ? pairsOf(answer.rawTrailers) : answer.trailers)));
  answer.on('error', () => response.destroy()).pipe(response);
}

/**
 * Writes the chunks itself, because Node's client stops sending once it has the whole response.
 * @type {(tunnel: Tunnel, request: http.IncomingMessage) => void}
 */
function relayBody(tunnel, request) {
  request.on('data', (chunk) => {
    if (!tunnel.writable || chunk.length === 0) return;
    tunnel.cork();
    tunnel.write(`${chunk.length.toString(16)}\r\n`);
    tunnel.write(chunk);
    if (!tunnel.write('\r\n')) request.pause();
    tunnel.uncork();
  });
  request.on('end', () => {
    if (tunnel.writable && !request.aborted) tunnel.write(`0\r\n${linesOf(request.rawTrailers)}\r\n`, 'latin1');
  });
  for (const event of ['drain', 'close']) tunnel.on(event, () => request.resume());
}

/**
 * Lets the holder's settings apply to the client's connection, and tells the holder when that closes.
 * @type {(tunnel: Tunnel, request: http.IncomingMessage, response: http.ServerResponse) => void}
 */
function tieToClient(tunnel, request, response) {
  const { socket } = request;
  tunnel.on('keepAliveSet', (args) => socket.destroyed || socket.setKeepAlive?.(...args));
  tunnel.once('timeoutSet', () => {
    if (response.writableEnded) return;
    const { timeout } = socket;
    request.setTimeout(0);
    if (timeout) response.prependListener('finish', () => request.setTimeout(timeout));
  });
  tunnel.on('close', onSocketClose(socket, () => {
    if (!hasBody(request)) tunnel.destroy();
    else if (!response.writableEnded || !request.complete || request.aborted) tunnel.abort();
    // The client has its answer, so the holder must get the rest of the body.
    else if (request.readableEnded) tunnel.destroySoon();
    else request.on('end', () => tunnel.destroySoon());
  }));
}

/**
 * The head on the tunnel only frames the body, because the client's own head has come with the tunnel. The holder closes the
 * tunnel when both directions have ended.
 * @type {(tunnel: Tunnel, request: http.IncomingMessage, response: http.ServerResponse) => Promise<boolean>}
 * @returns false if the request must go to another worker
 */
async function forwardRequest(tunnel, request, response) {
  const { socket } = request;
  const sendsBody = hasBody(request);
  const method = request.method === 'HEAD' ? 'HEAD' : 'GET';
  // Without either header, Node's option `optimizeEmptyRequests` would drop the request's event `end`.
  const headers = { Connection: 'close', ...sendsBody ? { 'Transfer-Encoding': 'chunked' } : { 'Content-Length': 0 } };
  const createConnection = () => /** @type {any} */ (tunnel);
  const outgoing = http.request({ createConnection, method, headers, maxHeaderSize: headerBytesMax }).on('error', () => {});
  outgoing.shouldKeepAlive = true;
  /** @type {(relay: (message: any, response: http.ServerResponse) => void) => (message: unknown) => void} */
  const relayBy = (relay) => (message) => {
    try {
      relay(message, response);
    } catch {
      response.destroy(); // HTTP/2 forbids some headers and statuses of HTTP/1.1.
    }
  };
  outgoing.on('information', relayBy(relayInformation)).on('response', relayBy(relayResponse));
  tieToClient(tunnel, request, response);
  if (!sendsBody) outgoing.flushHeaders();
  // With a body, the holder has not even got the head yet, so the request is as safe to repeat as a GET.
  if (!await isAccepted(tunnel, sendsBody ? 'GET' : request.method)) return false;
  tunnel.on('close', () => guard(socket, () => {
    if (!response.headersSent) return tunnel.hasInputEnded ? response.destroy() : response.writeHead(502).end();
    if (request.complete || request.httpVersionMajor === 2) return;
    // Nobody reads the rest of the body, and only a closed connection tells the client so.
    if (response.writableFinished) socket.destroySoon();
    else response.on('finish', () => socket.destroySoon());
  }));
  if (!sendsBody) return true;
  // What has arrived with the head reaches the holder with it. The body flows in the next tick, and ends in the one after.
  tunnel.cork();
  outgoing.flushHeaders();
  relayBody(tunnel, request);
  process.nextTick(() => process.nextTick(() => tunnel.uncork()));
  return true;
}

/**
 * Passes the holder's bytes to the client, and closes each side with the other.
 * @type {(tunnel: Tunnel, socket: import('node:net').Socket) => () => void} The result undoes that.
 */
function pipeToClient(tunnel, socket) {
  const closeTunnel = () => (socket.readableEnded && tunnel.readableEnded ? tunnel.destroySoon() : tunnel.abort());
  const closeClient = () => socket.end(() => socket.destroy());
  socket.on('close', closeTunnel);
  if (socket.destroyed) tunnel.abort();
  tunnel.on('close', closeClient).pipe(socket);
  return () => {
    socket.off('close', closeTunnel);
    tunnel.off('close', closeClient).unpipe(socket);
  };
}

/** @type {(tunnel: Tunnel, request: http.IncomingMessage, onEnd: () => void) => void} */
function relayUpgradeBody(tunnel, request, onEnd) {
  let sizeBytes = 0;
  request.on('data', (chunk) => {
    if ((sizeBytes += chunk.length) <= upgradeBodyBytesMax) return tunnel.signal('body', chunk);
    warnOnce('limit_reached',
      `limit reached: a forwarded upgrade has a body of over ${upgradeBodyBytesMax >> 20} MiB, and is closed`);
    tunnel.abort();
  }).on('end', () => {
    tunnel.signal('trailers', request.rawTrailers);
    tunnel.signal('body', null);
    onEnd();
  });
}

/**
 * Forwards an upgrade that the application itself serves.
 * @param {Tunnel} tunnel
 * @param {[http.IncomingMessage, import('node:net').Socket, Buffer]} upgrade the arguments of the server's event
 * @returns {Promise<boolean>} false if the request must go to another worker
 */
async function forwardUpgrade(tunnel, [request, socket]) {
  tunnel.on('keepAliveSet', (args) => socket.setKeepAlive?.(...args)).once('timeoutSet', () => socket.setTimeout?.(0));
  if (!await isAccepted(tunnel, request.method)) return false;
  socket.allowHalfOpen = true; // The holder's socket decides whether the client's end ends both directions.
  pipeToClient(tunnel, socket);
  if (hasBody(request)) relayUpgradeBody(tunnel, request, () => socket.pipe(tunnel));
  else socket.pipe(tunnel);
  return true;
}

/**
 * Forwards the upgrade that begins a session of Engine.IO.
 * @param {Tunnel} tunnel
 * @param {[any, import('../../engine/accepted.cjs').Accepted, Buffer]} upgrade the arguments of the server's event
 * @param {import('../../server/child.cjs').Child} child
 * @param {string} socketName where the holder's child takes descriptors, if it is on this host
 * @returns {Promise<boolean>} false if the request must go to another worker
 */
async function forwardWebSocket(tunnel, [request, socket, head], child, socketName) {
  if (!await isAccepted(tunnel, request.method)) return false;
  // Bytes of the holder are a refusal, or the answer of another WebSocket server of the application.
  tunnel.once('data', () => {
    tunnel.write(head);
    socket.pipe(tunnel);
  });
  const unpipe = pipeToClient(tunnel, socket);
  tunnel.once('checked', ({ session, query, responseLines }) => guard(socket, async () => {
    unpipe();
    const handshake = { request: Object.assign(request, { _query: query }), address: socket.remoteAddress ?? '' };
    const pass = child.upgrades.passForHolder.bind(child.upgrades, handshake, socket, [head], responseLines);
    if (await pass(session, socketName)) return tunnel.detach();
    const ownSession = child.expect((id) => {
      if (id) tunnel.signal('opened', { session: ownSession, id });
      else tunnel.abort();
      tunnel.detach();
    });
    if (await pass(ownSession)) return;
    child.settle(ownSession);
    socket.destroy();
  }));
  return true;
}

module.exports = { forwardRequest, forwardUpgrade, forwardWebSocket };
