// What is measured. A setup starts fresh servers for some rows.
//
// `run(stage, wanted, settings)` measures the rows in `wanted`, and returns their figures by name.
import { once } from 'node:events';
import { Worker } from 'node:worker_threads';
import { gate } from '../../backend/lib.mjs';
import { inParallel } from '../cluster/measure.mjs';
import { percentile } from '../lib/figures.mjs';
import { costMeter } from '../lib/processes.mjs';
import { Tally, User, flow_options, flows, natsFlow } from './clients.mjs';
import { startNats } from './nats.mjs';

export const paces = { lone: { rate: 2000, size: 1 }, burst: { rate: 100, size: 200 } };
export const waiting_hooks = [0, 200, 800];
export const stream_rates = [1000, 3000];
export const intervals = ['off', '1ms', '2ms'];

const hook_rate = 500;
const warm_up_share = 0.3; // of the measured time
const never_set = new Int32Array(new SharedArrayBuffer(4));

const cpuMeter = (servers, { seconds }) =>
  costMeter(servers.map(({ pid }) => pid), { settle_ms: 700 * seconds, idle_ms: 850 * seconds, tail_ms: 150 });

/** Starts a cluster, or for one node a server without a cluster. */
async function startNodes(stage, count, more = {}) {
  const options = { ...flow_options, ...more };
  const nodes = count === 1 ? [await stage.start({ ...options, cluster_listen: '' })] : await stage.nodesOf(count, options);
  stage.after(() => Promise.all(nodes.map((node) => node.stop('SIGKILL')))); // A handover would only take time.
  return nodes;
}

/** Repeats an operation, one at a time and at most `rate` times a second. Returns how often. */
async function repeat(rate, seconds, operation) {
  let count = 0;
  for (const end = performance.now() + 1000 * seconds; performance.now() < end; count++) {
    const began = performance.now();
    await operation();
    // A late operation is not caught up, because the next one would then find the servers awake.
    Atomics.wait(never_set, 0, 0, Math.max(0, began + 1000 / rate - performance.now()));
  }
  return count;
}

/** Returns what a meter shows per operation. `load(seconds)` does the operations and returns their number. */
async function perOperation(meter, seconds, load) {
  await load(warm_up_share * seconds);
  let count;
  return await meter(async () => { count = await load(seconds); }) / count;
}

/** Returns the rows of single events for each kind, place and pace. A batch is always a burst. */
const eventRows = (kinds, places) => kinds.flatMap((kind) => places.flatMap((place) =>
  (kind === 'batch' ? ['burst'] : Object.keys(paces)).map((pace) => ({ key: `${kind}-${place}-${pace}`, kind, place, pace }))));

/** `start(stage, settings)` returns the servers. Only the place `remote` uses the second one. */
const eventSetup = (rows, start) => ({
  rows,
  async run(stage, wanted, settings) {
    const servers = await start(stage, settings);
    const loads = [];
    for (const row of wanted) {
      const flow = await (flows[row.kind] ?? natsFlow)(stage, servers[0], servers[row.place === 'remote' ? 1 : 0]);
      await flow.pass(1); // A node closes an HTTP connection whose first request is late.
      loads.push({ ...row, ...paces[row.pace], flow });
    }
    const cost = await cpuMeter(servers, settings);
    const figures = {};
    for (const { key, rate, size, flow } of loads) {
      const load = (seconds) => repeat(rate, seconds, () => flow.pass(size));
      figures[key] = await perOperation(cost, settings.seconds, load).catch((cause) => {
        throw new Error(`the row ${key} has failed`, { cause });
      }) / size;
    }
    for (const { flow } of loads) await flow.arrived(); // This finds an event that has come again later.
    return figures;
  },
});

const hooks = {
  rows: waiting_hooks.map((waiting) => ({ key: `hook-beside-${waiting}`, waiting })),
  async run(stage, wanted, settings) {
    const [release, held, acks] = [gate(), new Tally(), []];
    const backend = await stage.backend('event', async ({ socket, args }) => {
      if (socket.user !== asker.name) {
        held.add();
        await release;
      }
      return { ack: args };
    });
    const nodes = await startNodes(stage, 1, { ...backend.options, hook_requests_max: 1024 });
    const asker = await User.at(stage, nodes[0]);
    const cost = await cpuMeter(nodes, settings);
    const figures = {};
    for (const { key, waiting } of wanted) {
      await inParallel(20, Array(waiting - acks.length), async () => acks.push((await User.at(stage, nodes[0])).ask()));
      await held.reach(waiting, 'the hooks that wait');
      figures[key] = await perOperation(cost, settings.seconds, (seconds) => repeat(hook_rate, seconds, () => asker.ask()));
    }
    release.open();
    await Promise.all(acks); // A hook that has timed out meanwhile has a wrong ack.
    return figures;
  },
};

/** Sends single events at random times, whether or not the earlier ones have arrived. Returns their latencies in milliseconds. */
async function stream(flow, rate, seconds) {
  let time = 0;
  const times = Array.from({ length: Math.ceil(rate * seconds) }, () => (time -= Math.log(1 - Math.random()) * 1000 / rate));
  const [first, sentAt, latencies] = [flow.sent, [], []];
  flow.inboxes[0].onPayload = (number) => latencies.push(performance.now() - sentAt[number - first]);
  const metronome = new Worker(new URL('metronome.mjs', import.meta.url), { workerData: times }).on('message', () => {
    sentAt.push(performance.now());
    flow.send(1);
  });
  await once(metronome, 'exit');
  await flow.arrived();
  return latencies;
}

const streamSetup = (interval) => ({
  rows: stream_rates.map((rate) => ({ key: `stream-${rate}-${interval}`, rate })),
  option: interval === 'off' ? undefined : '--cluster-write-interval',
  async run(stage, wanted, settings) {
    const nodes = await startNodes(stage, 2, interval === 'off' ? {} : { cluster_write_interval: interval });
    const flow = await flows.whisper(stage, ...nodes);
    const cost = await cpuMeter(nodes, settings);
    const figures = {};
    for (const { key, rate } of wanted) {
      let latencies;
      const load = async (seconds) => (latencies = await stream(flow, rate, seconds)).length;
      figures[`${key}-cpu`] = await perOperation(cost, 1.5 * settings.seconds, load);
      for (const percent of [50, 99]) figures[`${key}-p${percent}`] = percentile(latencies, percent);
    }
    return figures;
  },
});

const kinds = Object.keys(flows);

/** The setups of gossamer. One with an `option` needs a program that has it. */
export const setups = [
  eventSetup(eventRows(kinds, ['alone']), (stage) => startNodes(stage, 1)),
  eventSetup(eventRows(kinds, ['local', 'remote']), (stage) => startNodes(stage, 2)),
  hooks,
  ...intervals.map(streamSetup),
];

export const nats_setup = eventSetup(eventRows(['nats'], ['local', 'remote']), (stage, { nats }) => startNats(stage, nats));
