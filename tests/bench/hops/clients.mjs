// The clients of these benchmarks: a user of gossamer, a caller of its API, and a client of NATS.
//
// They use bare sockets, so that they take little CPU time from the servers and control what leaves in one write. They throw
// from their event handlers at anything unexpected, which ends the benchmark and its servers.
import assert from 'node:assert/strict';
import net from 'node:net';
import { secrets, sign } from '../../backend/lib.mjs';
import { WebSocket } from '../../clients/lib/deps.mjs';
import { event, patience_ms, within } from '../../clients/lib/server.mjs';

const payload_bytes = 100;
const payloadOf = (number) => String(number).padEnd(payload_bytes, 'x');

/** Counts what arrives, and lets one caller wait for a count. */
export class Tally {
  count = 0;
  #awaited;

  add() {
    if (++this.count === this.#awaited?.count) this.#awaited.resolve();
  }

  async reach(count, what) {
    if (this.count < count) {
      const reached = new Promise((resolve) => { this.#awaited = { count, resolve }; });
      await within(patience_ms, reached, what).catch(() => {}); // The counts say more than the timeout.
    }
    if (this.count !== count) assert.fail(`${what}: ${this.count} have come instead of ${count}`);
  }
}

/** Takes the payloads of one sender. Each must come once, unchanged and in order. */
class Inbox extends Tally {
  onPayload = () => {};

  take(payload) {
    if (payload !== payloadOf(this.count)) assert.fail(`expected payload ${this.count}, got ${payload}`);
    this.onPayload(this.count);
    this.add();
  }
}

let user_count = 0;

export class User {
  name = `u${user_count++}`;
  inbox = new Inbox();
  #acks = new Inbox();
  #asked = 0;
  #token;
  #ws;
  #tcp;

  /** Returns a new user who is connected to the node, and whose token names these rooms. */
  static async at(stage, node, rooms = []) {
    const user = new User();
    stage.after(() => user.drop());
    user.#token = await sign({ sub: user.name, rooms });
    await user.connect(node);
    return user;
  }

  async connect(node) {
    this.#ws = new WebSocket(`ws://127.0.0.1:${node.port}/socket.io/?EIO=4&transport=websocket`, { perMessageDeflate: false });
    this.#ws.on('upgrade', ({ socket }) => { this.#tcp = socket; });
    this.#ws.on('message', (data) => this.#read(String(data)));
    this.#ws.on('close', (code) => assert.fail(`the connection of ${this.name} has closed with code ${code}`));
    await event(this.#ws, 'admitted');
  }

  drop() {
    this.#ws?.removeAllListeners().on('error', () => {}).terminate();
  }

  whisper(room, payloads) {
    this.#tcp.cork();
    for (const payload of payloads) this.#ws.send(`42["gossamer:whisper","${room}","note","${payload}"]`);
    this.#tcp.uncork();
  }

  /** Sends an event for the hook, and resolves when its payload has come back as the ack. */
  ask() {
    this.#ws.send(`42${this.#asked}["ask","${payloadOf(this.#asked)}"]`);
    return this.#acks.reach(++this.#asked, `the acks of ${this.name}`);
  }

  #read(packet) {
    if (packet.startsWith('42')) this.#onEvent(...JSON.parse(packet.slice(2)));
    else if (packet.startsWith('43')) this.#acks.take(JSON.parse(packet.slice(packet.indexOf('[')))[0]);
    else if (packet.startsWith('40')) this.#ws.emit('admitted');
    else if (packet.startsWith('0')) this.#ws.send(`40${JSON.stringify({ token: this.#token })}`);
    else if (packet === '2') this.#ws.send('3');
    else assert.fail(`${this.name} has got ${packet}`);
  }

  #onEvent(name, value) {
    if (name === 'gossamer:whisper') this.inbox.take(value.args[0]);
    else if (name === 'note') this.inbox.take(value);
    else assert.fail(`${this.name} has got the event ${name}`);
  }
}

async function openSocket(stage, port) {
  const socket = net.connect({ host: '127.0.0.1', port, noDelay: true }).setEncoding('latin1');
  socket.on('end', () => assert.fail(`the server has closed a connection to port ${port}`));
  stage.after(() => socket.destroy());
  await event(socket, 'connect');
  return socket;
}

/** Calls `onPart` with each text that ends with the separator. */
function splitInput(socket, separator, onPart) {
  let rest = '';
  socket.on('data', (text) => {
    const parts = (rest + text).split(separator);
    rest = parts.pop();
    parts.forEach(onPart);
  });
}

/** Numbered events from one sender to some inboxes. `write(payloads)` sends them, and `answered()` waits for any replies. */
export class Flow {
  sent = 0;

  constructor(write, inboxes, answered = undefined) {
    Object.assign(this, { write, inboxes, answered });
  }

  /** Sends so many events in one write. */
  send(count) {
    this.write(Array.from({ length: count }, () => payloadOf(this.sent++)));
  }

  async arrived() {
    for (const inbox of this.inboxes) await inbox.reach(this.sent, 'the deliveries');
    await this.answered?.();
  }

  pass(count) {
    this.send(count);
    return this.arrived();
  }
}

function requestOf(route, fields) {
  const body = JSON.stringify(fields);
  return `POST /api/v1/${route} HTTP/1.1\r\nHost: 127.0.0.1\r\nAuthorization: Bearer ${secrets.api}\r\n`
    + `Content-Type: application/json\r\nContent-Length: ${body.length}\r\n\r\n${body}`;
}

const singleCalls = (emits) => emits.map((emit) => requestOf('emit', emit));
const batchCall = (emits) => [requestOf('batch', { commands: emits.map((emit) => ({ op: 'emit', ...emit })) })];

/** Returns a flow of API calls at the node. They emit to a selection, such as `{to: [room]}`, which these users must match. */
async function emitsTo(stage, node, selection, users, callsOf = singleCalls) {
  const socket = await openSocket(stage, node.port);
  const answers = new Tally();
  let calls = 0;
  splitInput(socket, '}', (answer) => {
    if (!answer.trimStart().startsWith('HTTP/1.1 200 ') || answer.includes('"complete":false')) assert.fail(answer);
    answers.add();
  });
  function write(payloads) {
    const requests = callsOf(payloads.map((payload) => ({ ...selection, event: 'note', args: [payload] })));
    calls += requests.length;
    socket.write(requests.join(''));
  }
  return new Flow(write, users.map(({ inbox }) => inbox), () => answers.reach(calls, 'the answers of the API'));
}

let room_count = 0;

/** Returns a new room and its members. They connect one by one, so each goes to the lane with the fewest connections. */
async function newRoom(stage, node, size) {
  const room = `room:${room_count++}`;
  const members = [];
  while (members.length < size) members.push(await User.at(stage, node, [room]));
  return { room, members };
}

const apiFlow = (callsOf) => async (stage, from, to, size = 1) => {
  const { room, members } = await newRoom(stage, to, size);
  return emitsTo(stage, from, { to: [room] }, members, callsOf);
};

/** The options that the flows need. */
export const flow_options = { lanes: 1, whisper_rooms: 'room:*', user_whispers_max: 0, user_events_max: 0 };

/** Each returns a flow from one node to a new room, whose members are on another node or on the same one. */
export const flows = {
  async whisper(stage, from, to, size = 1) {
    const { room, members } = await newRoom(stage, to, size);
    const sender = await User.at(stage, from, [room]);
    return new Flow((payloads) => sender.whisper(room, payloads), members.map(({ inbox }) => inbox));
  },
  api: apiFlow(singleCalls),
  batch: apiFlow(batchCall),
};

async function natsClient(stage, server, onLine = (line) => assert.fail(`NATS has sent ${line}`)) {
  const socket = await openSocket(stage, server.port);
  splitInput(socket, '\r\n', (line) => {
    if (line === 'PING') socket.write('PONG\r\n');
    else if (!line.startsWith('MSG ') && !line.startsWith('INFO ')) onLine(line);
  });
  socket.write('CONNECT {"verbose":false}\r\n');
  return socket;
}

/** Returns a flow to a new subject. `from.knows(subject)` must resolve when the subscription has reached that server. */
export async function natsFlow(stage, from, to) {
  const subject = `room.${room_count++}`;
  const inbox = new Inbox();
  (await natsClient(stage, to, (line) => inbox.take(line))).write(`SUB ${subject} 1\r\n`);
  await from.knows(subject);
  const sender = await natsClient(stage, from);
  const messageOf = (payload) => `PUB ${subject} ${payload.length}\r\n${payload}\r\n`;
  return new Flow((payloads) => sender.write(payloads.map(messageOf).join('')), [inbox]);
}
