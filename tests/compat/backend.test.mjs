// Backend mode against GOSSAMER_PROGRAM: the conversations and metrics of the last release, and the stored files of all releases.
// README.md describes the steps of a conversation.
import assert from 'node:assert/strict';
import { createHmac } from 'node:crypto';
import fs from 'node:fs';
import { text } from 'node:stream/consumers';
import { fileURLToPath } from 'node:url';
import { now, scene, sign, variables } from '../backend/lib.mjs';
import { freePorts } from '../clients/lib/ports.mjs';
import { patience_ms, until } from '../clients/lib/server.mjs';
import { Process, get } from '../lib/launcher.mjs';
import { conversations, metricsOf } from './release.mjs';
import { request } from './requests.mjs';

/** The folders of the releases that have written the stored files. */
const [keysFolder, usersFolder, roomsFolder, stateFolder] = ['be50522', '355c749', '2d59a98', '0.9'];
const pathOf = (name, folder = keysFolder) => fileURLToPath(new URL(`${folder}/${name}`, import.meta.url));
const read = (name, folder) => fs.readFileSync(pathOf(name, folder), 'utf8');
const linesOf = (name) => read(name).trim().split('\n').map((line) => line.trim());

const keyFiles = {
  auth_secret: undefined,
  auth_secret_file: pathOf('auth.secret'),
  api_key: undefined,
  api_key_file: pathOf('api.key'),
};
const bearer = (key = linesOf('api.key')[0]) => ({ authorization: `Bearer ${key}` });
const tokenOf = (claims, seconds = 3600) => sign({ exp: now() + seconds, ...claims }, Buffer.from(linesOf('auth.secret')[0]));
const asBody = (value) => (typeof value === 'string' ? value : JSON.stringify(value));

/**
 * Fails unless `got` has all that `wanted` has. An object may have further members, but an array no further elements.
 * The map `named` gets the text that matches each `$=NAME`.
 */
function assertHas(got, wanted, place, named) {
  const problem = `${place} is ${JSON.stringify(got)}, not ${JSON.stringify(wanted)}`;
  if (wanted === '$string' || wanted === '$number') {
    assert.equal(typeof got, wanted.slice(1), problem);
  } else if (typeof wanted === 'string' && wanted.startsWith('$=')) {
    assert.equal(typeof got, 'string', problem);
    named.set(wanted.replace('=', ''), got);
  } else if (wanted === null || typeof wanted !== 'object') {
    assert.equal(got, wanted, problem);
  } else {
    assert.ok(got !== null && typeof got === 'object' && Array.isArray(got) === Array.isArray(wanted), problem);
    if (Array.isArray(wanted)) assert.equal(got.length, wanted.length, problem);
    for (const [name, value] of Object.entries(wanted)) assertHas(got[name], value, `${place}.${name}`, named);
  }
}

/** A hook is a POST of JSON with one signature of Standard Webhooks for each secret of the file. */
function assertSigned({ method, url, headers, body }) {
  assert.deepEqual([method, url, headers['content-type']], ['POST', '/hook', 'application/json']);
  const [id, timestamp] = [headers['webhook-id'], headers['webhook-timestamp']];
  assert.ok(id, 'webhook-id');
  assert.ok(Math.abs(Number(timestamp) - now()) < 300, `webhook-timestamp is ${timestamp}`);
  const keys = linesOf('hook.secret').map((secret) => Buffer.from(secret.replace('whsec_', ''), 'base64'));
  const signatures = keys.map((key) => `v1,${createHmac('sha256', key).update(`${id}.${timestamp}.${body}`).digest('base64')}`);
  assert.deepEqual(headers['webhook-signature'].split(' ').sort(), signatures.sort());
}

/** One node, its clients by name, and the backend that gets its hooks. */
class Conversation {
  #clients = new Map();
  #named = new Map();
  #calls = [];
  #hook;

  async start(stage, options) {
    const url = await stage.serve(async (call, response) => {
      const body = await text(call).catch(() => undefined);
      if (body === undefined) return;
      this.#calls.push({ method: call.method, url: call.url, headers: call.headers, body });
      response.writeHead(this.#hook?.status ?? 200).end(asBody(this.#hook?.reply ?? {}));
    });
    const hooks = { hook_url: `${url}/hook`, hook_secret_file: pathOf('hook.secret'), hook_timeout: patience_ms };
    this.stage = stage;
    const store = options.store?.replace('$folder', stage.folder);
    this.node = await stage.start({ ...keyFiles, ...(options.hooks && hooks), ...options, store });
    return this;
  }

  /** Replaces each `$NAME` by that client's socket id, or by the text of that name in an earlier answer. */
  #resolved(value) {
    return JSON.parse(JSON.stringify(value), (_, one) => this.#named.get(one) ?? one);
  }

  async #connect({ connect, claims, expires_in, auth, query, headers, refused }) {
    const token = claims && await tokenOf(claims, expires_in);
    const socket = this.stage.open(this.node, { token, ...auth }, { query, extraHeaders: headers });
    const client = { socket };
    socket.once('connect', () => { client.id = socket.id; });
    await until(() => client.id || socket.refusal, 'the admission');
    if (refused) assertHas(socket.refusal, refused, 'connect_error');
    else assert.ifError(socket.refusal);
    this.#clients.set(connect, client);
    this.#named.set(`$${connect}`, client.id);
  }

  async #post({ post, body, headers, method, status = 200, answer, answer_headers = {} }) {
    const got = await request(this.node, post, body, { ...bearer(), ...headers }, method);
    assertHas(got, { json: answer, status, headers: answer_headers }, 'response', this.#named);
  }

  async #emit(socket, { emit, claims, ack }) {
    const sent = claims ? [...emit, await tokenOf(claims)] : emit;
    let got;
    socket.emit(...sent, ...(ack ? [(...values) => { got = values; }] : []));
    if (!ack) return;
    await until(() => got, 'the ack');
    assertHas(got, ack, 'ack');
  }

  async #receive(socket, wanted) {
    const next = () => socket.events.findIndex(([name]) => name === wanted[0]);
    await until(() => next() >= 0, 'the event');
    assertHas(socket.events.splice(next(), 1)[0], wanted, 'event');
  }

  async #end(socket, reason) {
    await until(() => socket.ends.length > 0, 'the disconnect');
    assert.deepEqual(socket.ends, [reason]);
  }

  #act(step) {
    if (step.connect) return this.#connect(step);
    if (step.post) return this.#post(step);
    const { socket } = this.#clients.get(step.client);
    if (step.emit) return this.#emit(socket, step);
    if (step.gets) return this.#receive(socket, step.gets);
    if (step.ends) return this.#end(socket, step.ends);
    assert.ok(step.answers, 'a step of an unknown kind');
    return socket.on(step.answers, (...values) => values.at(-1)(...step.with));
  }

  async take(step) {
    this.#hook = step.hook;
    await this.#act(this.#resolved(step));
    if (!step.hook) return;
    await until(() => this.#calls.length > 0, 'the hook');
    const call = this.#calls.shift();
    assertSigned(call);
    assertHas(call.headers, step.hook.headers ?? {}, 'hook headers');
    assertHas(JSON.parse(call.body), this.#resolved(step.hook.body), 'hook');
  }
}

for (const [name, { options, steps }] of Object.entries(conversations)) {
  scene(name, async (stage) => {
    const conversation = await new Conversation().start(stage, options);
    for (const step of steps) {
      await conversation.take(step).catch((cause) => {
        throw new Error(`${JSON.stringify(step)}: ${cause.message}`, { cause });
      });
    }
  });
}

scene('each key of the key files and of the JWKS is in use', async (stage) => {
  const provider = { auth_jwks: pathOf('jwks.json'), auth_issuer: 'https://issuer.example', auth_audience: 'shop' };
  const node = await stage.start({ ...keyFiles, ...provider });
  for (const [user, token] of Object.entries(JSON.parse(read('tokens.json')))) {
    const socket = stage.open(node, { token });
    await until(() => socket.connected || socket.refusal, `the admission of ${user}`);
    assert.ifError(socket.refusal);
    for (const key of linesOf('api.key')) {
      assertHas(await request(node, 'count', { to: [`user:${user}`] }, bearer(key)), { json: { count: 1 } }, user);
    }
  }
});

scene('the file of revoked users opens whole, and a later save keeps its entries', async (stage) => {
  const { at, revoked, admitted } = JSON.parse(read('revocations.json', usersFolder));
  stage.file('revocations', fs.readFileSync(pathOf('revocations', usersFolder)));
  for (const [added, folder] of ['GOSSAMER_CLUSTER_STATE_DIR', 'STATE_DIRECTORY'].entries()) {
    const node = await stage.node({ ...variables({ ...keyFiles, cluster_join: '' }), [folder]: stage.folder });
    const attempt = async (sub, iat) => stage.attempt(node, { token: await tokenOf({ sub, iat }) });
    for (const user of revoked) {
      const got = [await attempt(user), await attempt(user, at), await attempt(user, at + 1)];
      assert.deepEqual(got, ['token_revoked', 'token_revoked', true], user);
    }
    for (const user of admitted) assert.equal(await attempt(user), true, user);
    await until(async () => await node.metric('revoked_users') === revoked.length + added, 'the count of revoked users');
    assertHas(await request(node, 'revoke', { user: 'another' }, bearer()), { status: 200 }, 'revoke');
    await node.stop();
  }
});

/** Connects with a token that names the room. Returns whether the socket is in that room. */
async function tokenGivesRoom(stage, node, [sub, room], iat) {
  const socket = stage.open(node, { token: await tokenOf({ sub, iat, rooms: [room] }) });
  await until(() => socket.connected || socket.refusal, `the admission of ${sub}`);
  assert.ifError(socket.refusal);
  return (await request(node, 'sockets', { to: [socket.id] }, bearer())).json.sockets[0].rooms.includes(room);
}

scene('the file of barred rooms opens whole, and a later save keeps its entries', async (stage) => {
  const { at, barred, allowed } = JSON.parse(read('room-revocations.json', roomsFolder));
  stage.file('room-revocations', fs.readFileSync(pathOf('room-revocations', roomsFolder)));
  for (const [added, folder] of ['GOSSAMER_CLUSTER_STATE_DIR', 'STATE_DIRECTORY'].entries()) {
    const node = await stage.node({ ...variables({ ...keyFiles, cluster_join: '' }), [folder]: stage.folder });
    const givesRoom = (pair, iat) => tokenGivesRoom(stage, node, pair, iat);
    for (const pair of barred) {
      const got = [await givesRoom(pair), await givesRoom(pair, at), await givesRoom(pair, at + 1)];
      assert.deepEqual(got, [false, false, true], String(pair));
    }
    for (const pair of allowed) assert.equal(await givesRoom(pair), true, String(pair));
    await until(async () => await node.metric('revoked_rooms') === barred.length + added, 'the count of barred rooms');
    const bar = { to: ['user:another'], rooms: ['doc:1'], until: now() + 3600 };
    assertHas(await request(node, 'leave', bar, bearer()), { status: 200 }, 'leave');
    await node.stop();
  }
});

scene('the list of voting hosts opens whole', async (stage) => {
  stage.file('hosts', read('hosts', stateFolder));
  const node = await stage.launch(variables({ cluster_join: '', cluster_state_dir: stage.folder }));
  await node.says('(missing: web2@10.0.0.2, web3@10.0.0.3)');
  assert.equal(await node.metric('cluster_voter_up{voter="web1@10.0.0.1"}'), 1);
});

// A mark depends on the path of the configuration. The sample has /proc/self/cwd/app.toml, which fits any folder.
const state = JSON.parse(read('state.json', stateFolder));

/** Copies the sample to where a node without `cluster_state_dir` looks, with these marks. Starts a node that has found it. */
async function startWithState(stage, marks, changes = {}) {
  const home = fs.mkdtempSync(`${stage.folder}/home`);
  const root = `${home}/.local/state/gossamer/backends`;
  const folder = `${root}/${state.folder}`;
  for (const path of [folder, `${root}/marks`]) fs.mkdirSync(path, { recursive: true });
  for (const name of ['revocations', 'room-revocations']) fs.copyFileSync(pathOf(name, stateFolder), `${folder}/${name}`);
  for (const mark of marks) fs.symlinkSync(`../${state.folder}`, `${root}/marks/${mark}`);
  stage.file('app.toml', '');
  const env = { ...variables({ ...keyFiles, ops_listen: '' }), ...state.variables, HOME: home, XDG_STATE_HOME: '', ...changes };
  const node = stage.own(new Process([stage.program], { cwd: stage.folder, env }));
  await node.says('listening');
  await node.says(`revocations dir=${folder}`);
  return Object.assign(node, { folder });
}

/** Returns the days for which a saved list revokes the user. Two LEB128 times in microseconds follow the user's name. */
function daysOf(user, file) {
  const saved = fs.readFileSync(file);
  const [calledAt, end] = saved.subarray(saved.indexOf(user) + user.length).toString('latin1').match(/[\x80-\xff]*[^\x80-\xff]/g)
    .map((digits) => Buffer.from(digits, 'latin1').reduceRight((sum, digit) => sum * 128 + digit % 128, 0));
  return (end - calledAt) / 86_400e6;
}

scene('each mark alone leads to the state folder', async (stage) => {
  for (const mark of state.marks) await (await startWithState(stage, [mark])).stop();
});

scene('the lists in the state folder open whole, and a new revocation lasts for their token life', async (stage) => {
  const port = await freePorts(1);
  const node = await startWithState(stage, state.marks, { GOSSAMER_HOST: '127.0.0.1', GOSSAMER_PORT: port });
  node.url = `http://127.0.0.1:${port}`;
  const attempt = async (iat) => stage.attempt(node, { token: await tokenOf({ iat, sub: state.revoked }) });
  assert.deepEqual([await attempt(state.at), await attempt(state.at + 1)], ['token_revoked', true]);
  const givesRoom = (iat) => tokenGivesRoom(stage, node, state.barred, iat);
  assert.deepEqual([await givesRoom(state.at), await givesRoom(state.at + 1)], [false, true]);
  assertHas(await request(node, 'revoke', { user: 'another' }, bearer()), { status: 200 }, 'revoke');
  assertHas(await request(node, 'leave', { to: ['user:another'], rooms: ['doc:9'] }, bearer()), { status: 200 }, 'leave');
  await node.stop();
  assert.equal(daysOf('another', `${node.folder}/revocations`), state.token_life_days);
  assert.equal(daysOf('doc:9', `${node.folder}/room-revocations`), state.token_life_days);
});

async function assertMetrics(node, metrics) {
  const { body } = await get(node.port + 1, '/metrics');
  for (const [name, type, ...labels] of metrics) {
    assert.ok(body.includes(`# TYPE ${name} ${type}\n`), name);
    const samples = body.split('\n').filter((line) => line.split(/[{ ]/)[0] === name);
    assert.ok(samples.length > 0, name);
    for (const sample of samples) assert.deepEqual(sample.match(/\w+(?==")/g)?.sort() ?? [], labels.sort(), name);
  }
}

scene('metrics keep their types and labels', async (stage) => {
  const conversation = await new Conversation().start(stage, { hooks: 'connect', history_rooms: 'chat:*' });
  await conversation.take({ connect: 'ada', claims: { sub: '42' } });
  await conversation.take({ connect: 'eve', auth: { token: 'forged' }, refused: {} });
  await conversation.take({ client: 'ada', emit: ['order'], ack: [{}] });
  await conversation.take({ post: 'emit', body: { all: true, event: 'x' }, headers: { 'idempotency-key': '1' }, answer: {} });
  await assertMetrics(conversation.node, metricsOf('backend'));
});

scene('the metrics of a store keep their types and labels', async (stage) => {
  await assertMetrics(await stage.start({ store: `sqlite:${stage.folder}/store.db` }), metricsOf('store'));
});
