// The HTTP routes of game.cjs, and its WebSocket that is not one of Socket.IO. Each answer names its process in x-pid.
'use strict';
const { createHash } = require('node:crypto');
const { existsSync } = require('node:fs');
const { Readable, pipeline } = require('node:stream');
const zlib = require('node:zlib');
const { WebSocketServer } = require('ws');

const encoders = { gzip: zlib.gzipSync, deflate: zlib.deflateSync, br: zlib.brotliCompressSync };

const routesOf = ({ movesOf, record }) => ({
  '/'(request, response, { status = 200 }) {
    const { method, url, headers, socket } = request;
    const body = JSON.stringify({ method, url, headers, address: socket.remoteAddress, isSecure: Boolean(socket.encrypted) });
    response.writeHead(Number(status), {
      'content-length': Buffer.byteLength(body),
      'set-cookie': ['a=1; Expires=Wed, 01 Jan 2070 00:00:00 GMT', 'b=2; HttpOnly'],
    }).end(body);
  },
  '/new-case': (request, response) => process.emit('case', request, response),
  '/moves': (_, response, { game }) => response.end(JSON.stringify(movesOf(game))),
  '/echo': (request, response) => request.pipe(response),
  '/digest'(request, response) {
    const hash = createHash('sha1');
    request.on('data', (chunk) => hash.update(chunk)).on('end', () => response.end(hash.digest('hex')));
  },
  '/download'(_, response, { game, mebibytes }) {
    function* chunks() {
      for (let number = 0; number < Number(mebibytes); number++) {
        record(game, 'chunk');
        yield Buffer.alloc(1 << 20, number);
      }
    }
    pipeline(Readable.from(chunks(), { objectMode: false }), response, (error) => record(game, 'downloaded', !error));
  },
  '/hang'(_, response, { game }) {
    record(game, 'hanging');
    response.on('close', () => record(game, 'aborted'));
  },
  async '/slow'(request, response, { game, code }) {
    record(game ?? code, 'waiting');
    request.setTimeout(0);
    await globalThis.ruleProbes.gate(game ?? code).opened;
    movesOf(game ?? code).push('slow');
    response.end(JSON.stringify({ code }));
  },
  '/block'(_, response, { file, ms }) {
    response.end();
    const cell = new Int32Array(new SharedArrayBuffer(4));
    for (const end = Date.now() + Number(ms); Date.now() < end && !existsSync(file);) Atomics.wait(cell, 0, 0, 10);
  },
  '/head': (_, response) => response.writeHead(200, { 'content-length': 1, connection: 'close' }).flushHeaders(),
  '/crash': () => process.kill(process.pid, 'SIGKILL'),
  '/break': (request, response) => response.write('half', () => request.once('data', () => response.destroy())),
  '/new'(_, response, { code, encoding, status = 200, padding = 0 }) {
    const json = Buffer.from(JSON.stringify({ code, padding: 'x'.repeat(padding) }));
    const body = encoding ? encoders[encoding](json) : json;
    response.writeHead(Number(status), { 'content-type': 'application/json', ...encoding && { 'content-encoding': encoding } });
    response.write(body.subarray(0, 5));
    response.end(body.subarray(5));
  },
});

function createSite({ pem, http2, express, optimizeEmptyRequests }, game) {
  const routes = routesOf(game);
  function route(request, response) {
    const url = new URL(request.url, 'http://site');
    response.setHeader('x-pid', process.pid);
    if (routes[url.pathname]) routes[url.pathname](request, response, Object.fromEntries(url.searchParams));
    else response.writeHead(404).end();
  }
  const handler = !express ? route : require('express')()
    .post('/new-by-express', require('express').json(), (request, response) => response.status(201).json(request.body))
    .use(route);
  const create = http2 ? require('node:http2').createSecureServer : require(pem ? 'node:https' : 'node:http').createServer;
  const sockets = new WebSocketServer({ noServer: true });
  const server = create({ key: pem, cert: pem, allowHTTP1: true, optimizeEmptyRequests }, handler);
  return server.on('upgrade', (request, connection, head) => {
    if (!request.url.startsWith('/plain')) return;
    sockets.handleUpgrade(request, connection, head, (socket) => {
      socket.send(`${process.pid} ${request.socket.remoteAddress}`);
      socket.on('message', (message) => socket.send(message)).on('close', (code) => game.record(request.url, 'closed', code));
    });
  });
}

module.exports = { createSite };
