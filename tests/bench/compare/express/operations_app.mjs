// The application of the costly operations. A client joins the rooms that it names. It listens on PORT.
import { randomBytes } from 'node:crypto';
import http from 'node:http';
import express from 'express';
import { Server } from 'socket.io';

const file = randomBytes(900_000);
const server = http.createServer(express().get('/', (_, response) => response.json({ greeting: 'hello' })));
const io = new Server(server);
let notice_count = 0;

io.on('notice', () => notice_count++).on('count', (ack) => ack(notice_count));
io.on('connection', (socket) => {
  const { rooms = [] } = socket.handshake.auth;
  let page = 0;
  socket.data.user = { id: 1, name: 'a user' };
  socket.join(rooms);
  socket.on('echo', (value, ack) => ack(value));
  socket.on('download', (ack) => ack(file));
  socket.on('gather', (members, room, ack) => {
    io.in(members).socketsJoin(room);
    io.in(members).socketsLeave(room);
    ack();
  });
  socket.on('turn', (room_count, ack) => {
    for (let item = 0; item < room_count; item++) {
      socket.leave(`item ${page} ${item}`);
      socket.join(`item ${1 - page} ${item}`);
    }
    page = 1 - page;
    ack(socket.rooms.size - rooms.length - 1);
  });
  socket.on('fetch', async (room, ack) => ack((await io.in(room).fetchSockets()).length));
  socket.on('notify', (ack) => {
    io.serverSideEmit('notice', socket.data.user);
    ack();
  });
  socket.on('count', async (ack) => ack([notice_count, ...await io.serverSideEmitWithAck('count')]));
});
server.listen(Number(process.env.PORT), '127.0.0.1', () => console.log('READY'));
