// A Socket.IO server on Node with @socket.io/redis-adapter. Its clients may use these events:
//
//     join room             emit {to, except}, event, args       ask {to}, event: acks of all clients
//     fetch {to}            move {to}, rooms (join) or leave     sse event, args: acks of all other servers
//
// PARSER=json is the adapter's parser. With UUIDS=1, these are the ids of 2.x clients.
import { randomUUID } from 'node:crypto';
import { createClient } from 'redis';
import { Server } from 'socket.io';

const { createAdapter } = await import(process.env.ADAPTER);
const pub = createClient({ url: process.env.REDIS_URL });
const sub = pub.duplicate();
await Promise.all([pub, sub].map((one) => one.on('error', () => {}).connect()));
const parser = process.env.PARSER === 'json' ? { encode: JSON.stringify, decode: (text) => JSON.parse(text) } : undefined;
const io = new Server({ allowEIO3: true, adapter: createAdapter(pub, sub, { key: process.env.REDIS_KEY ?? 'socket.io', requestsTimeout: 5000, parser }) });

const targetIn = (nsp, { to = [], except = [] }) => {
  let op = nsp;
  for (const room of to) op = op.to(room);
  for (const room of except) op = op.except(room);
  return op;
};
const asked = [];
io.on('sse-ping', (value, done) => { asked.push(value); done?.(`node says ${value}`); });
io.on('sse-count', (...all) => asked.push(all.length));
for (const nsp of [io.of('/'), io.of('/custom')]) nsp.on('connection', (socket) => {
  const target = (which) => targetIn(nsp, which);
  socket.on('whoami', (done) => done({ instance: 'node' }));
  socket.on('join', async (room, done) => { await socket.join(room); done(); });
  socket.on('op-emit', (which, event, args, done) => { target(which).emit(event, ...args); done(); });
  socket.on('op-emit-ack', (which, event, args, done) => {
    target(which).timeout(15_000).emit(event, ...args, (error, answers) => done({ complete: !error, responses: answers }));
  });
  socket.on('op-fetch', async (which, done) => {
    try {
      done((await target(which).fetchSockets()).map(({ id, rooms }) => ({ id, rooms: [...rooms].filter((room) => room !== id).sort() })));
    } catch (error) {
      done(error.message);
    }
  });
  socket.on('op-join', (which, rooms, done) => { target(which).socketsJoin(rooms); done(); });
  socket.on('op-leave', (which, rooms, done) => { target(which).socketsLeave(rooms); done(); });
  socket.on('op-disconnect', (which, close, done) => { target(which).disconnectSockets(close); done(); });
  socket.on('rooms', async (done) => done([...await io.of('/').adapter.allRooms()].sort()));
  socket.on('sse', (value, done) => io.serverSideEmit('sse-ping', value, (error, answers) => done({ complete: !error, responses: answers })));
  socket.on('sse-log', (done) => done(asked));
});
io.listen(Number(process.env.PORT));
if (process.env.UUIDS) io.engine.generateId = () => randomUUID();
console.log(`listening http://127.0.0.1:${process.env.PORT}`);
process.on('SIGTERM', () => process.exit(0));
