// A parent or a child dies, hangs, or cannot start.
import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { within } from '../../clients/lib/poll.mjs';
import { freePorts } from '../../clients/lib/ports.mjs';
import { get } from '../../lib/launcher.mjs';
import { patience_ms, waitFor } from '../../lib/wait.mjs';
import { Deployment, comeBack, equip, recovery, united } from './deployment.mjs';
import { assertBroadcasts, assertNoGaps, causeGap, each, ended, linked, range, staged, websocket } from './lib.mjs';

const restart = { cause: 'restart', node: '', affectsClients: false };

async function assertThrows(app, ...patterns) {
  assert.equal((await within(patience_ms, app.process.ended, 'the end of the application')).code, 1);
  for (const pattern of patterns) assert.match(app.process.log, pattern);
}

// The first case waits for 30 s, and meanwhile the others run one after another.
describe('faults', { concurrency: 2 }, () => {
  it('a silent child is replaced, and an idle one is not', staged(async (stage) => {
    const idle = await stage.app();
    const idleChild = idle.workers[0].child();
    const app = await stage.app();
    const client = await app.client();
    const child = client.worker.child();
    stage.pause(child);
    await app.process.says('it has not answered for 30 s');
    await ended([child]);
    await assertBroadcasts(app.workers, [await client.connected(2)]);
    assert.deepEqual(await client.worker.gaps(), [restart]);
    assert.equal(idle.workers[0].child(), idleChild);
  }));

  for (const [name, settings] of [['process', {}], ['primary', { workers: 2 }]]) {
    it(`no child outlives a killed ${name}`, staged(async (stage) => {
      const app = await stage.app(settings);
      const clients = await app.audience();
      const children = app.workers.map((worker) => worker.child());
      app.process.signal('SIGKILL');
      await ended(children);
      await waitFor(() => clients.every(({ socket }) => socket.disconnected), 'the disconnects');
      assert.ok(clients.every(({ socket }) => socket.active), 'the clients must try to reconnect');
    }));
  }

  it('a killed child drops only its own clients, and its successor joins', staged(async (stage) => {
    const app = await stage.app({ workers: 2 });
    const [worker] = app.workers;
    const [victim, bystander] = await app.spread();
    await worker.run(({ socketOf, notes }, id) => {
      socketOf(id).on('disconnect', (reason) => notes.push(reason));
    }, victim.id);
    process.kill(worker.child(), 'SIGKILL');
    assert.deepEqual(await worker.takeNotes(1), ['transport error']);
    await linked(app.workers);
    await assertBroadcasts(app.workers, [await victim.connected(2), bystander, ...await app.spread()]);
    assert.equal(app.workers[0], worker);
    assert.deepEqual(await worker.gaps(), [restart]);
    assert.deepEqual(bystander.disconnects, []);
  }));

  it('the third crash in a minute throws', staged(async (stage) => {
    const app = await stage.app();
    const client = await app.client();
    for (const count of [2, 3]) {
      process.kill(client.worker.child(), 'SIGKILL');
      assert.equal((await get(app.port, '/worker')).body, String(app.process.pid));
      await client.connected(count);
    }
    assert.deepEqual(await client.worker.gaps(), [restart, restart]);
    process.kill(client.worker.child(), 'SIGKILL');
    await assertThrows(app, /has crashed 3 times in a minute \(SIGKILL\)/);
  }));

  it('a failed start names its cause', staged(async (stage) => {
    const listen = { GOSSAMER_CLUSTER_LISTEN: `127.0.0.1:${await freePorts(2)}` };
    for (const [env, ...patterns] of [
      [{ ...listen, GOSSAMER_CLUSTER_SECRET: 'short' }, /cannot start \(exit code/, /secret/i],
      [{ ...listen, GOSSAMER_CLUSTER_SECRET_FILE: `${stage.folder}/absent-file` }, /cannot start \(exit code/, /absent-file/],
      [{ GOSSAMER_CLUSTER_HOLD_TIME: 'soon' }, /cannot start \(exit code/, /cluster_hold_time.*soon/i],
      [{ GOSSAMER_BROADCASTS: 'all' }, /GOSSAMER_BROADCASTS = 'all': must be cluster or local/],
      [{ GOSSAMER_PROGRAM: `${stage.folder}/absent-program` }, /cannot use the program \S+absent-program/],
    ]) await assertThrows(await stage.launchApp({}, env), ...patterns);
  }));

  it('a pause of a node loses nothing, and an overflow is a gap that its application hears', staged(async (stage) => {
    const app = await stage.app({ workers: 2 }, { GOSSAMER_CLUSTER_LINK_QUEUE_BYTES_MAX: 256 << 10 });
    const [sender, receiver] = app.workers;
    const clients = await app.spread(websocket);
    const [{ name }] = await sender.members();

    let resume = stage.pause(receiver.child());
    await sender.emit([], 'held', 'early');
    await waitFor(async () => (await sender.members())[1].state !== 'up', 'a suspicion');
    await sender.emit([], 'held', 'late');
    resume();
    await each(clients, (client) => client.gets('held', ['early', 'late']));
    await linked(app.workers);
    await assertNoGaps(app.workers);

    resume = stage.pause(receiver.child());
    for (const number of range(40)) await sender.emit([], 'flood', number, 'x'.repeat(100_000));
    await app.process.says('were discarded (overflow)');
    await clients[0].gets('flood', range(40));
    resume();
    const gap = await waitFor(async () => (await receiver.gaps())[0], 'a gap');
    assert.deepEqual(gap, { cause: 'overflow', node: name, affectsClients: true });
    await linked(app.workers);
    await assertBroadcasts(app.workers, clients);
    await assertNoGaps([sender]);
  }));
});

describe('a gap', () => {
  async function withClient(stage, prepare = () => {}) {
    const deployment = await Deployment.withWorkers(stage, 2, recovery);
    const [home, sender] = deployment.workers;
    await home.run(prepare);
    const [client] = await deployment.spread([home]);
    await equip(client, {});
    return { home, sender, client };
  }
  const unheard = {
    'has never listened': undefined,
    'listens no more': ({ attach, io }) => void attach(io).on('gap', () => {}).removeAllListeners('gap'),
  };

  for (const [state, prepare] of Object.entries(unheard)) {
    it(`makes the clients reconnect without recovery if the application ${state}`, staged(async (stage) => {
      const { home, sender, client } = await withClient(stage, prepare);
      await causeGap(sender);
      await waitFor(() => client.disconnects.length > 0, 'the disconnect');
      assert.deepEqual([client.disconnects, client.socket.active], [['transport close'], true]);
      assert.equal(await comeBack(client, home), false);
    }));
  }

  it('is left to a listener, also after the child has restarted', staged(async (stage) => {
    const { home, sender, client } = await withClient(stage,
      ({ attach, io, notes }) => void attach(io).on('gap', ({ cause }) => notes.push(cause)));
    for (const count of [1, 2]) {
      await causeGap(sender);
      assert.deepEqual(await home.takeNotes(1), ['refused']);
      // The second report comes a second after the first, when the client would have been closed.
      await causeGap(sender);
      assert.deepEqual(await home.takeNotes(1), ['refused']);
      assert.equal(await client.ask('worker'), home.pid);
      if (count === 2) break;
      process.kill(home.child(), 'SIGKILL');
      assert.deepEqual(await home.takeNotes(1), ['restart']);
      await comeBack(client, home);
      await united([home, sender]);
    }
    assert.equal(client.disconnects.length, 1);
  }));
});
