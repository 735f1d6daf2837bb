// The Node application of the training. TLS_CERT names a PEM file, and RECOVERY and AFFINITY turn these features on.
'use strict';
const fs = require('node:fs');
const http = require('node:http');
const https = require('node:https');
const { attach } = require('../../../gateway/npm_package/index.cjs');
const { Server } = require('../../clients/node_modules/socket.io');

const { PORT, TLS_CERT, RECOVERY, AFFINITY } = process.env;
const pem = TLS_CERT && fs.readFileSync(TLS_CERT);
const server = pem ? https.createServer({ cert: pem, key: pem }) : http.createServer();
const io = new Server(server, RECOVERY ? { connectionStateRecovery: {} } : {});
attach(io, AFFINITY ? { affinity: { event: (name, room) => name === 'join' && room } } : {});
io.on('connection', (socket) => {
  socket.on('echo', (text) => socket.emit('echo', text));
  socket.on('ping', (text, ack) => ack(text));
  socket.on('join', (room, ack) => {
    socket.join(room);
    ack('ok');
  });
  socket.on('room', (room, text) => io.to(room).emit('room', text));
  socket.on('broadcast', (text) => io.emit('broadcast', text));
});
server.listen(Number(PORT), '127.0.0.1', () => console.log('READY'));
