// Cases of links.mjs in backend mode: what the API of a node says and does while the node joins or is cut off.
import assert from 'node:assert/strict';
import { execFileSync, spawnSync } from 'node:child_process';
import fs from 'node:fs';
import path from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import {
  api, argumentsOf, comeBack, gate, goAway, heard, now, pause, roomsOf, runScene, sign, variables,
} from '../../backend/lib.mjs';
import { until } from '../../lib/launcher.mjs';
import { endless_ms, slowness, waitFor } from '../../lib/wait.mjs';

export const hosts = { a: '127.0.0.11', b: '127.0.0.12', c: '127.0.0.13', d: '127.0.0.14' };
const defaults = { cluster_profile: 'fast', cluster_hold_time: endless_ms, cluster_join_time: endless_ms };
const sharedHost = { cluster_machine: 'shared' };

export const inScene = (run) => ({ network }) => runScene((stage) => run(stage, network));

/** Starts the node of this name on its own address. It may not listen yet. */
export async function launch(stage, name, seeds, options = {}) {
  const place = { cluster_name: name, cluster_listen: hosts[name], cluster_join: seeds.map((seed) => hosts[seed]).join() };
  return Object.assign(await stage.launch(variables({ ...defaults, ...place, ...options })), { host: hosts[name] });
}

/** Node a founds a cluster. The seeds of the others are a and b. */
async function start(stage, names, options) {
  const nodes = [];
  for (const name of names) nodes.push(await launch(stage, name, name === 'a' ? [] : ['a', 'b'], options));
  await stage.formed();
  return nodes;
}

export const isUnready = (node, reason) => waitFor(async () => {
  const { status, body } = await node.readiness();
  return status === 503 && body.includes(reason);
}, `"${reason}" as the reason why ${node.name} is unready`);

const seesDown = (node, count) =>
  waitFor(async () => await node.metric('cluster_members{state="down"}') === count, `${count} members down at ${node.name}`);

/** Nodes a and b are one host, so a cut leaves c in a tie, in which it keeps its clients. */
async function startOnTwoHosts(stage, options) {
  const nodes = [];
  for (const name of ['a', 'b', 'c'])
    nodes.push(await launch(stage, name, name === 'a' ? [] : ['a', 'b'], { ...options, ...name !== 'c' && sharedHost }));
  await stage.formed();
  return nodes;
}

async function assertNoGaps(nodes) {
  for (const node of nodes) assert.equal(await node.metric('gaps_total'), 0, `the gaps of ${node.name}`);
}

async function assertRefuses(node, route, body) {
  const { status, error } = await api(node, route, body);
  assert.deepEqual([status, error?.code], [503, 'unavailable'], `${route} at ${node.name}`);
}

/** Makes a request whose answer must name exactly these nodes as missing. */
export async function callWithout(absent, node, route, body) {
  const { status, complete, missing = [], gone = [] } = await api(node, route, body);
  const names = absent.map(({ name }) => name);
  assert.deepEqual([status, complete, missing.sort(), gone], [200, false, names, []], `${route} at ${node.name}`);
}

/** Node c is cut off within the hold, while the backend gives commands for its clients. */
export const lateCommands = inScene(async (stage, network) => {
  const [a, b, c] = await start(stage, ['a', 'b', 'c'], { presence_rooms: 'team' });
  const [stays, removed, banned, revoked] = await Promise.all(['stays', 'removed', 'banned', 'revoked'].map((sub) =>
    stage.connect(c, { sub, rooms: ['team'] })));
  await waitFor(async () => (await api(a, 'count', { to: ['team'] })).count === 4, 'the members of the room at a');
  network.cut(c, [a, b]);
  await Promise.all([seesDown(a, 1), seesDown(b, 1), seesDown(c, 2)]);

  const say = (room, text) => api(a, 'emit', { to: [room], event: 'news', args: [text] });
  await say('team', 'before');
  await callWithout([c], a, 'leave', { to: ['user:removed'], rooms: ['team'], bar: false });
  await callWithout([c], a, 'disconnect', { to: ['user:banned'] });
  await callWithout([c], a, 'join', { to: ['user:stays', 'user:revoked'], rooms: ['vault'] });
  await callWithout([c], a, 'revoke', { user: 'absent' });
  await say('team', 'after');
  await say('vault', 'secret');
  for (const route of ['count', 'sockets']) await callWithout([c], b, route, { to: ['team'] });
  await callWithout([c], b, 'ask', { to: ['team'], event: 'question', timeout: 60_000 });
  await callWithout([c], b, 'presence', { room: 'team' });

  // Nodes compare the times of commands only as exactly as a heartbeat travels.
  await sleep(500 * slowness);
  await callWithout([a, b], c, 'leave', { to: ['user:revoked'], rooms: ['vault'], bar: false });
  const newer = await stage.connect(c, { sub: 'banned', rooms: ['team'] });
  network.heal();

  const news = (...texts) => texts.map((text) => ['news', text]);
  assert.deepEqual(await heard(a, [stays, removed, revoked]),
    [news('before', 'after', 'secret'), news('before'), news('before', 'after')]);
  assert.ok(!(await roomsOf(c, revoked)).includes('vault'));
  await waitFor(() => !banned.connected && !newer.connected, 'the disconnects');
  assert.deepEqual([banned.ends, argumentsOf(banned, 'news')], [['io server disconnect'], ['before']]);
  assert.deepEqual([newer.ends, argumentsOf(newer, 'news').includes('after')], [['transport close'], false]);
  assert.deepEqual(await heard(b, [stays]), [[]], 'a request was held');
  await waitFor(async () => (await api(a, 'count', { all: true })).complete, 'a complete answer');
  await assertNoGaps([a, b, c]);

  await c.stop('SIGKILL');
  await waitFor(async () => {
    const { complete, gone } = await api(a, 'join', { all: true, rooms: ['team'] });
    return complete && gone.join() === 'c';
  }, 'a complete answer that names c as gone');
  // A firewall would refuse connections too, so only the next boot proves the end.
  await callWithout([c], a, 'leave', { all: true, rooms: ['team'] });
  await launch(stage, 'c', ['a', 'b'], { presence_rooms: 'team' });
  await stage.formed();
  await waitFor(async () => (await api(a, 'leave', { all: true, rooms: ['team'] })).complete, 'a complete removal');
});

/** Both seeds restart in good order. A cut makes sure that they meet each other before they meet a member. */
export const seedsRestart = inScene(async (stage, network) => {
  const options = { cluster_profile: 'default', lanes: 1 };
  const [a, b, ...members] = await start(stage, ['a', 'b', 'c', 'd'], options);
  const clients = await Promise.all(members.map((node) => stage.connect(node, { sub: node.name, rooms: ['team'] })));
  await Promise.all([a.stop(), b.stop()]);
  network.cut([a, b], members);
  const seeds = await Promise.all(['a', 'b'].map((name) => launch(stage, name, ['a', 'b'], options)));
  for (const seed of seeds) await isUnready(seed, 'looks for others');

  let isCut = true;
  // A refused call has no effect, so its repetition doubles no event.
  const emit = (seed) => waitFor(async () => {
    const { status } = await api(seed, 'emit', { to: ['team'], event: 'news', args: [seed.name] });
    if (status === 503) return false;
    assert.deepEqual({ status, isCut }, { status: 200, isCut: false });
    return true;
  }, `an accepted emit at ${seed.name}`);
  const meetAndHeal = async () => {
    for (const seed of seeds) await waitFor(async () => await seed.metric('link_open') === 1, 'the link between the seeds');
    for (const seed of seeds) assert.equal((await seed.readiness()).status, 503, `${seed.name} is ready without the members`);
    isCut = false;
    network.heal();
  };
  await Promise.all([...seeds.map(emit), meetAndHeal()]);
  await stage.formed();
  await waitFor(() => clients.every((one) => argumentsOf(one, 'news').sort().join() === 'a,b'), 'the events of both seeds');
  await assertNoGaps([...seeds, ...members]);
});

/** Each node needs one other. Node a has none at its start, and none while it is cut off. */
export const membersMin = inScene(async (stage, network) => {
  const options = { cluster_members_min: 2, lanes: 1, hook_timeout: 100 };
  const a = await launch(stage, 'a', [], options);
  await isUnready(a, 'cluster_members_min');
  await assertRefuses(a, 'count', { all: true });
  const [b, c] = await Promise.all(['b', 'c'].map((name) => launch(stage, name, ['a'], options)));
  await stage.formed();
  const clients = await Promise.all([a, b].map((node) => stage.connect(node, { sub: node.name })));

  network.cut(a, [b, c]);
  await isUnready(a, 'cluster_members_min');
  await assertRefuses(a, 'emit', { all: true, event: 'refused' });
  assert.equal(await stage.attempt(a, { token: await sign({ sub: 'perhaps revoked' }) }), 'transport close');
  await seesDown(b, 1);
  assert.equal((await b.readiness()).status, 200);
  assert.equal((await api(b, 'emit', { all: true, event: 'accepted' })).status, 200);

  network.heal();
  await stage.formed();
  assert.deepEqual(await heard(b, clients), [[['accepted']], [['accepted']]]);
  assert.deepEqual(await heard(a, clients), [[], []]);
  await assertNoGaps([a, b, c]);
});

/** A second node with the name b is not ready before it learns of the first, and not when its join time has run out. */
export const takenName = inScene(async (stage) => {
  const join_ms = 5000 * slowness;
  const options = { cluster_profile: 'default', lanes: 1 };
  const members = await start(stage, ['a', 'b'], options);
  const twin = await launch(stage, 'c', ['a'],
    { ...options, cluster_name: 'b', cluster_join_time: join_ms, cluster_control_dir: path.join(stage.folder, 'twin') });
  let knownAt;
  await until(async () => {
    const { status, body } = await twin.readiness();
    assert.notEqual(status, 200, 'the twin is ready');
    if (body.includes('its name belongs to')) knownAt ??= performance.now();
    return performance.now() - knownAt > join_ms + 1000; // readiness follows a view that is up to 1 s old
  }, 'the end of the join time');
  await assertRefuses(twin, 'emit', { all: true, event: 'refused' });
  for (const node of members) assert.equal((await node.readiness()).status, 200);
  await assertNoGaps(members);
});

// Clients stay connected through a gap here, so no new admission can hide a lost removal.
const short_hold = { cluster_hold_time: 500, lanes: 1, cluster_on_gap: 'notify' };

/** Waits until `node` has given up an event for `absent`. */
async function outlastHold(node, absent, isDown = true) {
  if (isDown) await seesDown(node, 1);
  await api(node, 'emit', { all: true, event: 'lost' });
  await waitFor(() => node.log.includes(`messages for ${absent.name} were discarded`), `the end of the hold at ${node.name}`);
}

/** A member that is up but has no link is held again and again. Waits until `node` has discarded its queue once more. */
async function outlastNextHold(node, absent) {
  const dropped = () => node.metric(`link_dropped_total{peer="${absent.name}"}`);
  const before = await waitFor(dropped, `the first discard in the metrics of ${node.name}`);
  await api(node, 'emit', { all: true, event: 'lost' });
  await waitFor(async () => await dropped() > before, `the end of the next hold at ${node.name}`);
}

async function revoke(node, body) {
  assert.equal((await api(node, 'revoke', body)).status, 200);
}

async function assertToldOfGap(client) {
  await waitFor(() => argumentsOf(client, 'gossamer:gap').length > 0, 'the notice of the gap');
  assert.deepEqual([client.ends, client.events[0]], [[], ['gossamer:gap', {}]]);
}

/** A returning node gets the ban's disconnect from its source, and the list of bans from any peer. Either may be first. */
function assertEndedByBan(client) {
  assert.match(client.ends.join(), /^(io server disconnect|transport close)$/);
}

/** By default, a client that has missed events gets a new session, although it does not listen for the notice. */
export const gapReconnects = inScene(async (stage, network) => {
  const [a, b] = await start(stage, ['a', 'b'], { cluster_hold_time: 500, connection_state_recovery: true });
  const client = await stage.connect(b, { sub: 'ada' });
  await heard(a, [client]);
  network.cut(b, [a]);
  await outlastHold(a, b);
  network.heal();

  await waitFor(() => client.ends.length > 0, 'the end of the session');
  assert.deepEqual(client.ends, ['transport close']);
  assert.equal(await comeBack(b, client), false);
});

/** Connects a client for each kind of removal. Returns them, and the batch that removes them. A bar could overtake its leave. */
async function connectTargets(stage, node, prefix) {
  const removals = [{ op: 'leave', rooms: ['team'], bar: false }, { op: 'disconnect' }, { op: 'disconnect', reconnect: true }];
  const clients = await Promise.all(removals.map((_, i) => stage.connect(node, { sub: `${prefix}${i}`, rooms: ['team'] })));
  return { clients, batch: { commands: removals.map((removal, i) => ({ ...removal, to: [`user:${prefix}${i}`] })) } };
}

/** Node a issues removals before and after the end of its hold for c. That node is down, or else lacks only its link to a. */
export const removalsBeyondHold = ({ isDown }) => inScene(async (stage, network) => {
  const nodes = await startOnTwoHosts(stage, short_hold);
  const [a, b, c] = nodes;
  const stays = await stage.connect(c, { sub: 'stays', rooms: ['team'] });
  const [early, late] = await Promise.all(['early', 'late'].map((prefix) => connectTargets(stage, c, prefix)));
  await waitFor(async () => (await api(a, 'count', { to: ['team'] })).count === 7, 'the members of the room at a');
  network.cut(c, isDown ? [a, b] : [a], { tcpOnly: !isDown });
  assert.equal((await api(a, 'batch', early.batch)).status, 200);
  await outlastHold(a, c, isDown);
  assert.equal((await api(a, 'batch', late.batch)).status, 200);
  if (!isDown) await outlastNextHold(a, c);
  network.heal();

  await stage.formed();
  await assertToldOfGap(stays);
  await waitFor(async () => {
    await api(a, 'emit', { to: ['team'], event: 'secret' });
    return argumentsOf(stays, 'secret').length > 0;
  }, 'an event after the healing');
  const members = (await api(c, 'sockets', { to: ['team'] })).sockets.map(({ user }) => user);
  assert.deepEqual(members.sort(), ['stays']);
  for (const { clients } of [early, late]) {
    const [removed, ...ended] = clients;
    await waitFor(() => argumentsOf(removed, 'gossamer:left').length > 0 && ended.every((one) => !one.connected), 'the removals');
    assert.deepEqual(clients.map((one) => one.ends), [[], ['io server disconnect'], ['transport close']]);
    assert.deepEqual(clients.flatMap((one) => argumentsOf(one, 'secret')), []);
  }
});

/** Node c is cut off beyond the hold, and a restarts meanwhile: first without a removal, and then after one. */
export const sourceOfRemovalsRestarts = inScene(async (stage, network) => {
  const options = { ...short_hold, connection_state_recovery: true };
  const nodes = await startOnTwoHosts(stage, options);
  const [, b, c] = nodes;
  const [witness, reader, absentee] = await Promise.all([b, c, c].map((node, i) => stage.connect(node, { sub: `user${i}` })));
  const restartDuringCut = async (route, body) => {
    network.cut(c, [nodes[0], b]);
    await outlastHold(nodes[0], c);
    assert.equal((await api(nodes[0], route, body)).status, 200);
    await nodes[0].stop();
    nodes[0] = await launch(stage, 'a', ['b'], { ...options, ...sharedHost });
    await waitFor(async () => (await nodes[0].readiness()).status === 200, 'the readiness of a');
    network.heal();
    await stage.formed();
  };
  await api(b, 'join', { to: ['user:user1', 'user:user2'], rooms: ['vault'] });
  await restartDuringCut('emit', { all: true, event: 'lost' });
  await waitFor(() => argumentsOf(reader, 'gossamer:gap').length > 0, 'the notice of the gap');
  await heard(b, [witness, reader, absentee]);
  await goAway(c, absentee);
  assert.deepEqual(reader.ends, []);

  await restartDuringCut('leave', { to: ['vault'], rooms: ['vault'] });
  await c.says('a leave or disconnect of a has not reached this node');
  await waitFor(() => reader.ends.length > 0, 'the end of the session');
  assert.deepEqual([reader.ends, witness.ends], [['transport close'], []]);
  for (const client of [reader, absentee]) assert.equal(await comeBack(c, client), false);
  assert.equal((await api(b, 'count', { to: ['vault'] })).count, 0);
  assert.equal(c.log.match(/has not reached this node/g).length, 1);
});

/** With `cluster_all_sides_serve`, node c serves before it reaches its seeds, of which b never exists. */
export const removalsBeforeSeeds = inScene(async (stage, network) => {
  const impatient = { cluster_join_time: 100, cluster_all_sides_serve: true };
  const [a] = await start(stage, ['a'], { cluster_on_gap: 'notify' });
  const [banned, stays] = await Promise.all(['banned', 'stays'].map((sub) => stage.connect(a, { sub })));
  network.cut({ host: hosts.c }, [a]);
  const c = await launch(stage, 'c', ['a', 'b'], impatient);
  await waitFor(async () => (await c.readiness()).status === 200, 'the readiness of c');
  const seeds = ['a', 'b'].map((name) => ({ name: `${hosts[name]}:7946` }));
  const removals = { leave: { all: true, rooms: ['team'] }, revoke: { user: 'absent' }, disconnect: { to: ['user:banned'] } };
  for (const [route, body] of Object.entries(removals)) await callWithout(seeds, c, route, body);
  for (const [route, body] of Object.entries({ count: { all: true }, join: { all: true, rooms: ['team'] } }))
    assert.equal((await api(c, route, body)).complete, true, route);

  network.heal();
  await stage.formed();
  await waitFor(() => banned.ends.length > 0, 'the disconnect');
  assert.deepEqual([banned.ends, stays.ends], [['io server disconnect'], []]);
  for (const [route, body] of Object.entries(removals)) assert.equal((await api(c, route, body)).complete, true, route);

  network.cut({ host: hosts.d }, [a, c]);
  const d = await launch(stage, 'd', ['b'], { ...impatient, ...short_hold });
  await waitFor(async () => (await d.readiness()).status === 200, 'the readiness of d');
  await waitFor(async () => (await api(d, 'leave', removals.leave)).complete, 'a complete answer after the hold time');
});

/** Node c is cut off beyond the hold, and the source of a bar crashes meanwhile. So c learns of it only from the list of b. */
export const barredInPartition = inScene(async (stage, network) => {
  const [a, b, c] = await startOnTwoHosts(stage, short_hold);
  const [stays, barred] = await Promise.all(['stays', 'barred'].map((sub) =>
    stage.connect(c, { sub, rooms: ['team', 'vault'] })));
  network.cut(c, [a, b]);
  await outlastHold(a, c);
  const { status, text } = await api(a, 'leave', { to: ['user:barred'], rooms: ['vault'], until: now() + 3600 });
  assert.equal(status, 200, text);
  await waitFor(async () => await b.metric('revoked_rooms') === 1, 'the bar at b');
  await a.stop('SIGKILL');
  network.heal();

  await waitFor(async () => (await api(c, 'count', { to: ['vault'] })).count === 1, 'the removal at c');
  await stage.formed();
  assert.deepEqual((await stage.admission(c, barred.auth)).rooms, ['team', 'user:barred']);
  assert.deepEqual(await roomsOf(c, stays), ['team', 'user:stays', 'vault']);
});

/** Node c is cut off beyond the hold, and both sides get calls meanwhile. */
export const revokedInPartition = inScene(async (stage, network) => {
  const nodes = await startOnTwoHosts(stage, short_hold);
  const [a, b, c] = nodes;
  const [stays, onC, onB] = await Promise.all([[c, 'stays'], [c, 'by a'], [b, 'by c']].map(([node, sub]) =>
    stage.connect(node, { sub })));
  await revoke(a, { user: 'pardoned' });
  network.cut(c, [a, b]);
  await Promise.all([outlastHold(a, c), seesDown(b, 1), seesDown(c, 2)]);

  await revoke(a, { user: 'by a' });
  await revoke(c, { user: 'by c' });
  await revoke(a, { user: 'pardoned', until: 0 });
  await revoke(a, { user: 'lifted later' });
  await revoke(c, { user: 'lifted later', until: 0 });
  await revoke(a, { user: 'revoked later', until: 0 });
  await revoke(c, { user: 'revoked later' });
  assert.equal(await stage.attempt(c, stays.auth), true, 'a node in a tie still admits users');
  network.heal();

  await waitFor(() => !onC.connected && !onB.connected, 'the end of the revoked sockets');
  assertEndedByBan(onC);
  await stage.formed();
  for (const node of nodes) {
    const attempt = async (sub) => stage.attempt(node, { token: await sign({ sub }) });
    for (const sub of ['by a', 'by c', 'revoked later'])
      assert.equal(await attempt(sub), 'token_revoked', `${sub} at ${node.name}`);
    for (const sub of ['pardoned', 'lifted later']) assert.equal(await attempt(sub), true, `${sub} at ${node.name}`);
  }
  await assertToldOfGap(stays);
});

/** Lets the clients' lanes run before the service lane. Without the right to restore a priority, the kernel picks the order. */
async function resumeServiceLaneLast(node) {
  if (spawnSync('chrt', ['--idle', '0', 'chrt', '--other', '0', 'true']).status !== 0) return node.signal('SIGCONT');
  const read = (name) => fs.readFileSync(`/proc/${node.pid}/${name}`, 'utf8');
  const threads = fs.readdirSync(`/proc/${node.pid}/task`);
  const service = threads.find((thread) => read(`task/${thread}/comm`).includes('svc'));
  const runTime = () => parseInt(read(`task/${service}/schedstat`));
  const pausedAt = runTime();
  execFileSync('taskset', ['-apc', /Cpus_allowed_list:\s*(\d+)/.exec(read('status'))[1], String(node.pid)]);
  execFileSync('chrt', ['--idle', '-p', '0', service]);
  node.signal('SIGCONT');
  await waitFor(() => runTime() > pausedAt, 'a turn of the service lane');
  execFileSync('chrt', ['--other', '-p', '0', service]);
}

/** Node c is paused beyond the hold. When it goes on, connections and tokens of a user who was revoked meanwhile wait for it. */
export const revokedInPause = inScene(async (stage) => {
  const [a, b, c] = await startOnTwoHosts(stage, short_hold);
  const [stays, banned] = await Promise.all(['stays', 'banned'].map((sub) => stage.connect(c, { sub })));
  const token = gate();
  const open = () => stage.open(c, (send) => token.then(send), { reconnection: true, reconnectionDelay: 10 });
  const waiting = [open(), open()];
  await waitFor(() => waiting.every((one) => one.io.engine.readyState === 'open'), 'the transports');
  await pause(c);
  await Promise.all([outlastHold(a, c), seesDown(b, 1)]);
  waiting.push(open(), open());
  let admitted = 0;
  for (const one of waiting) one.on('connect', () => admitted++);
  await revoke(a, { user: 'banned' });
  token.open(banned.auth);
  assert.equal(await stage.attempt(b, banned.auth), 'token_revoked');
  await resumeServiceLaneLast(c);

  await waitFor(() => !banned.connected && waiting.every((one) => one.refusal?.message === 'token_revoked'), 'the refusals');
  assertEndedByBan(banned);
  await assertToldOfGap(stays);
  assert.equal(await stage.attempt(c, stays.auth), true);
  assert.equal(admitted, 0, 'the node has admitted the user before it had the list');
});
