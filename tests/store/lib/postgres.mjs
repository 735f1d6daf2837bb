// Runs the distribution's PostgreSQL in a temporary folder, as root or as another user. It ends with this process.
import assert from 'node:assert/strict';
import { spawnSync } from 'node:child_process';
import { randomBytes } from 'node:crypto';
import fs from 'node:fs';
import path from 'node:path';
import { freePorts } from '../../clients/lib/ports.mjs';
import { isAlive, Process, until } from '../../lib/launcher.mjs';
import { run, serverAccount, tool, toolEnvironment } from './tools.mjs';

const running = new Set();
// The launcher's SIGKILL would leave shared memory behind, so the servers get up to five seconds to end before it.
process.prependOnceListener('exit', () => {
  for (const server of running) {
    server.signal('SIGQUIT');
    for (let i = 0; i < 500 && isAlive(server.pid); i++) Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, 10);
  }
});

class Postgres {
  /** The folder of psql, pgbench, pg_dump and the other programs. */
  bin = path.dirname(fs.realpathSync(tool('initdb')));
  /** The password of the role `gossamer`, which owns the databases and is no superuser. */
  password = randomBytes(12).toString('hex');
  /** The `Process` of the last start. */
  server;
  #databaseCount = 0;

  constructor(options) {
    Object.assign(this, options, serverAccount());
    this.data = `${this.folder}/data`;
    this.url = this.#urlOf('gossamer');
  }

  #urlOf(database) { return `postgresql://gossamer:${this.password}@${this.host}:${this.port}/${database}`; }

  /** The command line of a client such as psql, as the superuser. It uses a Unix socket, which no network fault affects. */
  client = (name, url = this.url) => [
    `${this.bin}/${name}`, '-h', this.folder, '-p', String(this.port), '-U', 'postgres', '-d', new URL(url).pathname.slice(1),
  ];

  /** Runs statements as the superuser in the database of `url`. Resolves to a line for each row, with "|" between columns. */
  sql = (text, url = this.url) => run([...this.client('psql', url), '-XAtq', '-v', 'ON_ERROR_STOP=1'], text);

  /** Resolves to the URL of a new, empty database. `options` are those of CREATE DATABASE. */
  createDatabase = async (options = '') => {
    const name = `gossamer_${++this.#databaseCount}`;
    await this.sql(`CREATE DATABASE ${name} OWNER gossamer ${options}`);
    return this.#urlOf(name);
  };

  async initialise() {
    await run([...this.asOwner, `${this.bin}/initdb`, '-D', this.data, '-U', 'postgres', '-E', 'UTF8', '--no-locale', '-N']);
    fs.writeFileSync(`${this.data}/pg_hba.conf`,
      'local all all trust\nlocal replication all trust\nhost all all all scram-sha-256\n');
    await this.start();
    await this.sql(`CREATE ROLE gossamer LOGIN PASSWORD '${this.password}'; CREATE DATABASE gossamer OWNER gossamer`,
      this.#urlOf('postgres'));
  }

  /** Changes a setting for all connections. `value` is written as SHOW prints it. The `settings` of the start cannot change. */
  configure = async (name, value) => {
    await this.sql(`ALTER SYSTEM SET ${name} = '${value}'; SELECT pg_reload_conf()`);
    await until(async () => await this.sql(`SHOW ${name}`) === value, `${name} = ${value}`);
  };

  /** Resolves to a new standby, for which each commit waits from now on. It replicates through the Unix socket. */
  startStandby = async (port) => {
    const { host, prefix, settings, password } = this;
    const standby = new Postgres({ host, port: port ?? await freePorts(1), prefix, settings, password });
    await run([
      ...standby.asOwner, `${this.bin}/pg_basebackup`, '-h', this.folder, '-p', String(this.port), '-U', 'postgres',
      '-D', standby.data, '--write-recovery-conf', '--checkpoint=fast', '--no-sync',
    ]);
    await standby.start();
    await this.configure('synchronous_standby_names', '*');
    const state = () => this.sql('SELECT state, sync_state FROM pg_stat_replication');
    await until(async () => await state() === 'streaming|sync', 'a synchronous standby');
    return standby;
  };

  /** Makes this standby a primary. Its earlier primary is not told. */
  promote = async () => { assert.equal(await this.sql('SELECT pg_promote()'), 't'); };

  /** Starts the server with the same data and port, unless it runs, and waits until it accepts connections. */
  start = async () => {
    if (!this.server?.alive()) {
      const settings = {
        listen_addresses: this.host, port: this.port, unix_socket_directories: this.folder, max_connections: 200,
        dynamic_shared_memory_type: 'mmap', jit: 'off', ...this.settings,
      };
      const flags = Object.entries(settings).flatMap(([name, value]) => ['-c', `${name}=${value}`]);
      const server = new Process([...this.prefix, ...this.asOwner, `${this.bin}/postgres`, '-D', this.data, ...flags],
        { name: 'PostgreSQL', env: toolEnvironment, cwd: '/' });
      running.add(this.server = server);
      server.child.once('exit', () => running.delete(server));
    }
    await this.server.says('database system is ready to accept');
  };

  /** Ends all processes of the server with SIGKILL. */
  kill = async () => {
    const { server } = this;
    if (!server.alive()) return;
    server.signal('SIGSTOP'); // From now on it neither starts nor reaps a child.
    const { stdout } = spawnSync('ps', ['-o', 'pid=', '--ppid', String(server.pid)], { encoding: 'utf8' });
    const children = stdout.split(/\s+/).filter(Boolean).map(Number);
    for (const pid of children) process.kill(pid, 'SIGKILL');
    await server.end('SIGKILL');
    await until(() => !children.some(isAlive), 'the end of the processes of PostgreSQL');
  };

  /** Closes all connections and shuts down. The data stays until this process exits. */
  stop = async () => { await this.server.end('SIGINT'); };
}

/**
 * Starts a server with one empty database, whose URL is `url`. All its methods but `client` return promises.
 * `prefix`, a text or an array, is a command that replaces itself with the server, such as `ip netns exec NAME`.
 * `settings` is an object with those of postgresql.conf. Commits are durable unless they say otherwise.
 */
export async function startPostgres({ host = '127.0.0.1', port, prefix = [], settings = {} } = {}) {
  const words = Array.isArray(prefix) ? prefix : prefix.split(/\s+/).filter(Boolean);
  const postgres = new Postgres({ host, port: port ?? await freePorts(1), prefix: words, settings });
  await postgres.initialise();
  return postgres;
}
