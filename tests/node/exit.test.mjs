// A script ends when it would end without gossamer, and its child ends with it.
import assert from 'node:assert/strict';
import { it } from 'node:test';
import { until } from '../clients/lib/server.mjs';
import { isAlive } from '../lib/launcher.mjs';
import { ask, assertHeldByChild, connected } from './harness.mjs';
import { isControl, makeProject, preload, runNode, urlOf } from './project.mjs';

const run = (t, source) => runNode(t, makeProject(), [...preload, '-e', `
  const server = http.createServer();
  const io = require('socket.io')(server);
  ${source}`]);

/** Starts a script, connects a client, and lets the script run `action`. */
async function act(t, action, options) {
  const app = run(t, `
    let isClosed = false;
    server.on('close', () => { isClosed = true; });
    io.on('connection', (socket) => socket.on('is closed', (ack) => ack(isClosed)).on('act', () => { ${action} }));
    server.listen(0, '127.0.0.1', () => console.log('listening http://127.0.0.1:' + server.address().port));`);
  const socket = await connected(t, await urlOf(app), options);
  const child = await assertHeldByChild(app, socket);
  socket.emit('act');
  return { app, socket, child };
}

async function assertExit(app, child, expected = { code: 0, signal: null }) {
  assert.deepEqual(await app.waitFor(() => app.exit, 'the exit'), expected, app.tail());
  if (child) await until(() => !isAlive(child), 'the end of the child');
}

it('a script exits after io.close()', async (t) => {
  const { app, socket, child } = await act(t, 'io.close(() => console.log("closed"));');
  await assertExit(app, child);
  assert.match(app.output, /^closed$/m);
  await until(() => !socket.connected, 'the disconnect');
});

for (const [kind, options] of [['an upgraded client', {}], ['a WebSocket', { transports: ['websocket'] }]]) {
  for (const action of ['server.close()', 'server.unref()']) {
    it(`after ${action}, a script serves ${kind} until it leaves, and exits`, async (t) => {
      const { app, socket, child } = await act(t, `server.on('close', () => console.log('closed')); ${action};`, options);
      for (let turn = 0; turn < 10; turn++) assert.equal(await ask(socket, 'is closed'), false);
      socket.close();
      await assertExit(app, child);
      assert.equal(/^closed$/m.test(app.output), action === 'server.close()');
    });
  }
}

for (const [what, source, children] of [
  ['never listens', '', 0],
  ['listens with unref()', 'server.listen(0, "127.0.0.1").unref();', 1],
  ['closes while its child starts', 'server.listen(0, "127.0.0.1", () => io.close());', 1],
]) {
  it(`a script exits if it ${what}`, async (t) => {
    const app = run(t, `
      const { spawn } = child_process.ChildProcess.prototype;
      child_process.ChildProcess.prototype.spawn = function (options) {
        spawn.call(this, options);
        console.log('child ' + this.pid);
      };
      io.emit('unheard');
      ${source}`);
    await assertExit(app);
    const pids = app.output.match(/(?<=^child )\d+/gm) ?? [];
    assert.equal(pids.length, isControl ? 0 : children);
    await until(() => !pids.some(isAlive), 'the end of the child');
  });
}

const abruptEnds = {
  'closeAllConnections()': 'io.close(); server.closeAllConnections();',
  "the destruction of the poll's connection": 'poll.req.socket.destroy(); io.close();',
  'process.exit()': 'process.exit();',
};
for (const [name, source] of Object.entries(abruptEnds)) {
  it(`a waiting poll gets the event before ${name}`, async (t) => {
    const app = run(t, `
      let poll;
      server.prependListener('request', ({ method }, response) => { if (method === 'GET') poll = response; });
      io.on('connection', (socket) => socket.on('act', function end() {
        if (poll.writableEnded) return setImmediate(end);
        io.emit('bye');
        ${source}
      }));
      server.listen(0, '127.0.0.1', () => console.log('listening http://127.0.0.1:' + server.address().port));`);
    const socket = await connected(t, await urlOf(app), { transports: ['polling'] });
    socket.emit('act');
    await assertExit(app);
    await until(() => !socket.connected, 'the disconnect');
    assert.deepEqual(socket.heard, [['bye']]);
  });
}

it('the last events before process.exit() arrive', async (t) => {
  const { app, socket, child } = await act(t, 'socket.emit("direct"); io.emit("large", "x".repeat(500000)); process.exit(3);');
  await assertExit(app, child, { code: 3, signal: null });
  await until(() => !socket.connected, 'the disconnect');
  // Engine.IO writes the first event at once, but it keeps the second one for a tick that never comes.
  const expected = [['direct', undefined], ...isControl ? [] : [['large', 500_000]]];
  assert.deepEqual(socket.heard.map(([name, text]) => [name, text?.length]), expected);
});

for (const signal of ['SIGTERM', 'SIGKILL']) {
  it(`${signal} ends the script, its child and its connections`, async (t) => {
    const { app, socket, child } = await act(t, `process.kill(process.pid, '${signal}');`);
    await assertExit(app, child, { code: null, signal });
    await until(() => !socket.connected, 'the disconnect');
  });
}
