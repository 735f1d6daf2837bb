// One worker. RULES names its rules, and WORK_ROUNDS slows its handler. It reports its counts on a port of its own.
import cluster from 'node:cluster';
import fs from 'node:fs';
import http from 'node:http';
import express from 'express';
import { Server } from 'socket.io';
import { attach } from '../../../../gateway/npm_package/index.cjs';
import { work } from './work.mjs';

const { RULES: rulesName, FOLDER: folder } = process.env;
const workRounds = Number(process.env.WORK_ROUNDS);
const workerCount = process.env.PORTS.split(',').length;
const index = cluster.worker.id - 1;
const counts = { connections: 0, forwarded: 0, moved: 0, misplaced: 0, events: 0 };
let lastKey = 0;

/** Returns the key of the worker after the one that has seen this client first. A file makes all workers agree on it. */
function foreignKeyOf(client) {
  const file = `${folder}/client-${encodeURIComponent(client)}`;
  if (!fs.existsSync(file)) fs.writeFileSync(file, `worker ${(index + 1) % workerCount}`);
  return fs.readFileSync(file, 'utf8');
}

function countIfForwarded(key) {
  if (!gossamer.holds(key)) counts.forwarded++;
  return key;
}

function countIfMisplaced(key) {
  if (!gossamer.holds(key)) counts.misplaced++;
}

const rules = {
  handshake: { request: (url) => countIfForwarded(foreignKeyOf(url.searchParams.get('client'))) },
  move: { event: (name, room) => name === 'join' && foreignKeyOf(room) },
  known: { request: (url) => countIfForwarded(url.searchParams.get('game')) },
  new: { request: (url) => url.searchParams.has('game') && `${url.searchParams.get('game')} ${index} ${++lastKey}` },
};

const server = http.createServer(express());
const io = new Server(server);
const gossamer = attach(io, rulesName in rules ? { affinity: rules[rulesName] } : {});

io.on('connection', (socket) => {
  counts.connections++;
  if (rulesName === 'known') countIfMisplaced(socket.handshake.query.game);
  if (rulesName === 'handshake') countIfMisplaced(foreignKeyOf(socket.handshake.query.client));
  socket.on('join', (room, ack) => {
    if (rulesName === 'move') countIfMisplaced(foreignKeyOf(room));
    ack('ok');
  });
  socket.on('echo', (_, text) => {
    counts.events++;
    if (workRounds > 0) work(workRounds);
    socket.emit('echo', text);
  });
  socket.on('disconnect', (reason) => {
    if (reason === 'moved') counts.moved++;
  });
});

const reports = express()
  .get('/claim', async (_, response) => response.json(await gossamer.claim(`worker ${index}`)))
  .get('/counts', (_, response) => response.json({ ...counts, keys: rulesName in rules ? [...gossamer.keys()].length : 0 }));
http.createServer(reports).listen({ port: Number(process.env.REPORT_PORT) + index, host: '127.0.0.1', exclusive: true }, () => {
  server.listen(Number(process.env.PORT), '127.0.0.1');
});
process.on('SIGTERM', () => process.exit()); // Node writes the file of --cpu-prof only at an orderly exit.
