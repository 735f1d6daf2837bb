// Neither a client's packets nor an exception in the package's code for that client can harm the other clients.
import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { waitFor } from '../../lib/wait.mjs';
import { fileAt, polling } from '../cluster/lib.mjs';
import { atGate, keyAt, newKey, sharing } from './lib.mjs';

/** Makes the next call of a method of the package throw, and returns the message. A place reads `FILE CLASS.METHOD`. */
async function plantFault(worker, place) {
  const [file, className, method] = place.split(/[ .]/);
  const message = `planted ${newKey()}`;
  await worker.run((_, path, className, method, message) => {
    const { prototype } = process.mainModule.require(path)[className];
    const original = prototype[method];
    prototype[method] = () => {
      prototype[method] = original;
      throw new TypeError(message);
    };
  }, fileAt(`../../../gateway/npm_package/lib/${file}.cjs`), className, method, message);
  return message;
}

/** Where a fault is planted, and the options of the client that meets it on its way from the front to the holder. */
const clientFaults = [
  ['front', 'engine/polling RelayedRequest.start', () => polling],
  ['front', 'engine/upgrades Upgrades.pass'],
  ['front', 'engine/connection Connection.hold'],
  ['front', 'engine/connection Connection.onMessage'],
  ['front', 'adapter/mirror Mirror.setUser'],
  ['front', 'adapter/mirror Mirror.attach'],
  ['front', 'affinity/keys/keys Keys.active'],
  ['front', 'affinity/sockets/socket_route SocketRoute.add'],
  ['front', 'affinity/sockets/session_router SessionRouter.pause'],
  ['front', 'affinity/requests/tunnels Tunnels.open', (game) => ({ query: { game } })],
  ['front', 'engine/upgrades Upgrades.passForHolder', (game) => ({ query: { game } })],
  ['holder', 'affinity/requests/entrance Entrance.repeatHandshake'],
  ['holder', 'server/child Child.expectSession'],
  ['holder', 'engine/connection Connection.announce'],
  ['holder', 'server/child Child.onUpgrade'],
  ['holder', 'affinity/sockets/socket_route SocketRoute.work'],
  ['holder', 'affinity/sockets/socket_route SocketRoute.awaitInput'],
];

const countsOf = (worker) => worker.run(({ io }) => [io.engine.clientsCount, io.sockets.sockets.size].join());
const warned = ({ app }, message) => app.process.waitFor(
  () => new RegExp(`(the session \\S+|a request) from 127.0.0.1 is closed .*${message}`).test(app.process.output), 'the warning');

describe('the other clients stay', () => {
  const shared = sharing({ count: 2 });

  /** Runs a case beside one other client of each worker. In the end, the workers must have only these clients. */
  const withBystanders = (body) => shared(async (arena, front, holder) => {
    const bystanders = [await arena.connect(front), await arena.connect(holder)];
    await body(arena, front, holder);
    for (const bystander of bystanders) {
      await waitFor(async () => await countsOf(bystander.worker) === '1,1', 'the end of the closed client');
      assert.equal(await bystander.ask('worker'), bystander.worker.pid);
    }
  });

  for (const [side, place, optionsOf] of clientFaults) {
    it(`if ${place} throws at the ${side}`, withBystanders(async (arena, front, holder) => {
      const key = await keyAt(holder);
      const message = await plantFault({ front, holder }[side], place);
      const { socket } = arena.open(front, { timeout: false, ...optionsOf?.(key) });
      socket.emit('join', key);
      await warned(front, message);
      await waitFor(() => socket.io.engine.readyState === 'closed', 'the end of the connection');
    }));
  }

  it('if the holder throws before it accepts a request', withBystanders(async (arena, front, holder) => {
    const key = await keyAt(holder);
    const message = await plantFault(holder, 'affinity/keys/keys Keys.own');
    assert.equal((await arena.request(front, `/?game=${key}`, { method: 'DELETE' })).status, 503);
    await warned(holder, message);
  }));

  it('if the key of a response makes the package throw', withBystanders(async (arena, front) => {
    const message = await plantFault(front, 'affinity/keys/keys Keys.onTaken');
    await assert.rejects(arena.request(front, `/new?code=${newKey()}`), { code: 'ECONNRESET' });
    await warned(front, message);
  }));

  it('if many clients meet one fault, whose warnings are then only counted', withBystanders(async (arena, front) => {
    const [message, count] = [`planted ${newKey()}`, 50];
    const closedCount = await front.run(async (_, path, message, count) => {
      const { onFault } = process.mainModule.require(path);
      let destroyedCount = 0;
      const client = { remoteAddress: '127.0.0.1', destroy: () => destroyedCount++ };
      for (let i = 0; i < count; i++) onFault(client, new TypeError(message));
      await new Promise(setImmediate);
      return destroyedCount;
    }, fileAt('../../../gateway/npm_package/lib/base/faults.cjs'), message, count);
    await front.app.process.says(`${count - 1} further warnings about errors in gossamer`);
    assert.deepEqual([closedCount, front.app.process.output.split(message).length - 1], [count, 1]);
  }));

  it('if the end of a session makes the package throw', withBystanders(async (arena, front) => {
    const { socket } = await arena.connect(front);
    const message = await plantFault(front, 'affinity/sockets/socket_route SocketRoute.onSessionClose');
    socket.io.engine.close();
    await warned(front, message);
  }));

  it('if a second CONNECT has the key of another worker', withBystanders(async (arena, front, holder) => {
    const [ownKey, otherKey] = [await keyAt(front), await keyAt(holder)];
    // The second CONNECT has no data. Its rule runs while the first CONNECT is in the middleware.
    await front.run(({ io, attach, gate }, ownKey, otherKey) => {
      attach(io, { affinity: { connect: (_, { game }) => game ?? (gate(otherKey) && otherKey) } });
      io.use((_, proceed) => gate(ownKey).opened.then(() => proceed()));
    }, ownKey, otherKey);
    const outputLength = front.app.process.output.length;
    const client = arena.open(front, { ...polling, auth: { game: ownKey } });
    await atGate(front, ownKey);
    client.socket.io.engine.write('0');
    await atGate(front, otherKey);
    await arena.openGate(ownKey);
    await waitFor(() => holder.run(({ io }) => io.sockets.sockets.size === 2), 'the second socket beside the bystander');
    client.socket.io.engine.close();
    assert.deepEqual(await arena.holdersOf(otherKey), [holder.pid]);
    assert.doesNotMatch(front.app.process.output.slice(outputLength), /error in gossamer/);
  }));
});
