// Bans and bars hold as long as tokens live, and although the wall clocks of the nodes, or that of the tokens' issuer, differ.
//
// The library of datefudge shifts a node's wall clock. That of faketime does not work together with jemalloc.
import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { freePorts } from '../clients/lib/ports.mjs';
import { unique, until } from '../clients/lib/server.mjs';
import { api, now, outcome, scene, sharedScene, sign, variables } from './lib.mjs';

const warning = 'clocks differ';
const skewOf = async (node) => Math.abs(await node.metric('cluster_clock_skew_seconds'));

/** Returns the environment of a process whose wall clock is ahead by this many seconds. */
function shiftedClock(seconds) {
  const printed = execFileSync('datefudge', ['now', 'printenv', 'LD_PRELOAD', 'LD_LIBRARY_PATH'], { encoding: 'utf8' });
  const [LD_PRELOAD, LD_LIBRARY_PATH] = printed.split('\n');
  const ASAN_OPTIONS = `${process.env.ASAN_OPTIONS ?? ''}:verify_asan_link_order=0`;
  return { LD_PRELOAD, LD_LIBRARY_PATH, ASAN_OPTIONS, DATEFUDGE: `${-seconds}` };
}

/** Starts a cluster, and returns first the node whose clock is ahead by this many seconds. */
const startWithOffset = (seconds, others_count = 2) => async (stage) => {
  const others = await stage.nodesOf(others_count, { lanes: 1 });
  const shifted = await stage.node({ ...variables({ lanes: 1 }), ...shiftedClock(seconds) });
  await stage.formed();
  const offset = Date.parse((await api(shifted, 'count', { to: [] })).headers.get('date')) / 1000 - now();
  assert.ok(Math.abs(offset - seconds) < 10, `the node's clock is ahead by ${offset} s`);
  return [shifted, ...others];
};

const calls = {
  ban: (sub) => ['revoke', { user: sub }],
  bar: (sub) => ['leave', { to: [`user:${sub}`], rooms: ['vault'] }],
};

/** Declares the cases for a ban and for a bar. `revoke(node, sub, fields)` makes the call, which all nodes must confirm. */
const forBanAndBar = (casesOf) => Object.assign({}, ...Object.entries(calls).map(([kind, callOf]) =>
  casesOf(kind, async (node, sub, fields) => {
    const [route, body] = callOf(sub);
    const answer = await api(node, route, { ...body, ...fields });
    assert.deepEqual([answer.status, answer.complete], [200, true], answer.text);
  })));

const member = (ahead_seconds, sub = unique('user')) => ({ sub, iat: now() + ahead_seconds, rooms: ['vault'] });

/** Returns whether a new connection with these claims gets into the room. */
async function hasAccess(stage, node, claims) {
  const client = stage.open(node, { token: await sign(claims) });
  await until(() => client.connected || client.refusal || client.ends.length > 0, 'an admission');
  if (client.refusal) assert.equal(client.refusal.message, 'token_revoked');
  const isInside = client.connected && (await api(node, 'sockets', { to: [client.id] })).sockets[0]?.rooms.includes('vault');
  client.disconnect();
  return Boolean(isInside);
}

async function assertAccess(stage, nodes, claims, expected) {
  for (const node of nodes) assert.equal(await hasAccess(stage, node, claims), expected, `the access at ${node.name}`);
}

async function reportsSkew(_stage, [shifted]) {
  await until(async () => Math.abs(await skewOf(shifted) - 20) < 2, 'a skew of 20 s in the metric');
  await until(() => shifted.log.includes(warning), 'the warning');
}

sharedScene('one of three clocks is 20 s behind', startWithOffset(-20), {
  'the node reports the difference': reportsSkew,

  ...forBanAndBar((kind, revoke) => ({
    async [`a ${kind} through that node covers a recent token that no node has seen`](stage, nodes) {
      const claims = member(-3);
      await revoke(nodes[0], claims.sub);
      await assertAccess(stage, nodes, claims, false);
      await assertAccess(stage, nodes, member(5, claims.sub), true);
    },

    async [`that node can lift and renew the ${kind} of another`](stage, nodes) {
      const claims = member(-3);
      for (const [first, second] of [[nodes[1], nodes[0]], [nodes[0], nodes[1]]]) {
        await revoke(first, claims.sub);
        await assertAccess(stage, nodes, claims, false);
        await revoke(second, claims.sub, { until: 0 });
        await assertAccess(stage, nodes, claims, true);
      }
    },
  })),
});

sharedScene('one of three clocks is 20 s ahead', startWithOffset(20), {
  'the node reports the difference': reportsSkew,

  ...forBanAndBar((kind, revoke) => ({
    async [`a new token passes after a ${kind} through another node`](stage, nodes) {
      const claims = member(-3);
      await stage.connect(nodes[0], claims);
      await revoke(nodes[0], unique('user')); // The time of this call must not carry over to the next one.
      await revoke(nodes[1], claims.sub);
      await assertAccess(stage, nodes, claims, false);
      await assertAccess(stage, nodes, member(5, claims.sub), true);
    },
  })),
});

sharedScene('one of two clocks is 5 minutes ahead', startWithOffset(300, 1), forBanAndBar((kind, revoke) => ({
  async [`a ${kind} for 4 minutes holds on the other node`](stage, [, right]) {
    const claims = member(-3);
    await revoke(right, claims.sub, { until: now() + 240 });
    await assertAccess(stage, [right], claims, false);
  },
})));

sharedScene('the clock of the issuer is ahead of all nodes', (stage) => stage.nodesOf(2), {
  ...forBanAndBar((kind, revoke) => ({
    async [`a ${kind} outlasts the time in which an early iat counts as missing`](stage, [node]) {
      const claims = member(32);
      await stage.connect(node, claims);
      await revoke(node, claims.sub);
      await until(() => now() + 30 > claims.iat, 'an iat within the leeway');
      await assertAccess(stage, [node], claims, false);
    },

    async [`a ${kind} covers the token of a connected socket, also after a refresh`](stage, [home, other]) {
      for (const [caller, refreshes] of [[home, false], [other, false], [other, true]]) {
        const claims = member(15);
        const client = await stage.connect(home, refreshes ? member(-3, claims.sub) : claims);
        if (refreshes) assert.equal(await outcome(client, 'gossamer:refresh', await sign(claims)), true);
        await revoke(caller, claims.sub);
        await assertAccess(stage, [home], claims, false);
        // Only the socket's node knows the token, and it tells the others.
        await until(async () => !await hasAccess(stage, other, claims), `the ${kind} at the other node`);
        await assertAccess(stage, [home, other], { ...claims, iat: claims.iat + 10 }, true);
      }
    },
  })),

  async 'nodes with equal clocks report no difference'(_stage, nodes) {
    for (const node of nodes) {
      await until(async () => await skewOf(node) < 1, 'a skew below 1 s in the metric');
      assert.ok(!node.log.includes(warning), node.log);
    }
  },
});

// -- the life of tokens ---------------------------------------------------------------------------

const day = 86_400;
const longLived = (sub, days) => ({ ...member(-3, sub), exp: now() - 3 + days * day });

/**
 * Returns a function that stops the node of its last call, and starts the same application so many days from now. The
 * application keeps its port and its user's state folder, so it needs no option that names a folder.
 */
async function restarter(stage, options) {
  const port = await freePorts(1);
  const env = variables({ lanes: 1, port, cluster_listen: '', cluster_join: '', ...options });
  let node;
  return async (days) => {
    await node?.stop();
    node = await stage.node({ ...env, PORT: port, XDG_STATE_HOME: stage.folder, ...shiftedClock(days * day) });
    return Object.assign(node, { port, url: `http://127.0.0.1:${port}` });
  };
}

for (const [kind, callOf] of Object.entries(calls)) {
  async function revoke(node, sub, fields) {
    const [route, body] = callOf(sub);
    assert.equal((await api(node, route, { ...body, ...fields })).complete, true);
  }

  scene(`a ${kind} lasts as long as a token that another node has admitted before a restart`, async (stage) => {
    // The ban is kept in a folder that only the second node has, and the bar in a store.
    const saving = kind === 'ban' ? { cluster_state_dir: `${stage.folder}/state` } : { store: `sqlite:${stage.folder}/store.db` };
    const first = await stage.start({ lanes: 1, store: saving.store });
    const second = await stage.start({ lanes: 1, ...saving });
    await stage.formed();
    await stage.connect(first, longLived('seen', 30));
    await revoke(first, 'early'); // Its confirmation follows the news of the long token.
    await Promise.all([first.stop(), second.stop()]);
    const startIn = await restarter(stage, saving);
    const node = await startIn(0);
    await revoke(node, 'late');
    await revoke(node, 'brief', { until: now() + day });
    // These tokens show no long life themselves, because they lack an iat and are about to expire.
    for (const [days, admitted] of [[29, ['brief']], [31, ['early', 'late', 'brief']]]) {
      const later = await startIn(days);
      for (const sub of ['early', 'late', 'brief'])
        await assertAccess(stage, [later], { sub, rooms: ['vault'], exp: now() + days * day + 3600 }, admitted.includes(sub));
    }
  });

  scene(`a ${kind} lasts a day, and also covers a longer token that is first presented after that day`, async (stage) => {
    const startIn = await restarter(stage);
    const [hidden, pardoned] = [longLived('hidden', 30), longLived('pardoned', 30)];
    let node = await startIn(0);
    for (const sub of ['hidden', 'pardoned']) await revoke(node, sub);
    await revoke(node, 'pardoned', { until: 0 });
    for (const [days, expected] of [[0.75, false], [1.25, true]]) {
      node = await startIn(days);
      await assertAccess(stage, [node], { sub: 'hidden', rooms: ['vault'], exp: now() + days * day + 3600 }, expected);
    }
    await assertAccess(stage, [node], hidden, false);
    node = await startIn(29);
    await assertAccess(stage, [node], hidden, false);
    await assertAccess(stage, [node], pardoned, true);
  });
}

scene('a ban lasts as long as a credential that only the connect hook can read', async (stage) => {
  const exp = now() + 10 * day;
  // The node's clock is too far ahead for the check of the hook's signature.
  const url = await stage.serve((_request, response) => response.end(JSON.stringify({ sub: 'ada', exp })));
  const startIn = await restarter(stage, { ...(await stage.backend('connect')).options, hook_url: url });
  const node = await startIn(0);
  assert.equal(await stage.attempt(node, {}), true);
  await api(node, 'revoke', { user: 'ada' });
  assert.equal(await stage.attempt(await startIn(9), {}), 'token_revoked');
});
