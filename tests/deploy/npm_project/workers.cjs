// Two workers that know nothing of gossamer. `census` returns the ids of the workers that answer.
'use strict';
const cluster = require('node:cluster');
const { Server } = require('socket.io');

if (cluster.isPrimary) {
  const workers = [cluster.fork(), cluster.fork()];
  let listeningCount = 0;
  cluster.on('listening', () => {
    if (++listeningCount === workers.length) console.log('listening http');
  });
  process.on('SIGTERM', () => workers.forEach((worker) => worker.process.kill()));
} else {
  const io = new Server(3000);
  io.on('id', (ack) => ack(cluster.worker.id));
  io.on('connection', (socket) => socket.on('census', async (ack) => {
    ack([cluster.worker.id, ...await io.serverSideEmitWithAck('id')].sort());
  }));
}
