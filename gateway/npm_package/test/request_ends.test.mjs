// The end of a request that Node itself does not report.
import { once } from 'node:events';
import http from 'node:http';
import net from 'node:net';
import { it } from 'node:test';
import { onRequestOver } from '../lib/affinity/requests/request_ends.cjs';

it('a pipelined request is over when a later upgrade closes its connection', { timeout: 60_000 }, async (t) => {
  const { promise: isOver, resolve } = Promise.withResolvers();
  const server = http.createServer((request, response) => request.url === '/second' && onRequestOver(request, response, resolve));
  t.after(() => server.close());
  await once(server.on('upgrade', (_, socket) => socket.destroy()).listen(0, '127.0.0.1'), 'listening');
  const head = (path, lines = '') => `GET ${path} HTTP/1.1\r\nHost: game\r\n${lines}\r\n`;
  net.connect(server.address().port, '127.0.0.1').on('error', () => {}).resume()
    .write(head('/first') + head('/second') + head('/third', 'Connection: Upgrade\r\nUpgrade: lines\r\n'));
  await isOver;
});
