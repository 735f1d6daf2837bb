// Starts and stops the nodes of one test or benchmark.
import assert from 'node:assert/strict';
import { freePorts } from '../../clients/lib/ports.mjs';
import { formed, temporaryFolder } from '../../lib/launcher.mjs';
import { Node } from './node.mjs';

export const secret = 'the secret that the nodes of this test share';

const ports_per_node = 5; // three apps, operators, peers

export class Cluster {
  /** The latest process of each node, in the order of names and addresses. */
  nodes = [];
  /** Every process, also those that were replaced. */
  history = [];

  /** With `ownHosts`, which needs a network namespace, the cluster ports are on 127.0.0.11 and the next addresses. */
  constructor({ ownHosts = false } = {}) {
    this.ownHosts = ownHosts;
    this.folder = temporaryFolder();
  }

  /**
   * Starts one node for each of `programs`, named a, b and so on. They may not have found each other yet. `ofFirst` has further
   * variables for the first process.
   */
  async launch(programs, env = {}, ofFirst = {}) {
    const first = await freePorts(programs.length * ports_per_node);
    this.places = programs.map((_, i) => {
      const port = first + i * ports_per_node;
      const host = this.ownHosts ? `127.0.0.${11 + i}` : '127.0.0.1';
      return { name: String.fromCharCode(97 + i), host, port, opsPort: port + 3, nodePort: port + 4, folder: this.folder };
    });
    const seeds = this.places.map(({ host, nodePort }) => `${host}:${nodePort}`).join(',');
    // The profile `default` does not take a node on a busy machine for dead as soon as `fast` does.
    const defaults = { PROFILE: 'load', CLUSTER_PROFILE: 'default', LANES: 1, LOG: 'info' };
    this.env = { ...defaults, JOIN: seeds, CLUSTER_SECRET: secret, ...env };
    return Promise.all(programs.map((program, i) => this.startNode(i, program, i === 0 ? ofFirst : {})));
  }

  /** Starts `count` nodes of SERVER_BIN and waits for their links. */
  async start(count, env = {}) {
    // The first node founds the cluster. If all had seeds, they would wait for the whole join time.
    const nodes = await this.launch(Array(count).fill(process.env.SERVER_BIN), env, { JOIN: '' });
    await this.formed();
    return nodes;
  }

  /** Starts the node with this index, for the first time or after its process has ended. */
  async startNode(index, program = process.env.SERVER_BIN, env = {}) {
    const node = new Node(program, this.places[index], { ...this.env, ...env });
    this.nodes[index] = node;
    this.history.push(node);
    await node.says(/^READY/m);
    return node;
  }

  formed() { return formed(this.nodes); }

  /** `expected` has the gaps of an app by node name, each as "cause peer", in any order. A node that it leaves out has none. */
  assertGaps(expected = {}, app = 0) {
    for (const node of this.history) {
      assert.deepEqual(node.gapsOf(app).sort(), [...expected[node.name] ?? []].sort(), `the gaps of ${node.name}`);
    }
  }

  async stop() {
    await Promise.all(this.nodes.map((node) => node.stop()));
  }

  async kill() {
    await Promise.all(this.nodes.map((node) => node.stop('SIGKILL')));
  }

  /** For the report of a failure. */
  describe() {
    return this.history.map((node) => {
      const gaps = node.gaps.map(({ cause, peer, app }) => `${cause} ${peer} ${app}`).join(', ');
      return `--- ${node.name} (${node.program}), gaps: ${gaps || 'none'}\n${node.log.slice(-6000)}`;
    }).join('\n');
  }
}
