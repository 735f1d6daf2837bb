// Takes the six steps of docs/migrating-from-node.md with real servers, and prints what it saw at each.
import { Emitter } from '@socket.io/redis-emitter';
import assert from 'node:assert/strict';
import { spawnSync } from 'node:child_process';
import fs from 'node:fs';
import http from 'node:http';
import os from 'node:os';
import path from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { releases } from '../clients/lib/deps.mjs';
import { startNginx } from '../clients/lib/nginx.mjs';
import { ask, startNodes } from '../clients/lib/nodes.mjs';
import { freePorts } from '../clients/lib/ports.mjs';
import { event, patience_ms, startProgram, within } from '../clients/lib/server.mjs';
import { Redis, until } from './redis.mjs';

const step = (number, text) => console.log(`step ${number}: ${text}`);
const redis = await new Redis(await freePorts(1)).start();

// -- 1 ---------------------------------------------------------------------------------------------------------------
{
  const folder = fs.mkdtempSync(path.join(os.tmpdir(), 'gossamer-compat-'));
  const files = ['package.json', 'options.json'].map((name) => path.join(folder, name));
  fs.copyFileSync(new URL('package.json', import.meta.url), files[0]);
  fs.writeFileSync(files[1], JSON.stringify({ pingInterval: 10_000, cors: { origin: '*' } }));
  const { status, stdout } = spawnSync(process.env.GOSSAMER_PROGRAM, ['compat-check', ...files], { encoding: 'utf8' });
  assert.equal(status, 0, stdout);
  assert.match(stdout, /^same +@socket\.io\/redis-adapter/m);
  step(1, `compat-check\n${stdout.replace(/^/gm, '    ').trimEnd()}`);
  fs.rmSync(folder, { recursive: true });
}

// -- 2 ---------------------------------------------------------------------------------------------------------------
const startNode = async () => {
  const port = await freePorts(1);
  const server = await startProgram([process.execPath, new URL('node_server.mjs', import.meta.url).pathname],
    { ADAPTER: '@socket.io/redis-adapter', REDIS_URL: redis.url, PORT: String(port) });
  return Object.assign(server, { port });
};
const node = [await startNode(), await startNode()];
const ours = await startNodes(2, 'matrix', { REDIS_URL: redis.url }, node.length);
await redis.heardBy(4);

/** A client with an address of its own. It connects again by itself. */
class Client {
  constructor(port, i) {
    const agent = new http.Agent({ localAddress: `127.0.0.${i + 10}`, keepAlive: true });
    this.socket = releases[0].io(`http://127.0.0.1:${port}`, { agent, forceNew: true, reconnectionDelay: 100, reconnectionDelayMax: 500 });
    this.heard = [];
    this.connects = 0;
    this.socket.on('n', (from, number) => this.heard.push(`${from} ${number}`));
    this.socket.on('who', (done) => done(i));
    this.ready = new Promise((resolve) => {
      // No deadlines: a reload of nginx may end the connection before an ack, and the next connection asks again.
      this.socket.on('connect', () => this.socket.emit('whoami', ({ instance }) => this.socket.emit('join', 'all', () => {
        this.at = instance;
        ++this.connects;
        resolve(this);
      })));
      this.socket.on('disconnect', () => { this.at = undefined; });
    });
  }
}
const everybody = (ports) => within(patience_ms, Promise.all(ports.map((port, i) => new Client(port, i).ready)), 'all clients');
const leave = (clients) => { for (const one of clients) one.socket.disconnect(); };

{
  const two = await everybody([node[0].port, ours[0].port]);
  for (let i = 0; i < 20; i++) new Emitter(redis.client).to('all').emit('n', 'emitter', i);
  const wanted = Array.from({ length: 20 }, (_, i) => `emitter ${i}`);
  const ends = two.map((one) => event(one.socket, 'end'));
  new Emitter(redis.client).to('all').emit('end');
  await Promise.all(ends);
  for (const one of two) assert.deepEqual(one.heard, wanted);
  step(2, 'an emitter reached a client of Node and one of gossamer: 20 events, each once and in order');
  leave(two);
}

// -- 3 ---------------------------------------------------------------------------------------------------------------
const page = fs.readFileSync(new URL('../../docs/migrating-from-node.md', import.meta.url), 'utf8');
const [, documented] = /```nginx\n(.*?)```/s.exec(page);
const balanced = (change = (text) => text) => (port) => change(documented).replace('listen 80;', `listen 127.0.0.1:${port};`)
  .replace('10.0.0.1:3000', `127.0.0.1:${ours[0].port}`).replace('10.0.0.2:3000', `127.0.0.1:${node[0].port}`)
  .replace('10.0.0.3:3000', `127.0.0.1:${node[1].port}`);
const front = await freePorts(1);
const nginx = await startNginx(front, [], balanced());
const clients = await everybody(Array(40).fill(front));
const at = (instance) => clients.filter((one) => one.at === instance);
assert.ok(at('node').length > at('a').length && at('a').length > 0, `${at('node').length} and ${at('a').length}`);
{
  const get = async (port, query) => (await fetch(`http://127.0.0.1:${port}/socket.io/?EIO=4&transport=polling${query}`)).text();
  const { sid } = JSON.parse((await get(node[0].port, '')).slice(1));
  assert.equal(JSON.parse(await get(ours[0].port, `&sid=${sid}`)).code, 1);
  await until(() => /a session of no member/.test(ours[0].errors()), () => `the line in the log: ${ours[0].errors()}`);
  step(3, `nginx gave ${at('a').length} of 40 clients to gossamer; a session of Node gets code 1 there, and the log says why`);
}

// -- 4 ---------------------------------------------------------------------------------------------------------------
{
  const talkers = [at('node')[0], at('a')[0]];
  const number = [0, 0];
  let is_running = true;
  const talk = async (i) => {
    while (is_running) {
      const one = talkers[i];
      if (one.socket.connected) one.socket.emit('op-emit', { to: ['all'] }, 'n', [i, number[i]++], () => {});
      await sleep(5);
    }
  };
  const talking = [talk(0), talk(1)];
  for (const one of talkers) {
    assert.equal((await ask(one.socket, 'op-fetch', { to: ['all'] })).length, 40);
    const { responses } = await ask(one.socket, 'op-emit-ack', { to: ['all'], timeout: 15_000 }, 'who', []);
    assert.equal(new Set(responses).size, 40);
  }
  const before = clients.map((one) => one.connects);
  const victim = await startNode();
  await redis.heardBy(5);
  process.kill(victim.pid, 'SIGKILL');
  process.kill(ours[1].pid, 'SIGKILL');
  await redis.heardBy(3);
  for (const one of talkers) {
    await until(async () => (await ask(one.socket, 'op-fetch', { to: ['all'] })).length === 40, 'all sockets after the deaths');
  }
  is_running = false;
  await Promise.all(talking);
  await until(() => clients.every((one) => one.heard.length >= number[0] + number[1]), () => `${number}: ${clients.map((one) => one.heard.length)}`);
  for (const one of clients) {
    for (const i of [0, 1]) {
      const heard = one.heard.filter((text) => text.startsWith(`${i} `));
      assert.deepEqual(heard, Array.from({ length: number[i] }, (_, n) => `${i} ${n}`));
    }
  }
  assert.deepEqual(clients.map((one) => one.connects), before);
  step(4, `40 clients got ${number[0]} events from Node and ${number[1]} from gossamer, each once and in order, while a server of each kind was killed; ` +
    'fetchSockets and acks are complete on both');
}

// -- 5 ---------------------------------------------------------------------------------------------------------------
await nginx.reload(balanced((text) => text.replace(/.* gossamer;\n/, '')));
await ours[0].stop();
await until(() => clients.every((one) => one.at === 'node' && one.socket.connected), () => `all at Node: ${clients.map((one) => one.at)}`);
step(5, 'after a reload of nginx and the end of gossamer, all 40 clients are at Node');

// -- 6 ---------------------------------------------------------------------------------------------------------------
{
  const fresh = await startNodes(2, 'matrix', { REDIS_URL: redis.url }, node.length);
  ours[0] = fresh[0];
  await nginx.reload(balanced((text) => text.replace('30%     gossamer;\n', '').replace('node;', 'gossamer;')));
  for (const one of node) await one.stop();
  await until(() => clients.every((one) => one.at === 'a' && one.socket.connected), () => `all at gossamer: ${clients.map((one) => one.at)}`);
  await redis.stop();
  const [other] = await everybody([fresh[1].port]);
  for (const one of clients) one.heard.length = 0;
  await ask(other.socket, 'op-emit', { to: ['all'] }, 'n', ['last', 1]);
  await until(() => clients.every((one) => one.heard.length === 1), 'an event without Redis');
  step(6, 'all 40 clients are at gossamer; its nodes reach them without Redis');
  leave([...clients, other]);
  await nginx.close();
  for (const one of fresh) await one.stop();
}
process.exit(0);
