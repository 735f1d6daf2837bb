// The application that all servers run. It listens on PORT. TLS_CERT names a PEM file with a certificate and its key.
import fs from 'node:fs';
import http from 'node:http';
import https from 'node:https';
import express from 'express';
import { Server } from 'socket.io';

const app = express();
app.get('/', (_, response) => response.send('hello'));

const pem = process.env.TLS_CERT && fs.readFileSync(process.env.TLS_CERT);
const server = pem ? https.createServer({ cert: pem, key: pem }, app) : http.createServer(app);
const io = new Server(server);
io.on('connection', (socket) => {
  socket.on('echo', (text) => socket.emit('echo', text));
  socket.on('join', (room, ack) => { socket.join(room); ack('ok'); });
  socket.on('room', (room, text) => io.to(room).emit('room', text));
  socket.on('broadcast', (text) => {
    socket.broadcast.emit('broadcast', text);
    socket.emit('broadcast', text); // The generator expects a copy for the sender.
  });
});
server.listen(Number(process.env.PORT), '127.0.0.1', () => console.log('READY'));
