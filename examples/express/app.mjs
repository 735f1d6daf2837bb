// One worker of the chat: ordinary Express and Socket.IO.
import { createServer } from 'node:http';
import { fileURLToPath } from 'node:url';
import express from 'express';
import { Server } from 'socket.io';
import { apiApp } from './api.mjs';
import { loginRouter, session, userOf } from './login.mjs';

const app = express();
const server = createServer(app);
const io = new Server(server);

app.use(express.static(fileURLToPath(new URL('web', import.meta.url))));
app.use(session);
app.use('/account', loginRouter(io));
app.use('/api', apiApp(io));

io.engine.use(session);
io.use((socket, next) => {
  socket.data.user = userOf(socket.request);
  next(socket.data.user ? undefined : new Error('login required'));
});

io.on('connection', (socket) => {
  const { user } = socket.data;
  socket.join(`user:${user}`);
  socket.emit('welcome', user, process.pid);
  socket.on('say', (text) => {
    if (typeof text === 'string' && text.length <= 500) io.emit('said', user, text);
  });
});

server.listen(Number(process.env.PORT ?? 3000), process.env.HOST ?? '127.0.0.1');
