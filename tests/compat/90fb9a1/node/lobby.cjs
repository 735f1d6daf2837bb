// An application with the rules `has` and `keepData`, which listens to warnings. It has no `save`, so its games drain.
// It listens on PORT, and takes commands on the Unix socket CONTROL_FOLDER/PID.
'use strict';
const cluster = require('node:cluster');
const http = require('node:http');
const { json } = require('node:stream/consumers');
const { Server } = require('socket.io');
const { attach } = require('socket.io-gossamer');

const { pid } = process;
const moveCounts = new Map();
const questions = [];

const server = http.createServer((_, response) => response.end(JSON.stringify({ pid })));
const io = new Server(server);
const gossamer = attach(io, {
  affinity: {
    request: (url) => url.searchParams.get('game'),
    event: (name, key) => name === 'play' && key,
    keepData: true,
    has(key) {
      questions.push(key);
      return key.startsWith('stored') ? Promise.resolve(moveCounts.has(key)) : moveCounts.has(key);
    },
  },
});

const warnings = { on: [], once: [], off: [] };
const noteIn = (list) => (warning) => list.push({ code: warning.code, isError: warning instanceof Error, message: warning.message });
const removed = noteIn(warnings.off);
gossamer.on('warning', noteIn(warnings.on)).once('warning', noteIn(warnings.once)).on('warning', removed).off('warning', removed);

io.use((socket, next) => {
  socket.nameAtAdmission = socket.data.name;
  next();
});

io.on('connection', (socket) => {
  socket.on('worker', (ack) => ack(pid));
  socket.on('login', (name, ack) => {
    Object.assign(socket.data, { name, badges: new Set(['first']) });
    ack();
  });
  socket.on('profile', (ack) => ack({ name: socket.nameAtAdmission, hasBadge: socket.data.badges?.has('first') }));
  socket.on('play', (key, ack) => {
    moveCounts.set(key, (moveCounts.get(key) ?? 0) + 1);
    ack({ pid, count: moveCounts.get(key) });
  });
  socket.on('finish', (key) => {
    moveCounts.delete(key);
    gossamer.release(key);
  });
  socket.on('name user', (user) => gossamer.setUser(socket, user));
});

const commands = {
  begin: async (key) => await gossamer.claim(key) && Boolean(moveCounts.set(key, 0)),
  forget: (key) => moveCounts.delete(key),
  questions: () => questions,
  keys: () => gossamer.keys(),
  metrics: () => gossamer.metrics(),
  warnings: () => warnings,
  async codeOfFailure(method, ...args) {
    try {
      await gossamer[method](...args);
      return null;
    } catch (error) {
      return error.code;
    }
  },
  launch: () => ({
    args: process.argv.slice(2),
    flags: process.execArgv,
    folder: __dirname,
    isPrimary: cluster.isPrimary,
    note: process.env.NOTE,
  }),
};
const control = http.createServer(async (request, response) => {
  try {
    const [name, ...args] = await json(request);
    response.end(JSON.stringify({ value: await commands[name](...args) }));
  } catch (error) {
    response.end(JSON.stringify({ failure: error.stack }));
  }
});
server.listen(process.env.PORT, '127.0.0.1', () => {
  control.listen({ path: `${process.env.CONTROL_FOLDER}/${pid}`, exclusive: true }).unref();
});
