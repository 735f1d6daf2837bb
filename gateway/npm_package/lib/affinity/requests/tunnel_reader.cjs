// Makes a tunnel a connection of the holder's HTTP server, which lasts for one request. Node's own code reads it, with that
// server's classes, timeouts and list of connections.
'use strict';
const http = require('node:http');
const { guard } = require('../../base/faults.cjs');
const { announce } = require('../../engine/accepted.cjs');
const { applyHead } = require('./request_copy.cjs');

/** @typedef {import('./tunnels.cjs').Tunnel} Tunnel */

/**
 * Makes a view of the server that emits each request on its socket, because that request still lacks the client's head.
 * @param {object} [server]
 */
function makeReader(server) {
  const sample = http.createServer();
  const reader = Object.create(server ?? sample);
  // A server of HTTP/2 may lack the classes of HTTP/1.
  for (const symbol of Object.getOwnPropertySymbols(sample)) {
    if (/^(IncomingMessage|ServerResponse)$/.test(String(symbol.description))) reader[symbol] ??= Reflect.get(sample, symbol);
  }
  reader.maxRequestsPerSocket = 0; // The front counts the requests of the client's connection.
  reader.emit = (/** @type {string} */ event, /** @type {any[]} */ ...args) =>
    event === 'request' && args[0].socket.emit(event, ...args);
  return reader;
}

/** @type {(tunnel: Tunnel, request: http.IncomingMessage, response: http.ServerResponse) => void} */
function closeAfterBothEnds(tunnel, request, response) {
  response.shouldKeepAlive = true; // The front then sees `Connection: close` only if the application asks for it.
  response.prependListener('finish', () => {
    tunnel.isAnswered = true;
    if (request.complete) Reflect.set(response, '_last', true);
    else tunnel.on('data', () => request.complete && tunnel.destroySoon());
  });
}

class TunnelReader {
  #server;
  #reader;

  /** @param {import('node:net').Server} [server] */
  constructor(server) {
    this.#server = server;
    this.#reader = makeReader(server);
  }

  /**
   * The connection appears together with its request, so nobody takes it for idle.
   * @param {Tunnel} tunnel
   * @param {import('./request_copy.cjs').RequestCopy} copy
   * @param {(request: http.IncomingMessage, response: http.ServerResponse) => void} serve
   */
  read(tunnel, copy, serve) {
    tunnel.once('request', (request, response) => guard(tunnel, () => {
      applyHead(request, copy);
      closeAfterBothEnds(tunnel, request, response);
      serve(request, response);
    }));
    tunnel.once('data', (bytes) => guard(tunnel, () => {
      Reflect.get(http, '_connectionListener').call(this.#reader, tunnel);
      if (this.#server) announce(this.#server, tunnel, copy.connection.encrypted);
      if (!tunnel.destroyed) tunnel.emit('data', bytes);
    }));
  }
}

exports.TunnelReader = TunnelReader;
