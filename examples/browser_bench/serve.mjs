// Serves the page on 127.0.0.1:PORT, and relays polling to SERVER, for servers that allow no other origins.
import { readFile } from 'node:fs/promises';
import http from 'node:http';
import { browserBundle } from './official_client.mjs';

const target = new URL(process.env.SERVER ?? 'http://127.0.0.1:3000');
if (target.protocol !== 'http:') throw new Error('SERVER needs an address such as http://127.0.0.1:3000');

/** @type {Record<string, string>} */
const types = { html: 'text/html', css: 'text/css', js: 'text/javascript', mjs: 'text/javascript' };

/** @param {http.IncomingMessage} request @param {http.ServerResponse} answer */
function relay(request, answer) {
  const { method, url, headers } = request;
  const onward = http.request(target, { method, path: url, headers: { ...headers, host: target.host } }, (reply) => {
    reply.on('error', () => answer.destroy()).pipe(answer.writeHead(reply.statusCode ?? 502, reply.headers));
  });
  onward.on('error', () => {
    if (answer.headersSent) answer.destroy();
    else answer.writeHead(502).end();
  });
  answer.on('close', () => onward.destroy());
  request.pipe(onward);
}

const server = http.createServer(async (request, answer) => {
  const path = (request.url ?? '').split('?')[0];
  if (path === '/socket.io/') return relay(request, answer);
  const [, name, ending] = /^\/([\w.]+\.(html|css|m?js))$/.exec(path === '/' ? '/index.html' : path) ?? [];
  const file = name === 'socket.io.min.js' ? browserBundle : new URL(`web/${name}`, import.meta.url);
  const body = name && await readFile(file).catch(() => undefined);
  if (body) answer.writeHead(200, { 'content-type': `${types[ending]}; charset=utf-8` }).end(body);
  else answer.writeHead(404).end();
});
server.listen(Number(process.env.PORT ?? 8080), '127.0.0.1', () => {
  console.log(`listening http://127.0.0.1:${/** @type {import('node:net').AddressInfo} */ (server.address()).port}`);
});
process.on('SIGTERM', () => process.exit(0));
