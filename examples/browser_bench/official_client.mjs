// Finds socket.io-client in deploy/client or in NODE_PATH.
import { createRequire } from 'node:module';
import path from 'node:path';

const require = createRequire(new URL('../../deploy/client/', import.meta.url));

function find() {
  try {
    return path.dirname(require.resolve('socket.io-client/package.json'));
  } catch {
    console.error('package socket.io-client is missing, install it with: npm ci --prefix deploy/client');
    return process.exit(2);
  }
}

export const browserBundle = path.join(find(), 'dist/socket.io.min.js');

/** @type {import('./web/clients.mjs').Io} */
export const io = require('socket.io-client').io;
