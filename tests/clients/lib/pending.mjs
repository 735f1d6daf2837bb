// Requests that are known to be pending at a polling session, for tests that need two things to arrive in a certain order.
// `url` is that of the session, and `server` comes from startServer.
import assert from 'node:assert/strict';
import { Connection } from '../abuse/connection.mjs';
import { patience_ms, until, within } from './server.mjs';

/** The head of a request to the session. */
export function head(method, url, ...fields) {
  const { pathname, search } = new URL(url);
  return [`${method} ${pathname}${search} HTTP/1.1`, 'Host: x', ...fields, '', ''].join('\r\n');
}

/** A PUT travels to the session like any request and does not change it. The status is 500, or 400 without a session. */
async function put(url) {
  const answer = await within(patience_ms, fetch(url, { method: 'PUT' }), 'PUT');
  await answer.text();
  return answer.status;
}

/** Waits until the session has got everything that the server's nodes have forwarded to it so far. */
export async function barrier(server, url) {
  for (const port of server.ports) await put(Object.assign(new URL(url), { port }));
}

/** Waits for the end of the session, without polling it. */
export const sessionEnded = (url) => until(async () => await put(url) === 400, 'the end of the session');

async function pending(server, url, text, first_status) {
  const connection = new Connection(server.port);
  const answer = async () => {
    const line = await connection.lines.take(patience_ms);
    assert.match(line, /^\d{3}/);
    return { status: Number(line.slice(0, 3)), body: line.slice(4) };
  };
  await connection.write(text);
  assert.equal((await answer()).status, first_status);
  await barrier(server, url);
  return {
    write: (bytes) => connection.write(bytes),
    answer: () => answer().finally(() => connection.destroy()),
    abort: () => connection.destroy(),
  };
}

/** A POST that waits for its body. `100 Continue` shows that the server has read its head. */
export const pendingPost = (server, url, length) =>
  pending(server, url, head('POST', url, 'Content-Type: text/plain', `Content-Length: ${length}`, 'Expect: 100-continue'), 100);

/** A poll that waits. It is pipelined behind a PUT, whose answer shows that the server has read both. */
export const pendingPoll = (server, url) => pending(server, url, head('PUT', url, 'Content-Length: 0') + head('GET', url), 500);
