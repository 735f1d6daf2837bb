// examples/private_messaging with real clients: PRIVATE_MESSAGING_BIN is the program. The same tests run against the server on Node that it
// replaces, and compare the sizes of both.
import assert from 'node:assert/strict';
import fs from 'node:fs';
import os from 'node:os';
import path from 'node:path';
import { after, before, describe, it } from 'node:test';
import { fileURLToPath } from 'node:url';
import { releases } from './lib/deps.mjs';
import { event, patience_ms, startProgram, within } from './lib/server.mjs';

const example = fileURLToPath(new URL('../../examples/private_messaging/', import.meta.url));
const hook = fileURLToPath(new URL('lib/lend_socket_io.mjs', import.meta.url));
const servers = {
  'the example': [process.env.PRIVATE_MESSAGING_BIN],
  'the server on Node': [process.execPath, '--import', hook, `${example}server.mjs`],
};

const heard = (socket, name) => within(patience_ms, new Promise((resolve) => { socket.once(name, (...values) => resolve(values)); }), name);

for (const [name, command] of Object.entries(servers)) {
  describe(name, () => {
    const folder = fs.mkdtempSync(path.join(os.tmpdir(), 'gossamer-messages-'));
    const sockets = [];
    let server;
    const start = async () => { server = await startProgram(command, { PORT: '0' }, folder); };
    before(start);
    after(async () => {
      for (const socket of sockets) socket.disconnect();
      await server.stop();
      fs.rmSync(folder, { recursive: true });
    });
    /** A client, with what it is told first. */
    const arrive = async (auth) => {
      const socket = releases[0].io(server.url, { auth, forceNew: true, reconnection: false });
      sockets.push(socket);
      const [[own], [users]] = await Promise.all([heard(socket, 'session'), heard(socket, 'users')]);
      return Object.assign(socket, own, { users });
    };

    it('refuses who has no name', async () => {
      const stranger = releases[0].io(server.url, { forceNew: true, reconnection: false });
      sockets.push(stranger);
      const [refused] = await event(stranger, 'connect_error');
      assert.equal(refused.message, 'who are you?');
    });

    it('delivers private messages to all windows of both, and to nobody else', async () => {
      const ada = await arrive({ name: 'ada' });
      const joined = heard(ada, 'user connected');
      const bob = await arrive({ name: 'bob' });
      assert.deepEqual(await joined, [{ user: bob.user, name: 'bob' }]);
      const other = await arrive({ session: ada.session });
      const carol = await arrive({ name: 'carol' });
      assert.equal(other.user, ada.user);
      carol.on('private message', () => assert.fail('carol reads a message for bob'));
      const both = [heard(bob, 'private message'), heard(other, 'private message')];
      ada.emit('private message', bob.user, 'hello; drop table messages');
      const message = { sender: ada.user, receiver: bob.user, content: 'hello; drop table messages' };
      assert.deepEqual(await Promise.all(both), [[message], [message]]);
    });

    it('remembers sessions and messages when it starts again', async () => {
      const ada = await arrive({ name: 'ada' });
      const bob = await arrive({ name: 'bob' });
      const came = heard(bob, 'private message');
      ada.emit('private message', bob.user, 'until tomorrow');
      await came;
      await server.stop();
      await start();
      const again = await arrive({ session: ada.session });
      assert.equal(again.user, ada.user);
      const known = again.users.find((one) => one.user === bob.user);
      assert.deepEqual(known.messages.map((one) => one.content), ['until tomorrow']);
    });

    it('tells the others when the last window of a user closes', async () => {
      const ada = await arrive({ name: 'ada' });
      const bob = await arrive({ name: 'bob' });
      const second = await arrive({ session: bob.session });
      let told = 0;
      ada.on('user disconnected', () => { told++; });
      bob.disconnect();
      // What ada hears next comes after a wrong `user disconnected`.
      const message = heard(ada, 'private message');
      second.emit('private message', ada.user, 'still here');
      await message;
      assert.equal(told, 0);
      const gone = heard(ada, 'user disconnected');
      second.disconnect();
      assert.deepEqual(await gone, [bob.user]);
      const { users } = await arrive({ name: 'carol' });
      assert.equal(users.find((one) => one.user === bob.user).online, 0);
    });
  });
}

it('has at most 1.3 times the lines of the server on Node', () => {
  const lines = (file) => fs.readFileSync(`${example}${file}`, 'utf8').split('\n').filter((line) => !/^\s*(\/\/.*)?$/.test(line)).length;
  assert.ok(lines('main.cpp') <= 1.3 * lines('server.mjs'), `${lines('main.cpp')} and ${lines('server.mjs')}`);
});
