// An ordinary Express and Socket.IO application with two workers. SHUTDOWN says what it does on SIGTERM; see README.md.
'use strict';
const cluster = require('node:cluster');
const { socketIoPackage } = require('../variant.cjs');

const shutdown = process.env.SHUTDOWN;

if (cluster.isPrimary) {
  const workers = [cluster.fork(), cluster.fork()];
  if (shutdown !== 'unhandled') process.on('SIGTERM', () => workers.forEach((worker) => worker.process.kill('SIGTERM')));
  cluster.on('exit', (_, code) => { process.exitCode ||= code; });
} else {
  const { Server } = require(socketIoPackage);
  const site = require('express')().get('/', (_, response) => response.send('the site'));
  const io = new Server(site.listen(3000), { connectionStateRecovery: {} });
  io.on('connection', (socket) => {
    socket.on('join', (rooms, ack) => {
      socket.join(rooms);
      ack(process.pid);
    });
    socket.on('rooms', (ack) => ack([...socket.rooms]));
  });
  if (shutdown === 'closing') process.on('SIGTERM', () => io.close(() => process.exit()));
}
