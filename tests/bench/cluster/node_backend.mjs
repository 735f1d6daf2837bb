// The part of backend mode that scale.mjs uses, on Node's socket.io with the Redis adapter.
//
// It reads REDIS_URL, AUTH_SECRET and API_KEY, listens on any port, and prints its URL.
import { createSecretKey } from 'node:crypto';
import http from 'node:http';
import { createRequire } from 'node:module';
import { json } from 'node:stream/consumers';

const packageOf = (folder, name) => createRequire(new URL(`../../${folder}/`, import.meta.url))(name);
const { jwtVerify } = packageOf('clients', 'jose');
const { createAdapter } = packageOf('redis', '@socket.io/redis-adapter');
const { createClient } = packageOf('redis', 'redis');
const { Server } = packageOf('redis', 'socket.io');

const key = createSecretKey(Buffer.from(process.env.AUTH_SECRET));
const authorization = `Bearer ${process.env.API_KEY}`;

async function serveApi(request, response) {
  if (request.method !== 'POST' || request.url !== '/api/v1/emit') return response.writeHead(404).end();
  if (request.headers.authorization !== authorization) return response.writeHead(401).end();
  const { to, event, args = [] } = await json(request);
  io.to(to).emit(event, ...args);
  response.setHeader('content-type', 'application/json').end('{}');
}

/** Sends the room's users to the socket, and tells the other members if its user is new there. */
async function joinWithPresence(socket, room) {
  socket.join(room);
  const members = await io.in(room).fetchSockets();
  const users = [...new Map(members.map(({ data }) => [data.user, data])).values()];
  socket.emit('gossamer:presence', { room, count: users.length, users });
  if (members.some(({ id, data }) => id !== socket.id && data.user === socket.data.user)) return;
  socket.to(room).emit('gossamer:presence_diff', { room, count: users.length, joined: [socket.data], left: [] });
}

const matches = (room, pattern) => (pattern.endsWith('*') ? room.startsWith(pattern.slice(0, -1)) : room === pattern);
const connectToRedis = () => createClient({ url: process.env.REDIS_URL }).connect();

// By default, every node would read every answer to `fetchSockets`. The long timeout allows for nodes that share their cores.
const adapter = createAdapter(await connectToRedis(), await connectToRedis(), {
  publishOnSpecificResponseChannel: true,
  requestsTimeout: 60_000,
});
const server = http.createServer({ keepAliveTimeout: 0 }, serveApi);
const io = new Server(server, { serveClient: false, adapter });

io.use((socket, next) => {
  jwtVerify(socket.handshake.auth.token, key, { algorithms: ['HS256'] }).then(({ payload }) => {
    socket.claims = payload;
    next();
  }, next);
});
io.on('connection', (socket) => {
  const { sub: user, info = {}, join: patterns = [] } = socket.claims;
  socket.data = { user, info };
  socket.join(`user:${user}`);
  socket.on('gossamer:join', async (room, ack) => {
    if (!patterns.some((pattern) => matches(room, pattern))) return ack({ error: { code: 'forbidden' } });
    await joinWithPresence(socket, room);
    ack({ ok: true });
  });
});

process.on('SIGTERM', () => process.exit());
server.listen({ port: 0, host: '127.0.0.1', backlog: 4096 }, () => {
  console.log(`listening http://127.0.0.1:${server.address().port}`);
});
