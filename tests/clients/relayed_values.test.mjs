// Whatever the server accepts and relays, the official clients decode to the value that was sent. The servers are two nodes of
// the backend app (GOSSAMER_PROGRAM), and two of examples/conformance (SERVER_BIN), whose handlers relay raw arguments.
import assert from 'node:assert/strict';
import { after, before, describe, it } from 'node:test';
import { inspect } from 'node:util';
import msgpackParser from 'socket.io-msgpack-parser';
import { api, sharedScene } from '../backend/lib.mjs';
import { oldReleases, releases } from './lib/deps.mjs';
import { samples } from './lib/json_samples.mjs';
import { ask, startNodes } from './lib/nodes.mjs';
import { event, patience_ms, unique, until, within } from './lib/server.mjs';

const transports = ['websocket', 'polling'];

/** The clients of one case, all in a new room. Each release has a receiver on each transport, and the nodes alternate. */
class Room {
  name = unique('doc:');
  receivers = [];
  #clients = [];
  #senders = [];
  #sent = 0;

  constructor(urls, joinEvent, msgpack) {
    Object.assign(this, { urls, joinEvent, msgpack });
  }

  async use(run) {
    try {
      for (const [turn, release] of [releases[0], releases.at(-1), ...(this.msgpack ? [] : [oldReleases[0]])].entries()) {
        const entering = transports.map((transport, index) => this.enter(this.urls[(turn + index) % 2], transport, release));
        this.receivers.push(...(await Promise.all(entering)));
      }
      await run(this);
    } finally {
      for (const client of this.#clients) client.disconnect();
    }
  }

  async enter(url, transport, release = releases[0]) {
    const options = { transports: [transport], forceNew: true, reconnection: false, timeout: patience_ms };
    const client = release.io(url, this.msgpack ? { ...options, parser: msgpackParser } : options);
    this.#clients.push(Object.assign(client, { got: new Map(), label: `client ${release.name}, ${transport}, ${url}` }));
    client.on('value', (id, ...values) => client.got.set(id, values));
    client.on('gossamer:whisper', (whisper) => client.got.set(whisper.event, whisper.args));
    await event(client, 'connect');
    assert.equal((await ask(client, this.joinEvent, this.name))?.error, undefined);
    return client;
  }

  /** Returns a connected client of the first node. The transports alternate. */
  async sender() {
    const turn = ++this.#sent % transports.length;
    if (!this.#senders[turn]?.connected) this.#senders[turn] = await this.enter(this.urls[0], transports[turn]);
    return this.#senders[turn];
  }

  haveAll(id, sample) {
    for (const one of this.receivers) assert.ok(one.connected, `${one.label} has lost its connection; ${sample.label}`);
    return this.receivers.every((one) => one.got.has(id));
  }

  arrival(id, sample) {
    return until(() => this.haveAll(id, sample), sample.label);
  }

  /** Every receiver must get each sample, whose index is its id. `added` counts the arguments that the server appends. */
  async assertDelivered(all, added = 0) {
    for (const [id, sample] of all.entries()) {
      await this.arrival(id, sample);
      for (const one of this.receivers) assertSame(one.got.get(id).slice(0, -added || undefined), sample, one);
    }
  }

  assertOutcome(id, sample, isAccepted, mayBeRefused) {
    if (!isAccepted) assert.ok(mayBeRefused, `refused: ${sample.label}`);
    else if (!this.msgpack) assert.ok(!sample.mustBeRefused, `relayed: ${sample.label}`);
    for (const one of this.receivers) {
      if (isAccepted) assertSame(one.got.get(id), sample, one);
      else assert.ok(!one.got.has(id), `${one.label} got the refused ${sample.label}`);
    }
  }
}

function assertSame(got, sample, client) {
  assert.deepEqual(got, sample.values, `${client.label} got ${inspect(got, { depth: null })}; ${sample.label}`);
}

/** Sends an event as this very text. Returns the first value of its ack, or undefined if the server closes the connection. */
async function askInText(client, json, attachments) {
  const id = 1_000_000;
  let onPacket, onClose;
  const answer = new Promise((resolve) => {
    onPacket = (packet) => packet.id === id && resolve(packet.data[0]);
    onClose = () => resolve(undefined);
  });
  client.io.on('packet', onPacket).on('close', onClose);
  const type = attachments.length > 0 ? `5${attachments.length}-` : '2';
  for (const message of [`${type}${id}${json}`, ...attachments]) client.io.engine.write(message);
  try {
    return await within(patience_ms, answer, `the ack of ${json}`);
  } finally {
    client.io.off('packet', onPacket).off('close', onClose);
  }
}

async function checkWhispers(room, binary) {
  for (const sample of samples({ binary, msgpack: room.msgpack })) {
    const [sender, id] = [await room.sender(), unique('whisper')];
    let answer;
    // Whispers are volatile, so one is repeated until every receiver has it.
    await until(async () => {
      if (room.haveAll(id, sample)) return true;
      answer = await (room.msgpack
        ? ask(sender, 'gossamer:whisper', room.name, id, ...sample.values)
        : askInText(sender, `["gossamer:whisper","${room.name}","${id}",${sample.text}]`, sample.attachments));
      return !answer?.ok;
    }, sample.label);
    if (answer?.error) assert.equal(answer.error.code, 'bad_arguments', sample.label);
    // Whispers with binary data must not have this key, whatever the parser.
    const hasRefusedKey = binary && JSON.stringify(sample.values).includes('"hasOwnProperty":');
    room.assertOutcome(id, sample, answer?.ok, room.msgpack ? hasRefusedKey : sample.mayBeRefused);
  }
}

async function checkHandler(room, binary) {
  const to = { to: [room.name] };
  await until(async () => (await ask(room.receivers[0], 'op-fetch', to)).length === room.receivers.length, 'both nodes');
  for (const [id, sample] of samples({ binary, msgpack: room.msgpack }).entries()) {
    const sender = await room.sender();
    await (room.msgpack
      ? ask(sender, 'op-emit', to, 'value', [id, ...sample.values])
      : askInText(sender, `["op-emit",${JSON.stringify(to)},"value",[${id},${sample.text}]]`, sample.attachments));
    // The handler's ack does not tell whether the event was sent. A later event of the same sender does.
    await ask(sender.connected ? sender : await room.sender(), 'op-emit', to, 'value', [`after ${id}`]);
    await room.arrival(`after ${id}`, sample);
    room.assertOutcome(id, sample, room.receivers[0].got.has(id), sample.mayBeRefused && !room.msgpack);
  }
}

for (const parser of ['default', 'msgpack']) {
  const msgpack = parser === 'msgpack';
  const all = samples({ msgpack });
  const eventFields = (id) => `"event":"value","args":[${id},${all[id].text}]`;

  const startCluster = async (stage) => {
    const backend = await stage.backend('event,join', (body, response) => {
      if (body.type === 'event') response.end(`{"ack":[[${all.map(({ text }) => `[${text}]`)}]]}`);
      else response.end(`{"events":[${all.map((_, id) => `{${eventFields(id)}}`)}]}`);
    });
    return stage.nodesOf(2, {
      ...backend.options,
      parser,
      allow_eio3: !msgpack,
      auth_anonymous: true,
      join_rooms: 'doc:*',
      whisper_rooms: 'doc:*',
      history_rooms: 'doc:*',
      user_whispers_max: 0,
    });
  };
  const inRoom = (run) => (stage, nodes) =>
    new Room(nodes.map(({ url }) => url), 'gossamer:join', msgpack).use((room) => run(room, nodes[0]));

  sharedScene(`the backend app with the ${parser} parser`, startCluster, {
    'relays whispers': inRoom((room) => checkWhispers(room, false)),
    'relays whispers with binary data': inRoom((room) => checkWhispers(room, true)),

    'relays emits of the API': inRoom(async (room, node) => {
      for (const [id, { label }] of all.entries())
        assert.equal((await api(node, 'emit', `{"to":["${room.name}"],${eventFields(id)}}`)).status, 200, label);
      await room.assertDelivered(all);
    }),

    'relays published events, also in pages of the history': inRoom(async (room, node) => {
      for (const [id, { label }] of all.entries())
        assert.equal((await api(node, 'publish', `{"room":"${room.name}",${eventFields(id)}}`)).status, 200, label);
      await room.assertDelivered(all, 1);
      const last = Math.min(all.length, 100);
      for (const one of room.receivers) {
        const { entries } = await ask(one, 'gossamer:history', room.name, { last });
        assert.equal(entries.length, last);
        for (const { args: [id, ...values] } of entries) assertSame(values, all[id], one);
      }
    }),

    'relays the acks and the events of hooks': inRoom(async (room) => {
      for (const one of room.receivers) {
        const answer = await ask(one, 'question');
        for (const [id, sample] of all.entries()) assertSame(answer[id], sample, one);
        assert.deepEqual(await ask(one, 'gossamer:join', 'hooked:1'), { ok: true });
      }
      await room.assertDelivered(all);
    }),

    'accepts only the nesting that every node can relay': inRoom(async (room, node) => {
      const nested = (depth) => '['.repeat(depth) + ']'.repeat(depth);
      for (const [route, target] of [['emit', `"to":["${room.name}"]`], ['publish', `"room":"${room.name}"`]]) {
        const send = (depth) => api(node, route, `{${target},"event":"value","args":["${route}",${nested(depth)}]}`);
        assert.equal((await send(511)).status, 200, route);
        await room.arrival(route, { label: route });
        for (const one of room.receivers) assert.equal(JSON.stringify(one.got.get(route)[0]), nested(511), one.label);
        assert.equal((await send(512)).status, 400, route);
      }
    }),
  });
}

describe('a C++ handler', () => {
  let servers = [];
  before(async () => {
    servers = await startNodes(2, 'matrix', { LANES: '1', CONNECT_TIMEOUT: String(patience_ms) });
  });
  after(() => Promise.all(servers.map((one) => one.stop())));

  for (const [offset, parser] of ['default', 'msgpack'].entries()) {
    for (const binary of [false, true]) {
      it(`relays arguments ${binary ? 'with' : 'without'} binary data, with the ${parser} parser`, () => {
        const urls = servers.map(({ port }) => `http://127.0.0.1:${port + offset}`);
        return new Room(urls, 'join', parser === 'msgpack').use((room) => checkHandler(room, binary));
      });
    }
  }
});
