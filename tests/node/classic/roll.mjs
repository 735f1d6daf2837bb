// Rolls both hosts of the classic deployment, while emitters in Ruby and Node send. See README.md.
//
//   node roll.mjs [CASE...] [--repeat N] [--jobs N]
import assert from 'node:assert/strict';
import { isDeepStrictEqual } from 'node:util';
import { io as connect } from 'socket.io-client';
import { files, startShipped } from '../../clients/lib/shipped.mjs';
import { violation } from '../../cluster/lib/checker.mjs';
import { seriesIn, sumIn } from '../../lib/launcher.mjs';
import { runInNamespaces } from '../../cluster/lib/namespaces.mjs';
import { runOnStage, secret } from '../../lib/stage.mjs';
import { patience_ms, waitFor } from '../../lib/wait.mjs';
import { Site, router } from '../cluster/hosts.mjs';
import { NodeStage, each, fileAt, preload, range } from '../cluster/lib.mjs';
import { startRedis } from '../workers/stage.mjs';

const clientCount = Number(process.env.CLIENTS ?? 40);
assert.ok(Number.isInteger(clientCount) && clientCount > 0, 'CLIENTS must be a whole number above 0');

/** How the primary ends in each case. */
const cases = {
  closing: { code: 0, signal: null },
  forwarding: { code: 0, signal: null },
  unhandled: { code: null, signal: 'SIGTERM' },
};
const memberships = [[], ['red'], ['green'], ['red', 'green'], ['green', 'blue']];
const targets = [[], ['red'], ['red', 'green'], ['blue'], ['empty', 'green', 'blue']];
const redisUrl = `redis://${router}:6379`;
const clusterEnv = { ...secret, GOSSAMER_CLUSTER_LISTEN: '0.0.0.0:7946', GOSSAMER_CLUSTER_JOIN: '10.7.0.1,10.7.0.2' };
const nodeLine = (script, ...args) => [process.execPath, ...preload, fileAt(`../classic/${script}`), ...args];

/** The text of an answer with the status 200, or else an empty string. */
const read = (url) => fetch(url, { headers: { connection: 'close' }, signal: AbortSignal.timeout(patience_ms) })
  .then(async (answer) => (answer.ok ? answer.text() : '')).catch(() => '');

async function startApplication(host, shutdown) {
  host.primary = host.spawn(nodeLine('app.cjs'),
    { ...clusterEnv, GOSSAMER_REDIS: redisUrl, GOSSAMER_HOST_OPS_LISTEN: '0.0.0.0:9400', SHUTDOWN: shutdown });
  await host.primary.waitFor(() => read(`http://${host.address}:9400/readyz`), 'the readiness');
}

/** Waits until one scrape of each host shows exactly its two workers, and the scrapes together count all sockets. */
async function assertScrapes(hosts, socketCount) {
  const showsWorkers = (text) => seriesIn(text, 'worker_ready').length === 2 && ['worker="0"', 'worker="1"'].every((label) =>
    sumIn(text, 'worker_ready', label) === 1 && sumIn(text, 'redis_up', label) === 1 && sumIn(text, 'link_open', label) === 3);
  let texts;
  await waitFor(async () => {
    texts = await each(hosts, ({ address }) => read(`http://${address}:9400/metrics`));
    return texts.every(showsWorkers) && sumIn(texts.join(''), 'sockets') === socketCount;
  }, () => `the scrapes:\n${texts.join('').match(/^gossamer_(worker_ready|redis_up|link_open|sockets)\b.*/gm)?.join('\n')}`);
  assert.equal(sumIn(texts.join(''), 'gaps_total'), 0, 'a worker has had a gap');
}

/** `startShipped` puts three ports of loopback into the file. The first two become the hosts again, and the third is removed. */
const startNginx = (hosts) => startShipped(files.roundRobin, range(3).map((i) => ({ port: i + 1 })), {
  changes: [
    ...hosts.map(({ address }, i) => [`server 127.0.0.1:${i + 1} `, `server ${address}:3000 `]),
    ['server 127.0.0.1:3 ', '# '],
  ],
});

/** A client joins its rooms only once, so only recovery can keep them. */
async function addClient(stage, url, index) {
  const socket = connect(url);
  stage.after(() => socket.close());
  const client = { index, socket, rooms: memberships[index % memberships.length], events: { ruby: [], job: [] }, history: [] };
  const note = (text) => client.history.push(`${text} after ruby ${client.events.ruby.at(-1)?.number}`);
  socket.onAny((name, number, bytes) => client.events[name].push({ number, hex: bytes && bytes.toString('hex') }));
  socket.on('connect', () => note(socket.recovered ? 'recovered' : 'new session'));
  socket.on('disconnect', note);
  const firstWorker = await socket.timeout(patience_ms).emitWithAck('join', client.rooms);
  return Object.assign(client, { firstWorker, firstId: socket.id });
}

/** They come in batches, because on a busy machine one process cannot finish hundreds of upgrades within `upgradeTimeout`. */
async function addClients(stage, url) {
  const clients = [];
  while (clients.length < clientCount || new Set(clients.map(({ firstWorker }) => firstWorker)).size < 4) {
    assert.ok(clients.length < clientCount + 100, 'a worker gets no client');
    clients.push(...await each(range(20), (i) => addClient(stage, url, clients.length + i)));
  }
  return clients;
}

/** Runs one job to its end, and adds its events to `sent`. Returns its output. */
async function runJob(host, sent) {
  const events = range(15)
    .map((i) => ({ number: sent.length + i, rooms: targets[i % targets.length], hex: i % 3 ? null : '00ff' }));
  sent.push(...events);
  const job = host.spawn(nodeLine('job.cjs', JSON.stringify(events)), clusterEnv);
  assert.deepEqual(await job.waitFor(() => job.exit, 'the end of a job'), { code: 0, signal: null });
  return job.output.replace(/.* blocked .*\n/g, ''); // A busy machine can block a lane.
}

const expectedBy = (client, events) => events
  .filter(({ rooms }) => rooms.length === 0 || rooms.some((room) => client.rooms.includes(room)))
  .map(({ number, hex }) => ({ number, hex }));

/** One line for a lost session, and one for the first wrong event of each emitter. */
function faultsOf(client, sent) {
  const faults = client.socket.id === client.firstId ? [] : ['has lost its session'];
  for (const [name, actual] of Object.entries(client.events)) {
    const expected = expectedBy(client, sent[name]);
    const position = range(expected.length + 1).find((i) => !isDeepStrictEqual(actual[i], expected[i]));
    if (position === undefined) continue;
    const excerpt = (events) => events.slice(Math.max(0, position - 2), position + 4)
      .map(({ number, hex }) => (hex ? `${number}:${hex}` : number));
    faults.push(`has ${actual.length} of ${expected.length} from ${name}, with [${excerpt(actual)}] for [${excerpt(expected)}]`);
  }
  return faults.map((fault) => `client ${client.index} ${fault}: ${client.history.join('; ')}`);
}

async function assertDelivered(clients, sent) {
  const hasLastEvents = (client) => Object.entries(client.events)
    .every(([name, events]) => events.at(-1)?.number === expectedBy(client, sent[name]).at(-1).number);
  // If an event never comes, the comparison below names it.
  await waitFor(() => clients.every((client) => client.socket.id !== client.firstId || hasLastEvents(client)), 'the last events')
    .catch(() => {});
  // The acks follow any repeated event that is still on its way.
  const rooms = await each(clients, ({ socket }) => socket.timeout(patience_ms).emitWithAck('rooms'));
  const faults = clients.flatMap((client) => faultsOf(client, sent));
  if (faults.length > 0) assert.fail(violation(`${faults.length} faults\n${faults.slice(0, 10).join('\n')}`));
  assert.deepEqual(rooms.map((names) => new Set(names)), clients.map((client) => new Set([client.firstId, ...client.rooms])));
  assert.ok(clients.every(({ socket }) => socket.recovered), 'a client has never moved');
}

async function rollBothHosts(stage, shutdown) {
  const hosts = await new Site(stage).addHosts(3);
  for (const host of hosts) host.setHostname();
  const jobHost = hosts.pop();
  await startRedis(stage, router);
  await each(hosts, (host) => startApplication(host, shutdown));
  await assertScrapes(hosts, 0);
  const nginx = await startNginx(hosts);
  stage.after(() => nginx.close());
  stage.after(() => stage.failed && console.log(`nginx: ${nginx.log().slice(-3000)}`));
  assert.equal(await read(nginx.http), 'the site');
  const clients = await addClients(stage, nginx.http);
  await assertScrapes(hosts, clients.length);

  const sent = { ruby: [], job: [] };
  const ruby = stage.spawn(['ruby', fileAt('../classic/emitter.rb'), redisUrl, JSON.stringify(targets)],
    { name: 'ruby', onLine: (line) => line.startsWith('{') && sent.ruby.push(JSON.parse(line)) });
  const allHearRuby = () => {
    const count = sent.ruby.length;
    const hears = ({ socket, events }) => socket.connected && events.ruby.at(-1)?.number > count + 20;
    return ruby.waitFor(() => clients.every(hears), 'new events at all clients');
  };
  await allHearRuby();
  assert.equal(await runJob(jobHost, sent.job), '', 'the job before the roll warns');

  let isRolling = true;
  // A job may warn about a worker that stops meanwhile, but its events must arrive nevertheless.
  async function runJobs() {
    while (isRolling) process.stderr.write(await runJob(jobHost, sent.job));
  }
  // As in a real deploy, the second host does not wait for the clients of the first.
  async function roll() {
    for (const host of hosts) {
      assert.deepEqual(await host.primary.end('SIGTERM'), cases[shutdown]);
      await startApplication(host, shutdown);
    }
    await allHearRuby();
  }
  const outcomes = await Promise.allSettled([runJobs(), roll().finally(() => { isRolling = false; })]);
  for (const { reason } of outcomes) assert.ifError(reason);

  assert.equal(await runJob(jobHost, sent.job), '', 'the job after the roll warns');
  await ruby.stop();
  await assertDelivered(clients, sent);
  await assertScrapes(hosts, clients.length);
  const moves = clients.flatMap(({ history }) => history).filter((line) => line.startsWith('recovered'));
  return `${clients.length} clients, ${moves.length} recoveries, ${sent.ruby.length} Ruby events, ${sent.job.length} of jobs`;
}

if (process.getuid() !== 0) {
  console.log('the classic deployment needs root, for its hosts and for nginx');
  process.exit(77);
}
await runInNamespaces(cases, (name) => runOnStage(name, new NodeStage(), (stage) => rollBothHosts(stage, name)));
