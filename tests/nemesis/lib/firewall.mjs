// Faults of the network that overlap: each adds its rules, and takes only these away again.
import { execFileSync } from 'node:child_process';
import { Network } from '../../cluster/lib/network.mjs';
import { patience_ms } from '../../cluster/lib/wait.mjs';

const env = { ...process.env, PATH: `${process.env.PATH}:/usr/sbin:/sbin` };

/** The constructor of `Network` refuses any namespace but a new one. */
export class Firewall extends Network {
  #blocks = new Set();

  /** Drops or rejects the packets of each [source, destination] of `routes`. Returns the function that ends this. */
  block(routes, rejects) {
    const block = { matches: routes.map(([source, destination]) => `ip saddr ${source} ip daddr ${destination}`), rejects };
    this.#blocks.add(block);
    this.#apply();
    return () => {
      this.#blocks.delete(block);
      this.#apply();
    };
  }

  #apply() {
    const matches = (rejects) => [...this.#blocks].filter((block) => block.rejects === rejects).flatMap((block) => block.matches);
    const rules = [
      ...matches(false).map((match) => `${match} drop`),
      // The firewall's own answers pass through this chain too.
      'tcp flags & rst == rst accept',
      'meta l4proto icmp accept',
      ...matches(true).flatMap((match) => [`${match} meta l4proto tcp reject with tcp reset`, `${match} reject`]),
    ];
    const table = 'table inet nemesis';
    const chain = `chain rules {\ntype filter hook input priority 0;\n${rules.join('\n')}\n}`;
    const input = `${table}\ndelete ${table}\n${table} {\n${chain}\n}\n`;
    execFileSync('nft', ['-f', '-'], { env, input, timeout: patience_ms });
  }
}
