// What a worker of app.cjs needs to cooperate with others outside the cluster: a side channel, and an HTTP API for commands.
'use strict';
const { EventEmitter, on, once } = require('node:events');
const { createServer } = require('node:http');
const { json } = require('node:stream/consumers');
const { compute, openSideChannel } = require('../workers/side_channel.cjs');

/** A task emits `report` to its room, or to its whole namespace. With a timeout it asks for acks, and returns them. */
function perform(io, { nsp = '/', room = [], round, timeout_ms }) {
  const receivers = io.of(nsp).to(room);
  if (!timeout_ms) return void receivers.emit('report', round);
  return receivers.timeout(timeout_ms).emitWithAck('report', round).catch(({ message }) => message);
}

/** The API answers as soon as Socket.IO's calls have returned. Resolves to its port. */
async function serveCommands(io) {
  const routes = {
    '/join': ({ id, room }) => io.in(id).socketsJoin(room),
    '/leave': ({ id, room }) => io.in(id).socketsLeave(room),
    '/emit': (task) => perform(io, task),
    '/invite': (task) => {
      routes['/join'](task);
      io.serverSideEmit('invited', task);
    },
  };
  const server = createServer({ keepAliveTimeout: 0 }, async (request, response) => {
    routes[request.url](await json(request));
    response.end();
  });
  await once(server.listen({ port: 0, host: '127.0.0.1', exclusive: true }), 'listening');
  return server.address().port;
}

/** Adds `nextOutcome` and `serveTasks` to the scope, and resolves to the ports of the side channel and of the API. */
async function equip(scope) {
  const { io } = scope;
  const worker = new EventEmitter();
  const outcomes = on(worker, 'outcome');
  const performAndNote = async (task) => worker.emit('outcome', await perform(io, task));
  const channel = await openSideChannel(performAndNote);

  /** `change` is join, leave or disconnect. Without it, the task is for what the socket has by its connect alone. */
  function changeAndDelegate(socket, { change, port, compute_ms, ...task }) {
    const room = task.isForId ? socket.id : task.room;
    if (change === 'disconnect') {
      socket.emit('farewell'); // The first packet of a turn may leave early, which would hide a late disconnect.
      socket.disconnect();
    } else if (change) {
      socket[change](room);
    }
    channel.send(port, { ...task, room, nsp: socket.nsp.name });
    compute(compute_ms);
  }

  /** A client sends its task as an event, or in `auth` for the `connection` handler. */
  scope.serveTasks = (nsp) => void io.of(nsp).on('connection', (socket) => {
    socket.on('task', (task) => changeAndDelegate(socket, task));
    if (socket.handshake.auth.task) changeAndDelegate(socket, socket.handshake.auth.task);
  });
  /** Resolves when this worker has performed a further task of the side channel or of an invitation. */
  scope.nextOutcome = async () => (await outcomes.next()).value[0];
  scope.compute = compute;
  scope.serveTasks('/');
  io.on('invited', (task) => task.pid === process.pid && performAndNote(task));
  return { channelPort: channel.port, apiPort: await serveCommands(io) };
}

module.exports = { equip };
