// The ways in which an application loads the package.
import assert from 'node:assert/strict';
import { it } from 'node:test';
import { event } from '../clients/lib/server.mjs';
import { assertHeldByChild, connected } from './harness.mjs';
import { itOnGossamer, makeProject, preload, runNode, urlOf } from './project.mjs';

const imports = {
  cjs: (name, from) => `const { ${name} } = require('${from}');`,
  mjs: (name, from) => `import { ${name} } from '${from}';`,
};
const ways = {
  'the preload': [preload, 'const io = new Server(server);'],
  'attach()': [[], 'const io = new Server(server); attach(io);'],
  'attach() before the HTTP server': [[], 'const io = new Server(); attach(io); io.attach(server);'],
  'the preload and attach()': [preload, 'const io = new Server(server); if (attach(io) !== attach(io)) process.exit(1);'],
};

for (const [kind, load] of Object.entries(imports)) {
  for (const [way, [flags, setup]] of Object.entries(ways)) {
    const usesAttach = setup.includes('attach');
    (usesAttach ? itOnGossamer : it)(`app.${kind} runs on gossamer with ${way}`, async (t) => {
      const source = `
        ${load('createServer', 'node:http')}
        ${load('Server', 'socket.io')}
        ${usesAttach ? load('attach', 'socket.io-gossamer') : ''}
        const server = createServer((request, response) => response.end('page'));
        ${setup}
        io.on('connection', (socket) => socket.on('say', (text) => io.emit('said', text)));
        server.listen(0, '127.0.0.1', () => console.log('listening http://127.0.0.1:' + server.address().port));`;
      const app = runNode(t, makeProject({ [`app.${kind}`]: source }), [...flags, `app.${kind}`]);
      const url = await urlOf(app);
      const socket = await connected(t, url);
      assert.deepEqual(await event(socket.emit('say', 'hello'), 'said'), ['hello']);
      await assertHeldByChild(app, socket);
      assert.equal(await (await fetch(url)).text(), 'page');
      assert.doesNotMatch(app.log, /socket\.io-gossamer/);
    });
  }
}

itOnGossamer('a missing program is an error that names its path', async (t) => {
  const app = runNode(t, makeProject(), [...preload, '-e', 'require("socket.io")(http.createServer())'],
    { GOSSAMER_PROGRAM: 'missing/gossamer' });
  assert.equal((await app.waitFor(() => app.exit, 'the exit')).code, 1);
  assert.match(app.log, /socket\.io-gossamer: cannot use the program missing\/gossamer/);
});
