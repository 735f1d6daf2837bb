// Starts the workers of one variant.
import assert from 'node:assert/strict';
import path from 'node:path';
import { freePorts } from '../../../clients/lib/ports.mjs';
import { formed, get, isAlive, temporaryFolder, until } from '../../../lib/launcher.mjs';
import { launch } from '../../lib/launch.mjs';
import { withDescendants } from '../../lib/processes.mjs';

const [primary, app] = ['../express/primary.mjs', 'app.mjs'].map((name) => path.join(import.meta.dirname, name));

/** `pids` has the primary, the workers and their children. `counts()` returns each worker's counts. */
export async function startServer(row, { rules, workers = 3 }, { program, node_flags, work_rounds }) {
  const [port, ops_port, report_port] = [await freePorts(1), await freePorts(workers), await freePorts(workers)];
  const indices = [...Array(workers).keys()];
  const ask = (target) => Promise.all(indices.map(async (i) => JSON.parse((await get(report_port + i, target)).body)));
  const server = await launch(['taskset', '-c', row.cpus, process.execPath, primary, ...node_flags, app], {
    PORTS: Array(workers).fill(port).join(), REPORT_PORT: report_port, FOLDER: temporaryFolder(),
    RULES: rules, WORK_ROUNDS: work_rounds,
    GOSSAMER_PROGRAM: program, GOSSAMER_BROADCASTS: 'cluster', GOSSAMER_OPS_LISTEN: `127.0.0.1:${ops_port}`,
  });
  async function stop() {
    const pids = withDescendants([server.pid]);
    await server.stop();
    await until(() => !pids.some(isAlive), 'the end of all processes of the server');
  }
  try {
    await formed(indices.map((i) => ({ opsPort: ops_port + i, alive: () => !server.ending() })));
    if (rules === 'handshake' || rules === 'move') assert.ok((await ask('/claim')).every(Boolean), 'a worker lacks its key');
    const pids = withDescendants([server.pid]);
    assert.equal(pids.length, 1 + 2 * workers, 'the number of processes is wrong');
    return { port, pids, rules, stop, counts: () => ask('/counts') };
  } catch (error) {
    await stop();
    throw error;
  }
}
