// An application that stores each change of its numbered notes in the folder NOTES, and that has the habits of pm2.
// It listens on PORT, and takes commands on the Unix socket CONTROL_FOLDER/PID.
'use strict';
const fs = require('node:fs');
const http = require('node:http');
const { json } = require('node:stream/consumers');
const { Server } = require('socket.io');
const { attach } = require('socket.io-gossamer');

const { env, pid } = process;
const notes = new Map();
const fileOf = (number) => `${env.NOTES}/note-${number}`;
const isAlive = (other) => fs.existsSync(`/proc/${other}/fd/1`);
const earlierWorkers = fs.readdirSync(env.CONTROL_FOLDER).map(Number).filter(isAlive);

const server = http.createServer();
const io = new Server(server);
const gossamer = attach(io, {
  affinity: {
    request: (url) => url.searchParams.get('note'),
    numberKeys: true,
    async load(number, signal) {
      const text = await fs.promises.readFile(fileOf(number), 'utf8').catch(() => undefined);
      signal.throwIfAborted();
      if (text) notes.set(number, text);
      else notes.delete(number);
    },
  },
});

io.on('connection', (socket) => {
  const number = Number(socket.handshake.query.note);
  socket.on('worker', (ack) => ack(pid));
  socket.on('append', (text, ack) => {
    notes.set(number, (notes.get(number) ?? '') + text);
    fs.writeFileSync(fileOf(number), notes.get(number));
    ack(notes.get(number));
  });
});

const commands = {
  keys: () => gossamer.keys(),
  metrics: () => gossamer.metrics(),
  ready: () => process.send('ready'),
  launch: () => ({ slot: env.GOSSAMER_WORKER_SLOT, instance: env.NODE_APP_INSTANCE, earlierWorkers }),
};
const control = http.createServer(async (request, response) => {
  try {
    const [name, ...args] = await json(request);
    response.end(JSON.stringify({ value: await commands[name](...args) }));
  } catch (error) {
    response.end(JSON.stringify({ failure: error.stack }));
  }
});
server.listen(env.PORT, '127.0.0.1', () => {
  control.listen({ path: `${env.CONTROL_FOLDER}/${pid}`, exclusive: true }).unref();
});
