import http from 'node:http';
import { text } from 'node:stream/consumers';
import { patience_ms } from '../../lib/wait.mjs';

/** One request on loopback. Returns { status, body, socket }, where the status is 0 if no whole response came. */
export function request(port, path, { body, ...options } = {}) {
  return new Promise((resolve) => {
    const sent = http.request({ host: '127.0.0.1', port, path, agent: false, timeout: 2 * patience_ms, ...options });
    const fail = () => resolve({ status: 0, body: '', socket: sent.socket });
    sent.on('response', (response) => {
      text(response).then((all) => resolve({ status: response.statusCode, body: all, socket: sent.socket }), fail);
    });
    sent.on('timeout', () => sent.destroy()).on('error', fail).end(body);
  });
}
