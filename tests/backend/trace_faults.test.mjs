// `gossamer trace`, the access log and `gossamer token` with floods, odd names, and nodes that end.
// DOCUMENTS_BIN is a C++ program.
import assert from 'node:assert/strict';
import path from 'node:path';
import { slowness } from '../lib/wait.mjs';
import { patience_ms, until, within } from '../clients/lib/server.mjs';
import { Polling } from '../clients/lib/wire.mjs';
import { makeKey } from './keys.mjs';
import { api, now, outcome, pause, scene, sign, variables } from './lib.mjs';
import { command, launchTrace, single, trace } from './tracing.mjs';

const sum = (numbers) => numbers.reduce((total, one) => total + one, 0);
const secondsSince = (began) => (performance.now() - began) / 1000;

/** Emits until the trace shows it, because lines may be lost while a trace changes its node. */
const resumes = (seen, node, event) => until(async () => {
  await api(node, 'emit', { to: ['user:42'], event });
  return seen.lines({ kind: 'emit', event }).length > 0;
}, () => `${event} in\n${seen.tail()}`);

scene('a flood of events is bounded and counted, and hides no removal', async (stage) => {
  const node = await stage.start(single);
  const client = await stage.connect(node, { sub: '42', rooms: ['busy'] });
  const seen = await trace(stage, '--socket', client.id);
  const began = performance.now();
  const flood = Array(999).fill({ op: 'emit', to: ['busy'], event: 'tick' });
  await api(node, 'batch', { commands: [...flood, { op: 'leave', to: ['user:42'], rooms: ['busy'] }] });
  await seen.shows({ kind: 'access', change: 'removed' });
  const shown = () => seen.lines({ kind: 'send' }).length;
  // The last event is `gossamer:left`.
  await until(() => shown() + sum(seen.lines({ kind: 'skipped' }).map((one) => one.lines)) === 1000, 'a count of all events');
  assert.ok(shown() <= 200 * (1 + secondsSince(began)), `${shown()} lines`);
  await until(() => client.events.length === 1000, 'all events');
});

scene('a flood of refusals is logged at a bounded rate, is counted in full, and hides no ban', async (stage) => {
  const node = await stage.start({ ...single, user_events_max: 0 });
  const client = await stage.connect(node, { sub: '42' });
  const began = performance.now();
  let count = 0;
  const refuse = async () => assert.equal(await outcome(client, 'gossamer:join', `closed:${count++}`), 'forbidden');
  while (count < 200) await Promise.all(Array.from({ length: 20 }, refuse));
  await api(node, 'revoke', { user: 'eve' });
  await node.says('access banned user=eve');
  const lines = () => node.log.match(/access join_refused.*/g);
  const roomOf = (line) => Number(/closed:(\d+)/.exec(line)[1]);
  await until(() => refuse().then(() => roomOf(lines().at(-1)) >= 200), 'a line after the flood');
  assert.ok(lines().length <= 20 * (1 + secondsSince(began)), `${lines().length} lines`);
  assert.equal(sum(lines().map((line) => 1 + Number(/skipped=(\d+)/.exec(line)?.[1] ?? 0))), roomOf(lines().at(-1)) + 1);
  await until(async () => await node.metric('access_refused_total') === count, `${count} refusals`);
});

scene('a volatile drop, a silent backend and an expiry have their reasons', async (stage) => {
  const backend = await stage.backend('event', () => undefined);
  const node = await stage.start({ ...single, ...backend.options, hook_timeout: '0.2s' });
  const seen = await trace(stage, '--user', '42');
  const session = await Polling.open(node.url, '/socket.io/');
  await session.post(`40${JSON.stringify({ token: await sign({ sub: '42' }) })}`);
  await session.packet();
  await api(node, 'emit', { to: ['user:42'], event: 'cursor', volatile: true });
  await seen.shows({ kind: 'drop', event: 'cursor', reason: 'volatile' });
  await seen.shows({ kind: 'emit', event: 'cursor', receivers: 0, dropped: 1, reason: 'volatile' });
  await session.post('42["slow"]');
  assert.ok((await seen.shows({ kind: 'hook', event: 'slow', result: 'timeout', status: undefined })).ms >= 150);
  await session.post('1');
  stage.open(node, { token: await sign({ sub: '42', exp: now() + 1 + 2 * slowness }) });
  await seen.shows({ kind: 'access', change: 'closed', cause: 'token_expired' });
  await node.says('info access closed user=42 cause=token_expired');
});

scene('a name cannot forge a line or control a terminal', async (stage) => {
  const name = 'a" cause=x\r\nforged \u001b[2J\u009b2J {} %s';
  const node = await stage.start(single);
  const [json, text] = await Promise.all([trace(stage, '--user', name), launchTrace(stage, ['--user', name]).started(1)]);
  const client = await stage.connect(node, { sub: name });
  assert.equal(await outcome(client, 'gossamer:join', name), 'forbidden');
  client.emit(name);
  await json.shows({ change: 'join_refused', user: name, rooms: [name] });
  await json.shows({ kind: 'receive', event: name });
  await text.says('event="a');
  await node.says('join_refused');
  for (const { output } of [text, node]) assert.doesNotMatch(output, /^forged|(?!\n)\p{Cc}/mu);
});

scene('a ninth trace is refused until one has ended, even by SIGKILL', async (stage) => {
  await stage.start(single);
  const all = await Promise.all(Array.from({ length: 8 }, () => trace(stage, '--user', '42')));
  const another = () => command(['trace', '--dir', stage.folder, '--user', '42', '--duration', '300ms']);
  const { code, output } = await another();
  assert.equal(code, 1);
  assert.match(output, /8 traces run already/);
  await all[0].end('SIGKILL');
  await until(async () => (await another()).code === 0, 'a free place');
});

scene('a trace includes a new node, and outlives the node that it asks', async (stage) => {
  const first = await stage.start();
  const seen = await trace(stage, '--user', '42');
  const second = await stage.start();
  await seen.shows({ kind: 'start', node: second.name });
  await first.end('SIGKILL');
  await resumes(seen, second, 'after the kill');
  await second.end('SIGKILL');
  assert.equal((await within(patience_ms, seen.ended, 'the end of the trace')).code, 1);
  assert.match(seen.log, /no node answers/);
});

scene('a trace goes on while the node that it asks hangs', async (stage) => {
  const [first, second] = await stage.nodesOf(2);
  const seen = await trace(stage, '--user', '42');
  await pause(first);
  await resumes(seen, second, 'in the pause');
  for (const node of stage.nodes) await node.end('SIGKILL');
});

scene('a trace outlives a roll', async (stage) => {
  const fleet = await stage.fleet(['--drain-time=0.1s'], variables({ host: undefined, lanes: 1 }));
  const folder = path.join(fleet.folder, `gossamer-${process.getuid()}`);
  const seen = await launchTrace(stage, ['--json', '--user', '42'], folder).started(3);
  await fleet.roll();
  const startsOf = (node) => seen.output.split(`"node":"${node}","kind":"start"`).length - 1;
  await seen.waitFor(() => ['node1', 'node2', 'node3'].every((node) => startsOf(node) >= 2), 'the start of each replacement');
  await resumes(seen, fleet, 'after the roll');
});

for (const [where, count, env] of [['alone', 1, { GOSSAMER_CLUSTER_LISTEN: '' }], ['in a cluster', 2, {}]]) {
  scene(`a C++ program is traced ${where}`, async (stage) => {
    stage.program = process.env.DOCUMENTS_BIN;
    for (let i = 0; i < count; i++) await stage.node(env);
    if (count > 1) await stage.formed();
    const seen = await trace(stage, '--room', 'doc:a');
    const [writer, reader] = [await stage.connect(stage.nodes[0]), await stage.connect(stage.nodes.at(-1))];
    await reader.timeout(patience_ms).emitWithAck('open', 'a');
    await seen.shows({ kind: 'join', socket: reader.id, rooms: ['doc:a'] });
    assert.equal(await writer.timeout(patience_ms).emitWithAck('append', 'a', 'a line'), 1);
    await seen.shows({ kind: count > 1 ? 'deliver' : 'emit', event: 'appended', receivers: 1, payload: undefined });
  });
}

scene('token --check gives the verdict of a server with the same JWKS', async (stage) => {
  const [key, foreign] = [makeKey('P-256'), makeKey('P-256')];
  const keys = JSON.stringify({ keys: [{ ...key.jwk, kid: 'a' }] });
  const rules = { auth_secret: undefined, auth_issuer: 'us', auth_audience: 'shop' };
  const options = { ...single, ...rules, auth_jwks: stage.file('keys.json', keys) };
  const node = await stage.start(options);
  const make = (claims, by = key) =>
    sign({ sub: '42', iss: 'us', aud: 'shop', ...claims }, by.signing, { alg: 'ES256', kid: 'a' });
  const check = (token, more) => command(['token', '--check', token], { ...variables(options), ...more });
  const wrong = [{ aud: 'other' }, { exp: now() - 100 }, { sub: undefined }, { rooms: ['user:1'] }].map((claims) => make(claims));
  for (const token of await Promise.all([...wrong, make({}, foreign), sign({ sub: '42' }), 'no token'])) {
    const [{ code, output }, refusal] = await Promise.all([check(token), stage.admission(node, { token })]);
    assert.equal(code, 1, output);
    assert.ok(output.includes(`refused: ${refusal.code}: ${refusal.message}`), output);
  }
  const good = await make({});
  assert.match((await check(good)).output, /^valid: user=42/m);
  const url = await stage.serve((request, response) => response.writeHead(request.url === '/keys' ? 200 : 503).end(keys));
  assert.match((await check(good, { GOSSAMER_AUTH_JWKS: `${url}/keys` })).output, /^valid: user=42/m);
  assert.match((await check(good, { GOSSAMER_AUTH_JWKS: `${url}/down` })).output, /^refused: keys_unavailable/m);
  assert.match((await command(['token', '--user', '42'], variables(options))).output, /only auth_secret .* can sign/);
});
