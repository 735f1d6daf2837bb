// Nodes with a store, and what the cases ask of them.
import assert from 'node:assert/strict';
import { api, argumentsOf, now, ownConnection, sign, variables } from '../../backend/lib.mjs';
import { event, patience_ms, unique, until } from '../../clients/lib/server.mjs';
import { slowness } from '../../lib/wait.mjs';

export const room = 'chat:1';
export const range = (count) => [...Array(count).keys()];
export const key = (text) => ({ 'idempotency-key': text });
export const entry = (name, value, more) => ({ room: name, event: 'said', args: [value], ...more });
export const refusal = ({ status, error }) => `${status} ${error?.code}`;
export const isRepeat = ({ headers }) => headers.get('idempotent-replayed') === 'true';

/** The options of backend mode with the store at `url`, or without one. */
export const optionsFor = ({ url }, more) => ({
  store: url, history_rooms: 'chat:*,user:*', join_rooms: 'chat:*', user_history_reads_max: 0, ...more,
});
export const unlimited = { history_size: 0, history_age: 0 };

const living = (stage) => stage.nodes.filter((node) => node.alive());
const seedsOf = (stage) => living(stage).map((node) => `127.0.0.1:${node.cluster_port}`).join(',');

/** Starts further nodes with this environment. They join those that run, or else found a cluster. */
async function addNodes(stage, count, env) {
  const nodes = [];
  while (nodes.length < count) nodes.push(await stage.node({ GOSSAMER_CLUSTER_JOIN: seedsOf(stage), ...env }));
  if (living(stage).length > 1) await stage.formed();
  return nodes;
}

export const startNodes = (stage, database, count, more) => addNodes(stage, count, variables(optionsFor(database, more)));
export const startNode = async (stage, database, more) => (await startNodes(stage, database, 1, more))[0];

/** Waits until a starting node says that it is unready because only the store has the revocations. */
export async function awaitsStore(node) {
  const hasReason = ({ status, body }) => status === 503 && /cannot check its users: the store/.test(body);
  await node.waitFor(async () => hasReason(await node.readiness()), 'the wait for the store');
  return node;
}

/** Starts a node whose store does not answer, and whose peers, if it has any, lack the revocations too. */
export const startUnready = async (stage, database) =>
  awaitsStore(await stage.launch({ GOSSAMER_CLUSTER_JOIN: seedsOf(stage), ...variables(optionsFor(database)) }));

export const startChats = (stage, { url }, count) =>
  addNodes(stage, count, variables({ app: 'chat', store: url, auth_secret: undefined, api_key: undefined }));

/** Starts nodes of tests/cluster/documents. */
export function startDocuments(stage, { url }, count, env = {}) {
  const { program } = stage;
  stage.program = process.env.DOCUMENTS_BIN ?? assert.fail('set DOCUMENTS_BIN to the program of tests/cluster/documents');
  return addNodes(stage, count, { GOSSAMER_STORE: url, ...env }).finally(() => { stage.program = program; });
}

export const stopAll = (stage, signal = 'SIGTERM') => Promise.all(living(stage).map((node) => node.stop(signal)));
export const killAll = (stage) => stopAll(stage, 'SIGKILL');

/** A node with these options must never get ready, and must exit with 2 and name the cause. Returns its output. */
export async function refusesToStart(stage, options, cause) {
  const node = await stage.launch(variables({ cluster_join: '', ...options }));
  await until(async () => {
    assert.notEqual((await node.readiness()).status, 200, `it is ready in spite of ${cause}`);
    return node.exit;
  }, `an exit because of ${cause}`);
  assert.equal(node.exit.code, 2, node.output);
  assert.match(node.output, cause);
  return node.output;
}

/** A call of the API on a connection of its own, so that it waits for no other call. */
export function call(node, ...request) {
  const own = ownConnection(node);
  return api(own, ...request).finally(own.close);
}

export async function succeeds(node, ...request) {
  const answer = await call(node, ...request);
  assert.equal(answer.status, 200, answer.text);
  return answer;
}

/** Repeats a call while it gets 503. */
export async function succeedsSoon(node, ...request) {
  let answer;
  await until(async () => (answer = await call(node, ...request)).status !== 503, () => answer.text);
  assert.equal(answer.status, 200, answer.text);
  return answer;
}

/** The call must get 503 within 8 s, with half as much again for a busy machine. Returns the error. */
export async function failsInTime(node, ...request) {
  const began = performance.now();
  const answer = await call(node, ...request);
  assert.match(refusal(answer), /^503 (unavailable|outcome_unknown)$/, `${request[0]}: ${answer.text}`);
  assert.ok(performance.now() - began < 12_000 * slowness, `${request[0]} took ${performance.now() - began} ms`);
  return answer.error;
}

/** Publishes the values one after another, and returns their positions. */
export async function publish(node, name, ...values) {
  const positions = [];
  for (const value of values) positions.push((await succeeds(node, 'publish', entry(name, value))).position);
  return positions;
}

/** The same in batches. */
export async function publishMany(node, name, values, batch_size = 250) {
  const positions = [];
  for (let i = 0; i < values.length; i += batch_size) {
    const commands = values.slice(i, i + batch_size).map((value) => entry(name, value, { op: 'publish' }));
    positions.push(...(await succeeds(node, 'batch', { commands })).positions);
  }
  return positions;
}

export const replace = async (node, name, replaces, value) =>
  (await succeeds(node, 'publish', entry(name, value, { replaces }))).position;

/** The values of a page, and then its reason if it is not complete. */
export const valuesOf = ({ entries, complete, reason }) => [...entries.map(({ args }) => args[0]), ...complete ? [] : [reason]];
export const read = async (node, name, fields) => valuesOf(await succeeds(node, 'history', { room: name, ...fields }));

export const ask = (client, ...sent) => client.timeout(patience_ms).emitWithAck(...sent);
/** Appends a line to the documents 0, 1, ..., with many callers at once. Resolves to the number of calls that have succeeded. */
export async function fill(editor, line, callerCount, callsEach) {
  const step = 10; // Each ack covers only a few calls, so a slow machine does not time it out.
  let total = 0;
  for (let done = 0; done < callsEach; done += step) {
    const count = Math.min(step, callsEach - done);
    const counts = await Promise.all(range(callerCount).map((i) => ask(editor, 'fill', i * callsEach + done, count, line)));
    total += counts.reduce((sum, answered) => sum + answered);
  }
  return total;
}
export const said = (client) => argumentsOf(client, 'said');
export const resets = (client) => argumentsOf(client, 'gossamer:reset');
export const member = (stage, node, rooms = [], options = {}) => stage.connect(node, { sub: unique('user'), rooms }, options);

/** A client that has joined the room. `joined` is the ack. */
export async function reader(stage, node, name, ...start) {
  const client = await member(stage, node);
  client.joined = await ask(client, 'gossamer:join', name, ...start);
  assert.ok(client.joined.ok, JSON.stringify(client.joined));
  return client;
}

/** Waits for the last of these values. The client must have got exactly these, and so many resets. */
export async function hears(client, values, reset_count = 0) {
  await until(() => said(client).includes(values.at(-1)), () => `${values.at(-1)} after ${said(client).slice(-10)}`);
  assert.deepEqual([said(client), resets(client).length], [values, reset_count]);
}

/** A client without a token, for the chat and the documents. */
export async function visitor(stage, node) {
  const client = stage.open(node, {});
  await event(client, 'connect');
  return client;
}

/** The route and the body of each kind of revocation. */
export const ban = (user, end = now() + 3600) => ['revoke', { user, until: end }];
export const bar = (user, end = now() + 3600) => ['leave', { to: [`user:${user}`], rooms: ['vault'], until: end }];

/** For each user, what a token for the room `vault` gives: "admitted", "barred", or the code of the refusal. */
export const accessOf = (stage, node, users, iat = now() - 600) => Promise.all(users.map(async (sub) => {
  const { rooms, code } = await stage.admission(node, { token: await sign({ sub, iat, rooms: ['vault'] }) });
  return code ?? (rooms.includes('vault') ? 'admitted' : 'barred');
}));

export const reaches = (node, metric, value) => until(async () => await node.metric(metric) === value, `${metric} = ${value}`);

/** Texts that break careless SQL, array literals and C strings. */
export const awkwardTexts = [
  `'); DROP TABLE x; --`, '"a","b"', '{1,NULL}', 'NULL', '\\', '\\x41', 'A', 'a', 'a ', 'a\0', 'a\0b', '%_$1?', '\r\n\t',
  '\u00e9', 'e\u0301', '😀', '\ufffd', '1', '01', '1.0',
];
