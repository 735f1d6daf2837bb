// A cluster of three nodes for each of gossamer's uses, as session_balancers.test.mjs needs them.
import assert from 'node:assert/strict';
import { fileURLToPath } from 'node:url';
import { Process, formed, program } from '../../lib/launcher.mjs';
import { secret } from '../../nemesis/lib/boot.mjs';
import { tokenOf } from '../../nemesis/lib/client.mjs';
import { ask, connect } from './nodes.mjs';
import { freePorts } from './ports.mjs';
import { startBalanced } from './shipped.mjs';

const pathOf = (name) => fileURLToPath(new URL(name, import.meta.url));
const preload = pathOf('../../../gateway/npm_package/register.cjs');

/** Only backend mode reads it. */
export const token = tokenOf({ sub: 'everybody' });

/** `variablesOf` gets the ports of a node. */
async function startThree(command, variablesOf) {
  const first = await freePorts(9);
  const nodes = [0, 1, 2].map((i) => {
    const [port, opsPort, clusterPort] = [first + i, first + 3 + i, first + 6 + i];
    const env = {
      GOSSAMER_CLUSTER_LISTEN: `127.0.0.1:${clusterPort}`, GOSSAMER_CLUSTER_SECRET: secret,
      ...i > 0 && { GOSSAMER_CLUSTER_JOIN: `127.0.0.1:${first + 6}` }, ...variablesOf(port, opsPort),
    };
    return Object.assign(new Process(command, { env, opsPort }), { port, http: `http://127.0.0.1:${port}` });
  });
  await formed(nodes);
  return nodes;
}

const application = {
  call: ['message-with-ack', 'x'],
  async broadcast(node, text) {
    const socket = await connect(node);
    await ask(socket, 'op-emit', {}, 'news', [text]).finally(() => socket.disconnect());
  },
};

/** `call` is an event that gets an ack, `broadcast` sends `news` to all clients, and answers to polls can have the `codings`. */
export const subjects = {
  'the library': { ...application, codings: ['gzip'], start: () => startBalanced() },

  'a Node application': {
    ...application,
    codings: ['gzip', 'br'],
    start: () => startThree([process.execPath, '-r', preload, pathOf('balancer_app.cjs')],
      (port, opsPort) => ({ PORT: port, GOSSAMER_PROGRAM: program, GOSSAMER_HOST_OPS_LISTEN: `127.0.0.1:${opsPort}` })),
  },

  'backend mode': {
    call: ['gossamer:leave', 'hall:empty'],
    codings: ['gzip'],
    start: () => startThree([
      program, '--app=backend', '--host=127.0.0.1', '--lanes=1', '--allow-eio3', '--http-compression-threshold=0',
      '--per-message-deflate', '--per-message-deflate-threshold=0',
    ], (port, opsPort) => ({
      GOSSAMER_PORT: port, GOSSAMER_OPS_LISTEN: `127.0.0.1:${opsPort}`, GOSSAMER_AUTH_SECRET: secret, GOSSAMER_API_KEY: secret,
    })),
    async broadcast(node, text) {
      const body = JSON.stringify({ to: ['user:everybody'], event: 'news', args: [text] });
      const headers = { authorization: `Bearer ${secret}` };
      const response = await fetch(`${node.http}/api/v1/emit`, { method: 'POST', headers, body });
      assert.equal(response.status, 200, await response.text());
    },
  },
};
