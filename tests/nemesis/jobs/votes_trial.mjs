// One to seven hosts with default options, each with one node that offers and calls a singleton and entities. Each host has a
// state folder, and a file of seeds stands for the platform.
import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { mkdirSync, renameSync, writeFileSync } from 'node:fs';
import path from 'node:path';
import { eventually, placeOf } from '../../cluster/lib/hosts.mjs';
import { restart_ms_max } from './rules.mjs';
import { JobsTrial, keys, now } from './trial.mjs';

export class VotesTrial extends JobsTrial {
  pauses_ms = { dispatch: 100, append: 50 };
  folderVariable = 'GOSSAMER_CLUSTER_STATE_DIR';

  constructor(network) {
    super(network);
    this.env.JOB = 'both';
  }

  /** The living nodes of the hosts with these letters. */
  on(letters) { return this.living.filter(({ name }) => letters.includes(name)); }

  setSeeds(letters) {
    const file = path.join(this.folder, 'seeds');
    writeFileSync(`${file}.new`, [...letters].map((letter) => `${placeOf(letter).address}\n`).join(''));
    renameSync(`${file}.new`, file);
  }

  /** Starts these hosts together. With `isLoaded`, each gets calls once it is ready. */
  async boot(letters, { isLoaded = true, seeds = `file:${this.folder}/seeds` } = {}) {
    const nodes = [];
    for (const letter of letters) {
      const folder = path.join(this.folder, letter);
      mkdirSync(folder, { recursive: true });
      nodes.push(await this.add(letter, { [this.folderVariable]: folder, GOSSAMER_CLUSTER_JOIN: seeds }));
    }
    for (const node of nodes) await node.ready();
    if (isLoaded) for (const node of nodes) this.load(node);
  }

  async begin(letters, options) {
    this.setSeeds(letters);
    await this.boot(letters, options);
    await this.settled();
    if (!this.env.GOSSAMER_CLUSTER_ALL_SIDES_SERVE) await this.votersAre(letters);
    await this.serve(letters);
  }

  #command(node, ...args) {
    const place = [`--dir=${this.folder}`, `--node=${node.name}`];
    return execFileSync(process.env.GOSSAMER_PROGRAM, [...args, ...place], { encoding: 'utf8' });
  }

  #hostsOf(node) { return JSON.parse(this.#command(node, 'members', '--json')).hosts; }

  async votersAre(letters, node = this.on(letters)[0]) {
    const wanted = [...letters].map((letter) => placeOf(letter).host).join();
    let found;
    await eventually(() => (found = this.#hostsOf(node)?.voters.map((name) => name.split('@')[1]).join()) === wanted,
      () => `the voters ${wanted}, and not ${found}`);
  }

  declareMissingEnded(letter) {
    const [node] = this.on(letter);
    this.#command(node, 'ended', ...this.#hostsOf(node).missing, '--yes');
  }

  /** Returns the errors of one append to each key at this node, with undefined for an answer. */
  async #appendToAll(node) {
    return (await Promise.all(keys.map((key) => this.call(node, 'append', undefined, key)))).map(({ error }) => error);
  }

  #runsOn(letters) { return this.instances.some(({ node, to }) => to === undefined && this.on(letters).includes(node)); }

  /** Waits until these hosts run the singleton, and serve all keys. With `since`, that must be within 15 s of that time. */
  async serve(letters, { since, hasAllCopies = true } = {}) {
    await eventually(() => this.#runsOn(letters), `an instance on ${letters}`);
    let errors;
    const isServed = async () =>
      (errors = await this.#appendToAll(this.on(letters)[0]))[hasAllCopies ? 'every' : 'some']((error) => !error);
    await eventually(isServed, () => `answers at ${letters}, and not [${errors}]`);
    if (since) assert.ok(now() - since < restart_ms_max, `${letters} serve only after ${Math.round(now() - since)} ms`);
  }

  /** Waits until these hosts refuse all keys, or in a tie some of them, and name the operator's command. */
  async refuse(letters, { isTie = false } = {}) {
    const [node] = this.on(letters);
    await node.says('gossamer ended');
    let errors;
    await eventually(async () => {
      errors = new Set(await this.#appendToAll(node));
      return errors.has('entity_unavailable') && errors.size === (isTie ? 2 : 1) && errors.has(undefined) === isTie;
    }, () => `refusals at ${letters}, and not [${[...errors]}]`);
    if (!isTie) await eventually(() => !this.#runsOn(letters), `the end of the instance on ${letters}`);
  }

  /** Cuts `side` from `others`, which may also name hosts that start later. Returns the time of the cut. */
  cut(side, others, options) {
    this.network.cut(...[side, others].map((letters) => [...letters].map(placeOf)), options);
    return now();
  }

  /** Stops these hosts together. */
  async shutDown(letters) {
    await Promise.all(this.on(letters).map(async (node) => {
      await this.unload(node);
      await node.end();
    }));
  }

  async crash(letters) {
    const nodes = this.on(letters);
    const unloaded = nodes.map((node) => this.unload(node));
    for (const node of nodes) node.signal('SIGSTOP');
    for (const node of nodes) node.killedAt = now();
    await this.kill(nodes);
    await Promise.all(unloaded);
  }
}
