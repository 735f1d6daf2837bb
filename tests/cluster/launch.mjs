// `gossamer cluster` with real processes and the official client: replacing, killing and stopping nodes while clients come and go.
//
//   node launch.mjs [CASE...] [--nodes N] [--clients N] [--rate N] [--seconds N] [--repeat N]
//
// `--rate` is the number of new connections in a second, `--seconds` the time in which nodes are killed. A case asserts what clients
// see, and never how fast.
import assert from 'node:assert/strict';
import { spawnSync } from 'node:child_process';
import fs from 'node:fs';
import http from 'node:http';
import os from 'node:os';
import path from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { parseArgs } from 'node:util';
import { releases } from '../clients/lib/deps.mjs';
import { freePorts } from '../clients/lib/ports.mjs';
import { Fleet, formed, get, isAlive, nameOf, patience_ms, program, runToExit, until } from '../lib/launcher.mjs';
import { select } from '../lib/select.mjs';
import { startStrangers } from './lib/strangers.mjs';

/** Official clients that return by themselves, as in a browser. */
class Crowd {
  constructor(port) {
    Object.assign(this, { port, clients: [], errors: [], returns: [] });
  }

  async arrive(count, options = {}) {
    for (let i = 0; i < count; i++) {
      const client = releases[0].io(`http://127.0.0.1:${this.port}`, { forceNew: true, ...options });
      this.clients.push(client);
      client.on('connect_error', (error) => this.errors.push(`${error.message} ${error.description?.message ?? ''}`));
      client.io.on('reconnect', () => this.returns.push(Date.now()));
      if (i % 50 === 49) await sleep(20);
    }
    await this.back();
  }

  async back() {
    await until(() => this.clients.every((one) => one.connected),
      () => `${this.clients.filter((one) => !one.connected).length} clients are not connected: ${this.errors.slice(-5)}`);
  }

  leave() {
    for (const one of this.clients) one.disconnect();
  }
}

/** How many returned in each tenth of the time. */
function histogram(times) {
  const [first, last] = [Math.min(...times), Math.max(...times)];
  const counts = Array(10).fill(0);
  for (const one of times) counts[Math.min(9, Math.floor((one - first) / (last - first + 1) * 10))]++;
  return `${times.length} clients returned within ${((last - first) / 1000).toFixed(1)} s, in tenths of it: ${counts.join(' ')}`;
}

/** The nodes answer at different times, so only those that are unready in two rounds were unready at once. */
async function readyCount(fleet) {
  const [first, second] = [await fleet.statuses(), await fleet.statuses()];
  return first.filter((status, i) => status === 200 || second[i] === 200).length;
}

const cases = {
  /** Nodes are replaced one by one. Nobody is refused, all clients return, and all nodes but one are always ready. */
  async roll({ nodes, clients, rate }) {
    const fleet = await Fleet.start(nodes, ['--drain-time=3000', '--roll-in-place']);
    const crowd = new Crowd(fleet.port);
    try {
      await crowd.arrive(clients);
      const before = fleet.pids();
      const stopStrangers = await startStrangers(fleet.port, rate);
      const began = Date.now();
      fleet.signal('SIGHUP');
      let least = nodes;
      while (!fleet.output.includes('all nodes were replaced')) {
        least = Math.min(least, await readyCount(fleet));
        assert.ok(!fleet.output.includes('the roll stops') && Date.now() - began < patience_ms, fleet.output.slice(-5000));
        await sleep(20);
      }
      const took = Date.now() - began;
      const strangers = await stopStrangers();
      await crowd.back();
      assert.deepEqual(strangers.failed, [], 'new connections that were refused');
      assert.ok(strangers.answered > 0);
      assert.ok(least >= nodes - 1, `only ${least} nodes were ready at some time`);
      assert.ok(fleet.pids().every((pid) => !before.includes(pid)));
      assert.ok(crowd.returns.length >= clients / nodes, `${crowd.returns.length} returned`);
      console.log(`     ${(took / 1000).toFixed(1)} s, ${strangers.answered} new connections; ${histogram(crowd.returns)}`);
    } finally {
      crowd.leave();
      await fleet.stop();
    }
  },

  /** Nodes that are killed at random are started again, and their clients return. */
  async killed({ nodes, clients, seconds }) {
    const fleet = await Fleet.start(nodes);
    const crowd = new Crowd(fleet.port);
    try {
      await crowd.arrive(clients);
      const deaths = {};
      let last_death;
      for (const end = Date.now() + 1000 * seconds; Date.now() < end;) {
        const pids = fleet.pids();
        const victim = pids[Math.floor(Math.random() * pids.length)];
        const name = victim && nameOf(victim);
        // The supervisor gives up a node that dies ten times a minute.
        if (name && (deaths[name] ?? 0) < 8) {
          deaths[name] = (deaths[name] ?? 0) + 1;
          process.kill(victim, 'SIGKILL');
          last_death = Date.now();
          await until(() => !isAlive(victim), 'the end of the node');
        }
        await sleep(1000 + 2000 * Math.random());
      }
      await fleet.formed();
      console.log(`     whole at most ${((Date.now() - last_death) / 1000).toFixed(1)} s after the last death`);
      await crowd.back();
    } finally {
      crowd.leave();
      await fleet.stop();
    }
  },

  /** No node outlives a supervisor that was killed. */
  async orphans({ nodes }) {
    const fleet = await Fleet.start(nodes);
    const pids = fleet.pids();
    assert.equal(pids.length, nodes);
    fleet.signal('SIGKILL');
    await until(() => !pids.some(isAlive), 'all nodes have ended');
  },

  /** A node that stands still is killed and started again. */
  async hangs({ nodes }) {
    const fleet = await Fleet.start(nodes, ['--watchdog=5000']);
    try {
      const [victim] = fleet.pids();
      process.kill(victim, 'SIGSTOP');
      await fleet.says('hangs');
      await until(() => fleet.pids().length === nodes && !fleet.pids().includes(victim), 'another process');
      await fleet.formed();
    } finally {
      await fleet.stop();
    }
  },

  /** Default clients, which poll first, on one port of several processes: no errors. */
  async polling({ nodes, clients }) {
    const fleet = await Fleet.start(nodes);
    const crowd = new Crowd(fleet.port);
    try {
      await crowd.arrive(clients);
      await crowd.arrive(Math.ceil(clients / 4), { transports: ['polling'] });
      await until(() => crowd.clients.slice(0, clients).every((one) => one.io.engine.transport.name === 'websocket'), 'upgrades');
      await Promise.all(crowd.clients.map((one, i) => one.timeout(patience_ms).emitWithAck('hello', `client ${i}`)));
      assert.deepEqual([crowd.errors, crowd.returns], [[], []]);
    } finally {
      crowd.leave();
      await fleet.stop();
    }
  },

  /** Two programs of the user's own: the workers of examples/custom_actor answer the clients of its front nodes, also in a roll. */
  async actors({ nodes }) {
    const env = { GOSSAMER_CLUSTER_SECRET: 'the secret of both programs' };
    const ownPorts = await freePorts(nodes);
    const fronts = await Fleet.start(nodes, ['--name=front', `--node-ports=${ownPorts}`], [process.env.CUSTOM_ACTOR_BIN], env);
    const crowd = new Crowd(fronts.port);
    let workers;
    try {
      for (let i = 0; i < nodes; i++) assert.equal((await get(ownPorts + i, '/socket.io/?EIO=4&transport=polling')).status, 200);
      await crowd.arrive(2 * nodes, { transports: ['websocket'] });
      const ask = (client, ...args) => client.timeout(patience_ms).emitWithAck(...args);
      assert.equal((await ask(crowd.clients[0], 'review', 'darn')).error.code, 'actor_unavailable');
      const flags = ['--name=worker', `--cluster-join=127.0.0.1:${fronts.cluster_port}`];
      workers = await Fleet.launch(2, flags, [process.env.CUSTOM_ACTOR_WORKER_BIN], env);
      workers.peers = () => fronts.nodes;
      await workers.formed();

      let isRolling = true;
      const askAll = Promise.all(crowd.clients.map(async (client) => {
        const answers = new Set();
        while (isRolling) {
          const history = await ask(client, 'history');
          answers.add(history.error?.code ?? 'lines').add(JSON.stringify(await ask(client, 'review', 'oh darn')));
          await sleep(5);
        }
        return [...answers];
      }));
      await workers.roll().finally(() => { isRolling = false; });
      assert.deepEqual(new Set((await askAll).flat()), new Set(['lines', '"oh ****"']));

      const heard = crowd.clients.map((client) => {
        const lines = [];
        client.on('said', ({ from, text }) => { if (from === 'bot' && text !== 'hello') lines.push(text); });
        return lines;
      });
      let hasBot = false;
      crowd.clients[0].once('said', () => { hasBot = true; });
      await until(async () => await ask(crowd.clients[0], 'say', 'bot, hello') && hasBot, 'the new bot');
      for (const [i, client] of crowd.clients.entries()) await ask(client, 'say', `bot, repeat ${i}`);
      await until(() => heard.every((lines) => lines.length === crowd.clients.length), () => `answers for all: ${JSON.stringify(heard)}`);
    } finally {
      crowd.leave();
      await workers?.stop();
      await fronts.stop();
    }
  },

  /** examples/matchmaker: players of different nodes find each other, also after the node that paired them was killed. */
  async matchmaker({ nodes }) {
    const fleet = await Fleet.start(nodes, [], [process.env.MATCHMAKER_BIN]);
    const crowd = new Crowd(fleet.port);
    try {
      await crowd.arrive(4 * nodes, { transports: ['websocket'] });
      const names = crowd.clients.map((client, i) => `player ${i}`);
      const starts = [];
      crowd.clients.forEach((client, i) => client.once('start', (room) => { starts[i] = room; }));
      const rooms = await Promise.all(
        crowd.clients.map((client, i) => client.timeout(patience_ms).emitWithAck('play', names[i])));
      await until(() => rooms.every((room, i) => starts[i] === room), 'the start of each game');
      const pairs = new Map();
      for (const [i, room] of rooms.entries()) pairs.set(room, [...(pairs.get(room) ?? []), i]);
      assert.equal(pairs.size, rooms.length / 2, `pairs: ${rooms}`);
      for (const [room, [one, other]] of pairs) {
        let heard;
        crowd.clients[other].once('move', (move) => { heard = move; });
        crowd.clients[one].emit('move', room, 'e2 e4');
        await until(() => heard === 'e2 e4', 'the move');
      }
      // Whichever node has the matchmaker, one of these deaths is its own.
      for (const pid of fleet.pids()) {
        process.kill(pid, 'SIGKILL');
        await until(() => fleet.pids().length === nodes && !isAlive(pid), 'another node in its place');
        await fleet.formed();
      }
      await until(async () => {
        const again = crowd.clients.filter((client) => client.connected).slice(0, 2);
        if (again.length < 2) return false;
        const both = await Promise.all(again.map((client) => client.timeout(5000).emitWithAck('play', 'again').catch(() => null)));
        return typeof both[0] === 'string' && both[0] === both[1];
      }, 'a new matchmaker');
    } finally {
      crowd.leave();
      await fleet.stop();
    }
  },

  /** A roll to a program that is broken leaves the only node as it is, and a later roll replaces it. */
  async only_node() {
    const folder = fs.mkdtempSync(path.join(os.tmpdir(), 'gossamer-launch-'));
    const installed = path.join(folder, 'program');
    const install = (script) => fs.writeFileSync(installed, `#!/bin/sh\n${script}\n`, { mode: 0o755 });
    install('exec "$WORKING_PROGRAM"');
    const fleet = await Fleet.start(1, [], [installed], { WORKING_PROGRAM: program });
    try {
      const before = fleet.pids();
      for (const broken of ['exit 1', 'kill -KILL $$']) {
        const from = fleet.output.length;
        install(broken);
        fleet.signal('SIGHUP');
        await fleet.says('the roll stops', from);
        assert.deepEqual([fleet.pids(), await fleet.statuses()], [before, [200]]);
      }
      install('exec "$WORKING_PROGRAM"');
      await fleet.roll();
      assert.notDeepEqual(fleet.pids(), before);
    } finally {
      await fleet.stop();
      fs.rmSync(folder, { recursive: true });
    }
  },

  /** Hosts start one after the other. So the first one completes its start, unready, although it needs the members of the second. */
  async members_min() {
    const env = { GOSSAMER_CLUSTER_MEMBERS_MIN: 2, GOSSAMER_CLUSTER_SECRET: 'the secret that both hosts of this test share' };
    const fleets = [await Fleet.launch(1, ['--name=first'], [], env)];
    try {
      assert.deepEqual(await fleets[0].statuses(), [503]);
      // The other hosts may be broken, and their turn comes only after this roll.
      fleets[0].signal('SIGHUP');
      await fleets[0].says('all nodes were replaced');
      fleets.push(await Fleet.launch(1, ['--name=second', `--cluster-join=127.0.0.1:${fleets[0].cluster_port}`], [], env));
      await formed(fleets.flatMap((fleet) => fleet.nodes));
    } finally {
      await Promise.all(fleets.map((fleet) => fleet.stop()));
    }
  },

  /** What cannot start says why, and leaves nothing behind. */
  async refusals() {
    const folder = fs.mkdtempSync(path.join(os.tmpdir(), 'gossamer-launch-'));
    const [port, other] = [await freePorts(1), await freePorts(2)];
    const own = [`--port=${port}`, `--cluster-port=${await freePorts(2)}`, `--ops-port=${await freePorts(2)}`];
    const secret = path.join(folder, 'open secret');
    fs.writeFileSync(secret, 'a secret that others can read', { mode: 0o644 });
    const run = (flags, after = [], env = {}) => {
      const ended = runToExit([program, 'cluster', '--host=127.0.0.1', ...own, '--nodes=2', ...flags, '--', ...after],
        { XDG_RUNTIME_DIR: folder, ...env });
      return { code: ended.status, said: ended.stdout + ended.stderr };
    };
    const taken = http.createServer().listen(other, '127.0.0.1');
    await until(() => taken.listening, 'a server');
    const wrong = [
      [1, new RegExp(`cannot listen on 127.0.0.1 port ${other}: Address already in use`), [`--port=${other}`]],
      [1, new RegExp(`127.0.0.1:${other} cannot be used: Address already in use`), [`--cluster-port=${other}`]],
      [1, /others may use it: chmod 600/, [`--secret-file=${secret}`]],
      [1, /secret file .*none: No such file/, [`--secret-file=${folder}/none`]],
      [2, /--nodes/, ['--nodes=0']],
      [2, /--node-s/, ['--node-s=1']],
      [1, /cannot start \/none: No such file or directory[^]*ended before all nodes were ready \(exit code 127\)/, [], ['/none']],
      [1, /ping_interval = 'x': must be /, [], ['--ping-interval=x']],
      [1, /ended before all nodes were ready \(exit code 0\)/, [], ['true']],
      [1, /LISTEN_FDS = '7'/, [], [], { LISTEN_FDS: '7' }],
    ];
    for (const [code, words, flags, after, env] of wrong) {
      const ended = run(flags, after, env);
      assert.equal(ended.code, code, `${flags} ${after}: ${ended.said}`);
      assert.match(ended.said, words);
    }
    taken.close();
    const left = spawnSync('pgrep', ['-f', `port=${port} `], { encoding: 'utf8' }).stdout;
    assert.equal(left, '', 'processes that were left behind');
    fs.rmSync(folder, { recursive: true });
  },
};

const { values, positionals } = parseArgs({
  allowPositionals: true,
  options: {
    nodes: { type: 'string', default: '3' }, clients: { type: 'string', default: '60' }, rate: { type: 'string', default: '50' },
    seconds: { type: 'string', default: '8' }, repeat: { type: 'string', default: '1' },
  },
});
const options = Object.fromEntries(Object.entries(values).map(([name, value]) => [name, Number(value)]));
for (let round = 0; round < options.repeat; round++) {
  for (const name of select(cases, positionals)) {
    const began = Date.now();
    await cases[name](options);
    console.log(`ok   ${name} (${((Date.now() - began) / 1000).toFixed(1)} s)`);
  }
}
process.exit(0);
