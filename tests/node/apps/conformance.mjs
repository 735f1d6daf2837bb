// The application for the suites of tests/clients. It ends if Engine.IO's own code opens a session, so they need gossamer.
import assert from 'node:assert/strict';
import { createRequire } from 'node:module';
import { isControl, release, socketIoPackage } from '../variant.cjs';

const require = createRequire(import.meta.url);
const imported = createRequire(new URL('../../clients/', import.meta.url)).resolve('socket.io');
const selected = release === 'latest' ? imported : require.resolve(socketIoPackage);
const { Server } = require(selected);

// The application imports the socket.io of tests/clients, whose ES module exports what the cache has for its CommonJS file.
require.cache[imported] = require.cache[selected];
assert.equal((await import('../../clients/node_modules/socket.io/wrapper.mjs')).Server, Server);

if (!isControl) {
  createRequire(selected)('engine.io').Server.prototype.handshake = () => {
    console.error('a session has bypassed gossamer');
    process.exit(1);
  };
}
await import('../../clients/oracle/app.mjs');
