// Writes numbered lines to rooms with a history or to entities, records each answer, and compares that with what is read later.
import assert from 'node:assert/strict';
import http from 'node:http';
import { json } from 'node:stream/consumers';
import { openClient, secrets, variables } from '../../backend/lib.mjs';
import { assertDelivery } from './checker.mjs';
import { patience_ms, program, until } from '../../lib/launcher.mjs';
import { Loops } from './loops.mjs';

const writers_per_node = 3;
const open_bytes_max = 2_000_000;

/** The error codes of these calls or reads, each once. */
export const errorsOf = (results) => [...new Set(results.map(({ error }) => error).filter(Boolean))].sort();

/** A subclass has `append(node, key, text)` and `read(node, key)`. They return { position } and { lines }, or { error }. */
class Ledger {
  /** { key, line, node, began, ended, error, position } */
  calls = [];
  #written_bytes = 0;

  constructor(stage, count) {
    Object.assign(this, { stage, keys: Array.from({ length: count }, (_, i) => `key:${i}`) });
  }

  get answered() { return this.calls.filter(({ position }) => position !== undefined); }

  /** One call, whose line is padded to `bytes`. */
  async write(node, key, bytes = 0) {
    const call = { key, line: `${this.calls.length} at ${node.name}`, node, began: performance.now() };
    this.calls.push(call);
    this.#written_bytes += bytes;
    return Object.assign(call, await this.append(node, key, call.line.padEnd(bytes)), { ended: performance.now() });
  }

  /** Writes new lines until one is answered, and returns that call. */
  async insist(node, key, bytes = 0) {
    let call;
    await until(async () => !(call = await this.write(node, key, bytes)).error, () => `${key} at ${node.name}: ${call.error}`);
    return call;
  }

  /** The results of `step` for all keys. They run at once, unless they would move too many bytes. */
  async #forEachKey(bytes, step) {
    const results = [];
    const count = Math.ceil(open_bytes_max / Math.max(bytes, 1));
    for (let i = 0; i < this.keys.length; i += count) results.push(...await Promise.all(this.keys.slice(i, i + count).map(step)));
    return results;
  }

  /** One call for each key, which may fail. */
  attempt(node) { return this.#forEachKey(0, (key) => this.write(node, key)); }

  /** So many answered calls for each key. */
  async fill(node, { rounds = 1, bytes = 0 } = {}) {
    for (let round = 0; round < rounds; round++) await this.#forEachKey(bytes, (key) => this.insist(node, key, bytes));
  }

  /** Returns `Loops` that write to all keys in turn. */
  keepWriting(nodes) {
    const loops = new Loops(this.stage);
    let turn = 0;
    for (const [i, node] of Array(writers_per_node).fill(nodes).flat().entries()) {
      loops.repeat(`writer ${i} at ${node.name}`, () => this.write(node, this.keys[turn++ % this.keys.length]));
    }
    return loops;
  }

  /** Reads each key: { key, lines, lost } with the answered calls that it lacks, or with `mayFail` also { key, error }. */
  readAll(node, { mayFail = false } = {}) {
    const { answered } = this;
    return this.#forEachKey(this.#written_bytes / this.keys.length, async (key) => {
      let read;
      await until(async () => !(read = await this.read(node, key)).error || mayFail,
        () => `${key} at ${node.name}: ${read.error}`);
      const lost = read.error ? [] : answered.filter((one) => one.key === key && !read.lines.includes(one.line));
      return { ...read, key, lost };
    });
  }

  /**
   * Each answered line is there once, and no refused one. A line precedes those that were written after its answer.
   * After a merge, that holds only among the lines of one node.
   */
  async check(node, { hasMerged = false } = {}) {
    const reads = await this.readAll(node);
    const callOf = new Map(this.calls.map((call) => [call.line, call]));
    const isInverted = (first, second) =>
      !second.error && second.ended < first.began && (!hasMerged || first.node === second.node);
    const found = (test) => reads.flatMap(({ lines }) => lines.map((line) => callOf.get(line)).filter(test));
    const faults = {
      'are lost': reads.flatMap(({ lost }) => lost),
      'were applied twice': found((call, i, all) => all.indexOf(call) !== i),
      'were refused and applied': found(({ error }) => error && error !== 'outcome_unknown'),
      'are out of order': found((call, i, all) => all.slice(0, i).some((earlier) => isInverted(earlier, call))),
    };
    for (const [fault, calls] of Object.entries(faults)) {
      const examples = calls.slice(0, 5).map(({ key, line }) => `${key}: "${line}" is among ${calls.length} calls that ${fault}`);
      assertDelivery(examples, [], `${calls.length} of ${this.calls.length} calls ${fault}`);
    }
    assert.deepEqual(reads.filter(({ complete }) => complete === false).map(({ key }) => key), [], 'incomplete reads');
    const failed = this.calls.filter(({ error }) => error);
    const longest_ms = this.calls.reduce((most, { began, ended }) => Math.max(most, ended - began), 0);
    return `none of ${this.answered.length} answered calls to ${this.keys.length} keys is lost, `
      + `${[failed.length, 'failed', ...errorsOf(failed)].join(' ')}, the longest took ${(longest_ms / 1000).toFixed(1)} s`;
  }
}

const entries_max = 10_000;

/** The rooms of `gossamer --app backend`. They keep all entries of a case. */
export class Rooms extends Ledger {
  static program = program;
  static env = variables({ lanes: 1, history_rooms: 'key:*', join_rooms: 'key:*', history_size: entries_max });
  static metrics = 'history';
  static lossCounter = 'history_lost_total';
  static lossExitCode = 3;

  // The agent closes an idle connection before the node does.
  #agent = new http.Agent({ keepAlive: true, timeout: 2000 });

  /** The body of the answer, in which `error` is only the code. */
  async post(node, route, body) {
    const options = { agent: this.#agent, method: 'POST', headers: { authorization: `Bearer ${secrets.api}` } };
    const answer = await json(await new Promise((resolve, reject) => {
      http.request(`${node.url}/api/v1/${route}`, options, resolve).on('error', reject).end(JSON.stringify(body));
    }));
    return { ...answer, error: answer.error?.code };
  }

  append(node, room, text) { return this.post(node, 'publish', { room, event: 'line', args: [text] }); }

  async read(node, room, range = { last: entries_max }) {
    const { entries, ...rest } = await this.post(node, 'history', { room, ...range });
    return { ...rest, lines: entries?.map(({ args }) => args[0].trimEnd()), positions: entries?.map(({ position }) => position) };
  }
}

/** The entities of tests/cluster/documents, with two copies. */
export class Documents extends Ledger {
  static program = process.env.DOCUMENTS_BIN;
  static env = { COPIES: '2', GOSSAMER_LANES: '1' };
  static metrics = 'entity';
  static lossCounter = 'entity_calls_lost_total';
  static lossExitCode = 1;

  #clients = new Map();

  /** A node has no client until this is called for it. */
  clientOf(node) {
    if (!this.#clients.has(node)) this.#clients.set(node, openClient(this.stage, node));
    return this.#clients.get(node);
  }

  ask(node, ...event) { return this.clientOf(node).timeout(patience_ms).emitWithAck(...event); }

  async append(node, key, text) {
    const answer = await this.ask(node, 'append', key, text);
    return answer.error ? { error: answer.error.code } : { position: answer };
  }

  async read(node, key) {
    const { error, lines } = await this.ask(node, 'open', key);
    return { error: error?.code, lines: lines?.map((line) => line.trimEnd()) };
  }
}
