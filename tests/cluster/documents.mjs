// tests/cluster/documents (DOCUMENTS_BIN) under edits, while nodes come, go and die.
//
//   node documents.mjs [CASE...] [--documents N] [--repeat N]
import assert from 'node:assert/strict';
import { releases } from '../clients/lib/deps.mjs';
import { assertDelivery } from './lib/checker.mjs';
import { patience_ms, until } from '../lib/launcher.mjs';
import { runCases } from '../lib/stage.mjs';
import { slowness } from '../lib/wait.mjs';

const editors = 30;
const fast = { GOSSAMER_CLUSTER_PROFILE: 'fast' };
const oneCopy = { COPIES: '1' };
const timerMax_ms = 2000;

async function connect(stage, url) {
  const socket = releases[0].io(url, { forceNew: true, transports: ['websocket'] });
  stage.after(() => socket.disconnect());
  await until(() => socket.connected, 'a connection');
  return socket;
}

/** Editors go through all documents again and again, each with one open edit. They share the events `ops`. */
class Edits {
  acknowledged = []; // { key, line, number, via }. A timer has no number, and a relayed line is also in the document `via`.
  refused = new Set(); // lines that must not be there
  errors = [];
  #next = 0;
  #runs = true;

  static async start(stage, url, documents, ops = ['append']) {
    const made = Object.assign(new Edits(), { documents, socket: await connect(stage, url) });
    stage.after(() => { made.#runs = false; });
    made.loops = Array.from({ length: editors }, (_, i) => made.#edit(ops[i % ops.length]));
    await made.round();
    return made;
  }

  async #edit(op) {
    const keyOf = (i) => `document ${i % this.documents}`;
    while (this.#runs) {
      const i = this.#next++;
      // Neighbours relay to each other, so some relays form a cycle.
      const [key, target, line] = [keyOf(i), keyOf(i ^ 1), `${op} ${i}`];
      const args = { append: [line], schedule: [line, (37 * i) % timerMax_ms], relay: [target, line] }[op];
      const answer = await this.socket.emitWithAck(op, key, ...args).catch(() => ({ error: { code: 'outcome_unknown' } }));
      if (answer.error !== undefined) this.errors.push(answer.error.code);
      else if (op === 'relay') this.acknowledged.push({ key: target, line, number: answer, via: key });
      else this.acknowledged.push({ key, line, number: op === 'append' ? answer : undefined });
      if (answer.error !== undefined && answer.error.code !== 'outcome_unknown') this.refused.add(line);
    }
  }

  /** Waits until each document has had another edit. */
  async round() {
    const goal = this.acknowledged.length + this.documents + editors;
    await until(() => this.acknowledged.length >= goal, () => `edits: ${this.errors.slice(-5)}`);
  }

  /** The lines of each document, or undefined if `mayFail` and one cannot be read. */
  async read({ mayFail = false } = {}) {
    const keys = Array.from({ length: this.documents }, (_, i) => `document ${i}`);
    const opened = await Promise.all(keys.map((key) => this.socket.timeout(patience_ms).emitWithAck('open', key)));
    const failed = opened.filter((one) => one.error);
    if (mayFail && failed.length > 0) return undefined;
    assert.deepEqual(failed.slice(0, 3), []);
    return new Map(keys.map((key, i) => [key, opened[i].lines]));
  }

  /** Waits until the living nodes have all copies. Their gauge is also 0 before they have noticed a crash. */
  async restored(stage) {
    await until(() => this.read({ mayFail: true }), 'an owner for each document');
    for (const one of stage.nodes.filter((node) => node.alive())) {
      await until(async () => await one.metric('entity_shards_underreplicated') === 0, `the copies of ${one.name}`);
    }
  }

  /** Ends the edits. Each acknowledged one is at its place, and no document has a line twice. */
  async check() {
    await this.round();
    this.#runs = false;
    await Promise.all(this.loops);
    let lines;
    const lacks = (key, line) => !lines.get(key).includes(line);
    const unfired = () => this.acknowledged.filter(({ key, line, number }) => !number && lacks(key, line));
    await until(async () => {
      lines = await this.read();
      return unfired().length === 0;
    }, () => `${unfired().length} timers, such as ${JSON.stringify(unfired()[0])}`);
    const lost = this.acknowledged.filter(({ key, line, number, via }) =>
      (number && lines.get(key)[number - 1] !== line) || (via && lacks(via, line)));
    assertDelivery(lost.slice(0, 5), [], `${lost.length} of ${this.acknowledged.length} acknowledged edits are lost`);
    const doubled = [...lines.values()].flatMap((own) => own.filter((line, i) => own.indexOf(line) !== i));
    assertDelivery(doubled.slice(0, 5), [], `${doubled.length} edits were applied twice`);
    const all = [...lines.values()].flat();
    assertDelivery(all.filter((line) => this.refused.has(line)), [], 'refused edits were applied');
    console.log(`     ${this.acknowledged.length} acknowledged edits, ${this.errors.length} errors`);
  }
}

/** Without a store: three of four nodes are replaced. */
const roll = (ops, env) => async (stage, { documents }) => {
  const door = await stage.node(env);
  const fleet = await stage.fleet(['--drain-time=100'], env);
  const edits = await Edits.start(stage, door.url, documents, ops);
  await fleet.roll();
  await edits.check();
  assert.deepEqual(edits.errors.filter((code) => code !== 'call_cycle'), []);
  const counts = [await door.metric('entities'), ...await fleet.metrics('entities')];
  assert.equal(counts.reduce((sum, one) => sum + one), documents);
};

const cases = {
  roll: roll(['append'], oneCopy),
  roll_timers: roll(['append', 'schedule', 'relay'], oneCopy),
  roll_copies: roll(['append', 'schedule', 'relay']),

  /** Without a store: nodes are added and stopped, two at once, and a document of 2 MB moves with the others. */
  async scale(stage, { documents }) {
    const door = await stage.node();
    const edits = await Edits.start(stage, door.url, documents);
    const large = Array(4).fill('é"\n'.padEnd(500_000, 'x'));
    for (const line of large) await edits.socket.emitWithAck('append', 'large', line);
    const added = [await stage.node(), await stage.node(), await stage.node()];
    for (const one of added) await until(async () => await one.metric('entities') > 0, `documents on ${one.name}`);
    await edits.round();
    await Promise.all(added.slice(0, 2).map((one) => one.stop()));
    await edits.check();
    assert.deepEqual(edits.errors, []);
    await door.stop();
    const reader = await connect(stage, added[2].url);
    assert.ok((await reader.emitWithAck('open', 'large')).lines.join() === large.join(), 'the large document');
  },

  /** With default options: one of three nodes is killed, and no document begins again. */
  async crash(stage, { documents }) {
    const [door, victim] = await stage.cluster(3);
    const edits = await Edits.start(stage, door.url, documents);
    assert.ok(await victim.metric('entities') > 0);
    await victim.stop('SIGKILL');
    await edits.check();
    assert.deepEqual(edits.errors.filter((code) => code !== 'outcome_unknown'), []);
  },

  /** With default options: a node that has changed its documents alone is killed as soon as a second one is ready. */
  async crash_first(stage, { documents }) {
    const first = await stage.node();
    const keys = Array.from({ length: documents }, (_, i) => `document ${i}`);
    const lines = ['one', 'two', 'three'];
    const writer = await connect(stage, first.url);
    for (const line of lines) await Promise.all(keys.map((key) => writer.emitWithAck('append', key, line)));
    const second = await stage.node();
    await first.stop('SIGKILL');
    const reader = await connect(stage, second.url);
    for (const key of keys) {
      let opened;
      await until(async () => !(opened = await reader.emitWithAck('open', key)).error, `an owner for ${key}`);
      assert.deepEqual(opened, { lines }, key);
    }
  },

  /** With SQLite: two of three nodes are killed, one after the other. */
  async kill(stage, { documents }) {
    const env = { DATABASE: `${stage.folder}/documents.db`, ...fast };
    const [door, ...others] = await stage.cluster(3, env);
    const edits = await Edits.start(stage, door.url, documents);
    for (const one of others) {
      await one.stop('SIGKILL');
      await edits.round();
    }
    await edits.check();
    assert.deepEqual(edits.errors.filter((code) => code !== 'outcome_unknown'), []);
  },

  /** With copies and timers: the same, but the second kill waits for the copies. */
  async kill_copies(stage, { documents }) {
    const [door, ...others] = await stage.cluster(3, fast);
    const edits = await Edits.start(stage, door.url, documents, ['append', 'schedule']);
    for (const one of others) {
      await edits.restored(stage);
      await one.stop('SIGKILL');
    }
    await edits.check();
    assert.deepEqual(edits.errors.filter((code) => code !== 'outcome_unknown'), []);
  },

  /** A paused node continues after the other one has fired its timers, and must not fire them again. */
  async pause_timers(stage) {
    const [door, paused] = await stage.cluster(2, fast);
    const socket = await connect(stage, door.url);
    const fired = [];
    socket.on('reminder', (text) => fired.push(text));
    const keys = Array.from({ length: 50 }, (_, i) => `document ${i}`);
    const texts = (round) => keys.map((key) => `${round} ${key}`);
    const set = (round, delay_ms) => Promise.all(texts(round).map((text, i) =>
      until(async () => await socket.emitWithAck('remind', keys[i], text, delay_ms) === true, `the timer ${text}`)));
    const heard = (round) => until(() => texts(round).every((text) => fired.includes(text)), `the ${round} timers`);
    await until(async () => {
      await Promise.all(keys.map((key) => socket.emitWithAck('append', key, 'line')));
      return await paused.metric('entities') > 0 && await paused.metric('entity_shards_underreplicated') === 0;
    }, 'documents on both nodes');
    await set('first', 5000 * slowness);
    paused.signal('SIGSTOP');
    await heard('first');
    paused.signal('SIGCONT');
    await stage.formed();
    // The link keeps the order, so a repeated reminder would come before the later ones of its node.
    await until(async () => {
      await set('later', 0);
      await heard('later');
      return await paused.metric('entities') > 0;
    }, 'documents on the node that was paused');
    await set('last', 0);
    await heard('last');
    assertDelivery(fired.filter((text) => text.startsWith('first')).sort(), texts('first').sort(), 'a timer has fired twice');
  },

  /** A roll turns the copies on, and then a node is killed. Some documents have had no call since before the roll. */
  async kill_upgraded(stage, { documents }) {
    const old = await stage.cluster(3, { ...fast, ...oneCopy });
    const still = Array.from({ length: 100 }, (_, i) => `still ${i}`);
    const writer = await connect(stage, old[0].url);
    for (const key of still) assert.equal(await writer.emitWithAck('append', key, key), 1);
    writer.disconnect();
    const door = await stage.node(fast);
    const edits = await Edits.start(stage, door.url, documents, ['append', 'schedule']);
    for (const one of old) {
      await one.stop();
      if (one !== old.at(-1)) await stage.node(fast);
    }
    await edits.restored(stage);
    assert.deepEqual(edits.errors, []);
    await stage.nodes.at(-1).stop('SIGKILL');
    await edits.check();
    assert.deepEqual(edits.errors.filter((code) => code !== 'outcome_unknown'), []);
    for (const key of still) assert.deepEqual(await edits.socket.emitWithAck('open', key), { lines: [key] });
  },
};

await runCases(process.env.DOCUMENTS_BIN, cases, { documents: 3000 });
