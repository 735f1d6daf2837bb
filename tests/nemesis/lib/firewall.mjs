// Faults of the network that overlap: each adds its rules, and takes only these away again.
import { execFileSync } from 'node:child_process';
import { Network } from '../../cluster/lib/network.mjs';
import { patience_ms } from '../../lib/wait.mjs';

const env = { ...process.env, PATH: `${process.env.PATH}:/usr/sbin:/sbin` };
const run = (program, args, input) => execFileSync(program, args, { env, input, timeout: patience_ms });
const matchOf = ([source, destination]) => `ip saddr ${source} ip daddr ${destination}`;

function setRules(hook, rules) {
  const table = `table inet nemesis_${hook}`;
  const chain = `chain rules {\ntype filter hook ${hook} priority 0;\n${rules.join('\n')}\n}`;
  run('nft', ['-f', '-'], `${table}\ndelete ${table}\n${table} {\n${chain}\n}\n`);
}

/** The constructor of `Network` refuses any namespace but a new one. */
export class Firewall extends Network {
  #blocks = new Set();
  #hasQueues = false;

  /** Drops or rejects the packets of each [source, destination] of `routes`. Returns the function that ends this. */
  block(routes, rejects) {
    const block = { matches: routes.map(matchOf), rejects };
    this.#blocks.add(block);
    this.#apply();
    return () => {
      this.#blocks.delete(block);
      this.#apply();
    };
  }

  /** Limits TCP on each route to this rate, and ends all earlier limits. Packets that wait in a queue still arrive. */
  throttle(routes, rate_kbit) {
    if (!this.#hasQueues) run('tc', ['qdisc', 'add', 'dev', 'lo', 'root', 'handle', '1:', 'htb']);
    this.#hasQueues = true;
    const classOf = (_, i) => `class replace dev lo parent 1: classid 1:${i + 1} htb rate ${rate_kbit}kbit quantum 70000\n`;
    run('tc', ['-batch', '-'], routes.map(classOf).join(''));
    setRules('output', routes.map((route, i) => `${matchOf(route)} meta l4proto tcp meta priority set "1:${i + 1}"`));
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
    setRules('input', rules);
  }
}
