// The application of the light load. A client that names a user joins that user's room. It listens on PORT.
import http from 'node:http';
import express from 'express';
import { Server } from 'socket.io';

const server = http.createServer(express());
const io = new Server(server);
io.on('connection', (socket) => {
  const { user } = socket.handshake.auth;
  if (user) socket.join(user);
  socket.on('echo', (text, ack) => ack(text));
  socket.on('tell', (receiver, text, ack) => {
    io.to(receiver).emit('told', text);
    ack(text);
  });
});
server.listen(Number(process.env.PORT), '127.0.0.1', () => console.log('READY'));
