// A cluster of the last release in backend mode is rolled to this version under API traffic, hooks, presence and recovery.
//
//   node roll_backend.mjs [CASE...] [--repeat N]
//
// GOSSAMER_PROGRAM is the new program. roll_release.mjs finds the old one.
import assert from 'node:assert/strict';
import { execFile } from 'node:child_process';
import { once } from 'node:events';
import fs from 'node:fs';
import http from 'node:http';
import path from 'node:path';
import { json } from 'node:stream/consumers';
import { isDeepStrictEqual, promisify } from 'node:util';
import { argumentsOf, comeBack, openClient, secrets, sign, variables } from '../backend/lib.mjs';
import { request } from '../compat/requests.mjs';
import { mergeBehindBalancer } from './lib/balanced_seed.mjs';
import { assertDelivery } from './lib/checker.mjs';
import { Fleet, patience_ms, program as newProgram, until } from '../lib/launcher.mjs';
import { Loops } from './lib/loops.mjs';
import { runCases } from '../lib/stage.mjs';
import { releasedProgram } from './roll_release.mjs';

const oldProgram = releasedProgram('gossamer');
const room = 'team:7';
const users = Array.from({ length: 12 }, (_, i) => `user ${i}`).sort();
const transports = [['websocket'], ['polling', 'websocket'], ['polling']];

const outputOf = async (...command) => (await promisify(execFile)(command[0], command.slice(1), { timeout: patience_ms })).stdout;
const versionOf = async (program) => (await outputOf(program, '--version')).trim().split(' ')[1];

async function post(node, route, body, headers = {}) {
  const answer = await request(node, route, body, { authorization: `Bearer ${secrets.api}`, ...headers });
  assert.equal(answer.status, 200, `${route} at ${node.name}: ${JSON.stringify(answer.json)}`);
  return answer;
}

const command = async (node, route, body) => assert.equal((await post(node, route, body)).json.ok, true);
const roomsOf = async (node, user) => (await post(node, 'sockets', { to: [`user:${user}`] })).json.sockets[0]?.rooms;

/** Starts the backend, which lets `users` into the room and echoes events. Returns the nodes' variables and the hooks' bodies. */
async function startBackend(stage) {
  const calls = [];
  const server = http.createServer(async (call, response) => {
    const body = await json(call).catch(() => undefined);
    if (!body) return;
    calls.push(body);
    const replies = { connect: { rooms: users.includes(body.socket.user) ? [room] : [] }, event: { ack: body.args } };
    response.end(JSON.stringify(replies[body.type] ?? {}));
  });
  await once(server.listen(0, '127.0.0.1'), 'listening');
  stage.after(() => { server.close(); server.closeAllConnections(); });
  const env = variables({
    hooks: 'connect,join,event,disconnect',
    hook_url: `http://127.0.0.1:${server.address().port}/hook`,
    hook_secret: secrets.hook,
    hook_timeout: 30_000,
    presence_rooms: room,
    presence_linger: patience_ms,
    connection_state_recovery: true,
    drain_time: 500,
  });
  return { env, calls };
}

/** An official client that records its events and the reasons of its disconnects. */
async function connect(stage, node, user, options = {}) {
  const client = openClient(stage, node, { token: await sign({ sub: user }) }, { timeout: patience_ms, ...options });
  client.user = user;
  client.io.on('reconnect_attempt', () => { client.receiveBuffer.length = 0; }); // or it would get these events twice
  await until(() => client.connected, `a connection of ${user}`);
  return client;
}

/** Repeats `step` until `stop`, which throws the error of a step. */
const repeat = (stage, step) => new Loops(stage).repeat('traffic', step);

/** The clients that stay through the roll, and their traffic. They reconnect to the nodes of `targets()` in turn. */
class Residents {
  #streams = new Map();

  async start(stage, targets, calls) {
    Object.assign(this, { stage, calls });
    let turn = 0;
    const next = () => targets()[turn++ % targets().length];
    const optionsOf = (i) => ({ transports: transports[i % transports.length], reconnection: true, reconnectionDelay: 100 });
    this.clients = await Promise.all(users.map((user, i) => connect(stage, next(), user, optionsOf(i))));
    for (const client of this.clients) {
      client.io.on('reconnect_attempt', () => {
        client.io.uri = next().url;
        client.io.opts.port = new URL(client.io.uri).port;
      });
      assert.deepEqual(await client.emitWithAck('gossamer:join', 'doc:1'), { ok: true });
    }
    this.ids = this.clients.map(({ id }) => id);
    await this.#listed();
    this.orders = repeat(stage, (round) => this.#order(this.clients[round % users.length], round));
    return this;
  }

  /** An event for the hook. Only the end of the connection may lose its ack. */
  async #order(client, number) {
    const ends = client.ends.length;
    await client.timeout(patience_ms).emitWithAck('order', number).then(
      (ack) => assert.equal(ack, number),
      (error) => assert.ok(client.ends.length > ends, `order ${number}: ${error.message}`));
  }

  /** Waits until the presence events of each client add up to all users. */
  #listed() {
    const listOf = (client) => client.events.reduce((listed, [name, news]) => {
      if (name === 'gossamer:presence') return news.users.map(({ user }) => user);
      return name === 'gossamer:presence_diff' ? [...listed, ...news.joined.map(({ user }) => user)] : listed;
    }, []).sort();
    return until(() => this.clients.every((one) => isDeepStrictEqual(listOf(one), users)), 'the lists of users');
  }

  /** Starts a stream of numbered events with this name. `send(body, headers)` makes the request. */
  stream(name, send) {
    const made = repeat(this.stage, (number) => send(...Residents.#numbered(name, number)));
    this.#streams.set(name, made);
    return made;
  }

  static #numbered(name, number) {
    return [{ to: ['doc:1'], event: name, args: [number] }, { 'idempotency-key': `${name} ${number}` }];
  }

  /** Waits until all clients are connected, and have got further events of each stream that runs. */
  async flowing() {
    await until(() => this.clients.every((one) => one.connected), 'the return of all clients');
    for (const one of [this.orders, ...this.#streams.values()]) if (one.runs) await one.advances(users.length);
    for (const [name, { rounds }] of this.#streams) {
      await until(() => this.clients.every((one) => argumentsOf(one, name).includes(rounds - 1)), `the events of ${name}`);
    }
  }

  /**
   * Ends the traffic. Each client has moved, and has kept its id, its rooms, its presence and every event. With `hasRetries`,
   * events may be doubled or reordered, because a request that failed may have been partly delivered.
   */
  async check(node, { hasRetries = false } = {}) {
    await this.flowing();
    for (const one of [this.orders, ...this.#streams.values()]) await one.stop();
    await this.flowing();
    await this.#listed();
    assert.deepEqual(this.clients.map(({ id }) => id), this.ids);
    assert.deepEqual((await post(node, 'presence', { room })).json.users.map(({ user }) => user), users);
    for (const client of this.clients) {
      assert.ok(client.ends.length > 0 && client.recovered, `${client.user} has not recovered`);
      assert.deepEqual(await roomsOf(node, client.user), ['doc:1', room, `user:${client.user}`]);
      assert.deepEqual(argumentsOf(client, 'gossamer:presence_diff').flatMap(({ left }) => left), []);
      for (const [name, { rounds }] of this.#streams) {
        const got = argumentsOf(client, name);
        const numbers = hasRetries ? [...new Set(got)].sort((one, other) => one - other) : got;
        assertDelivery(numbers, [...Array(rounds).keys()], `the events of ${name} at ${client.user}`);
      }
      const hasLeft = ({ type, socket }) => type === 'disconnect' && socket.user === client.user;
      await until(() => this.calls.some(hasLeft), `the disconnect hook of ${client.user}`);
    }
    // The new nodes have taken over the idempotency keys.
    for (const [name, { rounds }] of this.#streams) {
      for (const number of [0, 1, 2, rounds - 1]) {
        const { headers } = await post(node, 'emit', ...Residents.#numbered(name, number));
        assert.equal(headers['idempotent-replayed'], 'true', `the key of event ${number} of ${name}`);
      }
    }
  }
}

let visitors = 0;

/** Connects one new user to each node. Each has got an event, so it can recover. */
async function visit(stage, nodes) {
  const clients = await Promise.all(nodes.map((node) => connect(stage, node, `visitor ${visitors++}`)));
  const to = clients.map(({ user }) => `user:${user}`);
  await command(nodes[0], 'emit', { to, event: 'welcome' });
  await until(() => clients.every((one) => argumentsOf(one, 'welcome').length > 0), 'the welcome');
  return { clients, to };
}

/** `join`, `leave` and `disconnect` at `asked` take effect for a client of each node, alone and in a batch. */
async function commandsReachAll(stage, asked, nodes) {
  const alone = (op, body) => command(asked, op, body);
  const inBatch = (op, body) => command(asked, 'batch', { commands: [{ op, ...body }] });
  for (const [send, reconnect] of [[alone, false], [alone, true], [inBatch, false]]) {
    const { clients, to } = await visit(stage, nodes);
    for (const [op, isInside] of [['join', true], ['leave', false]]) {
      await send(op, { to, rooms: ['doc:2'] });
      for (const [i, { user }] of clients.entries()) {
        const hasActed = async () => (await roomsOf(nodes[i], user)).includes('doc:2') === isInside;
        await until(hasActed, `${op} from ${asked.name} at ${nodes[i].name}`);
      }
    }
    await send('disconnect', { to, reconnect });
    await until(() => clients.every((one) => one.ends.length > 0), `disconnect from ${asked.name}`);
    for (const { ends } of clients) assert.deepEqual(ends, [reconnect ? 'transport close' : 'io server disconnect']);
  }
}

/** `leave` and `disconnect` at `asked` end the sessions that each node keeps for clients that are away. `emit` ends none. */
async function commandsReachAbsent(stage, asked, nodes) {
  for (const [op, body] of [['emit', { event: 'missed' }], ['leave', { rooms: ['doc:2'] }], ['disconnect', {}]]) {
    const { clients, to } = await visit(stage, nodes);
    for (const client of clients) {
      assert.deepEqual(await client.emitWithAck('gossamer:join', 'doc:2'), { ok: true });
      client.io.engine.close();
    }
    const areAway = async () => (await post(asked, 'count', { to })).json.count === 0;
    await until(areAway, 'the absence of the visitors');
    await command(asked, op, { to, ...body });
    await areAway(); // Each node answers this request after it has carried out the command.
    for (const [i, client] of clients.entries()) {
      await until(() => !client.connected, `the disconnect of ${client.user}`);
      client.connect();
      await until(() => client.connected, `the return of ${client.user}`);
      assert.equal(client.recovered, op === 'emit', `recovery at ${nodes[i].name} after ${op} from ${asked.name}`);
      client.disconnect();
    }
  }
}

/** The versions of the members that are up, by name, as the new program prints them. */
async function versionsIn(folder, ...flags) {
  const { members } = JSON.parse(await outputOf(newProgram, 'members', '--json', '--dir', folder, ...flags));
  return Object.fromEntries(members.filter(({ state }) => state === 'up').map(({ name, version }) => [name, version]));
}

/** Replaces three nodes in this order. With `grows`, each new node starts before an old one stops. */
const nodeByNode = (order, grows) => async (stage) => {
  const { env, calls } = await startBackend(stage);
  const nodes = [];
  const add = async (program) => {
    stage.program = program;
    const node = Object.assign(await stage.node(env), { version: await versionOf(program) });
    await stage.formed();
    nodes.push(node);
    return node;
  };
  const old = [await add(oldProgram), await add(oldProgram), await add(oldProgram)];
  const residents = await new Residents().start(stage, () => nodes, calls);
  const feed = (node) => { node.stream = residents.stream(node.name, (...sent) => post(node, 'emit', ...sent)); };
  old.forEach(feed);
  await residents.flowing();

  const checkMixed = async () => {
    await residents.flowing();
    const versions = Object.fromEntries(nodes.map(({ name, version }) => [name, version]));
    for (const node of nodes) {
      const isShown = async () => isDeepStrictEqual(await versionsIn(stage.folder, '--node', node.name), versions);
      await until(isShown, `the versions at ${node.name}`);
      await commandsReachAll(stage, node, nodes);
      await commandsReachAbsent(stage, node, nodes);
    }
  };
  for (const leaving of order.map((index) => old[index])) {
    if (grows) feed(await add(newProgram));
    nodes.splice(nodes.indexOf(leaving), 1);
    await leaving.stream.stop();
    await leaving.stop();
    if (!grows) feed(await add(newProgram));
    await checkMixed();
  }
  await residents.check(nodes[0]);
  for (const node of nodes) assert.equal(await node.metric('gaps_total'), 0, `the gaps of ${node.name}`);
};

/** The supervisor of the release keeps running. Its program is replaced on disk, as a package does it, and it gets SIGHUP. */
async function underSupervisor(stage) {
  const { env, calls } = await startBackend(stage);
  const installed = path.join(stage.folder, 'gossamer');
  const install = (program) => {
    fs.copyFileSync(program, `${installed}.new`);
    fs.renameSync(`${installed}.new`, installed);
  };
  install(oldProgram);
  const fleet = stage.own(await Fleet.start(3, [`--control-dir=${stage.folder}`], [], env, installed));

  const residents = await new Residents().start(stage, () => [fleet], calls);
  // As a backend does, the stream repeats a request whose node has stopped.
  residents.stream('numbered', (body, key) => until(async () => {
    const answer = await request(fleet, 'emit', body, { authorization: `Bearer ${secrets.api}`, ...key }).catch((error) => {
      if (!['ECONNRESET', 'EPIPE'].includes(error.code)) throw error;
    });
    assert.ok([undefined, 200, 409, 503].includes(answer?.status), JSON.stringify(answer?.json));
    return answer?.status === 200;
  }, 'an accepted emit'));
  await residents.flowing();
  install(newProgram);
  await fleet.roll();
  assert.doesNotMatch(fleet.output, /in place/);
  const versions = Array(3).fill(await versionOf(newProgram));
  const areNew = async () => isDeepStrictEqual(Object.values(await versionsIn(stage.folder).catch(() => ({}))), versions);
  await until(areNew, 'three members of the new version');
  await residents.check(fleet, { hasRetries: true });
}

/** After each step of a roll, each node takes new idempotency keys, and all nodes know all keys. They then survive a kill. */
async function keysBeside(stage) {
  const env = variables({ drain_time: 100 });
  const nodes = await stage.cluster(2, env);
  const keys = [];
  const requestOf = (key) => ['emit', { to: [room], event: 'keyed' }, { 'idempotency-key': key }];
  const isReplayed = async (node, key) => (await post(node, ...requestOf(key))).headers['idempotent-replayed'] === 'true';
  async function addAndRepeat() {
    for (const node of Array(10).fill(nodes).flat()) {
      keys.push(`key ${keys.length} of ${node.name}`);
      assert.ok(!await isReplayed(node, keys.at(-1)), `the first use of ${keys.at(-1)}`);
    }
    for (const node of nodes) {
      for (const key of keys) assert.ok(await isReplayed(node, key), `${key} at ${node.name}, of ${keys.length} keys`);
    }
  }
  await addAndRepeat();
  stage.program = newProgram;
  for (let left = nodes.length; left > 0; left--) {
    nodes.push(await stage.node(env));
    await addAndRepeat();
    await nodes.shift().stop();
    await addAndRepeat();
  }
  for (const node of nodes) {
    await until(async () => await node.metric('entity_shards_underreplicated') === 0, `the copies of ${node.name}`);
  }
  await nodes.pop().stop('SIGKILL');
  await until(async () => await nodes[0].metric('entity_shards_underreplicated') > 0, 'the notice of the kill');
  await addAndRepeat();
}

const chat = 'chat:1';
const joinChat = (client, start) => client.timeout(patience_ms).emitWithAck('gossamer:join', chat, start);
const entriesOf = (client) => client.events.filter(([name]) => name === 'entry').map(([, , { position }]) => position);

/** Publishes to so many rooms that each node owns some, and remembers the answered positions. */
class Logs {
  #positions = new Map(Array.from({ length: 32 }, (_, i) => [`chat:${i}`, []]));

  get ofChat() { return this.#positions.get(chat); }

  async publishAt(nodes) {
    for (const [name, positions] of this.#positions) {
      for (const node of nodes) {
        positions.push((await post(node, 'publish', { room: name, event: 'entry', args: [positions.length] })).json.position);
      }
    }
  }

  async checkAt(node) {
    for (const [name, positions] of this.#positions) {
      const { entries } = (await post(node, 'history', { room: name, last: 100 })).json;
      assert.deepEqual(entries.map(({ position }) => position), positions, `${name} at ${node.name}`);
    }
  }

  /** The client gets the chat's entries from the index `first` on, once and in order, and no reset. */
  async checkReader(client, first = 0) {
    await until(() => entriesOf(client).includes(this.ofChat.at(-1)), `the last entry at ${client.user}`);
    assert.deepEqual(entriesOf(client), this.ofChat.slice(first));
    assert.deepEqual(argumentsOf(client, 'gossamer:reset'), []);
  }
}

/** Waits until these nodes have all copies among themselves, and each counts `others` members without history. */
async function holdAll(nodes, others) {
  const valuesOf = (name) => Promise.all(nodes.map((node) => node.metric(`history_${name}`)));
  let values;
  await until(async () => {
    values = await Promise.all(['shards', 'shards_underreplicated', 'members_without'].map(valuesOf));
    const [served, lacking, without] = values;
    return served.reduce((sum, one) => sum + one) === 256 && !lacking.some(Boolean) && without.every((one) => one === others);
  }, () => `all copies beside ${others} members without history: ${JSON.stringify(values)}`);
}

async function leaveNode(client) {
  client.io.engine.close();
  await until(() => !client.connected, `the disconnect of ${client.user}`);
}

/** Two old nodes without history are replaced by new nodes that have it. */
async function historyBeside(stage) {
  const common = { join_rooms: 'chat:*', connection_state_recovery: true, drain_time: 500 };
  const add = async (chosen, options) => {
    stage.program = chosen;
    const node = await stage.node(variables({ ...common, ...options }));
    await stage.formed();
    return node;
  };
  const addHolder = () => add(newProgram, { history_rooms: 'chat:*' });
  const others = [await add(oldProgram), await add(oldProgram)];
  const holders = [await addHolder(), await addHolder()];
  await holdAll(holders, 2);

  const logs = new Logs();
  await logs.publishAt(holders);
  for (const [route, body] of [['publish', { event: 'entry' }], ['history', { last: 1 }], ['forget', {}]]) {
    const answer = await request(others[0], route, { room: chat, ...body }, { authorization: `Bearer ${secrets.api}` });
    assert.deepEqual([answer.status, answer.json.error?.code], [400, 'no_history'], route);
  }
  const { clients: [outsider, reader, mover, bystander] } = await visit(stage, [others[0], holders[1], holders[0], holders[0]]);
  assert.deepEqual(await joinChat(outsider, { last: 10 }), { ok: true });
  for (const client of [reader, mover]) {
    assert.deepEqual(await joinChat(client, { last: 10 }), { ok: true, position: logs.ofChat.at(-1), complete: true });
  }
  await logs.publishAt(holders);
  for (const client of [reader, mover]) await logs.checkReader(client);
  for (const node of holders) await command(node, 'emit', { to: [chat], event: 'plain' });
  await until(() => argumentsOf(outsider, 'plain').length === holders.length, 'the plain events of the room');
  assert.deepEqual(entriesOf(outsider), []);

  await Promise.all([mover, bystander].map(leaveNode));
  assert.equal(await comeBack(others[0], bystander), true, 'the recovery of a session that reads no history');
  assert.equal(await comeBack(others[0], mover), true, 'the recovery of a reader');

  // Had a copy gone to one of the others, the crash or the stop would lose rooms.
  await holders.shift().stop('SIGKILL');
  await logs.publishAt(holders);
  await logs.checkAt(holders[0]);
  await logs.checkReader(reader);
  holders.push(await addHolder());
  await holders.shift().stop();
  await logs.publishAt(holders);
  await until(() => !reader.connected, 'the disconnect of the reader');
  if (!await comeBack(holders[0], reader)) await joinChat(reader, { since: entriesOf(reader).at(-1) });
  await logs.checkReader(reader);

  holders.push(await addHolder());
  while (others.length > 0) {
    await others.pop().stop();
    await holdAll(holders, others.length);
  }
  await until(() => !outsider.connected && !mover.connected, 'the end of the connections to the others');
  assert.equal(await comeBack(holders[1], outsider), true, 'the recovery of a member from a node without history');
  await comeBack(holders[0], mover);
  await joinChat(mover, { since: entriesOf(mover).at(-1) });
  const first = logs.ofChat.length;
  await logs.publishAt(holders);
  for (const node of holders) await logs.checkAt(node);
  for (const client of [reader, mover]) await logs.checkReader(client);
  await logs.checkReader(outsider, first); // It has brought the room along from a node without history.
}

/** Each message of the chat must reach the clients and the history of old and new nodes once. */
async function chatBeside(stage) {
  const said = [];
  const ask = (client, ...event) => client.timeout(patience_ms).emitWithAck(...event);
  const pastOf = async (client) => (await ask(client, 'join', 'tea')).history.map(({ text }) => text);
  async function enter(program, name) {
    stage.program = program;
    const node = await stage.node({});
    await stage.formed();
    const client = openClient(stage, node);
    await ask(client, 'hello', name);
    await until(async () => isDeepStrictEqual(await pastOf(client), said), `the past for ${name}`);
    return [node, client];
  }
  const say = async (client, text) => said.push((await ask(client, 'message', 'tea', text)).message.text);
  const hears = (client, texts) =>
    until(() => isDeepStrictEqual(argumentsOf(client, 'message').map(({ text }) => text), texts), `the messages ${texts}`);

  const [old, ada] = await enter(oldProgram, 'Ada');
  await say(ada, 'one');
  const [, bob] = await enter(newProgram, 'Bob');
  await say(bob, 'two');
  await hears(ada, ['two']);
  await say(ada, 'three');
  const [, eve] = await enter(newProgram, 'Eve');
  await old.stop();
  await say(eve, 'four');
  await hears(bob, ['three', 'four']);
  assert.deepEqual(await pastOf(bob), said);
}

/** Returns true if the node admits the user, or else the code of its refusal. */
async function admissionAt(stage, node, user) {
  const client = openClient(stage, node, { token: await sign({ sub: user }) });
  await until(() => client.connected || client.refusal, `the admission of ${user} at ${node.name}`);
  client.disconnect();
  return client.refusal?.message ?? true;
}

/** A client of each node whispers to the others. Its binary data stands beside an object that only looks like a placeholder. */
async function whispersReachAll(stage, nodes) {
  const { clients, to } = await visit(stage, nodes);
  await command(nodes[0], 'join', { to, rooms: ['doc:3'] });
  const args = [Buffer.from('é'), { _placeholder: false }];
  for (const sender of clients) {
    assert.equal((await sender.timeout(patience_ms).emitWithAck('gossamer:whisper', 'doc:3', 'cursor', ...args)).ok, true);
    for (const other of clients.filter((one) => one !== sender)) {
      const heard = () => argumentsOf(other, 'gossamer:whisper').find(({ user }) => user === sender.user);
      await until(heard, `the whisper of ${sender.user} at ${other.user}`);
      assert.deepEqual(heard().args, args);
    }
  }
  for (const client of clients) client.disconnect();
}

/** After each step of a roll, each node publishes and revokes, and all nodes know all of that. One reader stays throughout. */
async function stateBeside(stage) {
  const rooms = { join_rooms: 'chat:*', history_rooms: 'chat:*', whisper_rooms: 'doc:*' };
  const env = variables({ ...rooms, connection_state_recovery: true, drain_time: 100 });
  const nodes = await stage.cluster(2, env);
  const [logs, revoked] = [new Logs(), []];
  const reader = await connect(stage, nodes[0], 'reader');
  await joinChat(reader, { last: 10 });
  async function addAndCheck() {
    await holdAll(nodes, 0);
    await logs.publishAt(nodes);
    await logs.checkReader(reader);
    await whispersReachAll(stage, nodes);
    for (const asked of nodes) {
      const user = `revoked ${revoked.length}`;
      const clients = await Promise.all(nodes.map((node) => connect(stage, node, user)));
      assert.equal((await post(asked, 'revoke', { user })).json.complete, true, `the revocation at ${asked.name}`);
      await until(() => clients.every((one) => !one.connected), `the disconnects of ${user}`);
      revoked.push(user);
    }
    const lifted = revoked.pop();
    await command(nodes[0], 'revoke', { user: lifted, until: 0 });
    for (const node of nodes) {
      await logs.checkAt(node);
      for (const user of revoked) assert.equal(await admissionAt(stage, node, user), 'token_revoked', `${user} at ${node.name}`);
      assert.equal(await admissionAt(stage, node, lifted), true, `${lifted} at ${node.name}`);
    }
  }
  await addAndCheck();
  stage.program = newProgram;
  for (let left = nodes.length; left > 0; left--) {
    nodes.push(await stage.node(env));
    await stage.formed();
    // The session moves in both directions, and ends on the new node.
    for (const node of [nodes.at(-1), nodes[0], nodes.at(-1)]) {
      await leaveNode(reader);
      assert.equal(await comeBack(node, reader), true, `the recovery of the reader at ${node.name}`);
    }
    await addAndCheck();
    await nodes.shift().stop();
    await addAndCheck();
  }
}

/** After each step of a roll, each node bars a user and, with a store, replaces an entry. All nodes know all of that. */
const barsBeside = ({ hasStore }) => async (stage) => {
  const store = hasStore ? `sqlite:${stage.folder}/store.db` : undefined;
  const env = variables({ join_rooms: 'chat:*', history_rooms: 'chat:*', drain_time: 100, store });
  const nodes = await stage.cluster(2, env);
  const barred = [];
  let position;
  async function addAndCheck() {
    for (const asked of nodes) {
      barred.push(`barred ${barred.length}`);
      const bar = { to: [`user:${barred.at(-1)}`], rooms: [chat], until: Math.floor(Date.now() / 1000) + 3600 };
      assert.equal((await post(asked, 'leave', bar)).json.complete, true, `the bar at ${asked.name}`);
      if (hasStore) ({ position } = (await post(asked, 'publish', { room: chat, event: 'edited', replaces: position })).json);
    }
    for (const node of nodes) {
      for (const user of [...barred, 'allowed']) {
        const client = await connect(stage, node, user);
        const { error } = await joinChat(client, { last: 1 });
        assert.equal(error?.code, barred.includes(user) ? 'forbidden' : undefined, `${user} at ${node.name}`);
        client.disconnect();
      }
      if (!hasStore) continue;
      const { entries } = (await post(node, 'history', { room: chat })).json;
      assert.deepEqual(entries.map((entry) => entry.position), [position], `the history at ${node.name}`);
    }
  }
  await addAndCheck();
  stage.program = newProgram;
  for (let left = nodes.length; left > 0; left--) {
    nodes.push(await stage.node(env));
    await stage.formed();
    await addAndCheck();
    await nodes.shift().stop();
    await addAndCheck();
  }
};

/** What a node of the release emits while a hook of a new node is pending follows that hook's reply. */
async function pendingHooksBeside(stage) {
  const sender = await stage.node(variables());
  const server = http.createServer(async (call, response) => {
    const { type, socket, room: requested } = await json(call);
    const targets = requested ? [requested] : [socket.id, ...socket.rooms];
    for (const to of targets) await command(sender, 'emit', { to: [to], event: `during ${type}` });
    await post(sender, 'count', { all: true }); // Each node answers after it has had the events.
    response.end(JSON.stringify({ events: [{ event: 'snapshot' }] }));
  });
  await once(server.listen(0, '127.0.0.1'), 'listening');
  stage.after(() => { server.close(); server.closeAllConnections(); });
  stage.program = newProgram;
  const hook_url = `http://127.0.0.1:${server.address().port}/hook`;
  const home = await stage.node(variables({ hooks: 'connect,join', hook_url, hook_secret: secrets.hook, hook_timeout: 30_000 }));
  await stage.formed();
  const client = await connect(stage, home, 'ada');
  assert.deepEqual(await client.emitWithAck('gossamer:join', 'doc:1'), { ok: true });
  await command(sender, 'emit', { to: ['doc:1'], event: 'live' });
  await until(() => client.events.some(([name]) => name === 'live'), 'the live event');
  assert.deepEqual(client.events.flat(), ['snapshot', 'during connect', 'during connect', 'snapshot', 'during join', 'live']);
}

await runCases(oldProgram, {
  stop_first: nodeByNode([0, 1, 2], false),
  start_first: nodeByNode([2, 1, 0], true),
  supervisor: underSupervisor,
  idempotency_keys: keysBeside,
  history_of_chat: chatBeside,
  balanced_seed: (stage) => mergeBehindBalancer(stage, newProgram, variables()),
  pending_hooks: pendingHooksBeside,
  history_turned_on: historyBeside,
  history_and_revocations: stateBeside,
  barred_rooms: barsBeside({ hasStore: false }),
  barred_rooms_and_store: barsBeside({ hasStore: true }),
}, {});
