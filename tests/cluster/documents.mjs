// examples/documents (DOCUMENTS_BIN) under edits, while nodes come, go and die.
//
//   node documents.mjs [CASE...] [--documents N] [--repeat N]
import assert from 'node:assert/strict';
import { releases } from '../clients/lib/deps.mjs';
import { patience_ms, until } from './lib/launcher.mjs';
import { runCases } from './lib/stage.mjs';

const editors = 30;

async function connect(stage, url) {
  const socket = releases[0].io(url, { forceNew: true, transports: ['websocket'] });
  stage.after(() => socket.disconnect());
  await until(() => socket.connected, 'a connection');
  return socket;
}

/** Editors go through all documents again and again, each with one open edit. */
class Edits {
  acknowledged = []; // { key, line, number }
  refused = new Set(); // lines that must not be there
  errors = [];
  #next = 0;
  #runs = true;

  static async start(stage, url, documents) {
    const made = Object.assign(new Edits(), { documents, socket: await connect(stage, url) });
    stage.after(() => { made.#runs = false; });
    made.loops = Array.from({ length: editors }, () => made.#edit());
    await made.round();
    return made;
  }

  async #edit() {
    while (this.#runs) {
      const [key, line] = [`document ${this.#next % this.documents}`, `line ${this.#next++}`];
      const answer = await this.socket.emitWithAck('append', key, line).catch(() => ({ error: { code: 'outcome_unknown' } }));
      if (answer.error === undefined) this.acknowledged.push({ key, line, number: answer });
      else this.errors.push(answer.error.code);
      if (answer.error !== undefined && answer.error.code !== 'outcome_unknown') this.refused.add(line);
    }
  }

  /** Waits until each document has had another edit. */
  async round() {
    const goal = this.acknowledged.length + this.documents + editors;
    await until(() => this.acknowledged.length >= goal, () => `edits: ${this.errors.slice(-5)}`);
  }

  /** Ends the edits. Each acknowledged one is at its place, and no line is there twice. */
  async check() {
    await this.round();
    this.#runs = false;
    await Promise.all(this.loops);
    const keys = Array.from({ length: this.documents }, (_, i) => `document ${i}`);
    const opened = await Promise.all(keys.map((key) => this.socket.timeout(patience_ms).emitWithAck('open', key)));
    assert.deepEqual(opened.filter((one) => one.error).slice(0, 3), []);
    const lines = new Map(keys.map((key, i) => [key, opened[i].lines]));
    const lost = this.acknowledged.filter(({ key, line, number }) => lines.get(key)[number - 1] !== line);
    assert.deepEqual(lost.slice(0, 5), [], `${lost.length} of ${this.acknowledged.length} acknowledged edits are lost`);
    const all = [...lines.values()].flat();
    assert.equal(new Set(all).size, all.length, 'edits that were applied twice');
    assert.deepEqual(all.filter((line) => this.refused.has(line)), []);
    console.log(`     ${this.acknowledged.length} acknowledged edits, ${this.errors.length} errors`);
  }
}

const cases = {
  /** Without a store: three of four nodes are replaced. */
  async roll(stage, { documents }) {
    const door = await stage.node();
    const fleet = await stage.fleet(['--drain-time=100']);
    const edits = await Edits.start(stage, door.url, documents);
    await fleet.roll();
    await edits.check();
    assert.deepEqual(edits.errors, []);
    const counts = [await door.metric('entities'), ...await fleet.metrics('entities')];
    assert.equal(counts.reduce((sum, one) => sum + one), documents);
  },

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

  /** With SQLite: two of three nodes are killed, one after the other. */
  async kill(stage, { documents }) {
    const env = { DATABASE: `${stage.folder}/documents.db`, GOSSAMER_CLUSTER_PROFILE: 'fast' };
    const [door, ...others] = await stage.cluster(3, env);
    const edits = await Edits.start(stage, door.url, documents);
    for (const one of others) {
      await one.stop('SIGKILL');
      await edits.round();
    }
    await edits.check();
    assert.deepEqual(edits.errors.filter((code) => code !== 'outcome_unknown'), []);
  },
};

await runCases(process.env.DOCUMENTS_BIN, cases, { documents: 3000 });
