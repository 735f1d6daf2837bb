// The launcher for JavaScript: `Process` runs one server, `Fleet` runs `gossamer cluster`, and `formed` waits until nodes
// know each other. A crash prints a line with "crash: " and fails the suite. tests/program/program.py does the same for Python.
import assert from 'node:assert/strict';
import { spawn, spawnSync } from 'node:child_process';
import { randomUUID } from 'node:crypto';
import fs from 'node:fs';
import http from 'node:http';
import os from 'node:os';
import path from 'node:path';
import { createInterface } from 'node:readline';
import { poll, within } from '../clients/lib/poll.mjs';
import { freePorts } from '../clients/lib/ports.mjs';
import { slowness } from './wait.mjs';

export const patience_ms = 120_000 * slowness;
export const program = process.env.GOSSAMER_PROGRAM ?? process.env.GOSSAMER_BIN;

export async function until(holds, what) {
  await poll(holds, what, { patience_ms, pause_ms: 20, prefix: `not within ${patience_ms / 1000} s` });
}

/** The answer to a GET on a connection of its own. */
export const get = (port, target) => new Promise((resolve, reject) => {
  http.get({ port, host: '127.0.0.1', path: target, agent: false, signal: AbortSignal.timeout(patience_ms) }, (answer) => {
    let body = '';
    answer.on('data', (part) => { body += part; });
    answer.on('end', () => resolve({ status: answer.statusCode, body })).on('error', reject);
  }).on('error', reject);
});

/** The values of the series `gossamer_NAME` in a text of /metrics that contain all `labels`. NAME may end with all its labels. */
export const seriesIn = (text, name, ...labels) => text.split('\n')
  .filter((line) => line.startsWith(`gossamer_${name} `) || line.startsWith(`gossamer_${name}{`))
  .filter((line) => labels.every((label) => line.includes(label)))
  .map((line) => Number(line.split(' ').at(-1)));

export const sumIn = (text, name, ...labels) => seriesIn(text, name, ...labels).reduce((sum, value) => sum + value, 0);

export const metric = async (port, name) => sumIn((await get(port, '/metrics')).body, name);

/** As `get`, but the status is 0 if there is no answer. */
const tryGet = (port, target) => get(port, target).catch(() => ({ status: 0, body: '' }));

/**
 * Waits until each node is ready, sees only these nodes up and none suspect, and has a working link to each other one.
 * A node has an `opsPort`, and a `name` if it is known. The metrics may be a second old, so the names tell a new member from one
 * that has just left.
 */
export async function formed(nodes) {
  const count = nodes.length;
  let state;
  async function agrees(node) {
    const who = node.name ?? `the node of port ${node.opsPort}`;
    assert.ok(node.alive?.() ?? true, `${who} has ended`);
    const readiness = await tryGet(node.opsPort, '/readyz');
    state = `${who} answers /readyz with ${readiness.status} ${readiness.body}`;
    if (readiness.status !== 200) return false;
    const { body } = await tryGet(node.opsPort, '/metrics');
    state = `${who} has ${body.match(/^gossamer_(cluster_members|link_open)\b.*/gm)?.join(', ')}`;
    return sumIn(body, 'cluster_members', '"up"') === count && sumIn(body, 'cluster_members', '"suspect"') === 0
      && sumIn(body, 'link_open') === count - 1
      && nodes.every((peer) => peer === node || !peer.name || sumIn(body, 'link_open', `"${peer.name}"`) === 1);
  }
  async function allAgree() {
    for (const node of nodes) if (!await agrees(node)) return false;
    return true;
  }
  await poll(allAgree, () => `a cluster of ${count}: ${state}`, { patience_ms, pause_ms: 20, pause_max_ms: 200 });
}

export const timeout_factor = 'GOSSAMER_INTERNAL_TIMEOUT_FACTOR';

let statesFolder;

/** The environment of this process without options of gossamer, and with a state folder of its own, plus `changes`. */
export const environment = (changes) => ({
  ...Object.fromEntries(Object.entries(process.env).filter(([name]) => name === timeout_factor || !name.startsWith('GOSSAMER_'))),
  XDG_STATE_HOME: path.join(statesFolder ??= temporaryFolder(), randomUUID()),
  ...changes,
});

export const isAlive = (pid) => {
  try {
    return !/^State:\s+Z/m.test(fs.readFileSync(`/proc/${pid}/status`, 'utf8'));
  } catch {
    return false;
  }
};

/** The name that the supervisor has given to this node. Nothing if it has just ended. */
export function nameOf(pid) {
  try {
    return /GOSSAMER_CLUSTER_NAME=([^\0]+)/.exec(fs.readFileSync(`/proc/${pid}/environ`, 'latin1'))?.[1];
  } catch {
    return undefined;
  }
}

// No test sends these signals.
const crash_signals = ['SIGSEGV', 'SIGABRT', 'SIGBUS', 'SIGILL', 'SIGFPE'];
const crash_numbers = crash_signals.map((name) => os.constants.signals[name]);
// The last alternative is the line in which a supervisor reports the crash of a node.
const crash_line = new RegExp(`(ERROR|WARNING|FATAL): \\w+Sanitizer|: runtime error: |\\(signal (${crash_numbers.join('|')}), `);
let hasCrashed = false;

function reportCrash(who, report) {
  hasCrashed = true;
  console.error(`crash: ${who}: ${report}`);
}

/** As `spawn`, for a command of the program whose stderr is a pipe. Its crash fails the suite. */
export function spawnCommand(file, args, options) {
  const child = spawn(file, args, options);
  let errors = '';
  child.stderr.on('data', (part) => { errors += part; });
  return child.on('close', (_, signal) => {
    if (crash_signals.includes(signal) || crash_line.test(errors)) reportCrash(file, `${signal ?? ''} ${errors}`);
  });
}

/** The number of the signal that has ended a child which Node.js has not reaped yet, or 0. */
function fatalSignalOf(pid) {
  try {
    return Number(fs.readFileSync(`/proc/${pid}/stat`, 'utf8').split(') ').at(-1).split(' ')[49]) & 0x7f;
  } catch {
    return 0;
  }
}

const running = new Set();
const folders = [];
process.once('exit', () => {
  for (const one of running) {
    // A broken connection can end the test before the event of the crash arrives.
    const signal = fatalSignalOf(one.pid);
    if (crash_numbers.includes(signal)) reportCrash(one.label, `signal ${signal}\n${one.tail()}`);
    one.signal('SIGKILL');
  }
  if (hasCrashed) process.exitCode = 1;
  for (const folder of folders) fs.rmSync(folder, { recursive: true, force: true, maxRetries: 3 });
});

/** A new folder that is removed when this process exits. */
export function temporaryFolder() {
  folders.push(fs.mkdtempSync(path.join(os.tmpdir(), 'gossamer-test-')));
  return folders.at(-1);
}

/** Runs a program that exits by itself, and returns the result of spawnSync. */
export function runToExit([file, ...args], env) {
  const done = spawnSync(file, args, { env: environment(env), encoding: 'utf8', timeout: patience_ms });
  const output = done.stdout + done.stderr;
  if (crash_signals.includes(done.signal) || crash_line.test(output)) reportCrash(file, `${done.signal ?? ''}\n${output}`);
  return done;
}

let runtimeFolder; // Control sockets have the same names in all suites, so each suite has its own folder.

/** A running server. It is killed when this process exits, and it does not keep this process from exiting. */
export class Process {
  /** Standard error. */
  log = '';
  /** Standard output and standard error. */
  output = '';
  /** The first line about a crash. */
  crash;
  /** { code, signal }, once the process has ended and all its output has been read. `ended` is the promise of it. */
  exit;

  /** With `echo`, its standard error is copied to ours. `onLine` gets each line of `output`. The other options are spawn's. */
  constructor([file, ...args], { env, name, opsPort, echo = false, onLine = () => {}, ...options } = {}) {
    const variables = environment({ XDG_RUNTIME_DIR: runtimeFolder ??= temporaryFolder(), ...env });
    const child = spawn(file, args, { ...options, env: variables, stdio: ['ignore', 'pipe', 'pipe'] });
    Object.assign(this, { child, name, opsPort, pid: child.pid, label: name ?? file });
    running.add(this);
    child.unref();
    child.on('error', (error) => { this.output += `${error.message}\n`; });
    for (const stream of [child.stdout, child.stderr]) {
      createInterface(stream.unref()).on('line', (line) => {
        this.output += `${line}\n`;
        if (stream === child.stderr) this.log += `${line}\n`;
        if (!this.crash && crash_line.test(line)) this.#crashed(line);
        else if (this.crash || (echo && stream === child.stderr)) console.error(line);
        onLine(line);
      });
    }
    child.once('exit', (_, signal) => {
      running.delete(this);
      if (crash_signals.includes(signal)) this.#crashed(signal);
    });
    this.ended = new Promise((resolve) => { child.once('close', (code, signal) => resolve(this.exit = { code, signal })); });
  }

  #crashed(line) {
    this.crash ??= line;
    reportCrash(this.label, `${line}\n${this.tail().trimEnd()}`);
  }

  tail() { return this.output.slice(-5000); }

  alive() { return this.child.exitCode === null && this.child.signalCode === null; }

  signal(how) { this.child.kill(how); }

  /** The first truthy result of `probe`. It fails at once if the process ends before that. */
  waitFor(probe, what) {
    const failure = () => `${what} of ${this.label}\n${this.tail()}`;
    const attempt = async () => {
      const { exit } = this;
      return await probe() || (exit && assert.fail(`an exit with ${exit.code ?? exit.signal} before ${failure()}`));
    };
    return poll(attempt, failure, { patience_ms, pause_ms: 5, pause_max_ms: 20 });
  }

  /** Waits for a text or a regular expression in `output`, from an offset. Returns the match of a regular expression. */
  says(what, from = 0) {
    return this.waitFor(() => (what instanceof RegExp ? what.exec(this.output.slice(from)) : this.output.includes(what, from)),
      `"${what}"`);
  }

  metric(name) { return metric(this.opsPort, name); }

  /** The answer of /readyz. Its status is 0 if there is none. */
  readiness() { return tryGet(this.opsPort, '/readyz'); }

  async ready() { await this.waitFor(async () => (await this.readiness()).status === 200, 'the readiness'); }

  /** Sends a signal and returns `exit`. After `ms` it kills the process. */
  end(how = 'SIGTERM', ms = patience_ms) {
    this.signal(how);
    const timer = setTimeout(() => this.signal('SIGKILL'), ms);
    return within(ms + patience_ms, this.ended, `the end of ${this.label}`).finally(() => clearTimeout(timer));
  }

  /** As `end`, but SIGTERM must lead to exit code 0. */
  async stop(how = 'SIGTERM', ms = patience_ms) {
    const { code, signal } = await this.end(how, ms);
    if (how === 'SIGTERM') assert.equal(code, 0, `${this.label} exited with ${code ?? signal}\n${this.tail()}`);
  }
}

/** `gossamer cluster`, in a folder of its own. */
export class Fleet extends Process {
  /** Returns the other members of the cluster. */
  peers = () => [];

  /** Starts nodes that are a cluster of their own, and waits until that has formed. */
  static async start(...args) {
    const fleet = await Fleet.launch(...args);
    await fleet.formed();
    return fleet;
  }

  /** Waits only for the supervisor's line that its nodes are up. `after` has the arguments behind `--`. */
  static async launch(count, flags = [], after = [], env = {}, supervisor = program) {
    const [port, ops, cluster_port] = [await freePorts(1), await freePorts(count), await freePorts(count)];
    const folder = temporaryFolder();
    const fleet = new Fleet([
      supervisor, 'cluster', `--nodes=${count}`, '--host=127.0.0.1', `--port=${port}`, `--ops-port=${ops}`,
      `--cluster-port=${cluster_port}`, ...flags, '--', ...after,
    ], { name: 'the supervisor', env: { XDG_RUNTIME_DIR: folder, ...env } });
    const nodes = Array.from({ length: count }, (_, i) => ({ opsPort: ops + i, alive: () => fleet.alive() }));
    await fleet.says(`all ${count} nodes are up`);
    return Object.assign(fleet, { nodes, port, ops, cluster_port, folder, url: `http://127.0.0.1:${port}` });
  }

  pids() {
    const found = spawnSync('ps', ['-o', 'pid=', '--ppid', String(this.pid)], { encoding: 'utf8' }).stdout;
    return found.trim().split(/\s+/).filter(Boolean).map(Number);
  }

  /** The readiness of each node; 0 without an answer. */
  statuses() {
    return Promise.all(this.nodes.map(async ({ opsPort }) => (await tryGet(opsPort, '/readyz')).status));
  }

  formed() {
    return formed([...this.nodes, ...this.peers()]).catch((error) => assert.fail(`${error.message}\n${this.tail()}`));
  }

  /** SIGHUP, and the end of the roll. */
  async roll() {
    const from = this.output.length;
    this.signal('SIGHUP');
    await this.says('all nodes were replaced', from);
    await this.formed();
  }

  /** The value of a metric on each node. */
  metrics(name) {
    return Promise.all(this.nodes.map(({ opsPort }) => metric(opsPort, name)));
  }

  async stop(how = 'SIGTERM') {
    await super.stop(how);
    if (how === 'SIGTERM') assert.ok(!this.output.includes('clean=false'), this.tail());
  }
}
