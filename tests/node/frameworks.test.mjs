// TypeScript, NestJS and passport, as npm has them.
import assert from 'node:assert/strict';
import fs from 'node:fs';
import { it } from 'node:test';
import { event, until } from '../clients/lib/server.mjs';
import { ask, assertHeldByChild, connected } from './harness.mjs';
import { fromRoot, itOnGossamer, makeProject, preload, runNode, urlOf } from './project.mjs';

const typed = `
  import { Server } from 'socket.io';
  import { Server as Oldest } from 'server46';
  import { attach, type Gap, type Gossamer, type Member } from 'socket.io-gossamer';

  const handle: Gossamer = attach(new Server<{ say(text: string): void }, { said(text: string): void }>());
  attach(new Oldest()).on('gap', (gap) => gap satisfies Gap);
  handle.members() satisfies Promise<Member[]>;
  handle.metrics() satisfies Promise<string>;
  handle.synced() satisfies Promise<void>;
  // @ts-expect-error A namespace is no server.
  attach(new Server().of('/'));
  // @ts-expect-error There is no such event.
  handle.on('gaps', () => {});
  // @ts-expect-error There is no such cause.
  handle.once('gap', (gap) => gap.cause === 'other');`;

async function compile(t, folder, ...flags) {
  const tsc = runNode(t, folder, [fromRoot('tests/node/node_modules/typescript/bin/tsc'), '--target', 'es2022', ...flags]);
  assert.equal((await tsc.waitFor(() => tsc.exit, 'the exit')).code, 0, tsc.output);
}

for (const [module, names] of [['node16', ['app.cts', 'app.mts']], ['commonjs', ['app.ts']]]) {
  itOnGossamer(`the types accept right calls and refuse wrong ones, with the module setting ${module}`, async (t) => {
    const folder = makeProject(Object.fromEntries(names.map((name) => [name, typed])));
    await compile(t, folder, '--strict', '--noEmit', '--skipLibCheck', '--lib', 'es2022', '--types', 'node', '--module', module,
      ...names);
  });
}

it('a NestJS gateway answers, broadcasts, reports exceptions and closes', async (t) => {
  const folder = makeProject({ 'app.cts': fs.readFileSync(fromRoot('tests/node/apps/nest.cts'), 'utf8') });
  await compile(t, folder, '--noCheck', '--module', 'nodenext', '--experimentalDecorators', '--emitDecoratorMetadata', 'app.cts');
  const app = runNode(t, folder, [...preload, 'app.cjs']);
  const url = await urlOf(app);
  const [fan, other] = await Promise.all([connected(t, `${url}/news`), connected(t, `${url}/news`)]);
  await assertHeldByChild(app, fan);
  assert.equal(await ask(fan, 'follow', 'sports'), 'sports');
  await Promise.all([event(fan, 'goal'), fetch(`${url}/goal`)]);
  await event(other.emit('follow', 'secret'), 'exception');
  assert.deepEqual(other.heard.map(([name, error]) => [name, error?.message]), [['exception', 'forbidden']]);
  await app.stop();
});

for (const [kind, options] of [['a default client', {}], ['a WebSocket', { transports: ['websocket'] }]]) {
  it(`${kind} shares the login of express-session and passport`, async (t) => {
    const source = fs.readFileSync(fromRoot('tests/node/apps/passport.cjs'), 'utf8');
    const app = runNode(t, makeProject({ 'app.cjs': source }), [...preload, 'app.cjs']);
    const url = await urlOf(app);
    await assert.rejects(connected(t, url, options), { type: 'TransportError' });
    const body = new URLSearchParams({ username: 'ada', password: 'right' });
    const login = await fetch(`${url}/login`, { method: 'POST', body });
    await login.text(); // The body ends when the session is saved.
    const headers = { cookie: login.headers.get('set-cookie').split(';')[0] };
    const socket = await connected(t, url, { ...options, extraHeaders: headers });
    await assertHeldByChild(app, socket);
    await ask(socket, 'note', 'hello');
    assert.equal(await (await fetch(`${url}/note`, { headers })).text(), 'ada: hello');
    await fetch(`${url}/logout`, { method: 'POST', headers });
    await until(() => !socket.connected, 'the disconnect');
    await assert.rejects(connected(t, url, { ...options, extraHeaders: headers }), { type: 'TransportError' });
  });
}
