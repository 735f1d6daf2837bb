// The loads of backend mode. Each has a fixed number of operations, so that their shares are the same on any machine.
import assert from 'node:assert/strict';
import { api, comeBack, goAway, heard, outcome } from '../../backend/lib.mjs';
import { inParallel } from '../cluster/measure.mjs';
import { User, flow_options, flows } from '../hops/clients.mjs';

const options = { ...flow_options, history_rooms: 'chat:*', presence_rooms: 'chat:*', join_rooms: 'chat:*' };
const burstSize = 100;

async function repeat(count, operation) {
  for (let i = 0; i < count; i++) await operation(i);
}

async function sendEvents(stage, nodes) {
  for (const target of nodes.slice(0, 2)) {
    for (const [kind, roomSize] of [['whisper', 1], ['api', 1], ['whisper', 10]]) {
      const flow = await flows[kind](stage, nodes[0], target, roomSize);
      await repeat(600, () => flow.pass(1));
      await repeat(20, () => flow.pass(burstSize));
    }
  }
}

async function connectAndAsk(stage, nodes) {
  await inParallel(10, [...Array(300).keys()], async (i) => {
    const user = await User.at(stage, nodes[i % nodes.length], [`room:team${i % 7}`]);
    await repeat(3, () => user.ask());
    user.drop();
  });
}

/** Official clients join rooms with history and presence, and get publishes. With recovery, they also leave and return. */
async function publish(stage, nodes, hasRecovery) {
  const at = (i) => nodes[i % nodes.length];
  const transports = [['websocket'], ['polling', 'websocket'], ['websocket'], ['polling']];
  const clients = [];
  await repeat(24, async (i) => {
    clients.push(await stage.connect(at(i), { sub: `reader${i}` }, { transports: transports[i % transports.length] }));
    assert.equal(await outcome(clients[i], 'gossamer:join', `chat:${i % 4}`, { last: 10 }), true);
  });
  await repeat(1000, async (i) => {
    const args = [{ text: `message ${i}, with "quotes" and ümlauts`, author: { id: i, tags: ['a', 'b'] }, isRead: false }];
    assert.equal((await api(at(i), 'publish', { room: `chat:${i % 4}`, event: 'note', args })).status, 200);
    if (i % 20 === 0) assert.equal((await api(at(i), 'history', { room: `chat:${i % 4}`, last: 20 })).status, 200);
  });
  await heard(nodes[0], clients);
  if (!hasRecovery) return;
  await repeat(clients.length, async (i) => {
    await goAway(at(i), clients[i]);
    assert.equal(await comeBack(at(i + 1), clients[i]), true);
  });
}

const sceneOf = (nodeCount, changesOf) => async (stage) => {
  const backend = await stage.backend('event', ({ args }) => ({ ack: args }));
  const settings = { ...options, ...backend.options, ...changesOf(stage) };
  const nodes = nodeCount > 1 ? await stage.nodesOf(nodeCount, settings)
    : [await stage.start({ ...settings, cluster_listen: '' })];
  await publish(stage, nodes, settings.connection_state_recovery);
  await connectAndAsk(stage, nodes);
  await sendEvents(stage, nodes);
};

export const backendScenes = {
  'backend mode on one node, with a store': sceneOf(1, ({ folder }) => ({ store: `sqlite:${folder}/store.db` })),
  'backend mode on three nodes': sceneOf(3, () => ({})),
  'backend mode on three nodes, with recovery': sceneOf(3, () => ({ connection_state_recovery: true, lanes: 2 })),
};
