// A logout or a cleaner removes the control folder, or only its files, while servers run.
import assert from 'node:assert/strict';
import fs from 'node:fs';
import { it } from 'node:test';
import { setTimeout as sleep } from 'node:timers/promises';
import { releases } from '../clients/lib/deps.mjs';
import { freePorts } from '../clients/lib/ports.mjs';
import { Fleet, Process, isAlive, program, runToExit, temporaryFolder, until } from '../lib/launcher.mjs';
import { slowness } from '../lib/wait.mjs';

const watchdogMs = 4000 * slowness;
const oneLane = ['--lanes=1'];
const controlFolderIn = (parent) => `${parent}/gossamer-${process.getuid()}`;
const readSecret = (folder) => fs.readFileSync(`${folder}/secret`, 'utf8').trim();

/** Removes the folder in one step, so that no process writes into it meanwhile. */
const removeFolder = (folder) => fs.renameSync(folder, `${temporaryFolder()}/removed`);
const removeFiles = (folder) => fs.readdirSync(folder).forEach((name) => fs.rmSync(`${folder}/${name}`, { recursive: true }));

async function startFleet(context, flags = [], env = {}) {
  const fleet = await Fleet.start(2, flags, oneLane, env);
  context.after(() => fleet.signal('SIGKILL'));
  return Object.assign(fleet, { controlFolder: controlFolderIn(fleet.folder) });
}

async function commandsWork(fleet) {
  for (const node of ['node1', 'node2']) {
    const members = () => runToExit([program, 'members', `--node=${node}`], { XDG_RUNTIME_DIR: fleet.folder }).stdout;
    await until(() => members().match(/ up /g)?.length === 2, `the members of ${node}`);
  }
}

async function crashNode(fleet) {
  const [pid] = fleet.pids();
  const from = fleet.output.length;
  process.kill(pid, 'SIGKILL');
  await fleet.says(' is up', from);
  await fleet.formed();
}

for (const [name, remove] of [['folder', removeFolder], ['files', removeFiles]]) {
  it(`without its ${name}, a cluster keeps its clients, answers commands, restarts a node and rolls`, async (context) => {
    const fleet = await startFleet(context, [`--watchdog=${watchdogMs}`]);
    const client = releases[0].io(fleet.url, { forceNew: true, reconnection: false });
    context.after(() => client.disconnect());
    await until(() => client.connected, 'the client');
    const [pids, secret] = [fleet.pids(), readSecret(fleet.controlFolder)];
    remove(fleet.controlFolder);
    await sleep(1.5 * watchdogMs); // No state shows that the watchdog has held still.
    assert.ok(client.connected && pids.every(isAlive), fleet.tail());
    await commandsWork(fleet);
    assert.equal(readSecret(fleet.controlFolder), secret);
    remove(fleet.controlFolder);
    await crashNode(fleet);
    remove(fleet.controlFolder);
    await fleet.roll();
    await commandsWork(fleet);
    await fleet.stop();
  });
}

it('after a logout, nodes restart and roll, and the next login finds them', async (context) => {
  const fleet = await startFleet(context);
  removeFolder(fleet.folder);
  await crashNode(fleet);
  await fleet.roll();
  assert.equal(fs.existsSync(fleet.folder), false);
  fs.mkdirSync(fleet.folder);
  await commandsWork(fleet);
  await fleet.stop();
});

it('a folder that others can change gets no socket and no secret, and gives none', async (context) => {
  const fleet = await startFleet(context);
  const planted = temporaryFolder();
  fs.writeFileSync(`${planted}/secret`, 'the secret of somebody else', { mode: 0o600 });
  fs.chmodSync(planted, 0o777);
  const secret = readSecret(fleet.controlFolder);
  const processes = [fleet.pid, ...fleet.pids()];
  for (const pid of processes) process.kill(pid, 'SIGSTOP');
  removeFolder(fleet.controlFolder);
  fs.renameSync(planted, fleet.controlFolder);
  for (const pid of processes) process.kill(pid, 'SIGCONT');
  await fleet.says('keep their secret, but cannot share it');
  await fleet.says(/no control socket: .* only this user can change/);
  await crashNode(fleet);
  assert.deepEqual(fs.readdirSync(fleet.controlFolder), ['secret']);
  removeFolder(fleet.controlFolder);
  await commandsWork(fleet);
  await until(() => fs.existsSync(`${fleet.controlFolder}/secret`), 'the secret');
  assert.equal(readSecret(fleet.controlFolder), secret);
  await fleet.stop();
});

it('a second supervisor that starts right after the removal gets other names and the same secret', async (context) => {
  const first = await startFleet(context);
  removeFolder(first.controlFolder);
  const flags = [`--cluster-join=127.0.0.1:${first.cluster_port}`];
  const second = await Fleet.launch(1, flags, oneLane, { XDG_RUNTIME_DIR: first.folder });
  context.after(() => second.signal('SIGKILL'));
  assert.match(second.output, new RegExp(`^node${second.port}-1 is up`, 'm'));
  first.peers = () => second.nodes;
  await first.formed();
  await crashNode(first);
  await Promise.all([first.stop(), second.stop()]);
});

it('a node that restarts has the secret that the operator has put into the folder', async (context) => {
  const fleet = await startFleet(context);
  const [oldFile, newFile] = ['old', 'new'].map((name) => `${fleet.folder}/${name}`);
  fs.copyFileSync(`${fleet.controlFolder}/secret`, oldFile);
  fs.writeFileSync(newFile, 'the next secret of this cluster', { mode: 0o600 });
  const changeKeys = (action, file) => ['node1', 'node2'].forEach((node) => assert.equal(
    runToExit([program, 'keyring', action, `--node=${node}`, `--file=${file}`], { XDG_RUNTIME_DIR: fleet.folder }).status, 0));
  changeKeys('install', newFile);
  changeKeys('use', newFile);
  fs.renameSync(newFile, `${fleet.controlFolder}/secret`);
  changeKeys('remove', oldFile);
  await crashNode(fleet);
  await fleet.stop();
});

it('an empty secret from a start on a full disk does not stop a later start', async (context) => {
  const parent = temporaryFolder();
  fs.mkdirSync(controlFolderIn(parent), { mode: 0o700 });
  fs.writeFileSync(`${controlFolderIn(parent)}/secret`, '', { mode: 0o600 });
  const fleet = await startFleet(context, [], { XDG_RUNTIME_DIR: parent });
  assert.equal(readSecret(controlFolderIn(parent)).length, 64);
  await fleet.stop();
});

it('a server without a cluster answers commands again', async (context) => {
  const env = { XDG_RUNTIME_DIR: temporaryFolder() };
  const server = new Process([program, ...oneLane, `--port=${await freePorts(1)}`, '--ops-listen='], { env });
  context.after(() => server.signal('SIGKILL'));
  const folder = controlFolderIn(env.XDG_RUNTIME_DIR);
  const answers = () => until(() => runToExit([program, 'emit', 'note'], env).status === 0, 'an answer');
  for (const remove of [removeFolder, removeFiles]) {
    await answers();
    remove(folder);
  }
  await answers();
  await server.stop();
  assert.deepEqual(fs.readdirSync(folder), []);
});
