// An empty database of each kind, behind one interface. In statements, `@entries` stands for gossamer's table of that name.
import assert from 'node:assert/strict';
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { event, unique } from '../../clients/lib/server.mjs';
import { waitFor } from '../../lib/wait.mjs';
import { startPostgres } from './postgres.mjs';
import { run, tool, toolEnvironment } from './tools.mjs';

class Database {
  constructor(stage) { this.stage = stage; }

  #expand(text) { return `${text.replaceAll('@', this.tablePrefix)};\n`; }

  /** Resolves to a text with a line for each row, and "|" between columns. */
  sql(text) { return run(this.shell, this.#expand(text)); }

  async count(rows) { return Number(await this.sql(`SELECT count(*) FROM ${rows}`)); }

  /** Whether any row has this text, as it is or as bytes. */
  async contains(text) {
    const dump = (await this.dump()).toLowerCase();
    return dump.includes(text.toLowerCase()) || dump.includes(Buffer.from(text).toString('hex'));
  }

  /** Moves the times of all entries. A position has the time of its entry, so the earlier positions become unknown. */
  shiftTimes(ms) {
    const shifted = (name) => `${name} = CASE ${name} WHEN 0 THEN 0 ELSE ${name} + ${1000 * ms} END`;
    const times = `${shifted('time_us')}, ${shifted('previous_us')}`;
    return this.sql(`BEGIN; UPDATE @rooms SET ${times}; UPDATE @entries SET ${times}, ${shifted('replaces_us')}; COMMIT`);
  }

  /** Makes all writers wait, or holds the locks of a `statement` without output. Resolves to the function that releases them. */
  async lock(statement = this.lockStatement) {
    const holder = spawn(this.shell[0], this.shell.slice(1), { env: toolEnvironment, stdio: ['pipe', 'pipe', 'inherit'] });
    const ended = once(holder, 'exit');
    const release = () => holder.stdin.end() && ended;
    this.stage.after(release);
    holder.stdin.write(this.#expand(`${statement}; SELECT 'locked'`));
    await event(holder.stdout, 'data');
    return release;
  }
}

export class SqliteDatabase extends Database {
  kind = 'sqlite';
  tablePrefix = 'gossamer_';
  bytesType = 'blob';
  lockStatement = 'BEGIN IMMEDIATE';

  constructor(stage, file = `${stage.folder}/${unique('store')}.db`) {
    super(stage);
    Object.assign(this, { file, url: `sqlite:${file}` });
    this.shell = [tool('sqlite3'), '-batch', '-bail', '-init', '/dev/null', '-cmd', '.timeout 30000', file];
  }

  dump() { return run(this.shell, '.dump'); }

  /** Resolves to the function that restores this state. */
  async backup() {
    await run(this.shell, `.backup '${this.file}.backup'`);
    return () => run(this.shell, `.restore '${this.file}.backup'`);
  }

  /** Plants a constraint that refuses the entries of this event. */
  refuseEvent(name) {
    return this.sql(`CREATE TRIGGER planted BEFORE INSERT ON @entries WHEN CAST(NEW.event AS TEXT) LIKE '%"${name}"%'
      BEGIN SELECT RAISE(ABORT, 'planted'); END`);
  }

  /** Plants a constraint that refuses the states of entities with this text. */
  refuseState(text) {
    return this.sql(`CREATE TRIGGER planted BEFORE UPDATE ON @entities WHEN CAST(NEW.state AS TEXT) LIKE '%${text}%'
      BEGIN SELECT RAISE(ABORT, 'planted'); END`);
  }
}

export class PostgresDatabase extends Database {
  kind = 'postgres';
  tablePrefix = 'gossamer.';
  bytesType = 'bytea';
  lockStatement = 'BEGIN; LOCK @meta, @rooms, @entries, @entities, @revocations IN EXCLUSIVE MODE';

  constructor(stage, server, url = server.url) {
    super(stage);
    Object.assign(this, { server, url, name: new URL(url).pathname.slice(1) });
    this.shell = [...server.client('psql', url), '-XAtq', '-v', 'ON_ERROR_STOP=1'];
    stage.after(() => assert.ok(!stage.logs().includes(server.password), `the password is in a log:\n${stage.logs()}`));
  }

  /** The URL with other parts, such as `{ port }`. */
  urlWith(parts) { return Object.assign(new URL(this.url), parts).href; }

  /** Creates a role with the owner's rights and password, and with these options of CREATE ROLE. */
  async createRole(options = '', username = unique('role')) {
    await this.server.sql(`CREATE ROLE "${username}" LOGIN PASSWORD '${this.server.password}' ${options} IN ROLE gossamer`);
    return { username, url: this.urlWith({ username }) };
  }

  #backends(condition) { return `pg_stat_activity WHERE datname = '${this.name}' AND usename <> 'postgres' AND ${condition}`; }

  /** Counts the backends that serve nodes or poolers, and meet a condition on pg_stat_activity. */
  countBackends(condition) { return this.count(this.#backends(condition)); }

  /** Waits until some backends meet the condition, and then until their queries have ended. */
  async awaitEndOfQueries(condition) {
    const latestStart = () => this.sql(`SELECT max(query_start) FROM ${this.#backends(condition)}`);
    const earlier = `${condition} AND query_start <= '${await waitFor(latestStart, `a query with ${condition}`)}'`;
    await waitFor(async () => await this.countBackends(earlier) === 0, `the end of the queries with ${condition}`);
  }

  closeConnections() { return this.sql(`SELECT pg_terminate_backend(pid, 30000) FROM ${this.#backends('true')}`); }

  /** Leaves out the commands of psql, which have a random key and which older versions do not know. */
  async dump(...flags) {
    return (await run([...this.server.client('pg_dump', this.url), ...flags])).replace(/^\\(un)?restrict .*\n/gm, '');
  }

  async backup() {
    const dump = await this.dump('--clean', '--schema=gossamer');
    return () => run([...this.shell, '--single-transaction', '--file=-'], dump);
  }

  refuseEvent(name) { return this.sql(`ALTER TABLE @entries ADD CONSTRAINT planted CHECK (event NOT LIKE '%"${name}"%')`); }

  refuseState(text) { return this.sql(`ALTER TABLE @entities ADD CONSTRAINT planted CHECK (state NOT LIKE '%${text}%')`); }
}

let sharedServer;

/** PostgreSQL's databases share one server, which no case may stop. `options` are those of CREATE DATABASE. */
export async function createDatabase(stage, kind, options = '') {
  if (kind === 'sqlite') return new SqliteDatabase(stage);
  const server = await (sharedServer ??= startPostgres({ settings: { fsync: 'off' } }));
  return new PostgresDatabase(stage, server, await server.createDatabase(options));
}

/** A database on a PostgreSQL of its own, with these settings of postgresql.conf. */
export async function ownPostgres(stage, settings = {}) {
  const server = await startPostgres({ settings });
  stage.after(server.stop);
  return new PostgresDatabase(stage, server);
}
