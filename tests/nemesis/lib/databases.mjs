// The database of a trial with a store. `disturb` begins a fault, and returns the function that ends it.
import path from 'node:path';
import { Process } from '../../cluster/lib/launcher.mjs';
import { startPostgres } from '../../store/lib/postgres.mjs';
import { numberOf } from './boot.mjs';
import { allSlots } from './slots.mjs';

// libpq cannot choose its source address. So each slot has its own address of the server, by which the firewall knows it.
const source = '127.0.0.1';
const addressOf = (slot) => `127.0.1.${10 + numberOf(slot)}`;

async function postgres({ firewall }) {
  const settings = { listen_addresses: [source, ...allSlots.map(addressOf)].join(','), max_connections: 300 };
  const server = await startPostgres({ host: source, port: 5432, settings });
  return {
    urlOf: (slot) => server.url.replace(source, addressOf(slot)),
    stop: () => server.stop(),

    /** `kind` is kill, cut, reject or no_answers. With the last one, statements commit although their nodes never hear of it. */
    async disturb(kind, slots) {
      if (kind === 'kill') {
        await server.kill();
        return () => server.start();
      }
      const answers = slots.map((slot) => [addressOf(slot), source]);
      const requests = slots.map((slot) => [source, addressOf(slot)]);
      return firewall.block(kind === 'no_answers' ? answers : [...requests, ...answers], kind === 'reject');
    },
  };
}

const lockHolder = `
import signal, sqlite3, sys
database = sqlite3.connect(sys.argv[1], timeout=60, isolation_level=None)
database.execute("BEGIN IMMEDIATE")
print("the lock is held", flush=True)
signal.pause()`;

function sqlite({ folder }) {
  const file = path.join(folder, 'store.sqlite');
  return {
    urlOf: () => `sqlite:${file}`,
    stop() {},

    /** The only fault is a writer that hangs with the lock, and is then killed. */
    async disturb() {
      const writer = new Process(['python3', '-c', lockHolder, file]);
      await writer.says('the lock is held');
      return () => writer.end('SIGKILL');
    },
  };
}

export const databases = { postgres, sqlite };
