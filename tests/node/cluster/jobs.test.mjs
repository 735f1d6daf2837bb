// A script that has only the variables of the cluster emits to the workers.
import assert from 'node:assert/strict';
import fs from 'node:fs';
import { describe, it } from 'node:test';
import { waitFor } from '../../lib/wait.mjs';
import { childrenOf } from '../project.mjs';
import { socketIoPackage } from '../variant.cjs';
import { Deployment, clusterVariables, concurrently, create, serverCount } from './deployment.mjs';
import { assertNoGaps, each, fileAt, preload, range, staged, websocket } from './lib.mjs';

/** Returns the command for code that has `io` and `gossamer`. It runs in this folder. */
const commandOf = (code, options = {}) => [process.execPath, ...preload, '-e',
  `const io = new (require('${socketIoPackage}').Server)(${JSON.stringify(options)});
    const gossamer = require('../../../gateway/npm_package').attach(io); ${code}`];

/** Returns the process when it has ended. */
async function runJob(stage, env, code, options) {
  const job = stage.spawn(commandOf(code, options), { cwd: fileAt('.'), env: { ...stage.env, ...env } });
  await job.waitFor(() => job.exit, 'the exit');
  return job;
}

describe('jobs', concurrently, () => {
  it('the events of a short script arrive once and in order, however it ends', staged(async (stage) => {
    const host = await clusterVariables();
    const app = await stage.app({ workers: 2 }, host);
    const clients = await app.spread({ ...websocket, rooms: ['feed'] });
    const env = { ...await clusterVariables(host), GOSSAMER_CLUSTER_MEMBERS_MIN: '9' };
    for (const ending of ['', 'process.exit()', 'gossamer.delivered().then(() => process.exit())', 'throw 1']) {
      const job = await runJob(stage, env, `process.on('uncaughtException', () => process.exit());
        for (let i = 0; i < 1000; i++) io.to('feed').emit('after ${ending}', i); ${ending}`);
      // A busy machine can block a lane.
      assert.deepEqual([job.exit.code, job.output.replace(/.* blocked .*\n/g, '')], [0, '']);
      await each(clients, (client) => client.gets(`after ${ending}`, range(1000)));
    }
    await assertNoGaps(app.workers);
  }));

  // The changes of 2,000 rooms do not fit on the board.
  for (const roomCount of [1, 2000]) {
    it(`a script respects ${roomCount} joins and leaves of a lone worker that is blocked ever since`, staged(async (stage) => {
      const host = await clusterVariables();
      const app = await stage.app({}, host);
      const clients = await each(range(2), () => app.client({ ...websocket, rooms: ['room 0'] }));
      const rounds = range(3);
      const commands = rounds.map((round) =>
        commandOf(`for (const room of [0, 1, 2, 3]) io.to('room ' + room).emit('news', ['script', ${round}, room].join())`));
      await app.workers[0].run(({ io }, commands, cwd, roomCount) => commands.forEach(([program, ...args], round) => {
        const rooms = Array.from({ length: roomCount }, (_, i) => (i < roomCount - 1 ? `filler ${i}` : `room ${round + 1}`));
        io.emit('news', `worker,${round}`);
        for (const socket of io.sockets.sockets.values()) for (const room of socket.rooms) socket.leave(room);
        for (const socket of io.sockets.sockets.values()) socket.join(rooms);
        process.getBuiltinModule('node:child_process').execFileSync(program, args, { cwd });
      }), commands, fileAt('.'), roomCount);
      await app.workers[0].run(({ io }) => void io.emit('news', 'end'));
      const expected = rounds.flatMap((round) => [`worker,${round}`, `script,${round},${round + 1}`]);
      await each(clients, (client) => client.gets('news', [...expected, 'end']));
      await assertNoGaps(app.workers);
    }));
  }

  it('a lone worker lists its sockets without its child, and asks a new host at once', staged(async (stage) => {
    const host = await clusterVariables();
    const app = await stage.app({}, host);
    const [worker] = app.workers;
    const client = await app.client(websocket);
    const resume = stage.pause(worker.child());
    assert.deepEqual(await worker.fetchIds([]), [client.id]);
    resume();
    const otherApp = await stage.app({}, await clusterVariables(host));
    const otherClient = await otherApp.client(websocket);
    assert.deepEqual(await worker.fetchIds([]), [client.id, otherClient.id].sort());
  }));

  it('scripts that start together find free ports, although each has a private /tmp', staged(async (stage) => {
    const host = await clusterVariables();
    const client = await (await stage.app({}, host)).client(websocket);
    const env = await clusterVariables(host);
    await each(range(6), () => runJob(stage, { ...env, TMPDIR: fs.mkdtempSync(`${stage.folder}/job`) }, "io.emit('news', 1)"));
    await client.gets('news', Array(6).fill(1));
  }));

  const codesByEnding = {
    '': 3, 'process.exit(0)': 3, 'process.exit(7)': 7, 'gossamer.delivered()': 1, 'gossamer.delivered().catch(() => {})': 0,
  };
  const mistakes = {
    'a seed that does not run': async () => [await clusterVariables(await clusterVariables())],
    'another secret': async (host) => [{ ...await clusterVariables(host), GOSSAMER_CLUSTER_SECRET: 'x'.repeat(40) }],
    'another path': async (host) => [await clusterVariables(host), { path: '/other' }],
    'a bad variable': (host) => [{ ...host, GOSSAMER_CLUSTER_JOIN_TIME: 'soon' }],
    'local broadcasts': (host) => [{ ...host, GOSSAMER_BROADCASTS: 'local' }],
    'no variables': () => [{}],
  };
  for (const [name, makeMistake] of Object.entries(mistakes)) {
    it(`with ${name}, a script says that it has reached nobody, and fails`, staged(async (stage) => {
      const host = await clusterVariables();
      await (await stage.app({}, host)).client(websocket);
      await each(Object.entries(codesByEnding), async ([ending, code]) => {
        const [env, options] = await makeMistake(host);
        const job = await runJob(stage, env, `io.emit('news'); ${ending}`, options);
        assert.match(job.log, ending ? /^socket.io-gossamer: .* reach(ed)? nobody/m : /reach(ed)? nobody|may be lost/);
        assert.equal(job.exit.code, code, `${ending}: ${job.log}`);
      });
    }));
  }

  it('while no worker runs, a script fails only for events of whose loss it has not heard', staged(async (stage) => {
    await each([
      ['', 0], ['io.local.emit("news")', 0], ['io.emit("news"); io.listen(http.createServer())', 0],
      ['io.emit("news"); gossamer.delivered().catch(() => io.emit("news"))', 3],
      ['io.fetchSockets()', 3], ['io.serverSideEmitWithAck("news")', 3], ['io.of("/").adapter.serverCount()', 0],
    ], async ([code, exitCode]) => assert.equal((await runJob(stage, await clusterVariables(), code)).exit.code, exitCode, code));
  }));

  it('delivered() rejects for each task while no worker runs, and resolves once one does', staged(async (stage) => {
    const env = await clusterVariables();
    const { primary: job } = await Deployment.start(stage, { isAlone: true, env });
    await create(job, { site: 'none' });
    const runTasks = () => job.run(({ attach, io }) => Promise.all([1, 2].map(async () => {
      await io.emit('news');
      return attach(io).delivered().then(() => 'delivered', () => 'lost');
    })));
    assert.deepEqual(await runTasks(), ['lost', 'lost']);
    await (await stage.app({}, env)).client(websocket);
    assert.deepEqual(await runTasks(), ['delivered', 'delivered']);
  }));

  // The workers' second server may have other users, and may just be down. Its events must not go to their first server.
  it('a second server of a job does not reach the clients of the first, and says so', staged(async (stage) => {
    const host = await clusterVariables();
    const client = await (await stage.app({}, host)).client(websocket);
    const job = await runJob(stage, await clusterVariables(host), `io.emit('news', 'first');
      const second = new io.constructor();
      second.emit('news', 'second');
      require('../../../gateway/npm_package').attach(second).delivered().catch(() => io.emit('news', 'last'));`);
    assert.match(job.log, /reached nobody.*only one Server for each path/);
    assert.equal(job.exit.code, 0);
    await client.gets('news', ['first', 'last']);
  }));

  it('a job counts towards no minimum, and no request waits for it', staged(async (stage) => {
    // The name shows that a worker is not mistaken for a job.
    const host = { ...await clusterVariables(), GOSSAMER_CLUSTER_MEMBERS_MIN: '2', GOSSAMER_CLUSTER_NAME: 'web@emitter' };
    const deployment = await Deployment.withWorkers(stage, 1, {}, { env: host });
    const [worker] = deployment.workers;
    const isReady = () => worker.run(({ attach, io }) => attach(io).isReady());
    const { primary: job } = await Deployment.start(stage, { isAlone: true, env: await clusterVariables(host) });
    await create(job, { site: 'none' });
    await job.run(({ attach, io }) => setInterval(() => io.emit('tick'), 100) && io.emit('tick') && attach(io).delivered());
    const metrics = () => worker.run(({ attach, io }) => attach(io).metrics());
    await waitFor(async () => /^gossamer_link_open.*-job-.* 1$/m.test(await metrics()), 'the link to the job');
    assert.equal(await isReady(), false);
    const secondWorker = await deployment.forkServing();
    await waitFor(isReady, 'the readiness');
    // A worker answers requests only once it has joined, for which it needs a link to the job.
    await waitFor(() => secondWorker.run(({ attach, io }) => attach(io).isReady()), 'the join of the second worker');
    stage.pause(childrenOf(job.pid)[0]);
    await worker.run(({ io }) => void (io.sockets.adapter.requestsTimeout = 3000));
    assert.deepEqual(await worker.fetchIds(), []);
    assert.equal(await serverCount(worker), 2);
  }));
});
