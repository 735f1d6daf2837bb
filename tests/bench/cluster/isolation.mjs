// What bystanders notice of a slow link, a paused node and a slow hook, each beside an undisturbed run.
//
//   node tests/bench/cluster/isolation.mjs [--only link,pause,hook] PROGRAM...
//
// Each PROGRAM is a build of `gossamer`, and runs in a network namespace of its own. `link` uses the conformance server of the
// same build tree or folder. The options are the defaults, but each node has one lane, so that the bystanders share it.
import assert from 'node:assert/strict';
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { existsSync } from 'node:fs';
import path from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { pause, runScene, sign } from '../../backend/lib.mjs';
import { event, patience_ms, until } from '../../clients/lib/server.mjs';
import { Cluster } from '../../cluster/lib/cluster.mjs';
import { Network, unshare, whyUnavailable } from '../../cluster/lib/network.mjs';
import { waitFor } from '../../lib/wait.mjs';
import { cannotRun, requirePrograms, startBenchmark } from '../lib/driver.mjs';
import { median } from '../lib/figures.mjs';
import * as option from '../lib/options.mjs';
import { printRow } from '../lib/tables.mjs';

const large = 'x'.repeat(900_000);
const samples_per_second = 20;
const heartbeat_ms = 25_000 + 20_000; // These are the defaults of `ping_interval` and `ping_timeout`.
const many = (count, make) => Promise.all(Array.from({ length: count }, (_, i) => make(i)));
const ask = (client, ...sent) => client.timeout(patience_ms).emitWithAck(...sent);
const printFigure = (name, ...cells) => printRow(name.padEnd(40), ...cells);

/** Starts operations at a fixed rate. Waiting for the previous one would leave few samples of the slow periods. */
async function medianMilliseconds(seconds, operation) {
  return median(await many(seconds * samples_per_second, async (i) => {
    await sleep(i * 1000 / samples_per_second);
    const began = performance.now();
    await operation(i);
    return performance.now() - began;
  })).toFixed(2);
}

/** A client sends large events to a client of another node, behind a link of 10 Mbit/s. */
async function slowLink(stage, network) {
  const files = ['../../examples/conformance/conformance', '../conformance'].map((file) => path.resolve(stage.program, file));
  process.env.SERVER_BIN = files.find(existsSync) ?? assert.fail(`there is neither ${files.join(' nor ')}`);
  const cluster = new Cluster({ ownHosts: true });
  stage.after(() => cluster.kill());
  const [near, far] = await cluster.start(3);
  const connect = ({ port }) => stage.connect({ url: `http://127.0.0.1:${port}` });
  const [sender, ...bystanders] = await many(21, () => connect(near));
  const overdue = sleep(heartbeat_ms + 2000);
  await ask((await connect(far)).offAny(), 'join', 'far');
  const acks = (seconds) => medianMilliseconds(seconds, (i) => ask(bystanders[i % bystanders.length], 'ping'));
  // A client with unsent data may not notice a close, so an event has to reach it.
  function senderIsConnected() {
    bystanders[0].emit('room', sender.id);
    return event(sender, 'room', 5000).then(() => 'yes', () => 'no');
  }
  const undisturbed = { ack: await acks(5), connected: await senderIsConnected() };

  network.limit(near, [far], '10mbit');
  // The queues and the link cannot take all of this within a heartbeat, so the sender's pong is still behind it when it is due.
  for (let i = 0; i < 110; i++) sender.emit('room', 'far', large);
  await waitFor(async () => await near.metric('link_backpressure_total') > 0, 'a full queue');
  await sleep(3000); // The buffers between the sender and its node fill too.
  printFigure('slow link: median ack, ms', undisturbed.ack, await acks(20));
  await overdue;
  printFigure('slow link: sender stays connected', undisturbed.connected, await senderIsConnected());
}

/** One node of five is paused for 2.8 s of every 3 s, while new users connect to the other four. */
async function pausedNode(stage) {
  const healthy = await stage.nodesOf(5, { lanes: 1 });
  const slow = healthy.pop();
  async function connects(prefix, seconds) {
    const tokens = await many(seconds * samples_per_second, (i) => sign({ sub: prefix + i }));
    return medianMilliseconds(seconds, (i) => event(stage.open(healthy[i % healthy.length], { token: tokens[i] }), 'connect'));
  }
  async function disturb(seconds) {
    for (let cycle = 0; cycle < seconds / 3; cycle++) {
      await pause(slow);
      await sleep(2800);
      slow.signal('SIGCONT');
      await sleep(200);
    }
  }
  await sleep(5000); // Gossip still spreads the last joins.
  const undisturbed = await connects('before', 3);
  const [disturbed] = await Promise.all([connects('during', 15), disturb(15)]);
  printFigure('paused node: median connect, ms', undisturbed, disturbed);
  // Nobody waits for a node that is down, so the median says little unless this is 0.
  printFigure('paused node: peers that saw it down', '-', healthy.filter(({ log }) => log.includes(' is down')).length);
}

/** A client sends 60 large events to a hook that takes 200 ms for each, and then 50 other users disconnect. */
async function slowHook(stage) {
  const backend = await stage.backend('event,disconnect', ({ type }) => sleep(type === 'event' ? 200 : 0, {}));
  const node = await stage.start({ ...backend.options, hook_timeout: undefined, lanes: 1 });
  const sender = await stage.connect(node, { sub: 'sender' });
  const dropped = () => node.metric('hook_requests_total{type="disconnect",result="dropped"}');
  async function arrivals(event_count) {
    const others = await many(50, (i) => stage.connect(node, { sub: `u${i}` }));
    backend.calls.length = 0;
    for (let i = 0; i < event_count; i++) sender.emit('upload', large);
    const { engine } = sender.io;
    await until(() => engine.writeBuffer.length === 0 && engine.transport.ws.bufferedAmount === 0, 'the end of the upload');
    await sleep(300); // The node still reads the last events.
    others.forEach((one) => one.disconnect());
    const arrived = () => backend.of('disconnect').length;
    for (let waits = 0; waits < 140 && arrived() + await dropped() < others.length; waits++) await sleep(100);
    return arrived();
  }
  printFigure('slow hook: disconnect hooks, of 50', await arrivals(0), await arrivals(60));
}

const disturbances = { link: slowLink, pause: pausedNode, hook: slowHook };
const { operands: programs, ...values } = startBenchmark({
  only: option.names(Object.keys(disturbances)), inside: option.flag('the script sets this in its network namespace'),
}, { operands: 'PROGRAM...' });
requirePrograms(programs);
const chosen = values.only.map((name) => disturbances[name] ?? cannotRun(`there is no disturbance "${name}": see --help`));

if (values.inside) {
  const network = new Network();
  process.env.GOSSAMER_PROGRAM = programs[0];
  printFigure('', 'undisturbed', 'disturbed');
  for (const measure of chosen) {
    await runScene(async (stage) => {
      process.once('exit', () => stage.nodes.forEach((one) => one.signal('SIGKILL'))); // A paused node would outlive Ctrl-C.
      await measure(stage, network);
      await Promise.all(stage.nodes.map((one) => one.stop('SIGKILL')));
    });
  }
} else {
  assert.ifError(whyUnavailable());
  for (const program of programs) {
    console.log(program);
    const [command, ...args] = [...unshare, ...process.argv.slice(0, 2), '--inside', '--only', values.only.join(), program];
    const child = spawn(command, args, { stdio: 'inherit' });
    process.once('exit', () => child.kill());
    const [code] = await once(child, 'exit');
    if (code !== 0) process.exitCode = 1;
  }
}
process.exit();
