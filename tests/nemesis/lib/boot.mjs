// One life of a slot, from its start to its end. A slot runs one node of each of four clusters, and a fault hits all four.
import { mkdirSync, readFileSync, readdirSync } from 'node:fs';
import { readlink } from 'node:fs/promises';
import path from 'node:path';
import { within } from '../../clients/lib/server.mjs';
import { Process, isAlive, sumIn } from '../../lib/launcher.mjs';
import { patience_ms, slowness, waitFor } from '../../lib/wait.mjs';
import { waitLine } from '../checker/history.mjs';
import { request } from './http.mjs';

export const secret = 'the-secret-of-the-tokens-the-api-and-the-cluster';
export const seeds = ['n0', 'n1'];
/** No room gets this many entries, so the checker sees whole logs. */
export const entriesMax = 10_000;
export const outnumbered = 'outnumbered';
export const pingTimeout_ms = 10 * patience_ms;

const apps = ['backend', 'memory', 'store', 'copied'];
export const numberOf = (slot) => Number(slot.slice(1));

/** Two of the CPUs that this process may use. The documents' server has no option for its lanes, and starts one for each CPU. */
function twoCpus() {
  const allowed = /Cpus_allowed_list:\s*(.*)/.exec(readFileSync('/proc/self/status', 'utf8'))[1].split(',').flatMap((range) => {
    const [first, last = first] = range.split('-').map(Number);
    return Array.from({ length: last - first + 1 }, (_, i) => first + i);
  });
  return [0, 1].map((i) => allowed[(process.pid + i) % allowed.length]).join(',');
}

function commandOf(app, port, { hasRecovery, hasLogs, reconnectsAtGaps, hookUrl }) {
  if (app !== 'backend') return ['taskset', '--cpu-list', twoCpus(), process.env.DOCUMENTS_BIN];
  return [
    process.env.GOSSAMER_PROGRAM, '--app=backend', '--host=127.0.0.1', `--port=${port}`, '--lanes=2',
    ...hasRecovery ? ['--connection-state-recovery', '--connection-state-recovery-bytes-max=524288'] : [],
    ...hasLogs ? ['--history-rooms=log:*', '--join-rooms=log:*', `--history-size=${entriesMax}`] : [],
    ...reconnectsAtGaps ? [] : ['--cluster-on-gap=notify'],
    ...hookUrl ? ['--hooks=connect', `--hook-url=${hookUrl}`, `--hook-secret=whsec_${btoa(secret)}`] : [],
    '--presence-rooms=team:*', '--presence-linger=500', `--ping-timeout=${pingTimeout_ms}`,
  ];
}

/** The beginning of a command line that applies a trial's limits. The hard ones are as low, because a node raises its own. */
const limitedBy = ({ descriptorCount, memory_bytes }) => [
  ...descriptorCount ? ['prlimit', `--nofile=${descriptorCount}`] : [],
  ...memory_bytes ? ['prlimit', `--data=${memory_bytes}`] : [],
];

/** The supervisor appends 1 to the name of its only node, so that node's slot must be n1. It assigns the host and the port. */
function supervised([program, ...args]) {
  const isAssigned = (arg) => /^--(host|port)=/.test(arg);
  const ofNode = args.filter((arg) => !isAssigned(arg));
  return [program, 'cluster', '--nodes=1', '--name=n', ...args.filter(isAssigned), '--', ...ofNode];
}

export function onlyChildOf(pid) {
  const child = Number(readFileSync(`/proc/${pid}/task/${pid}/children`, 'utf8'));
  if (!child) throw new Error(`the process ${pid} does not have exactly one child`);
  return child;
}

/** The variables that all kinds of nodes get. `addressOf` returns the cluster address of a slot. */
export function environmentOf({ boot, controlFolder }, history, addressOf) {
  return {
    // The sanitizer's quarantine and its stacks on the heap would look like a leak.
    ASAN_OPTIONS: `${process.env.ASAN_OPTIONS ?? ''}:quarantine_size_mb=4:max_uar_stack_size_log=16`,
    GOSSAMER_CLUSTER_NAME: boot.slot,
    GOSSAMER_CLUSTER_LISTEN: addressOf(boot.slot),
    GOSSAMER_CLUSTER_JOIN: seeds.map(addressOf).join(','),
    GOSSAMER_CLUSTER_SECRET: secret,
    GOSSAMER_CLUSTER_CONTROL_DIR: controlFolder,
    GOSSAMER_CLUSTER_HOLD_TIME: history.hold_ms,
    GOSSAMER_CLUSTER_JOIN_TIME: 5000 * slowness,
  };
}

/**
 * Names what each descriptor is, so that the history shows which one has leaked. A TCP socket gets its addresses and its state.
 * The files of the database are left out, because each thread of the store opens them at its first call.
 */
export async function descriptorsOf(pid) {
  const folder = `/proc/${pid}/fd`;
  const targets = await Promise.all(readdirSync(folder).map((fd) => readlink(path.join(folder, fd)).catch(() => null)));
  const rows = readFileSync(`/proc/${pid}/net/tcp`, 'utf8').split('\n').map((row) => row.trim().split(/ +/));
  const connections = new Map(rows.map((fields) => [`socket:[${fields[9]}]`, `tcp ${fields.slice(1, 4).join(' ')}`]));
  return targets.filter((target) => target && !target.includes('.sqlite')).map((target) => connections.get(target) ?? target);
}

/** A subclass starts the `process`, and sets `opsPort`, the `memberName` and the promise `ended`. */
export class Node {
  constructor(app, boot, { history, disk }) {
    // The network namespace belongs to one trial, so fixed ports are free.
    Object.assign(this, { app, boot, port: 3000 + 100 * apps.indexOf(app) + numberOf(boot.slot) });
    this.isSupervised = app === 'backend' && boot.slot === history.supervisedSlot;
    this.controlFolder = disk.pathOf(app);
    /** The folders that a logout or a cleaner may remove. */
    this.runtimeFolders = [this.controlFolder];
  }

  get name() { return `${this.boot.id} ${this.app}`; }

  get pid() { return this.isSupervised ? onlyChildOf(this.process.pid) : this.process.pid; }

  signal(how) { this.process.signal(how); }

  /** The status of /readyz, 0 if the node does not listen, or `outnumbered` if that is why it is unready. */
  async readiness() {
    if (this.process.exit) throw new Error(`${this.name} has ended`);
    const { status, body } = await request(this.opsPort, '/readyz');
    return waitLine.test(body) ? outnumbered : status;
  }

  async metricsText() {
    const { status, body } = await request(this.opsPort, '/metrics');
    if (status !== 200) throw new Error(`${this.name} serves no metrics`);
    return body;
  }

  /** Returns a function that sums the series of `gossamer_NAME` whose labels contain a text. */
  async metrics() {
    const body = await this.metricsText();
    return (name, label = '') => sumIn(body, name, label);
  }

  #read(file) { return readFileSync(`/proc/${this.pid}/${file}`, 'utf8'); }

  /** The soft limits that the kernel applies. One that is absent is undefined. */
  limits() {
    const limitOf = (name) => Number(new RegExp(`Max ${name} +(\\S+)`).exec(this.#read('limits'))[1]) || undefined;
    return { descriptorCount: limitOf('open files'), memory_bytes: limitOf('data size') };
  }

  async usage() {
    const files = await descriptorsOf(this.pid);
    const metric = await this.metrics();
    return {
      files,
      descriptors: files.length - metric('link_open'),
      memory_bytes: 1024 * Number(/RssAnon:\s*(\d+)/.exec(this.#read('status'))[1]),
      queued_bytes: metric('link_queued_bytes'),
      sockets: metric('sockets'),
    };
  }

  /** Stops the process at a moment when it does not lock the database, which stands for a store on another host. */
  async pause() {
    const { pid } = this;
    const stands = () => readdirSync(`/proc/${pid}/task`).every((task) => /State:\s*T/.test(this.#read(`task/${task}/status`)));
    await waitFor(async () => {
      this.signal('SIGSTOP');
      await waitFor(stands, `the pause of ${this.name}`);
      const locks = readdirSync(`/proc/${pid}/fdinfo`).some((fd) => /POSIX +ADVISORY +WRITE/.test(this.#read(`fdinfo/${fd}`)));
      if (locks) this.signal('SIGCONT');
      return !locks;
    }, `${this.name} to unlock the database`);
  }
}

class Program extends Node {
  constructor(app, boot, { history, folder, disk, layout, log, database }) {
    super(app, boot, { history, disk });
    const addressOf = (slot) => `${layout[slot]}:${7000 + 100 * apps.indexOf(app) + numberOf(slot)}`;
    const stateFolder = path.join(folder, `${app}-${boot.slot}`);
    mkdirSync(stateFolder, { recursive: true });
    this.opsPort = this.port + 1000;
    this.memberName = boot.slot;
    const env = {
      ...environmentOf(this, history, addressOf),
      PORT: this.port,
      XDG_STATE_HOME: disk.pathOf(`state-${layout[boot.slot]}`),
      GOSSAMER_OPS_LISTEN: `127.0.0.1:${this.opsPort}`,
      ...app === 'backend' && { GOSSAMER_AUTH_SECRET: secret, GOSSAMER_API_KEY: secret },
      ...app === 'store' && !database && { DATABASE: path.join(folder, 'documents.sqlite') },
      ...database && { GOSSAMER_STORE: database.urlOf(boot.slot) },
      ...app === 'memory' && !database && { COPIES: 1 },
      // Both seeds may restart in a partition, and would found a second cluster without their saved lists.
      ...app !== 'backend' && { GOSSAMER_CLUSTER_STATE_DIR: stateFolder },
    };
    const onLine = (line) => {
      log(`${this.name}: ${line}`);
      const [, cause, peer] = /gap \((\w+)\): messages from (\S+) for clients/.exec(line) ?? [];
      if (cause && app === 'backend') history.gaps.push({ boot: boot.id, peer, cause, at: performance.now() });
    };
    const command = commandOf(app, this.port, history);
    this.process = new Process([...limitedBy(history.limits), ...this.isSupervised ? supervised(command) : command],
      { env, name: this.name, onLine });
    this.ended = this.process.ended.then(({ code, signal }) => {
      history.exits.push({ boot: boot.id, app, status: code ?? signal, report: this.process.crash, at: performance.now() });
    });
  }

  /** Lets the supervisor replace this node. */
  async replace() {
    const [from, before] = [this.process.output.length, this.pid];
    this.signal('SIGHUP');
    await this.process.says('all nodes were replaced', from);
    await waitFor(() => !isAlive(before), `the end of the old ${this.name}`);
  }
}

export class Boot {
  paused = false;

  constructor(slot, trial) {
    const { boots } = trial.history;
    this.slot = slot;
    this.id = `${slot}.${boots.filter((boot) => boot.slot === slot).length + 1}`;
    this.record = { id: this.id, slot, host: trial.layout[slot], isSeed: seeds.includes(slot), startedAt: performance.now() };
    boots.push(this.record);
    this.nodes = this.startNodes(trial);
    for (const node of this.nodes) this[node.app] = node;
  }

  startNodes(trial) {
    return ['backend', ...trial.workload.apps].map((app) => new Program(app, this, trial));
  }

  get lives() { return this.record.endingAt === undefined; }

  /** Whether a load balancer would send clients here. */
  get serves() { return this.lives && !this.paused && this.record.readyAt !== undefined; }

  /** A backend on the smaller side is not awaited, because the slot's other nodes serve meanwhile. */
  async ready() {
    for (const node of this.nodes) {
      await waitFor(async () => [200, outnumbered].includes(await node.readiness()), `${node.name} to be ready`);
    }
    this.record.readyAt = performance.now();
  }

  async pause() {
    this.paused = true;
    await Promise.all(this.nodes.map((node) => node.pause()));
  }

  resume() {
    for (const node of this.nodes) node.signal('SIGCONT');
    this.paused = false;
  }

  async endNodes(signal) {
    for (const node of this.nodes) node.signal(signal);
    await Promise.all(this.nodes.map((node) => node.ended));
  }

  async end(signal, victim) {
    Object.assign(this.record, { endingAt: performance.now(), killed: signal === 'SIGKILL' });
    await within(patience_ms, this.endNodes(signal, victim), `the end of ${this.id}`);
    this.record.endedAt = performance.now();
  }
}
