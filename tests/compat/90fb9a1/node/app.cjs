// A Socket.IO application with recovery. It listens on PORT, and takes commands on the Unix socket CONTROL_FOLDER/PID.
'use strict';
const http = require('node:http');
const { json } = require('node:stream/consumers');

const feedPause_ms = 20;

function onConnection(socket) {
  if (!socket.recovered) {
    socket.data.user = socket.handshake.auth.user;
    socket.join(['feed', `user:${socket.data.user}`]);
  }
  socket.on('worker', (ack) => ack(process.pid));
}

/** The commands that use only Socket.IO. */
function commandsOf(io) {
  const notes = [];
  const feed = { count: 0, timer: undefined };
  io.on('note', (note) => notes.push(note));
  io.on('worker', (ack) => ack(process.pid));
  return {
    emit: (rooms, ...event) => io.to(rooms).emit(...event),
    ask: (rooms, event, timeout) => io.to(rooms).timeout(timeout).emitWithAck(event),
    sockets: async (rooms) => (await io.in(rooms).fetchSockets()).map(({ id, data, rooms }) => ({ id, data, rooms: [...rooms] })),
    join: (rooms, room) => io.in(rooms).socketsJoin(room),
    leave: (rooms, room) => io.in(rooms).socketsLeave(room),
    tellWorkers: (note) => io.serverSideEmit('note', note),
    askWorkers: () => io.serverSideEmitWithAck('worker'),
    notes: () => notes,
    startFeed() {
      feed.timer ??= setInterval(() => io.to('feed').emit('feed', process.pid, feed.count++), feedPause_ms).unref();
    },
    stopFeed: () => clearInterval(feed.timer),
    feedCount: () => feed.count,
  };
}

/** The commands that use the handle of `attach`. */
function handleCommandsOf(io, attach) {
  const gossamer = attach(io);
  const { version } = require('socket.io-gossamer/package.json');
  const gaps = { on: [], once: [], off: [] };
  const removed = (gap) => gaps.off.push(gap);
  gossamer.on('gap', (gap) => gaps.on.push(gap)).once('gap', (gap) => gaps.once.push(gap)).on('gap', removed).off('gap', removed);
  return {
    members: () => gossamer.members(),
    metrics: () => gossamer.metrics(),
    synced: () => gossamer.synced(),
    gaps: () => gaps,
    hasOneHandle: () => attach(io) === gossamer && require('socket.io-gossamer').attach(io) === gossamer,
    version: () => version,
  };
}

/** Without `attach`, the application knows nothing of gossamer. */
exports.serve = (Server, attach) => {
  const server = http.createServer((_, response) => response.end('the page'));
  const io = new Server(server, { connectionStateRecovery: {} });
  const commands = { ...commandsOf(io), ...attach && handleCommandsOf(io, attach) };
  io.on('connection', onConnection);
  const control = http.createServer(async (request, response) => {
    try {
      const [name, ...args] = await json(request);
      response.end(JSON.stringify({ value: await commands[name](...args) }));
    } catch (error) {
      response.end(JSON.stringify({ failure: error.stack }));
    }
  });
  server.listen(process.env.PORT, '127.0.0.1', () => {
    control.listen({ path: `${process.env.CONTROL_FOLDER}/${process.pid}`, exclusive: true }).unref();
  });
};
