// The applications of the release that use affinity, on several workers, with the npm package of this tree and GOSSAMER_PROGRAM.
//
//   node games.mjs [CASE...] [--repeat N]
import assert from 'node:assert/strict';
import { createRequire } from 'node:module';
import { within } from '../clients/lib/poll.mjs';
import { freePorts } from '../clients/lib/ports.mjs';
import { Process, get, program, runToExit, sumIn } from '../lib/launcher.mjs';
import { runCases, secret } from '../lib/stage.mjs';
import { endless_ms, patience_ms, waitFor } from '../lib/wait.mjs';
import { Application, Project, each, fromRoot, holderOf, linked, outputOf, preload, spawnNode } from './node_project.mjs';
import { metricsOf } from './release.mjs';

const require = createRequire(fromRoot('tests/node/'));
const project = new Project();
project.install(project.pack(fromRoot('gateway/npm_package')));
project.installProgram(program);
const { bin } = project;

const withOptions = (options) => ({ OPTIONS: JSON.stringify(options) });
const clientAt = async (application, worker) => (await application.spread([worker])).at(-1);

async function start(stage, env, count = 2, script = 'games.cjs') {
  const application = await Application.prepare(stage, { GOSSAMER_AFFINITY: './rules.cjs', ...env });
  await application.start(project, [...preload, 'primary.cjs', script, String(count)], count);
  await linked(application.workers);
  return application;
}

/** Gives each worker the game whose key is its pid. */
const beginGames = ({ workers }) => each(workers, async (worker) => assert.equal(await worker.call('begin', worker.pid), true));

/** Each request has its own connection, so the round robin brings one to each worker. */
async function assertRouted({ port, workers }, holder, target, headers) {
  for (let left = workers.length; left > 0; left--) {
    const options = { headers: { connection: 'close', ...headers }, signal: AbortSignal.timeout(patience_ms) };
    assert.equal((await (await fetch(`http://127.0.0.1:${port}${target}`, options)).json()).pid, holder.pid, target);
  }
}

const assertNews = (clients, text) => each(clients, async (client) => {
  await waitFor(() => client.got('news').length > 0, `the news at ${client.user}`);
  assert.deepEqual(client.got('news'), [[text]]);
});

async function requestAndConnectRules(stage) {
  const application = await start(stage, {}, 3);
  await beginGames(application);
  for (const holder of application.workers) {
    const [game, link] = [holder.pid, `link-${holder.pid}`];
    await assertRouted(application, holder, `/?game=${game}`);
    await assertRouted(application, holder, `/?link=${link}`);
    await assertRouted(application, holder, '/', { 'x-game': game });
    for (const handshake of [{ query: { game } }, { auth: { game } }, { auth: { link } }]) {
      assert.equal((await application.client(handshake)).worker, holder, JSON.stringify(handshake));
    }
  }
  assert.equal((await get(application.port, '/?link=unknown')).status, 503);
}

async function eventAndRepeatRules(stage) {
  const application = await start(stage, {}, 3);
  await beginGames(application);
  const [home] = application.workers;
  const client = await application.client({ auth: { home: home.pid } });
  await client.ask('login', 'Ada');
  for (const { pid } of application.workers) assert.deepEqual(await client.ask('play', pid, 0), { pid, count: 1, name: 'Ada' });
  assert.equal(await client.ask('home'), home.pid);
  assert.deepEqual([await home.call('reasons'), client.connects.length], [[[client.id, 'moved']], 1]);
}

async function sentAndResponseRules(stage) {
  const application = await start(stage);
  const client = await application.client();
  client.socket.emit('announce', 'event');
  await client.ask('create', 'ack');
  const { pid } = JSON.parse((await get(application.port, '/create?name=response')).body);
  const responder = application.workers.find((worker) => worker.pid === pid);
  for (const [key, holder] of [['event', client.worker], ['ack', client.worker], ['response', responder]]) {
    await waitFor(() => holder.call('holds', key), `the key ${key}`);
    await assertRouted(application, holder, `/?game=${key}`);
  }
}

const rulesAsText = (env) => async (stage) => {
  const application = await start(stage, { GOSSAMER_AFFINITY: undefined, ...env });
  await beginGames(application);
  for (const holder of application.workers) await assertRouted(application, holder, `/?game=${holder.pid}`);
};

async function claimAndRelease(stage) {
  const { workers } = await start(stage);
  const [first, second] = workers;
  assert.deepEqual([await first.call('begin', 7), await second.call('begin', '7')], [true, false]);
  assert.deepEqual(await each(workers, (worker) => worker.call('keys')), [['7'], []]);
  await first.call('release', 7);
  await waitFor(() => second.call('begin', '7'), 'the free key');
  assert.equal(await holderOf(workers, 7), second);
}

async function keyIsLost(stage) {
  const application = await start(stage);
  const [holder, loser] = application.workers;
  await (await clientAt(application, holder)).ask('claim', 'taken');
  const client = await clientAt(application, loser);
  client.socket.emit('announce', 'taken');
  await client.connected(2);
  assert.deepEqual(await loser.call('losses'), { on: ['taken'], once: ['taken'], off: [] });
  assert.equal(await holderOf(application.workers, 'taken'), holder);
}

async function saveAndRestore(stage) {
  const application = await start(stage, {}, 3);
  const client = await application.client({ query: { game: 'chess' } });
  const holders = [(await client.ask('move', 'chess', 0)).pid];
  async function assertContinues() {
    await client.connected(holders.length + 1);
    const { pid, count } = await client.ask('move', 'chess', holders.length);
    assert.deepEqual([holders.includes(pid), count], [false, holders.length + 1]);
    holders.push(pid);
  }
  assert.deepEqual(await client.worker.call('handOver'), { handedOver: 1, kept: 0 });
  await assertContinues();
  process.kill(client.worker.pid, 'SIGTERM');
  await assertContinues();
}

async function drainWaitsForClients(stage) {
  const client = await (await start(stage, withOptions({ affinity: { drainMs: endless_ms } }))).client({ query: { game: 'go' } });
  const handover = client.worker.call('handOver');
  let attempt = 0;
  await waitFor(async () => await client.ask('claim', attempt++) === 'rejected', 'the start of the drain');
  assert.equal((await client.ask('move', 'go', 0)).count, 1);
  assert.equal(await Promise.race([handover, 'waiting']), 'waiting');
  client.socket.close();
  assert.equal((await handover).handedOver, 0);
}

async function keysAreLimitedByUser(stage) {
  const keysMax = 10;
  const application = await start(stage, withOptions({ affinity: { keysMax } }));
  const [greedyClient, modestClient] = [await application.client(), await application.client()];
  for (let key = 0; key < keysMax; key++) assert.equal(await greedyClient.ask('claim', key), true);
  assert.deepEqual([await greedyClient.ask('claim', 'more'), await modestClient.ask('claim', 'first')], ['rejected', true]);
}

async function commandsFindKeysAndUsers(stage) {
  const application = await start(stage);
  const { env } = application;
  const client = await application.client();
  const [{ name }] = await client.worker.call('members');
  const [keyTrace, userTrace] = await each([['--key', 'go'], ['--user', client.user]], async (args) => {
    const trace = spawnNode(stage, [bin, 'trace', '--json', ...args], { name: 'trace', env }, 'SIGTERM');
    await trace.waitFor(() => trace.output.match(/"kind":"start"/g)?.length >= 2, 'the start');
    return trace;
  });
  await userTrace.says(client.id);
  await client.ask('claim', 'go');
  await keyTrace.says('"change":"taken"');
  const { key, holder } = JSON.parse(outputOf([bin, 'key', 'go', '--json'], env));
  assert.deepEqual([key, holder, outputOf([bin, 'key', 'go'], env)], ['go', name, name]);
  assert.equal(runToExit([bin, 'key', 'unknown'], env).status, 1);
  outputOf([bin, 'emit', 'news', '["from the command"]'], env);
  await assertNews([client], 'from the command');
}

async function hostHasMetrics(stage) {
  const port = await freePorts(1);
  const application = await start(stage, { GOSSAMER_HOST_OPS_LISTEN: `127.0.0.1:${port}` });
  await beginGames(application);
  await each(application.workers, (worker) => waitFor(async () => await worker.call('isReady') === true, 'the readiness'));
  for (const route of ['/healthz', '/readyz']) {
    await waitFor(() => get(port, route).then(({ status }) => status === 200, () => false), route);
  }
  await waitFor(async () => sumIn((await get(port, '/metrics')).body, 'affinity_keys') === 2, 'the keys of both workers');
  const { body } = await get(port, '/metrics');
  for (const [name, type, ...labels] of metricsOf('host')) {
    assert.ok(body.includes(`# TYPE ${name} ${type}\n`), name);
    const sample = body.split('\n').find((candidate) => candidate.startsWith(`${name}{`));
    assert.deepEqual(sample?.match(/\w+(?==")/g).sort(), labels, name);
  }
}

async function jobDelivers(stage) {
  const address = `127.0.0.1:${await freePorts(5)}`;
  const application = await start(stage, { ...secret, GOSSAMER_CLUSTER_LISTEN: address, GOSSAMER_CLUSTER_JOIN: address });
  const clients = await application.spread();
  const job = spawnNode(stage, ['job.mjs'], { name: 'the job', cwd: project.folder, env: application.env });
  assert.equal((await within(patience_ms, job.ended, 'the job')).code, 0, job.output);
  await assertNews(clients, 'from the job');
}

async function groupVariable(stage) {
  const other = await Application.prepare(stage);
  const application = await Application.prepare(stage, { OTHER_WORKER: JSON.stringify(other.env), GOSSAMER_GROUP: other.port });
  await application.start(project, [...preload, 'groups.cjs']);
  const [bystander, receiver] = [await application.client(), await other.client()];
  application.process.signal('SIGUSR2');
  await application.process.says('the job has delivered');
  await assertNews([receiver], 'from the job');
  await bystander.ask('worker');
  assert.deepEqual(bystander.got('news'), []);
}

const redisEmitter = (env) => async (stage) => {
  const port = await freePorts(1);
  const url = `redis://127.0.0.1:${port}`;
  const redis = stage.own(new Process(['redis-server', '--bind', '127.0.0.1', '--port', port, '--dir', stage.folder]));
  await redis.says('Ready to accept');
  const publisher = await require('redis').createClient({ url }).on('error', () => {}).connect();
  stage.after(() => publisher.disconnect().finally(() => redis.end()));
  const application = await start(stage, { GOSSAMER_REDIS: url, ...env });
  await each(application.workers, (worker) => waitFor(async () => sumIn(await worker.call('metrics'), 'redis_up'), 'Redis'));
  const clients = await application.spread();
  const { Emitter } = require('@socket.io/redis-emitter');
  new Emitter(publisher, { key: 'games' }).emit('news', 'from Redis');
  await assertNews(clients, 'from Redis');
};

const startLobby = (stage, env) => start(stage, { GOSSAMER_AFFINITY: undefined, ...env }, 2, 'lobby.cjs');

async function hasFreesKeys(stage) {
  const application = await startLobby(stage);
  const [holder] = application.workers;
  const [keptKeys, freedKeys] = [['live', 'stored-live'], ['ended', 'stored-ended']];
  for (const key of [...keptKeys, ...freedKeys]) {
    assert.equal(await holder.call('begin', key), true);
    await assertRouted(application, holder, `/?game=${key}`);
  }
  await each(freedKeys, (key) => holder.call('forget', key));
  await waitFor(async () => new Set(await holder.call('questions')).size === 4, 'a question about each key');
  await waitFor(async () => !(await holder.call('keys')).some((key) => freedKeys.includes(key)), 'the end of the empty keys');
  assert.deepEqual((await holder.call('keys')).sort(), keptKeys);
}

async function dataFollowsMove(stage) {
  const application = await startLobby(stage);
  const [front, holder] = application.workers;
  assert.equal(await holder.call('begin', 'chess'), true);
  const client = await clientAt(application, front);
  await client.ask('login', 'Ada');
  assert.deepEqual(await client.ask('play', 'chess'), { pid: holder.pid, count: 1 });
  assert.deepEqual(await client.ask('profile'), { name: 'Ada', hasBadge: true });
}

async function warningsHaveCodes(stage) {
  const application = await startLobby(stage, { GOSSAMER_PING_INTERVAL: '20s' });
  const client = await application.client();
  const { worker } = client;
  client.socket.emit('name user', { id: 42 });
  await client.ask('play', ['two', 'names']);
  const codes = ['setting_ignored', 'invalid_user', 'rule_failed'];
  const { on, once, off } = await waitFor(async () => {
    const warnings = await worker.call('warnings');
    return codes.every((code) => warnings.on.some((warning) => warning.code === code)) && warnings;
  }, `the warnings ${codes}`);
  assert.deepEqual([once, off], [on.slice(0, 1), []]);
  for (const { isError, message } of on) assert.deepEqual([isError, application.process.log.includes(message)], [true, false]);
  assert.equal(await worker.call('codeOfFailure', 'claim', {}), 'invalid_argument');
  assert.equal(await worker.call('codeOfFailure', 'delivered'), 'not_a_job');
}

async function loadSurvivesCrash(stage) {
  const application = await start(stage, { GOSSAMER_AFFINITY: undefined, NOTES: stage.folder }, 3, 'notes.cjs');
  const client = await application.client({ query: { note: 7 } });
  assert.equal(await client.ask('append', 'one'), 'one');
  assert.deepEqual(await client.worker.call('keys'), [7]);
  process.kill(client.worker.pid, 'SIGKILL');
  await client.connected(2);
  assert.equal(await client.ask('append', ', two'), 'one, two');
}

await runCases(program, {
  request_and_connect: requestAndConnectRules,
  event_and_repeat: eventAndRepeatRules,
  sent_and_response: sentAndResponseRules,
  query_in_variable: rulesAsText({ GOSSAMER_AFFINITY: 'query:game' }),
  query_in_option: rulesAsText({ GOSSAMER_AFFINITY: 'query:overridden', ...withOptions({ affinity: 'query:game' }) }),
  module_in_option: rulesAsText(withOptions({ affinity: './rules.cjs' })),
  claim_and_release: claimAndRelease,
  key_lost: keyIsLost,
  save_and_restore: saveAndRestore,
  drain: drainWaitsForClients,
  keys_max: keysAreLimitedByUser,
  has: hasFreesKeys,
  load_and_number_keys: loadSurvivesCrash,
  keep_data: dataFollowsMove,
  warnings: warningsHaveCodes,
  commands: commandsFindKeysAndUsers,
  host_metrics: hostHasMetrics,
  job: jobDelivers,
  group: groupVariable,
  redis_key_in_variable: redisEmitter({ GOSSAMER_REDIS_KEY: 'games' }),
  redis_key_in_option: redisEmitter({ GOSSAMER_REDIS_KEY: 'overridden', ...withOptions({ redisKey: 'games' }) }),
}, {});
