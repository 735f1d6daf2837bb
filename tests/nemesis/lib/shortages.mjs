// The faults that take a resource from nodes which go on running. checker/shortages.mjs judges what they write into the history.
import { readdirSync } from 'node:fs';
import { setTimeout as sleep } from 'node:timers/promises';
import { Process, program } from '../../lib/launcher.mjs';
import { slowness, waitFor } from '../../lib/wait.mjs';
import { Crowd } from './crowds.mjs';
import { clean } from './disk.mjs';
import { request } from './http.mjs';
import { post } from './room_logs.mjs';

/** The limits that a trial needs from its start, for each kind of shortage. */
export const limits = {
  descriptors: { descriptorCount: 320 },
  disk: { disk_bytes: 32 << 20 },
  memory: { memory_bytes: 512 << 20 },
};

/** A probe gives up after this time. A node must have made its control socket again by then. */
const probe_ms = 15_000 * slowness;

async function answersCommands({ controlFolder, memberName }) {
  for (const end = performance.now() + probe_ms; performance.now() < end; await sleep(500)) {
    const command = new Process([program, 'members', '--dir', controlFolder, '--node', memberName], { timeout: probe_ms });
    if ((await command.ended).code === 0) return true;
  }
  return false;
}

/** Asks a node what its operator and its orchestrator would ask. */
async function probe(node) {
  const { status } = await request(node.opsPort, '/readyz', { timeout: probe_ms });
  return { status, answersCommands: await answersCommands(node), at: performance.now() };
}

const nodesOf = (trial, { slots }) => slots.flatMap((slot) => trial.boot(slot).nodes);
const targetOf = (node) => ({ boot: node.boot.id, app: node.app, probes: [] });

/** The servers of the documents differ only in their options, so the one with a database stands for all three. */
async function sendCrowds(trial, shortage, arrive) {
  const nodes = nodesOf(trial, shortage).filter(({ app }) => ['backend', 'store'].includes(app));
  const crowds = nodes.map((node) => new Crowd(node));
  shortage.targets = crowds.map(({ node, visits }) => ({ ...targetOf(node), visits, limits: node.limits() }));
  const probeAll = () => Promise.all(nodes.map(async (node, i) => {
    const descriptorCount = readdirSync(`/proc/${node.pid}/fd`).length;
    shortage.targets[i].probes.push({ ...await probe(node), descriptorCount });
  }));
  for (const crowd of crowds) await arrive(crowd);
  await probeAll();
  return async () => {
    await probeAll();
    for (const crowd of crowds) crowd.leave();
    const hasOnlyWorkload = async (node) => (await node.metrics())('sockets') <= trial.workload.clients.length;
    for (const node of nodes) await waitFor(() => hasOnlyWorkload(node), `the crowd to leave ${node.name}`);
  };
}

const takeDescriptors = (options) => (trial, shortage) =>
  sendCrowds(trial, shortage, (crowd) => crowd.takeDescriptors(trial.history.limits.descriptorCount, options));

/** Revokes a new user at each of these slots. */
export function revokeAt(trial, slots) {
  const { revocations } = trial.history;
  return Promise.all(slots.map(async (slot) => {
    const call = { user: `banned${revocations.length}`, boot: trial.boot(slot).id, sentAt: performance.now() };
    revocations.push(call);
    const { ok, warning, error } = await post(trial.boot(slot), 'revoke', { user: call.user });
    Object.assign(call, { ok, warning, error: error?.code, answeredAt: performance.now() });
  }));
}

const removeFolders = (options) => (trial, shortage) => {
  const folders = new Set(trial.living.flatMap(({ nodes }) => nodes).flatMap((node) => node.runtimeFolders));
  shortage.socketCount = [...folders].reduce((sum, folder) => sum + clean(folder, options), 0);
  shortage.targets = [];
  const probes = Promise.all(nodesOf(trial, shortage).map(async (node) => {
    shortage.targets.push({ ...targetOf(node), probes: [await probe(node)] });
  }));
  return () => probes;
};

/** Each of these begins a shortage, and returns the function that ends it. */
const causes = {
  crowd: takeDescriptors({ isOneAccount: false }),
  hoarder: takeDescriptors({ isOneAccount: true }),
  greed: (trial, shortage) => sendCrowds(trial, shortage, (crowd) => crowd.takeMemory(trial.history.limits.memory_bytes)),
  removed_folder: removeFolders({ keepsFolders: false }),
  emptied_folder: removeFolders({ keepsFolders: true }),
  async full_disk(trial, { slots }) {
    const free = trial.disk.fill();
    await revokeAt(trial, slots);
    return free;
  },
};

export const shortageKinds = Object.keys(causes);

/**
 * Begins a shortage at these slots, and returns the function that ends it. All slots share the disk and its folders, so for
 * those `slots` only chooses the nodes that are asked.
 */
export async function beginShortage(trial, kind, slots) {
  const shortage = { kind, slots, from: performance.now() };
  trial.history.shortages.push(shortage);
  trial.tell(`${kind} ${slots}`);
  const relieve = await causes[kind](trial, shortage);
  return async () => {
    await relieve();
    shortage.to = performance.now();
    trial.tell(`end of ${kind} ${slots}`);
  };
}

/** Keeps a shortage while `during` runs. */
export async function deprive(trial, kind, slots, during) {
  const end = await beginShortage(trial, kind, slots);
  trial.workload.faultBegins();
  await during();
  await end();
}
