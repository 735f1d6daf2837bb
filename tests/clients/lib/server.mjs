// Starts and ends the conformance server on free ports.
//
// SERVER_BIN is the program's path; SERVER_CMD is a whole command line instead, e.g. for the same app on
// another server: SERVER_CMD="node other/server.js".
import assert from 'node:assert/strict';
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { freePorts } from './ports.mjs';

/** If false (STRICTER=0), tests that Socket.IO's own server fails are skipped, so that the others can run against it. */
export const stricter = process.env.STRICTER !== '0';

/** How many nodes each server of the tests has; see fleet.mjs. */
export const nodes = Number(process.env.NODES ?? 1);
/** For `describe`, if it needs a server of one node. */
export const of_one_node = { skip: nodes > 1 && 'a session can return only to its own node' };

const ready_ms = 30_000;
const stop_ms = 5_000 * Number(process.env.TEST_SLOWNESS ?? 1);

function command() {
  if (process.env.SERVER_CMD) return process.env.SERVER_CMD.trim().split(/\s+/);
  if (process.env.SERVER_BIN) return [process.env.SERVER_BIN];
  throw new Error('set SERVER_BIN to the conformance program (or SERVER_CMD to a command line)');
}

const running = new Set();
process.once('exit', () => { for (const child of running) child.kill('SIGKILL'); });

/**
 * Starts a child that never outlives this process, and that this process does not wait for. Otherwise a server that a failed
 * test left behind would keep the whole file from ending.
 */
function start(program, args, options) {
  const child = spawn(program, args, options);
  running.add(child);
  child.once('exit', () => running.delete(child));
  child.unref();
  for (const stream of child.stdio) stream?.unref?.();
  return child;
}

async function launch([program, ...args], profile, port, env) {
  const child = start(program, args, {
    env: { PING_TIMEOUT: String(pongs.timeout), ...process.env, ...env, PORT: String(port), HOST: '127.0.0.1', PROFILE: profile },
    stdio: ['ignore', 'pipe', 'pipe'],
  });
  let output = '';
  let errors = '';
  child.stderr.on('data', (chunk) => { errors = (errors + chunk).slice(-20_000); });
  const ended = new Promise((resolve) => {
    child.once('error', (error) => resolve({ code: null, signal: null, error }));
    child.once('exit', (code, signal) => resolve({ code, signal }));
  });
  const ready = new Promise((resolve) => {
    child.stdout.on('data', (chunk) => {
      output = (output + chunk).slice(-20_000);
      if (/^READY/m.test(output)) resolve('ready');
    });
  });
  let timer;
  const late = new Promise((resolve) => { timer = setTimeout(resolve, ready_ms, 'late'); });
  const first = await Promise.race([ready, ended, late]);
  clearTimeout(timer);
  if (first !== 'ready') {
    child.kill('SIGKILL');
    throw new Error(`${program} did not get ready: ${JSON.stringify(first)}\n${output}${errors}`);
  }
  return { child, ended, errors: () => errors };
}

/** The ping timeout for profile conformance in tests. A busy machine needs more than the usual 200 ms. */
export const pongs = { interval: 300, timeout: 1500 };

/**
 * Starts a server of the given profile ('conformance', 'matrix' or 'load').
 * Returns its addresses and stop(), which expects what the contract promises: still alive, and exit code 0
 * within 5 s of SIGTERM. `line` is the command line instead of that of SERVER_BIN or SERVER_CMD. See fleet.mjs for NODES.
 */
export async function startServer(profile, env = {}, line = command()) {
  if (nodes > 1 && env.NODE_PORT === undefined && line[0] === process.env.SERVER_BIN) return (await import('./fleet.mjs')).startFleet(nodes, profile, env);
  let process_;
  let port;
  for (let attempt = 0; !process_; attempt++) {
    port = env.PORT ?? await freePorts(3);
    try {
      process_ = await launch(line, profile, port, env);
    } catch (error) { // another process may have taken the port
      if (attempt === 2) throw error;
    }
  }
  const { child, ended, errors } = process_;
  return {
    port,
    pid: child.pid,
    http: `http://127.0.0.1:${port}`,
    ws: `ws://127.0.0.1:${port}`,
    errors,
    alive: () => child.exitCode === null && child.signalCode === null,
    async stop() {
      assert.ok(this.alive(), `the server ended during the tests (${child.exitCode} ${child.signalCode})\n${errors()}`);
      child.kill('SIGTERM');
      const timer = setTimeout(() => child.kill('SIGKILL'), stop_ms);
      const end = await ended;
      clearTimeout(timer);
      assert.deepEqual(end, { code: 0, signal: null }, `the server did not end cleanly\n${errors()}`);
    },
  };
}

/**
 * Starts the gossamer program (GOSSAMER_BIN, or the command line GOSSAMER_CMD) on any port, as startProgram does.
 */
export async function startGossamer(options = []) {
  const command = process.env.GOSSAMER_CMD?.trim().split(/\s+/) ?? [process.env.GOSSAMER_BIN];
  if (!command[0]) throw new Error('set GOSSAMER_BIN to the gossamer program (or GOSSAMER_CMD to a command line)');
  return startProgram([...command, '--port', '0', ...options]);
}

/**
 * Starts a program that prints `listening http://127.0.0.1:PORT`.
 * Returns its address and stop(), which expects exit code 0.
 */
export async function startProgram([program, ...args], env = {}, cwd = undefined) {
  const child = start(program, args, { cwd, env: { ...process.env, ...env }, stdio: ['ignore', 'pipe', 'inherit'] });
  const ended = new Promise((resolve) => {
    child.once('error', (error) => resolve({ error: error.message }));
    child.once('exit', (code, signal) => resolve({ code, signal }));
  });
  let output = '';
  const listening = new Promise((resolve) => {
    child.stdout.on('data', (chunk) => {
      output = (output + chunk).slice(-20_000);
      const found = /^listening (http:\/\/127\.0\.0\.1:\d+)/m.exec(output);
      if (found) resolve(found[1]);
    });
  });
  const url = await within(30_000, Promise.race([listening, ended]), `start of ${program}`);
  if (typeof url !== 'string') throw new Error(`${program}: ${JSON.stringify(url)}\n${output}`);
  return {
    url,
    pid: child.pid,
    async stop() {
      child.kill('SIGTERM');
      assert.deepEqual(await within(30_000, ended, 'end of the server'), { code: 0, signal: null });
    },
  };
}

/** The result of the promise, or after `ms` an error that names `what`. */
export async function within(ms, promise, what) {
  let timer;
  const late = new Promise((_, reject) => {
    timer = setTimeout(() => reject(new Error(`${what}: nothing within ${ms} ms`)), ms);
  });
  try {
    return await Promise.race([promise, late]);
  } finally {
    clearTimeout(timer);
  }
}

/** The arguments of the next event `name` of an emitter. */
export const event = (emitter, name, ms = 5000) => within(ms, once(emitter, name), `event ${name}`);

/**
 * For tests that need two things to reach the server in a certain order. Repeats `attempt` with more time until the order was
 * right. `attempt(ms)` returns false if it was not.
 */
export async function provoked(attempt) {
  for (let ms = 20; ms < 10_000; ms *= 2) {
    if (await attempt(ms) !== false) return;
  }
  throw new Error('the premise of this test never held');
}

/** A unique name for a tag or room. */
let counter = 0;
export const unique = (word) => `${word}-${process.pid}-${++counter}`;
