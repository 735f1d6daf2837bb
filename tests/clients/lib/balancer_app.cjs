// The Node application of session_balancers.test.mjs. It compresses every answer and message, however short.
'use strict';
const { createServer } = require('node:http');
const { brotliCompressSync } = require('node:zlib');
const { Server } = require('socket.io');

/** Socket.IO has no brotli, so an application adds it with a middleware such as this one. */
function compressWithBrotli(request, response, next) {
  if (request.headers.upgrade || !/\bbr\b/.test(request.headers['accept-encoding'])) return next();
  request.headers['accept-encoding'] = 'identity';
  const { writeHead, end } = response;
  const chunks = [];
  response.writeHead = (statusCode, headers = {}) => {
    for (const [name, value] of Object.entries(headers)) response.setHeader(name, value);
    return Object.assign(response, { statusCode });
  };
  response.write = (chunk) => chunks.push(Buffer.from(chunk)) > 0;
  response.end = (chunk = '') => {
    const body = brotliCompressSync(Buffer.concat([...chunks, Buffer.from(chunk)]));
    writeHead.call(response, response.statusCode, { 'Content-Encoding': 'br', 'Content-Length': body.length });
    return end.call(response, body);
  };
  return next();
}

const server = createServer((request, response) => response.end());
const io = new Server(server, { allowEIO3: true, httpCompression: { threshold: 0 }, perMessageDeflate: { threshold: 0 } });
io.engine.use(compressWithBrotli);
io.on('connection', (socket) => {
  socket.on('message-with-ack', (value, ack) => ack(value));
  socket.on('op-emit', (target, event, args, ack) => ack(io.emit(event, ...args)));
});
process.on('SIGTERM', () => process.exit());
server.listen(Number(process.env.PORT), '127.0.0.1');
