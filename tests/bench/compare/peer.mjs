// The `load` profile on Node's socket.io. It listens on PORT, and prints READY.
//
// ENGINE=uws serves with uWebSockets.js instead of ws. TLS_CERT names a PEM file with a certificate and its key.
// REDIS_URL turns the Redis adapter on. SIGUSR2 collects garbage, if Node has --expose-gc.
import fs from 'node:fs';
import http from 'node:http';
import https from 'node:https';
import { createRequire } from 'node:module';
import { Server } from 'socket.io';

const require = createRequire(import.meta.url);
const { ENGINE: engine, TLS_CERT: certificate, REDIS_URL: redis_url } = process.env;
const host = '127.0.0.1';
const port = Number(process.env.PORT);

async function redisAdapter() {
  const client = require('redis').createClient({ url: redis_url });
  const clients = await Promise.all([client, client.duplicate()].map((one) => one.connect()));
  return require('@socket.io/redis-adapter').createAdapter(...clients);
}

function listenWithWs(io) {
  const pem = certificate && fs.readFileSync(certificate);
  const server = pem ? https.createServer({ cert: pem, key: pem }) : http.createServer();
  io.attach(server);
  server.listen({ port, host, backlog: 4096 }, () => console.log('READY'));
}

function listenWithUws(io) {
  // Not the package's entry point: where no binary fits, that falls back to ws, and we would measure ws twice.
  const binary = `uws_${process.platform}_${process.arch}_${process.versions.modules}.node`;
  const uws = require(`./node_modules/@trufflesuite/uws-js-unofficial/binaries/${binary}`);
  const app = certificate ? uws.SSLApp({ cert_file_name: certificate, key_file_name: certificate }) : uws.App();
  io.attachApp(app);
  app.listen(host, port, (socket) => {
    if (!socket) throw new Error(`cannot listen on port ${port}`);
    console.log('READY');
  });
}

const io = new Server({ serveClient: false, ...(redis_url && { adapter: await redisAdapter() }) });
io.on('connection', (socket) => {
  socket.on('echo', (...args) => socket.emit('echo', ...args));
  socket.on('ping', (...args) => args.pop()(...args));
  socket.on('join', (room, ack) => { socket.join(room); ack?.('ok'); });
  socket.on('leave', (room, ack) => { socket.leave(room); ack?.('ok'); });
  socket.on('broadcast', (...args) => io.emit('broadcast', ...args));
  socket.on('room', (room, ...args) => io.to(room).emit('room', ...args));
});
process.on('SIGUSR2', () => globalThis.gc?.());
(engine === 'uws' ? listenWithUws : listenWithWs)(io);
