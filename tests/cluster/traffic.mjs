// Clients on all nodes of a cluster talk in rooms while something happens to the nodes. Every event names its sender, its number and
// the time when it was sent, and a checker compares what arrived with what should have arrived:
//
//   1. no event twice, and the events of one sender in order;
//   2. nothing from a room that the client had left before the event was sent;
//   3. everything from a room in which the client was from a second before it was sent until a second after the server had taken it,
//      unless one of both nodes ended in that time, the client joined while one was silent, or it left while its lane was held.
//
//   node traffic.mjs [CASE...] [--nodes 3,5] [--clients N] [--rooms N] [--seconds N] [--seed N] [--repeat N]
//                    [--balanced] [--upgrades no|yes]
//
// With --balanced, nginx gives all requests and WebSockets to one node after the other. With --upgrades, all clients begin with polling, and
// stay there or go on to a WebSocket: their requests are forwarded, or their WebSockets relayed.
import assert from 'node:assert/strict';
import { spawnSync } from 'node:child_process';
import { setTimeout as sleep } from 'node:timers/promises';
import { parseArgs } from 'node:util';
import { startNginx } from '../clients/lib/nginx.mjs';
import { answering, ask, barrier, connect, startNodes } from '../clients/lib/nodes.mjs';
import { freePorts } from '../clients/lib/ports.mjs';
import { until, within } from '../clients/lib/server.mjs';
import { violation } from './lib/checker.mjs';
import { select } from '../lib/select.mjs';

const margin = 1000; // ms
const transports = [['polling'], ['polling', 'websocket'], ['websocket']];

/** Who sends a client's events to their room: its handler, a thread of the program's own, or an actor. */
const emit = [
  (socket, room, event, done) => socket.emit('op-emit', { to: [room] }, 'n', [event], done),
  (socket, room, event, done) => socket.emit('thread-emit', room, 'n', event, done),
  (socket, room, event, done) => socket.emit('actor-emit', room, 'n', event, done),
];

/** Numbers that follow from a seed (mulberry32). */
function chanceOf(seed) {
  let state = seed >>> 0;
  const next = () => {
    state = (state + 0x6d2b79f5) >>> 0;
    let t = Math.imul(state ^ (state >>> 15), 1 | state);
    t = (t + Math.imul(t ^ (t >>> 7), 61 | t)) ^ t;
    return ((t ^ (t >>> 14)) >>> 0) / 2 ** 32;
  };
  return { below: (limit) => Math.floor(next() * limit), of: (list) => list[Math.floor(next() * list.length)] };
}

class Crowd {
  constructor(nodes, chance, options) {
    Object.assign(this, { nodes, chance, options, clients: [], sent: [], wrong: [], cuts: [], running: true });
    this.everybody = 'everybody'; // a room that nobody leaves
  }

  /** How many clients have lost their connection. */
  gone() {
    return this.clients.filter((client) => client.until !== undefined).length;
  }

  fail(text) {
    if (this.wrong.length < 20) this.wrong.push(violation(text));
  }

  /** From `from` until the result's `to`, events to and from this node may be lost. With `newRoomsOnly`, only in rooms joined meanwhile. */
  cut(node, from, { newRoomsOnly = false } = {}) {
    const made = { node, from, to: Infinity, newRoomsOnly };
    this.cuts.push(made);
    return made;
  }

  async arrive(count, on = this.nodes.map((_, i) => i)) {
    await Promise.all(Array.from({ length: count }, async (_, i) => {
      const node = on[i % on.length];
      const client = { number: this.clients.length, node, rooms: new Map(), stays: [], last: new Map(), got: new Set(), sent: 0 };
      this.clients.push(client);
      if (this.balancer) {
        client.socket = await connect(this.balancer, '/', { transports: this.options.transports ?? this.chance.of(transports) });
        client.node = (await ask(client.socket, 'whoami')).instance.charCodeAt(0) - 'a'.charCodeAt(0);
      } else {
        client.socket = await connect(this.nodes[node]);
      }
      client.since = performance.now();
      client.socket.on('disconnect', () => { client.until = performance.now(); });
      client.closed = new Promise((resolve) => { client.socket.once('disconnect', resolve); });
      client.socket.on('n', (message) => this.hear(client, message));
    }));
  }

  hear(client, [from, number, room, at]) {
    const before = client.last.get(from) ?? -1;
    if (number <= before) this.fail(`client ${client.number} got event ${number} of ${from} after ${before}`);
    client.last.set(from, number);
    client.got.add(from * 1e6 + number);
    const state = client.rooms.get(room);
    if (!state || at > (state.left ?? Infinity)) this.fail(`client ${client.number} got an event from room ${room}, which it had left`);
  }

  async join(client, room) {
    client.rooms.set(room, {});
    await ask(client.socket, 'join', [room]);
    client.stays.push({ room, from: performance.now(), to: Infinity });
  }

  async leave(client, room) {
    client.stays.findLast((one) => one.room === room).to = performance.now();
    await barrier(client.socket); // on a busy machine, events may travel for longer than the margin
    await ask(client.socket, 'leave', [room]);
    client.rooms.get(room).left = performance.now();
  }

  /** What one client does until the end. */
  async live(client) {
    const { chance } = this;
    try {
      while (this.running && client.socket.connected) {
        await sleep(50 + chance.below(100));
        const inside = [...client.rooms].filter(([, state]) => state.left === undefined).map(([room]) => room);
        const what = chance.below(20);
        const room = `r${chance.below(this.options.rooms)}`;
        if (what === 0 && inside.length > 1) {
          await this.leave(client, chance.of(inside.filter((one) => one !== this.everybody)));
        } else if (what === 1 && !inside.includes(room)) {
          await this.join(client, room);
        } else {
          const to = chance.of(inside);
          const at = performance.now();
          const number = client.sent++;
          const event = { client, number, room: to, at, done: Infinity };
          this.sent.push(event);
          emit[client.number % emit.length](client.socket, to, [client.number, number, to, at], () => { event.done = performance.now(); });
        }
      }
    } catch (error) {
      if (client.until === undefined) this.wrong.push(`client ${client.number}: ${error.message}`);
    }
  }

  async begin(count, on) {
    const first = this.clients.length;
    await this.arrive(count, on);
    const fresh = this.clients.slice(first);
    await Promise.all(fresh.map(async (client) => {
      await this.join(client, `r${this.chance.below(this.options.rooms)}`);
      await this.join(client, this.everybody);
    }));
    this.lives = [...(this.lives ?? []), ...fresh.map((client) => Promise.race([this.live(client), client.closed]))];
  }

  /** When the client said that it leaves. A lane that was held reads that before it has sent what had waited for it. */
  leftAt(client, stay) {
    const { held } = this;
    return held?.node === client.node && stay.to > held.from && stay.to < held.to ? held.from : stay.to;
  }

  mayBeLost(from, to, at, done, stay) {
    return this.cuts.some((cut) => (cut.node === from || cut.node === to) && done > cut.from - margin && at < cut.to + margin &&
      (!cut.newRoomsOnly || stay.from > cut.from));
  }

  async end() {
    this.running = false;
    await within(60_000, Promise.all(this.lives), 'the end of all clients');
    await until(() => this.sent.every(({ client, done }) => done !== Infinity || client.until !== undefined), 'the acks of all events');
    await Promise.all(this.clients.map((client) => Promise.race([barrier(client.socket), client.closed])));
    let expected = 0;
    for (const { client: from, number, room, at, done } of this.sent) {
      for (const client of this.clients) {
        if (client === from) continue;
        // The last events of a connection may be lost with it, but none before one that arrived.
        if ((from.until ?? client.until) !== undefined && number > (client.last.get(from.number) ?? -1)) continue;
        const stay = client.stays.find((one) => one.room === room && one.from + margin < at && this.leftAt(client, one) - margin > done);
        if (!stay || this.mayBeLost(from.node, client.node, at, done, stay)) continue;
        expected++;
        if (!client.got.has(from.number * 1e6 + number)) {
          this.fail(`client ${client.number} on node ${client.node} missed event ${number} of ${from.number} on node ${from.node}`);
        }
      }
    }
    for (const { socket } of this.clients) socket.disconnect();
    assert.deepEqual(this.wrong, []);
    assert.ok(expected > 1000, `only ${expected} events were checked`);
    return expected;
  }
}

const last = (crowd) => crowd.nodes.length - 1;

/** Closes the established connections between nodes, as a firewall that forgets them. False if the kernel cannot do that. */
function resetLinks(ports) {
  const found = spawnSync('ss', ['-K', '-t', 'state', 'established', ports.map((port) => `sport = :${port}`).join(' or ')]);
  return found.status === 0 && found.stdout.toString().split('\n').length > 2;
}

const cases = {
  /** Nothing happens, except that clients join and leave rooms. */
  async order(crowd, seconds) {
    await sleep(seconds * 1000);
  },

  /** Operations on the sockets of all nodes, while they talk. */
  async verbs(crowd, seconds) {
    const { everybody } = crowd;
    const end = performance.now() + seconds * 1000;
    while (performance.now() < end) {
      const { socket } = crowd.chance.of(crowd.clients);
      const found = await ask(socket, 'op-fetch', { to: [everybody] });
      assert.equal(found.length, crowd.clients.length);
      await ask(socket, 'op-join', { to: [everybody] }, ['annex']);
      const moved = await ask(socket, 'op-fetch', { to: ['annex'] });
      assert.equal(moved.length, crowd.clients.length);
      await ask(socket, 'op-leave', { to: ['annex'] }, ['annex']);
      assert.deepEqual(await ask(socket, 'op-fetch', { to: ['annex'] }), []);
    }
  },

  /** A node dies, and comes back at the same address. */
  async kill(crowd, seconds) {
    await sleep(seconds * 500);
    const outage = crowd.cut(last(crowd), performance.now());
    process.kill(crowd.nodes.at(-1).pid, 'SIGKILL');
    await sleep(seconds * 500);
    await until(() => !crowd.nodes.at(-1).alive(), 'the end of the node');
    crowd.nodes[last(crowd)] = await crowd.nodes.at(-1).again();
    await answering(crowd.nodes);
    outage.to = performance.now();
    await crowd.begin(crowd.options.clients / crowd.nodes.length, [last(crowd)]);
    await sleep(2 * margin + seconds * 500);
  },

  /** A node is told to end. */
  async stop(crowd, seconds) {
    await sleep(seconds * 500);
    crowd.cut(last(crowd), performance.now());
    await crowd.nodes.pop().stop();
    await sleep(2 * margin + seconds * 500);
  },

  /** A node stands still for less time than it takes to declare it dead: nothing is lost. */
  async pause(crowd, seconds) {
    const { pid } = crowd.nodes.at(-1);
    await sleep(seconds * 500);
    process.kill(pid, 'SIGSTOP');
    await sleep(700);
    process.kill(pid, 'SIGCONT');
    await sleep(2 * margin + seconds * 500);
  },

  /** A handler holds one lane of a node. What is for its clients waits, and the others get theirs. */
  async held(crowd, seconds) {
    await sleep(seconds * 300);
    const from = performance.now();
    const { socket } = crowd.clients.find((client) => client.node === last(crowd));
    socket.emit('hold', 3000);
    await ask(socket, 'whoami'); // The lane answers when it is free again.
    crowd.held = { node: last(crowd), from, to: performance.now() + margin };
    await sleep(2 * margin + seconds * 300);
  },

  /** A node stands still until the others take it for dead, and returns. The events of that time arrive late. */
  async faint(crowd, seconds) {
    const { pid, nodePort } = crowd.nodes.at(-1);
    await sleep(seconds * 500);
    const outage = crowd.cut(last(crowd), performance.now(), { newRoomsOnly: true });
    process.kill(pid, 'SIGSTOP');
    const down = `:${nodePort} is down`;
    await until(() => crowd.nodes.slice(0, -1).every((node) => node.errors().includes(down)), `"${down}" in all logs`);
    process.kill(pid, 'SIGCONT');
    await answering(crowd.nodes);
    outage.to = performance.now();
    await crowd.begin(crowd.gone());
    await sleep(2 * margin + seconds * 500);
  },

  /** All links break once a second. Nothing is lost, and nothing comes twice. */
  async resets(crowd, seconds) {
    const ports = crowd.nodes.map((node) => node.nodePort);
    if (!resetLinks(ports)) return { skip: 'this kernel does not close the connections of others (ss -K)' };
    for (let i = 0; i < seconds; i++) {
      await sleep(1000);
      resetLinks(ports);
    }
    await answering(crowd.nodes);
    await sleep(2 * margin + seconds * 500);
  },
};

async function startBalancer(nodes) {
  const port = await freePorts(1);
  return { http: `http://127.0.0.1:${port}`, ...await startNginx(port, nodes.map((node) => node.port)) };
}

async function run(name, size, seed, options) {
  const nodes = await startNodes(size);
  const crowd = new Crowd(nodes, chanceOf(seed), options);
  if (options.balanced) crowd.balancer = await startBalancer(nodes);
  try {
    await crowd.begin(options.clients);
    const { skip } = await cases[name](crowd, options.seconds) ?? {};
    if (skip) {
      crowd.running = false;
      return console.log(`ok   ${name} # SKIP ${skip}`);
    }
    const gone = crowd.gone();
    const checked = await crowd.end();
    console.log(`ok   ${name} with ${size} nodes${options.balanced ? ' behind nginx' : ''}, seed ${seed}: ${crowd.sent.length} events, ${checked} deliveries checked, ${gone} clients disconnected`);
  } finally {
    await crowd.balancer?.close();
    await Promise.all(crowd.nodes.map((node) => node.stop()));
  }
}

const { values, positionals } = parseArgs({
  allowPositionals: true,
  options: {
    nodes: { type: 'string', default: '3' },
    clients: { type: 'string', default: '300' },
    rooms: { type: 'string', default: '200' },
    seconds: { type: 'string', default: '10' },
    seed: { type: 'string', default: String(Date.now() % 1e6) },
    repeat: { type: 'string', default: '1' },
    balanced: { type: 'boolean', default: false },
    upgrades: { type: 'string' },
  },
});
const numbers = Object.fromEntries(['clients', 'rooms', 'seconds', 'seed', 'repeat'].map((name) => [name, Number(values[name])]));
numbers.balanced = values.balanced;
if (values.upgrades !== undefined) numbers.transports = values.upgrades === 'yes' ? ['polling', 'websocket'] : ['polling'];
for (let round = 0; round < numbers.repeat; round++) {
  for (const size of values.nodes.split(',').map(Number)) {
    for (const name of select(cases, positionals)) {
      await run(name, size, numbers.seed + round, numbers);
    }
  }
}
process.exit(0);
