// A session id or a recovery pid lets its reader act as the client, so no log may contain one.
import assert from 'node:assert/strict';
import { oldReleases } from '../clients/lib/deps.mjs';
import { event, until } from '../clients/lib/server.mjs';
import { Polling, Wire } from '../clients/lib/wire.mjs';
import { comeBack, goAway, heard, scene, sign } from './lib.mjs';

/** Stops the nodes, and searches their logs. The end of an id names its node and lane, so only the rest is secret. */
async function assertNotLogged(stage, ids) {
  for (const node of stage.nodes) {
    await node.stop();
    await until(() => node.log.includes('stopped clean='), 'the end of the log');
    assert.match(node.log, /fd limit=/, 'the start of the log is missing');
  }
  assert.match(stage.logs(), /debug session closed/);
  assert.deepEqual(stage.logs().split('\n').filter((line) => ids.some((id) => line.includes(id.slice(0, 12)))), []);
}

for (const [where, count] of [['on one node', 1], ['across nodes', 2]]) {
  scene(`polling, upgrades and recovery ${where} log no session id and no pid`, async (stage) => {
    const nodes = await stage.nodesOf(count, { log_level: 'debug', connection_state_recovery: true });
    const [home, other] = [nodes[0], nodes.at(-1)];
    const session = await Polling.open(home.url, '/socket.io/');
    session.url = session.url.replace(home.url, other.url);
    await session.post(`40${JSON.stringify({ token: await sign({ sub: 'ada' }) })}`);
    const ids = [session.open.sid, JSON.parse((await session.packet()).slice(2)).pid];
    const wire = await Wire.open(session.url.replace('http', 'ws').replace('polling', 'websocket'));
    wire.send('2probe');
    assert.equal(await wire.next(), '3probe');
    wire.send('5');
    await until(() => home.log.includes('session upgraded'), 'the upgrade');
    wire.send('no packet');
    await wire.closed();
    assert.equal((await session.get()).status, 400);

    const client = await stage.connect(home, { sub: 'bob' });
    ids.push(client.io.engine.id, client._pid);
    await heard(home, [client]);
    await goAway(home, client);
    assert.equal(await comeBack(other, client), true);
    ids.push(client.io.engine.id, client._pid);
    client.disconnect();
    await assertNotLogged(stage, ids);
  });
}

scene('the socket id of a 2.x client is its session id, and is not logged', async (stage) => {
  const backend = await stage.backend('connect', () => ({ error: { code: 'banned', message: 'no' } }));
  const node = await stage.start({ ...backend.options, hook_headers: 'cookie', log_level: 'debug', allow_eio3: true });
  const extraHeaders = { origin: 'https://other.example', cookie: 'a=1' };
  // Without forceNode, this client takes Node's own WebSocket, and sends no extra headers.
  const options = { forceNew: true, forceNode: true, reconnection: false, transports: ['websocket'], extraHeaders };
  const old = oldReleases[0].io(node.url, options);
  stage.after(() => old.close());
  const [[{ sid }]] = await Promise.all([event(old.io.engine, 'handshake'), event(old, 'error')]);
  await until(() => /cookies are withheld.*access connect_refused/s.test(node.log), 'the lines about the client');
  old.close();
  await assertNotLogged(stage, [sid]);
});
