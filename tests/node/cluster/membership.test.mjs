// Who gets a room's events while a member is away, a worker hangs, or workers filter by room.
import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { describe, it } from 'node:test';
import { patience_ms, waitFor } from '../../lib/wait.mjs';
import { Deployment, clusterVariables, comeBack, concurrently, equip, goAway, recovery, serve } from './deployment.mjs';
import { barrier, each, range, staged } from './lib.mjs';

/** No metric counts the bytes of links, so this asks the kernel about the TCP connections of the worker's child. */
function bytesReceivedBy(worker) {
  const owner = `pid=${worker.child()},`;
  const listed = execFileSync('ss', ['-tinpOH', 'state', 'established'],
    { encoding: 'utf8', maxBuffer: Infinity, timeout: patience_ms });
  return listed.split('\n').filter((line) => line.includes(owner))
    .reduce((sum, line) => sum + Number(/bytes_received:(\d+)/.exec(line)?.[1] ?? 0), 0);
}

const roomsOf = ({ worker, id }) => worker.run(({ socketOf }, id) => [...socketOf(id).rooms].slice(1), id);

describe('a client that is away', concurrently, () => {
  /** Runs the command at another worker while a member of the room `user` is away. Returns the client after its return. */
  async function returnAfter(stage, command) {
    const deployment = await Deployment.withWorkers(stage, 2, recovery);
    const [home, other] = deployment.workers;
    const [client] = await deployment.spread([home], { auth: { rooms: ['user', 'team'] } });
    await equip(client, {});
    await goAway(client);
    await other.run(command);
    await other.run(({ io }) => io.fetchSockets().then(() => {}));
    await comeBack(client, other);
    return client;
  }

  it('passes the middleware again after a ban', staged(async (stage) => {
    const client = await returnAfter(stage, ({ io }) => io.in('user').disconnectSockets());
    assert.equal(client.socket.recovered, false);
  }));

  it('passes the middleware again after it has lost a room', staged(async (stage) => {
    const client = await returnAfter(stage, ({ io }) => io.socketsLeave(['other', 'team']));
    assert.equal(client.socket.recovered, false);
  }));

  it('recovers with a room that it has got, also after all sockets have left a room of others', staged(async (stage) => {
    const client = await returnAfter(stage, ({ io }) => {
      io.in('user').socketsJoin('vault');
      io.socketsLeave('other');
    });
    assert.deepEqual([client.socket.recovered, await roomsOf(client)], [true, ['user', 'team', 'vault']]);
  }));
});

describe('a slow worker', concurrently, () => {
  it('sends the snapshot of a handler before the events that follow its join', staged(async (stage) => {
    const deployment = await Deployment.withWorkers(stage, 2);
    const [home, emitter] = deployment.workers;
    const [client] = await deployment.spread([home]);
    await emitter.run(({ io }) => void setInterval(() => io.to('document').emit('text', 'change'), 1).unref());
    await home.run(({ socketOf }, id) => {
      socketOf(id).join('document');
      Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, 50);
      socketOf(id).emit('text', 'snapshot');
    }, client.id);
    await waitFor(() => client.got('text').length > 2, 'the changes');
    assert.deepEqual(client.got('text').slice(0, 2), ['snapshot', 'change']);
  }));

  it('stops no events of other workers if it hangs after a join', staged(async (stage) => {
    const deployment = await Deployment.withWorkers(stage, 2);
    const [home, emitter] = deployment.workers;
    const [client] = await deployment.spread([home]);
    const file = `${stage.folder}/done`;
    await home.run(({ socketOf, block }, id, file, ms) => void setImmediate(() => {
      socketOf(id).join('room');
      block(file, ms);
    }), client.id, file, patience_ms);
    stage.after(() => emitter.run(({ fs }, file) => fs.writeFileSync(file, ''), file));
    await deployment.app.process.says(`until ${file} exists`);
    await emitter.emit('room', 'news', 1);
    await client.gets('news', [1]);
  }));

  for (const part of ['application', 'child']) {
    it(`fails no emit with acks for the rooms of other workers if its ${part} hangs`, staged(async (stage) => {
      const deployment = await Deployment.withWorkers(stage, 3);
      const [home, asker, bystander] = deployment.workers;
      const [client] = await deployment.spread([home], { auth: { rooms: ['room'] } });
      await deployment.spread([bystander]);
      client.socket.on('question', (ack) => ack('answer'));
      const ask = () => asker.run(({ io }) => io.to('room').timeout(3000).emitWithAck('question'));
      assert.deepEqual(await ask(), ['answer']);
      if (part === 'child') stage.pause(bystander.child());
      else await deployment.block(bystander);
      assert.deepEqual(await each(range(3), ask), Array(3).fill(['answer']));
    }));
  }
});

describe('the workers that get a broadcast', concurrently, () => {
  for (const filters of [false, true]) {
    it(filters ? 'are those with receivers, if cluster_filter_by_room is on' : 'are all by default', staged(async (stage) => {
      const env = filters ? { GOSSAMER_CLUSTER_FILTER_BY_ROOM: 'true' } : {};
      const deployment = await Deployment.withWorkers(stage, 3, {}, { env });
      const [sender, ...others] = deployment.workers;
      const members = await deployment.spread([others[0]], { auth: { rooms: ['room'] } });
      const clients = [...members, await deployment.connect(others[1])];
      const texts = range(10).map((i) => String(i).repeat(100_000));
      // An idle worker does not filter. A request makes it follow the rooms of its peers.
      await sender.run(({ io }) => io.to('empty').timeout(10_000).emitWithAck('question'));
      const earlierSizes = others.map(bytesReceivedBy);
      for (const text of texts) await sender.emit('room', 'large', text);
      await barrier([sender], clients);
      assert.deepEqual(clients.map((client) => client.got('large').length), [10, 0]);
      const countOf = (worker, i) => Math.floor((bytesReceivedBy(worker) - earlierSizes[i]) / texts[0].length);
      assert.deepEqual(others.map(countOf), [10, filters ? 0 : 10]);
    }));
  }

  it('exclude a host with another path, and both hosts say so', staged(async (stage) => {
    const seed = await clusterVariables();
    const hosts = [await Deployment.start(stage, { isAlone: true, env: seed }),
      await Deployment.start(stage, { isAlone: true, env: await clusterVariables(seed) })];
    await each(hosts, ({ primary }, index) => serve(primary, { options: { path: `/path${index}` } }));
    for (const { app } of hosts) {
      await app.process.says('has another Socket.IO path, so no events pass');
      assert.doesNotMatch(app.process.log, /are one server/);
    }
  }));
});
