// A revoked user stays out, on every node and whatever happens to the nodes. tests/cluster/links.mjs has partitions and pauses.
//
// ALL_ROLLS=1 adds the slower rolls of several nodes.
import assert from 'node:assert/strict';
import fs from 'node:fs';
import { Fleet, patience_ms } from '../lib/launcher.mjs';
import { poll } from '../clients/lib/poll.mjs';
import { unique, until } from '../clients/lib/server.mjs';
import { api, argumentsOf, comeBack, gate, goAway, heard, now, outcome, scene, sharedScene, sign, variables } from './lib.mjs';

const revoked = 'token_revoked';
const seconds = () => Date.now() / 1000;
const authOf = async (sub, iat) => ({ token: await sign({ sub, iat }) });

/** Makes a call that all nodes must confirm. */
async function revoke(node, user, end, headers) {
  const answer = await api(node, 'revoke', { user, until: end }, headers);
  assert.deepEqual([answer.status, answer.ok, answer.complete, answer.missing], [200, true, true, []], answer.text);
}

async function assertAtAll(stage, nodes, auth, expected, what) {
  assert.deepEqual(await Promise.all(nodes.map((node) => stage.attempt(node, auth))), nodes.map(() => expected), what);
}

/** Connects again and again until `change` has ended and a node has refused the token as revoked. No attempt may get in. */
async function assertRefusedDuring(stage, node, auth, change) {
  let hasEnded = false;
  const knock = () => poll(async () => {
    const isLast = hasEnded;
    const result = await stage.attempt(node, auth);
    assert.notEqual(result, true, 'the revoked user got in');
    return isLast && result === revoked;
  }, 'a refusal', { patience_ms, pause_ms: 5 });
  await Promise.all([knock(), knock(), change.finally(() => { hasEnded = true; })]);
}

sharedScene('three nodes', (stage) => stage.nodesOf(3, { connection_state_recovery: true }), {
  async 'a call disconnects the user everywhere, and every node refuses the token'(stage, nodes) {
    const clients = await Promise.all(nodes.map((node) => stage.connect(node, { sub: '42', iat: now() })));
    const other = await stage.connect(nodes[1], { sub: '420' });
    await revoke(nodes[0], 42);
    await api(nodes[2], 'emit', { all: true, event: 'later' });
    await assertAtAll(stage, nodes, clients[0].auth, revoked);
    await until(() => clients.every((one) => !one.connected), 'the disconnects');
    for (const one of clients) assert.deepEqual([one.ends, one.events], [['io server disconnect'], []]);
    await assertAtAll(stage, nodes, other.auth, true);
    assert.deepEqual(other.ends, []);
  },

  async 'only a credible iat after the call passes'(stage, nodes) {
    const user = unique('user');
    const before = seconds();
    await revoke(nodes[1], user);
    const after = seconds() + 0.001;
    for (const iat of [undefined, null, 0, Math.floor(before), before, `${now() + 1}`, now() + 3600, Date.now()])
      await assertAtAll(stage, nodes, await authOf(user, iat), revoked, `iat ${iat}`);
    for (const iat of [after, Math.ceil(after), now() + 25])
      await assertAtAll(stage, nodes, await authOf(user, iat), true, `iat ${iat}`);
  },

  async 'until 0 lifts a revocation, and disconnects nobody'(stage, nodes) {
    const user = unique('user');
    await revoke(nodes[0], user);
    const client = await stage.connect(nodes[1], { sub: user, iat: now() + 1 });
    await revoke(nodes[2], user, 0);
    await assertAtAll(stage, nodes, await authOf(user), true);
    await heard(nodes[2], [client]);
    assert.deepEqual(client.ends, []);
  },

  async 'the later call wins, also if it ends sooner'(stage, nodes) {
    const user = unique('user');
    await revoke(nodes[0], user, 0);
    await revoke(nodes[1], user, now() + 7200);
    const between = await authOf(user, seconds() + 0.001);
    await assertAtAll(stage, nodes, between, true);
    await revoke(nodes[2], user, now() + 3600);
    await assertAtAll(stage, nodes, between, revoked);
    const end = seconds() + 0.3;
    await revoke(nodes[0], user, end);
    await until(async () => (await stage.attempt(nodes[1], between)) === true, 'the end of the revocation');
    assert.ok(seconds() >= end - 0.001);
    await assertAtAll(stage, nodes, await authOf(user), true);
  },

  async 'calls at the same moment leave all nodes with the same result'(stage, nodes) {
    for (let round = 0; round < 6; round++) {
      const user = unique('user');
      await Promise.all(nodes.map((node, i) => revoke(node, user, (round + i) % 2 === 0 ? 0 : null)));
      const auth = await authOf(user);
      await assertAtAll(stage, nodes, auth, await stage.attempt(nodes[0], auth));
    }
  },

  async 'a replayed call does not undo a lift'(stage, nodes) {
    const user = unique('user');
    await revoke(nodes[0], user, undefined, { 'idempotency-key': user });
    await revoke(nodes[1], user, 0);
    await revoke(nodes[2], user, undefined, { 'idempotency-key': user });
    await assertAtAll(stage, nodes, await authOf(user), true);
  },

  async 'a refresh with a revoked token changes nothing'(stage, [a, b]) {
    const sub = unique('user');
    const older = await sign({ sub, iat: now(), rooms: ['vault'] });
    await revoke(a, sub);
    const client = await stage.connect(b, { sub, iat: now() + 1 });
    assert.equal(await outcome(client, 'gossamer:refresh', older), revoked);
    assert.equal(await outcome(client, 'gossamer:join', 'vault'), 'forbidden');
    assert.equal(await outcome(client, 'gossamer:refresh', await sign({ sub, iat: now() + 2 })), true);
  },

  async 'a session that is away ends, so that even a new token gets no missed events'(stage, [a, b, c]) {
    for (const node of [a, b]) {
      const sub = unique('user');
      const [stale, renewed] = [await stage.connect(a, { sub }), await stage.connect(a, { sub })];
      for (const one of [stale, renewed]) await goAway(a, one);
      await api(c, 'emit', { to: [`user:${sub}`], event: 'missed' });
      await revoke(c, sub);
      renewed.auth = await authOf(sub, now() + 1);
      assert.deepEqual([await comeBack(node, stale), await comeBack(node, renewed)], [revoked, false]);
      assert.deepEqual([stale.events, await heard(node, [renewed])], [[], [[]]]);
    }
  },

  async 'no client that connects during the call stays'(stage, nodes) {
    for (const caller of nodes) {
      const user = unique('user');
      const auth = await authOf(user);
      const clients = Array.from({ length: 24 }, (_, i) => stage.open(nodes[i % 3], auth));
      const first = gate();
      for (const one of clients) one.io.on('open', first.open).on('error', first.open);
      await first;
      await revoke(caller, user);
      await until(() => clients.every((one) => one.refusal || one.ends.length > 0), 'the end of all clients');
    }
  },
});

/** The hook replies with the client's `auth.reply`. If `gates` has one for the client's `auth.name`, it waits for that. */
async function startWithHook(stage) {
  const gates = {};
  const backend = await stage.backend('connect', async ({ auth }) => {
    await gates[auth.name];
    return auth.reply ?? {};
  });
  const callsOf = (name) => backend.calls.filter(({ auth }) => auth.name === name).length;
  return { gates, callsOf, nodes: await stage.nodesOf(2, backend.options) };
}

sharedScene('two nodes with a connect hook', startWithHook, {
  async 'a call during the hook refuses the client'(stage, { gates, callsOf, nodes }) {
    for (const caller of nodes) {
      const name = unique('user');
      gates[name] = gate();
      const events = [{ event: 'state' }];
      const auths = [{ name, ...(await authOf(name, now())), reply: { events } }, { name, reply: { sub: name, events } }];
      const clients = auths.map((auth) => stage.open(nodes[0], auth));
      await until(() => callsOf(name) === 2, 'both hooks');
      await revoke(caller, name);
      gates[name].open();
      await until(() => clients.every((one) => one.connected || one.refusal || one.ends.length > 0), 'both admissions');
      for (const one of clients) assert.deepEqual([one.refusal?.message, argumentsOf(one, 'state')], [revoked, []]);
    }
  },

  async 'a user whom the hook names needs a later iat, which is that of the token if there is one'(stage, { nodes }) {
    const sub = unique('user');
    const before = now();
    await revoke(nodes[0], sub);
    const after = now() + 1;
    for (const [expected, reply, claims] of [
      [revoked, { sub }],
      [revoked, { sub, iat: before }],
      [revoked, { sub, iat: Date.now() }],
      [true, { sub, iat: after }],
      [revoked, { sub, iat: after }, { iat: before }],
      [revoked, { sub }, { sub: 'alias', iat: before }],
      [revoked, { sub: 'alias' }, { sub, iat: before }],
      [true, { sub }, { iat: after }],
    ])
      await assertAtAll(stage, nodes, { reply, token: claims && await sign(claims) }, expected, JSON.stringify([reply, claims]));
  },

  async 'a revoked token costs the backend no request'(stage, { callsOf, nodes }) {
    const name = unique('user');
    await revoke(nodes[0], name);
    await assertAtAll(stage, nodes, { name, ...(await authOf(name)) }, revoked);
    assert.equal(callsOf(name), 0);
  },
});

scene('a full list only disconnects a further user, and forgets nobody', async (stage) => {
  const nodes = await stage.nodesOf(2, { revocations_max: 2, lanes: 1 });
  const [a, b] = nodes;
  const third = await stage.connect(a, { sub: '3' });
  for (const user of ['1', '2', '1']) await revoke(a, user);
  const { status, error } = await api(b, 'revoke', { user: '3' });
  assert.deepEqual([status, error.code], [507, 'too_many_revocations']);
  await until(() => !third.connected, 'the disconnect');
  for (let i = 0; i < 6; i++) await revoke(b, `never revoked ${i}`, 0);
  for (const user of ['1', '2', '3']) await assertAtAll(stage, nodes, await authOf(user), user === '3' || revoked, user);
  for (const node of nodes) assert.equal(await node.metric('revoked_users'), 2);
  await revoke(a, '1', 0);
  await revoke(b, '3');
  for (const user of ['1', '2', '3']) await assertAtAll(stage, nodes, await authOf(user), user === '1' || revoked, user);
});

scene('the list reaches a new node before its first client, also after a crash of the calling node', async (stage) => {
  const a = await stage.start({ lanes: 1 });
  async function joinAt(seed, user) {
    const auth = await authOf(user);
    const node = await stage.launch(variables({ lanes: 1 }), seed.cluster_port);
    await assertRefusedDuring(stage, node, auth, node.ready());
    return node;
  }
  for (const user of ['early', 'pardoned']) await revoke(a, user);
  await revoke(a, 'pardoned', 0);
  const b = await joinAt(a, 'early');
  await stage.formed();
  await revoke(a, 'last');
  await a.stop('SIGKILL');
  const c = await joinAt(b, 'last');
  for (const user of ['early', 'last', 'pardoned'])
    await assertAtAll(stage, [b, c], await authOf(user), user === 'pardoned' || revoked, user);
});

scene('a lone node keeps the list in its state folder, through a crash and a stop', async (stage) => {
  const options = { lanes: 1, cluster_listen: '', cluster_join: '', cluster_state_dir: `${stage.folder}/state` };
  const file = `${options.cluster_state_dir}/revocations`;
  let node = await stage.start(options);
  for (const user of ['pardoned', 'early']) await revoke(node, user);
  await until(() => fs.existsSync(file) && fs.readFileSync(file).includes('early'), 'the file');
  await node.stop('SIGKILL');
  node = await stage.start(options);
  await revoke(node, 'pardoned', 0);
  await revoke(node, 'last');
  await node.stop();
  node = await stage.start(options);
  for (const user of ['early', 'last', 'pardoned'])
    await assertAtAll(stage, [node], await authOf(user), user === 'pardoned' || revoked, user);
  await revoke(node, 'third');
  await node.stop();
  node = await stage.launch(variables({ ...options, revocations_max: 1 }));
  await until(() => !node.alive() && node.log.includes(`${file}: has more revoked users`), () => node.log);
  fs.truncateSync(file, fs.statSync(file).size - 1);
  node = await stage.launch(variables(options));
  await until(() => !node.alive() && node.log.includes(`${file}: is damaged`), () => node.log);
});

const rolls = [['one node', 1], ['one node in place', 1, '--roll-in-place']];
if (process.env.ALL_ROLLS) rolls.push(['three nodes', 3], ['two nodes in place', 2, '--roll-in-place']);
for (const [what, count, ...flags] of rolls) {
  scene(`the user stays out during and after a roll of ${what}`, async (stage) => {
    const fleet = await Fleet.start(count, ['--drain-time=100', ...flags], [stage.program], variables({ lanes: 1 }));
    stage.own(fleet);
    await revoke(fleet, '42');
    await assertRefusedDuring(stage, fleet, await authOf('42'), fleet.roll());
    await until(async () => (await fleet.metrics('revoked_users')).every((users) => users === 1), 'the list on each node');
    assert.equal(await stage.attempt(fleet, await authOf('7')), true);
  });
}
