// Cases of links.mjs for the votes of hosts in backend mode: what `complete` means in a partition, and the operator's way out.
import assert from 'node:assert/strict';
import fs from 'node:fs';
import os from 'node:os';
import path from 'node:path';
import { fileURLToPath } from 'node:url';
import { api, heard, sign, variables } from '../../backend/lib.mjs';
import { Fleet, runToExit } from '../../lib/launcher.mjs';
import { secret } from '../../lib/stage.mjs';
import { slowness, waitFor } from '../../lib/wait.mjs';
import { callWithout, hosts, inScene, isUnready, launch } from './backend_cases.mjs';

const options = {
  cluster_hold_time: 4000 * slowness, cluster_join_time: 500, lanes: 1, hook_timeout: 100, history_rooms: 'team',
};
const packageCommand = fileURLToPath(new URL('../../../gateway/npm_package/cli.cjs', import.meta.url));
const removals = {
  revoke: { user: 'absent' },
  leave: { to: ['user:absent'], rooms: ['team'] },
  disconnect: { to: ['user:absent'] },
  batch: { commands: [{ op: 'leave', to: ['user:absent'], rooms: ['team'], bar: false }] },
};

/** Each host has all of them as seeds, and a folder of its own. */
const launchHost = (stage, name, seeds) =>
  launch(stage, name, seeds, { ...options, cluster_state_dir: path.join(stage.folder, name) });

function command(stage, node, ...args) {
  const { status, stdout, stderr } = runToExit([stage.program, ...args, `--node=${node.name}`, `--dir=${stage.folder}`]);
  return { status, text: stdout + stderr };
}

const membersAt = (stage, node) => JSON.parse(command(stage, node, 'members', '--json').text);

/** Starts the hosts, and gives each its `voter` name once all of them vote. */
async function startVoters(stage, names) {
  const nodes = await Promise.all(names.map((name) => launchHost(stage, name, names)));
  await stage.formed();
  for (const node of nodes) {
    await waitFor(async () => await node.metric('cluster_voter_up') === names.length, `all voters at ${node.name}`);
    node.voter = membersAt(stage, node).self.host;
  }
  return nodes;
}

/** Host c is cut off for longer than the hold, while its clients still reach it. */
export const smallerSide = ({ rejects }) => inScene(async (stage, network) => {
  const [a, b, c] = await startVoters(stage, ['a', 'b', 'c']);
  const [ada, stays] = await Promise.all([stage.connect(c, { sub: 'ada' }), stage.connect(a, { sub: 'stays' })]);
  network.cut(c, [a, b], { rejects });
  await waitFor(async () => await a.metric('link_open') === 1, 'the end of the link to c');
  await callWithout([c], a, 'disconnect', removals.disconnect);

  await waitFor(async () => (await api(a, 'revoke', { user: 'ada' })).complete, 'a complete revocation');
  assert.deepEqual(ada.ends, ['transport close']);
  assert.match((await c.readiness()).body, /no majority of the voting hosts.*gossamer ended/);
  assert.equal(await stage.attempt(c, ada.auth), 'transport close');
  for (const [route, body] of Object.entries({ ...removals, forget: { room: 'team' } }))
    assert.equal((await api(a, route, body)).complete, true, route);
  assert.deepEqual([await a.metric('cluster_majority'), await c.metric('cluster_majority'), stays.ends], [1, 0, []]);

  await callWithout([a, b], c, 'disconnect', removals.disconnect);
  const { status, error } = await api(c, 'forget', { room: 'team' });
  assert.deepEqual([status, error.message], [503, 'this node reaches no majority of the hosts']);
  assert.equal((await api(c, 'emit', { to: ['team'], event: 'news' })).status, 200);
  await c.says('gossamer ended');

  await c.stop('SIGKILL');
  const restarted = await launchHost(stage, 'c', ['c']);
  await isUnready(restarted, 'gossamer ended');
  await restarted.says('listening');
  assert.equal(await stage.attempt(restarted, ada.auth), 'transport close');

  network.heal();
  await stage.formed();
  assert.equal(await stage.attempt(restarted, ada.auth), 'token_revoked');
  assert.equal(await stage.attempt(restarted, stays.auth), true);
});

/** Both of two hosts serve, but call no removal complete until an operator says that the other has ended. */
export const tie = inScene(async (stage, network) => {
  const [a, b] = await startVoters(stage, ['a', 'b']);
  assert.match(command(stage, a, 'doctor').text, /ok {3}two hosts vote.*third host/);
  assert.match(command(stage, a, 'ended', b.voter, '--yes').text, /not among the missing hosts, which are: none/);
  const clients = await Promise.all([a, b].map((node) => stage.connect(node, { sub: node.name })));
  network.cut(a, [b], { rejects: true });
  await a.says('this side is tied');
  const holdEndsAt = performance.now() + 1.5 * options.cluster_hold_time;
  await waitFor(async () => {
    const isHoldOver = performance.now() > holdEndsAt;
    for (const [route, body] of Object.entries(removals)) await callWithout([b], a, route, body);
    await callWithout([a], b, 'forget', { room: 'team' });
    return isHoldOver;
  }, 'the end of the hold');
  for (const [i, node] of [a, b].entries()) {
    assert.equal((await node.readiness()).status, 200);
    assert.equal((await api(node, 'join', { all: true, rooms: ['team'] }, { 'idempotency-key': node.name })).complete, true);
    assert.deepEqual(await heard(node, [clients[i]]), [[]]);
  }
  assert.deepEqual(membersAt(stage, a).hosts, { voters: [a.voter, b.voter], missing: [b.voter], side: 'tied' });
  assert.match(command(stage, a, 'members').text, /HOST\n[^]*side: tied\n.*gossamer ended/);

  await b.stop('SIGKILL');
  for (const [args, told] of [[[a.voter, '--yes'], /not among the missing/], [[b.voter], /two owners.*--yes/]]) {
    const { status, text } = command(stage, a, 'ended', ...args);
    assert.deepEqual([status, told.test(text)], [1, true], text);
  }
  await callWithout([b], a, 'revoke', removals.revoke);
  assert.equal(command(stage, a, 'ended', b.voter, '--yes').status, 0);
  await waitFor(async () => (await api(a, 'revoke', removals.revoke)).complete, 'a complete revocation');
  assert.deepEqual(membersAt(stage, a).hosts, { voters: [a.voter], missing: [], side: 'majority' });
  await a.says(`declared these hosts ended: ${b.voter}`);
});

/** The first host of three ends its start and rolls while it is unready. The other two never come. */
export const seedsNeverCome = inScene(async (stage) => {
  const folder = path.join(stage.folder, 'state');
  const env = { ...secret, ...variables({ ...options, cluster_profile: 'fast', cluster_state_dir: folder }) };
  const flags = [`--cluster-host=${hosts.a}`, `--cluster-join=${hosts.b},${hosts.c}`, `--control-dir=${stage.folder}`];
  const fleet = stage.own(await Fleet.launch(2, flags, [], env));
  fleet.signal('SIGHUP');
  await fleet.says('all nodes were replaced');
  assert.deepEqual(await fleet.statuses(), [503, 503]);
  const auth = { token: await sign({ sub: 'ada' }) };
  assert.equal(await stage.attempt(fleet, auth), 'transport close');

  const ended = (...names) => runToExit([process.execPath, packageCommand, 'ended', ...names, '--yes', `--dir=${stage.folder}`],
    { GOSSAMER_PROGRAM: stage.program });
  assert.match(ended(hosts.b).stderr, /name the missing hosts/);
  assert.equal(ended(hosts.b, hosts.c).status, 0);
  await fleet.formed();
  assert.equal(await stage.attempt(fleet, auth), true);
  const saved = () => fs.readdirSync(folder, { recursive: true }).filter((file) => path.basename(file) === 'hosts');
  await waitFor(() => saved().length > 0, 'the saved list');
  await fleet.stop();
  assert.deepEqual(saved(), ['hosts']);

  await stage.own(await Fleet.launch(2, flags, [], env)).formed();
});

/** Without `cluster_state_dir`, the list is below STATE_DIRECTORY, in a folder that containers do not share. */
export const listInStateDirectory = inScene(async (stage) => {
  const env = { ...variables({ ...options, cluster_listen: hosts.a, cluster_join: '' }), STATE_DIRECTORY: stage.folder };
  await stage.node(env);
  const file = path.join(stage.folder, `host-${os.hostname()}`, 'hosts');
  await waitFor(() => fs.existsSync(file), 'the saved list');
  assert.match(fs.readFileSync(file, 'utf8'), /^gossamer hosts 1\nself \S+@127\.0\.0\.11\n[^]*\nend\n$/);
});
