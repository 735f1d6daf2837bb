// An ES module that attaches gossamer itself. `metrics` returns the metrics of its child.
import { createServer } from 'node:http';
import { Server } from 'socket.io';
import { attach } from 'socket.io-gossamer';

const server = createServer();
const io = new Server(server);
const gossamer = attach(io);
io.on('connection', (socket) => socket.on('metrics', async (ack) => ack(await gossamer.metrics())));
server.listen(3000, '127.0.0.1', () => console.log('listening http'));
process.on('SIGTERM', () => io.close());
