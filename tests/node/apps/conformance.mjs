// The application for the suites of tests/clients. It ends if Engine.IO's own code opens a session, so they need gossamer.
import { createRequire } from 'node:module';

const socketIo = createRequire(new URL('../../clients/', import.meta.url)).resolve('socket.io');
createRequire(socketIo)('engine.io').Server.prototype.handshake = () => {
  console.error('a session has bypassed gossamer');
  process.exit(1);
};
await import('../../clients/oracle/app.mjs');
