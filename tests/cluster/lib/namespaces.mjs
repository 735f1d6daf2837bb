// Runs each case of a script in a process and a network namespace of its own.
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { text } from 'node:stream/consumers';
import { parseArgs } from 'node:util';
import { Network, unshare, whyUnavailable } from './network.mjs';
import { select } from '../../lib/select.mjs';
import { patience_ms } from '../../lib/wait.mjs';

const children = new Set();

async function runInNamespace(name, timeout) {
  const [program, ...args] = [...unshare, ...process.argv, '--inside', name];
  const child = spawn(program, args, { stdio: ['ignore', 'pipe', 'inherit'], timeout });
  children.add(child);
  const [report, [code, signal]] = await Promise.all([text(child.stdout), once(child, 'close')]);
  children.delete(child);
  console.log(report.trimEnd() || `FAIL ${name}: no result, exit ${code ?? signal}`);
  return code === 0;
}

async function runAll(names, jobs, case_ms) {
  process.once('exit', () => children.forEach((child) => child.kill('SIGTERM')));
  const queue = [...names];
  const failed = [];
  await Promise.all(Array.from({ length: jobs }, async () => {
    while (queue.length > 0) {
      const name = queue.shift();
      if (!await runInNamespace(name, case_ms)) failed.push(name);
    }
  }));
  if (failed.length > 0) console.log(`${failed.length} of ${names.length} failed: ${failed.join(', ')}`);
  return failed.length === 0;
}

/**
 * Runs the cases that the command line selects, and exits; with 77 if it can make no namespace. `run(name, network, values)`
 * returns whether the case has passed. `flags` are further options of parseArgs, and `values` has their values.
 */
export async function runInNamespaces(cases, run, { flags = {}, case_ms = 5 * patience_ms } = {}) {
  // Only an exit ends the children and the nodes.
  for (const signal of ['SIGINT', 'SIGTERM', 'SIGHUP']) process.once(signal, () => process.exit(1));
  const { values, positionals } = parseArgs({
    allowPositionals: true,
    options: {
      repeat: { type: 'string', default: '1' }, jobs: { type: 'string', default: '3' }, inside: { type: 'string' }, ...flags,
    },
  });
  let passed;
  if (values.inside) {
    passed = await run(values.inside, new Network(), values);
  } else {
    const names = Array(Number(values.repeat)).fill(select(cases, positionals)).flat();
    const obstacle = whyUnavailable();
    if (obstacle) {
      console.log(obstacle);
      process.exit(77);
    }
    passed = await runAll(names, Number(values.jobs), case_ms);
  }
  process.stdout.write('', () => process.exit(passed ? 0 : 1));
}
