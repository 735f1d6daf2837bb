// Sessions that move between real nodes, with official clients on all transports.
//
//   node handover.mjs [CASE...] [--clients N] [--repeat N]
//
// MOVING_NODE is moving_node.cpp. A case asserts what clients see, and never how fast.
import assert from 'node:assert/strict';
import { execFile } from 'node:child_process';
import { promisify } from 'node:util';
import { startBalancer } from '../clients/lib/balancer.mjs';
import { startNginx } from '../clients/lib/nginx.mjs';
import { freePorts } from '../clients/lib/ports.mjs';
import { Redis } from '../redis/redis.mjs';
import { Audience, Listener, numbered, speaker } from './lib/audience.mjs';
import { environment, program, until } from '../lib/launcher.mjs';
import { runCases } from '../lib/stage.mjs';

const report = (text) => console.log(`     ${text}`);
/** Streams from every node, and by kept handles. Too much work for one process with thousands of clients. */
const beats = (clients) => (clients <= 300 ? { BEAT_MS: 100, KEEP_HANDLES: 1 } : {});

/** Within this share of the mean. */
function assertEven(counts, share = 0.25) {
  const mean = counts.reduce((sum, one) => sum + one) / counts.length;
  assert.ok(counts.every((one) => Math.abs(one - mean) <= mean * share), `clients by node: ${counts}`);
}

function gossamer(folder, ...args) {
  const options = { env: environment({ GOSSAMER_CLUSTER_CONTROL_DIR: folder }) };
  return promisify(execFile)(program, args, options).then((done) => ({ code: 0, ...done }), (failed) => failed);
}

async function listener(stage, url, options) {
  const one = await Listener.start(url, options);
  stage.after(() => one.socket.disconnect());
  return one;
}

/** Waits for an event of each stream that was sent after this call. */
async function hears(one, ...streams) {
  for (const { name, sent } of streams) await until(() => one.last.get(name) >= sent, `event ${sent} of ${name}`);
  assert.deepEqual(one.faults, []);
}

const cases = {
  /** Behind a balancer without affinity, all clients recover. */
  async round_robin(stage, { clients }) {
    const nodes = await stage.cluster(3, beats(clients));
    const port = await freePorts(1);
    const balancer = await startNginx(port, nodes.map((one) => one.port));
    stage.after(() => balancer.close());
    const audience = await Audience.start(stage, `http://127.0.0.1:${port}`, clients);
    const stream = await speaker(stage, nodes[0]);
    await audience.hears(stream);
    for (const one of audience.listeners) one.socket.io.engine.close();
    await audience.all((one) => one.drops > 0 && one.socket.connected, 'the return');
    await audience.hears(stream);
    const moved = await Promise.all(nodes.map((one) => one.metric('recovery_handovers_total{direction="taken"}')));
    report(`${audience.sum('recoveries')} of ${clients} recovered; the nodes took ${moved.join(', ')} sessions`);
    audience.assertNoFault();
    assert.equal(audience.sum('fresh_starts'), 0);
    assert.ok(moved.every((count) => count > 0));
  },

  /** One client goes round the nodes under dense streams of all kinds, with and without closing its old connection. */
  async tour(stage) {
    const redis = await new Redis(await freePorts(1)).start();
    stage.after(() => redis.stop());
    const nodes = await stage.cluster(3, { BEAT_MS: 10, KEEP_HANDLES: 1, GOSSAMER_REDIS: redis.url });
    const one = await listener(stage, nodes[0].url);
    const { id } = one.socket;
    const emitter = redis.emitter();
    const streams = [
      ...await Promise.all(nodes.flatMap((node) => [speaker(stage, node, 'all', 2), speaker(stage, node, id, 3)])),
      ...['all', id].map((room) => numbered(stage, `redis to ${room}`, 2, (...all) => emitter.to(room).emit('numbered', ...all))),
    ];
    // On a slow machine a backlog would grow until a move takes too long.
    for (const stream of streams) stream.listener = one;
    for (const node of nodes) await until(async () => await node.metric('redis_up') === 1, `Redis on ${node.name}`);
    const rounds = 30;
    for (let round = 1; round <= rounds; round++) {
      await hears(one, ...streams);
      const next = nodes[(round + Math.floor(round / 10)) % nodes.length];
      if (round % 2 === 0) one.socket.io.engine.transport.doClose = () => {}; // the old node is not told
      await one.goAway();
      assert.ok(await one.returnTo(next.url), `round ${round}`);
      assert.deepEqual(await one.where(), {
        node: next.pid,
        visitor: { first_node: nodes[0].pid, visits: round + 1, picture: Buffer.from('picture') },
        data: { first_id: id },
      });
    }
    await hears(one, ...streams, { name: 'handle', sent: one.last.get('handle') + 1 });
  },

  /** What cannot recover begins anew. */
  async refusals(stage) {
    const [a, b, c] = await stage.cluster(3);
    const opaque = await Promise.all([0, 1].map(() => listener(stage, a.url, { auth: { opaque: true } })));
    await opaque[0].goAway();
    assert.equal(await opaque[0].returnTo(a.url), true, 'data of any type stays on its node');
    for (const one of opaque) {
      await one.goAway();
      assert.equal(await one.returnTo(b.url), false, 'data that is not described');
    }
    await until(() => a.log.includes('not_described'), 'the warning');
    assert.equal(a.log.match(/sessions with data<not_described> do not recover on another node/g).length, 1);

    for (const wrong of [{ _pid: 'A'.repeat(20) }, { _lastOffset: 'zz' }]) {
      const one = await listener(stage, a.url);
      await one.goAway();
      Object.assign(one.socket, wrong);
      assert.equal(await one.returnTo(b.url), false, JSON.stringify(wrong));
    }

    const [first, second] = [await listener(stage, a.url), await listener(stage, a.url)];
    const { id } = first.socket;
    await Promise.all([first.goAway(), second.goAway()]);
    Object.assign(second.socket, { _pid: first.socket._pid, _lastOffset: first.socket._lastOffset });
    assert.ok((await Promise.all([first.returnTo(b.url), second.returnTo(c.url)])).includes(true));
    // A claim after the first one has ended takes the session over, as on one node.
    await until(() => [first, second].filter((one) => one.socket.id === id).length === 1, 'one socket with the id');

    const orphan = await listener(stage, a.url);
    await a.stop('SIGKILL');
    await until(() => !orphan.socket.connected, 'the disconnect');
    assert.equal(await orphan.returnTo(b.url), false, 'its node is dead');
  },

  /** A session moves although a third node sends no barrier, and gets that node's later events. */
  async silent_member(stage) {
    const [a, b, c] = await stage.cluster(3);
    const one = await listener(stage, a.url);
    await one.goAway();
    c.signal('SIGSTOP');
    assert.equal(await one.returnTo(b.url), true);
    c.signal('SIGCONT');
    await hears(one, await speaker(stage, c));
  },

  /** A client whose session is on a silent node starts anew, and the log says why. */
  async silent_source(stage) {
    const [a, b] = await stage.cluster(2);
    const one = await listener(stage, a.url);
    await one.goAway();
    a.signal('SIGSTOP');
    assert.equal(await one.returnTo(b.url), false);
    a.signal('SIGCONT');
    // With stretched timeouts, gossip may declare the node down before the search ends.
    await until(() => /recovery: a node has not answered a search|member n0 .* is down/.test(b.log), 'the warning');
  },

  /** The sessions of clients that are away survive two stops, also in a namespace that the next node does not have yet. */
  async away(stage) {
    const [a, b] = await stage.cluster(2);
    const absent = [await listener(stage, a.url), await listener(stage, `${a.url}/team-1`)];
    const say = async (node, numbers) => {
      for (const nsp of ['', '/team-1']) {
        const { socket } = await Listener.start(node.url + nsp);
        for (const number of numbers) await socket.emitWithAck('say', 'all', 'news', number);
        socket.disconnect();
      }
    };
    await say(a, [0]);
    for (const one of absent) {
      await hears(one, { name: 'news', sent: 0 });
      await one.goAway();
    }
    await say(a, [1, 2]);
    await a.stop();
    await say(b, [3, 4]);
    const c = await stage.node();
    await stage.formed();
    await b.stop();
    await say(c, [5]);
    for (const one of absent) {
      assert.ok(await one.returnTo(c.url));
      await hears(one, { name: 'news', sent: 5 });
    }
  },

  /** Two rolls of `gossamer cluster`. Each client moves once in each, and names and ports stay usable. */
  async roll(stage, { clients }) {
    const stream = await speaker(stage, await stage.node());
    const fleet = await stage.fleet([`--drain-time=${Math.max(2000, 3 * clients)}`], beats(clients));
    const audience = await Audience.start(stage, fleet.url, clients);
    for (let round = 1; round <= 2; round++) {
      await audience.hears(stream);
      await fleet.roll();
      await audience.hears(stream);
      const counts = await fleet.metrics('sockets');
      const drops = audience.sum('drops') / clients / round;
      report(`${audience.sum('recoveries')} recoveries, ${drops.toFixed(2)} disconnects each, ${counts.join(' / ')} clients`);
      audience.assertNoFault();
      assert.equal(audience.sum('fresh_starts'), 0);
      assert.ok(drops >= 1 && drops <= 1.2);
      // On a busy machine, the scheduler decides much of which node accepts a few clients.
      if (clients >= 1000) assertEven(counts);
      assert.ok(counts.every((count) => count > 0), `clients by node: ${counts}`);
    }
    const folder = `${fleet.folder}/gossamer-${process.getuid()}`;
    await until(async () => (await gossamer(folder, 'members', '--node', 'node2')).code === 0, 'the control socket');
    const late = await stage.node({}, fleet.cluster_port + 1);
    await until(async () => await late.metric('link_open') === 4, 'a node that joins at the old address');
    // A busy machine logs slow handlers, and those lines have these two words.
    const lines = fleet.output.replace(/named|'on_connection_error'/g, '').split('\n');
    assert.deepEqual(lines.filter((line) => /error|name|handed over/.test(line)), []);
  },

  /** Node by node, clients may move twice, but lose nothing either. */
  async roll_in_place(stage, { clients }) {
    const stream = await speaker(stage, await stage.node());
    const fleet = await stage.fleet(['--drain-time=500', '--roll-in-place'], beats(clients));
    const audience = await Audience.start(stage, fleet.url, clients);
    await audience.hears(stream);
    await fleet.roll();
    await audience.hears(stream);
    audience.assertNoFault();
    assert.equal(audience.sum('fresh_starts'), 0);
  },

  /** Only the sessions of the killed node are lost. The clients that it has relayed recover. */
  async kill(stage, { clients }) {
    const stream = await speaker(stage, await stage.node());
    const fleet = await stage.fleet();
    const audience = await Audience.start(stage, fleet.url, clients);
    await audience.hears(stream);
    const homes = await Promise.all(audience.listeners.map(async (one) => (await one.where()).node));
    const [victim] = fleet.pids();
    process.kill(victim, 'SIGKILL');
    await audience.all((one, i) => one.socket.connected && (one.drops > 0 || homes[i] !== victim), 'the return');
    await audience.hears(stream);
    report(`${audience.sum('fresh_starts')} sessions were lost, of ${homes.filter((one) => one === victim).length} on that node; `
      + `${audience.sum('recoveries')} others recovered`);
    audience.assertNoFault();
    assert.deepEqual(audience.listeners.filter((one, i) => (one.fresh_starts > 0) !== (homes[i] === victim)).length, 0);
    assert.ok(audience.sum('recoveries') > 0);
  },

  /** Peers must notice that the process has ended, although its replacement wants its port. */
  async kill_in_roll(stage, { clients }) {
    const stream = await speaker(stage, await stage.node());
    const fleet = await stage.fleet(['--drain-time=2000']);
    const audience = await Audience.start(stage, fleet.url, clients);
    await audience.hears(stream);
    const homes = await Promise.all(audience.listeners.map(async (one) => (await one.where()).node));
    const [victim] = fleet.pids();
    const rolled = fleet.roll();
    await fleet.says('the old nodes drain');
    process.kill(victim, 'SIGKILL');
    await rolled;
    await audience.all((one) => one.socket.connected && one.drops > 0, 'the return');
    await audience.hears(stream);
    audience.assertNoFault();
    assert.equal(audience.listeners.filter((one, i) => one.fresh_starts > 0 && homes[i] !== victim).length, 0);
  },

  /** A visitor of the program's own chat keeps its name and rooms. */
  async chat(stage) {
    stage.program = program;
    const nodes = await stage.cluster(2, { GOSSAMER_CONNECTION_STATE_RECOVERY: 'true' });
    const [ada, bob] = nodes.map(({ url }) => new Listener(url, { transports: ['websocket'], reconnection: false }));
    const seen = [];
    for (const [name, { socket }] of Object.entries({ ada, bob })) {
      stage.after(() => socket.disconnect());
      await socket.emitWithAck('hello', name);
      await socket.emitWithAck('join', name);
    }
    bob.socket.on('message', ({ from, text }) => seen.push(`${from.name}: ${text}`));
    await ada.socket.emitWithAck('join', 'bob');
    for (const node of [nodes[0], nodes[1], nodes[0]]) {
      await ada.goAway();
      assert.equal(await ada.returnTo(node.url), true);
      assert.equal((await ada.socket.emitWithAck('hello', 'ada')).ok, true);
      const people = async () => (await bob.socket.emitWithAck('join', 'bob')).people.map(({ name }) => name).sort().join();
      await until(async () => await people() === 'ada,bob', 'both in the room');
    }
    await ada.socket.emitWithAck('message', 'bob', 'back');
    await until(() => seen.includes('ada: back'), 'the message');
  },

  /** A new node behind round robin gets its share. One that the balancer does not know ends the attempt. */
  async rebalance(stage, { clients }) {
    const known = [await stage.node({ BEAT_MS: 200 }), await stage.node()];
    await stage.formed();
    const balancer = await startBalancer(known);
    stage.after(() => balancer.close());
    const audience = await Audience.start(stage, balancer.http, clients, { reconnectionDelay: 100 });
    const name = `node ${known[0].pid}`;
    const stream = { name, get sent() { return Math.max(...audience.listeners.map((one) => one.last.get(name) ?? 0)) + 1; } };
    await audience.hears(stream);
    const added = await stage.node();
    await stage.formed();
    const rate = Math.min(clients, 500);
    const stuck = await gossamer(stage.folder, 'rebalance', '--rate=10');
    assert.equal(stuck.code, 1, stuck.stdout);
    assert.match(stuck.stderr, /the emptier nodes get none of the closed clients/);
    assert.deepEqual([...stuck.stdout.matchAll(/closed=(\d+)/g)].slice(0, 3).map(([, count]) => Number(count)), [0, 10, 20]);

    known.push(added);
    const done = await gossamer(stage.folder, 'rebalance', `--rate=${rate}`, '--tolerance=20');
    assert.equal(done.code, 0, done.stderr);
    await audience.hears(stream);
    const counts = await Promise.all(known.map((one) => one.metric('sockets')));
    report(`${counts.join(' / ')} clients; ${done.stdout.match(/closed=\d+/g).at(-1)}`);
    assertEven(counts, 0.5); // the last closed clients may return after the command has ended
    audience.assertNoFault();
    assert.equal(audience.sum('fresh_starts'), 0);
  },
};

await runCases(process.env.MOVING_NODE, cases, { clients: 120 });
