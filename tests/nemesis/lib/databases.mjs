// The database of a trial with a store. `disturb` begins a fault, and returns the function that ends it.
import { Process } from '../../lib/launcher.mjs';
import { startPostgres } from '../../store/lib/postgres.mjs';
import { launchPgBouncer, poolerTls } from '../../store/lib/proxies.mjs';
import { createCertificate } from '../../store/lib/tools.mjs';
import { numberOf } from './boot.mjs';
import { beginShortage } from './shortages.mjs';
import { allSlots } from './slots.mjs';

// libpq cannot choose its source address. So each slot has its own address of the server, by which the firewall knows it.
const source = '127.0.0.1';
const addressOf = (slot) => `127.0.1.${10 + numberOf(slot)}`;
const addresses = [source, ...allSlots.map(addressOf)].join(',');
const serverPorts = [5432, 5433];
const poolerPort = 6432;

const startServer = () =>
  startPostgres({ host: source, port: serverPorts[0], settings: { listen_addresses: addresses, max_connections: 300 } });
const urlAt = (server, slot, ports) =>
  server.url.replace(`${source}:${server.port}`, ports.map((port) => `${addressOf(slot)}:${port}`).join(','));

async function postgres({ firewall }) {
  const server = await startServer();
  return {
    server,
    urlOf: (slot) => urlAt(server, slot, [server.port]),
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

/** Two servers that take turns as the primary. The nodes' URLs name both. */
async function replicated() {
  let primary = await startServer();
  let spare;
  return {
    urlOf: (slot) => urlAt(primary, slot, serverPorts),
    stop: () => Promise.all([primary.stop(), spare?.stop()]),

    /** Starts a synchronous standby in place of the earlier primary. Each fault needs a new one. */
    async renewStandby() {
      await spare?.stop();
      spare = await primary.startStandby(serverPorts.find((port) => port !== primary.port));
    },

    /** A switchover leaves the primary read-only with its connections, and a failover kills it. Both end with the promotion. */
    async disturb(kind) {
      await (kind === 'switchover' ? primary.configure('default_transaction_read_only', 'on') : primary.kill());
      [primary, spare] = [spare, primary];
      return primary.promote;
    },
  };
}

/** PostgreSQL behind a PgBouncer in transaction mode, which demands TLS. */
async function pooled(trial) {
  const [direct, files] = await Promise.all([postgres(trial), createCertificate()]);
  const startPooler = () => launchPgBouncer(direct.server, {
    ...poolerTls(files), listen_addr: addresses, listen_port: poolerPort, max_client_conn: 300, default_pool_size: 8,
    server_reset_query_always: 0, server_login_retry: 1,
  });
  let pooler = await startPooler();
  return {
    urlOf: (slot) => `${urlAt(direct.server, slot, [poolerPort])}?sslmode=verify-ca&sslrootcert=${files.certificate}`,
    stop: () => pooler.end('SIGKILL').then(direct.stop),

    /** `kind` is kill_pooler, or one of those of `postgres`. The firewall stands between the nodes and PgBouncer. */
    async disturb(kind, slots) {
      if (kind !== 'kill_pooler') return direct.disturb(kind, slots);
      await pooler.end('SIGKILL');
      return async () => { pooler = await startPooler(); };
    },
  };
}

const lockHolder = `
import signal, sqlite3, sys
database = sqlite3.connect(sys.argv[1], timeout=60, isolation_level=None)
database.execute("BEGIN IMMEDIATE")
print("the lock is held", flush=True)
signal.pause()`;

function sqlite(trial) {
  const file = trial.disk.pathOf('store.sqlite');
  return {
    urlOf: () => `sqlite:${file}`,
    stop() {},

    /** `kind` is full_disk, or lock for a writer that hangs with the lock and is then killed. */
    async disturb(kind, slots) {
      if (kind === 'full_disk') return beginShortage(trial, kind, slots);
      const writer = new Process(['python3', '-c', lockHolder, file]);
      await writer.says('the lock is held');
      return () => writer.end('SIGKILL');
    },
  };
}

export const databases = { postgres, replicated, pooled, sqlite };
