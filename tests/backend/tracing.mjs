// Runs `gossamer trace` and other commands against the nodes of a stage.
import { isDeepStrictEqual } from 'node:util';
import { Process, program } from '../lib/launcher.mjs';
import { patience_ms, until, within } from '../clients/lib/server.mjs';

/** The options of a server without a cluster. */
export const single = { cluster_listen: '', cluster_join: '' };

/** Runs a command to its end, while the test's clients and servers go on. Returns its exit code and its output. */
export async function command(args, env = {}) {
  const running = new Process([program, ...args], { env });
  const { code } = await within(patience_ms, running.ended, `the end of ${args[0]}`);
  return { code, output: running.output.trim() };
}

class Trace extends Process {
  /** The lines of JSON that have these fields. */
  lines(fields = {}) {
    return this.output.split('\n').filter((line) => line.startsWith('{')).map((line) => JSON.parse(line))
      .filter((line) => Object.entries(fields).every(([name, value]) => isDeepStrictEqual(line[name], value)));
  }

  /** Waits for a line with these fields, and returns the first one. */
  async shows(fields) {
    await until(() => this.lines(fields).length > 0, () => `${JSON.stringify(fields)} in\n${this.tail()}`);
    return this.lines(fields)[0];
  }

  /** Waits until the trace has started on so many nodes. */
  async started(count) {
    await this.waitFor(() => this.output.match(/"kind":"start"| start$/gm)?.length >= count, `${count} starts`);
    return this;
  }
}

/** Starts a trace that ends with the stage. */
export function launchTrace(stage, flags, folder = stage.folder) {
  const made = new Trace([program, 'trace', '--dir', folder, ...flags]);
  stage.after(() => made.end('SIGINT'));
  return made;
}

/** Returns a trace in JSON, once it runs on all nodes of the stage. */
export const trace = (stage, ...flags) =>
  launchTrace(stage, ['--json', ...flags]).started(stage.nodes.filter((node) => node.alive()).length);
