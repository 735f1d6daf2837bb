// Starts and ends the conformance server on free ports.
//
// SERVER_BIN is the program's path; SERVER_CMD is a whole command line instead, e.g. for the same app on
// another server: SERVER_CMD="node other/server.js".
import assert from 'node:assert/strict';
import { once } from 'node:events';
import { Process } from '../../lib/launcher.mjs';
import { poll, within } from './poll.mjs';
import { freePorts } from './ports.mjs';

export { within };

/** If false (STRICTER=0), tests that Socket.IO's own server fails are skipped, so that the others can run against it. */
export const stricter = process.env.STRICTER !== '0';
/** For `it`, if Socket.IO's own server fails the test. */
export const if_stricter = { skip: !stricter && 'Socket.IO\'s own server fails this' };

/** How many nodes each server of the tests has; see fleet.mjs. */
export const nodes = Number(process.env.NODES ?? 1);
/** For `describe`, if it needs a server of one node. */
export const of_one_node = { skip: nodes > 1 && 'a session can return only to its own node' };

/** How long a test waits for something that must happen. Only a failing test waits that long. */
export const patience_ms = 30_000;
/** For timeouts of the server that a test is not about. They can neither end a slow test nor cause a close that it waits for. */
export const never_ms = 10 * patience_ms;
const stop_ms = 5_000 * Number(process.env.TEST_SLOWNESS ?? 1);

function command() {
  if (process.env.SERVER_CMD) return process.env.SERVER_CMD.trim().split(/\s+/);
  if (process.env.SERVER_BIN) return [process.env.SERVER_BIN];
  throw new Error('set SERVER_BIN to the conformance program (or SERVER_CMD to a command line)');
}

/** The ping interval of profile conformance, and the PING_TIMEOUT for tests of the heartbeat. */
export const pongs = { interval: 300, timeout: 1500 };

/**
 * Starts a server of the given profile ('conformance', 'matrix' or 'load').
 * Returns its addresses and stop(), which expects what the contract promises: still alive, and exit code 0
 * within 5 s of SIGTERM. `line` is the command line instead of that of SERVER_BIN or SERVER_CMD. See fleet.mjs for NODES.
 */
export async function startServer(profile, env = {}, line = command()) {
  if (nodes > 1 && env.NODE_PORT === undefined && line[0] === process.env.SERVER_BIN) return (await import('./fleet.mjs')).startFleet(nodes, profile, env);
  const port = env.PORT ?? await freePorts(3);
  const timeout = profile === 'conformance' ? 'PING_TIMEOUT' : 'CONNECT_TIMEOUT'; // each profile reads one
  const server = new Process(line, {
    name: env.NODE_NAME,
    env: { [timeout]: process.env[timeout] ?? never_ms, ...env, PORT: port, HOST: '127.0.0.1', PROFILE: profile },
  });
  await server.says(/^READY/m);
  return {
    port,
    ports: [port],
    opsPort: env.OPS_PORT && Number(env.OPS_PORT),
    name: server.name,
    pid: server.pid,
    http: `http://127.0.0.1:${port}`,
    ws: `ws://127.0.0.1:${port}`,
    errors: () => server.log,
    forgetErrors: () => { server.log = ''; },
    ended: server.ended,
    alive: () => server.alive(),
    signal: (how) => server.signal(how),
    async stop() {
      assert.ok(server.alive(), `the server ended during the tests: ${JSON.stringify(server.exit)}\n${server.tail()}`);
      const { code, signal } = await server.end('SIGTERM', stop_ms);
      // Several tests ask for acks that never come, which a Node application reports as cut work.
      const owesAcks = /so it cuts the handlers or acks of \d+ clients?, and 0 HTTP requests/.test(server.log);
      assert.equal(code, owesAcks ? 3 : 0, `${server.label} exited with ${code ?? signal}\n${server.tail()}`);
    },
  };
}

/**
 * Starts the gossamer program (GOSSAMER_BIN, or the command line GOSSAMER_CMD) as startProgram does.
 */
export async function startGossamer(options = [], port = 0) {
  const command = process.env.GOSSAMER_CMD?.trim().split(/\s+/) ?? [process.env.GOSSAMER_BIN];
  if (!command[0]) throw new Error('set GOSSAMER_BIN to the gossamer program (or GOSSAMER_CMD to a command line)');
  return startProgram([...command, '--port', String(port), '--ops-listen=', ...options]);
}

/**
 * Starts a program that prints `listening http://127.0.0.1:PORT`.
 * Returns its address and stop(), which expects exit code 0.
 */
export async function startProgram(line, env = {}, cwd = undefined, log = 'inherit') {
  const server = new Process(line, { env, cwd, echo: log === 'inherit' });
  const [, url, port] = await server.says(/^listening (http:\/\/127\.0\.0\.1:(\d+))/m);
  const stop = () => server.stop('SIGTERM', patience_ms);
  return { url, port: Number(port), pid: server.pid, alive: () => server.alive(), stop };
}

/** The arguments of the next event `name` of an emitter. */
export const event = (emitter, name, ms = patience_ms) => within(ms, once(emitter, name), `event ${name}`);

/** Waits for a state that no event announces. `what` names it in the error, and may be a function. */
export async function until(holds, what) {
  await poll(holds, what, { patience_ms, pause_ms: 10 });
}

/** A unique name for a tag or room. */
let counter = 0;
export const unique = (word) => `${word}-${process.pid}-${++counter}`;
