// What can stand between the nodes and PostgreSQL: a relay with faults, and PgBouncer.
import { once } from 'node:events';
import fs from 'node:fs';
import net from 'node:net';
import { freePorts } from '../../clients/lib/ports.mjs';
import { Process } from '../../cluster/lib/launcher.mjs';
import { serverAccount, tool, toolEnvironment } from './tools.mjs';

export class Relay {
  /** A connection that sends anything while this is true stays silent for ever, as behind a firewall that has forgotten it. */
  isSilent = false;
  #refuses = false;
  #markers = [];
  #sockets = new Set();

  /** The relay's `url` leads to the database. */
  static async start(stage, database) {
    const relay = new Relay();
    const server = net.createServer({ noDelay: true }, (client) => relay.#accept(client, database.server.port));
    await once(server.listen(0, '127.0.0.1'), 'listening');
    stage.after(() => server.close() && relay.closeConnections());
    return Object.assign(relay, { url: database.urlWith({ port: server.address().port }) });
  }

  #accept(client, port) {
    if (this.#refuses) return void client.destroy();
    const server = net.connect({ host: '127.0.0.1', port, noDelay: true });
    let [dropsRequests, dropsAnswers] = [false, false];
    client.on('data', (bytes) => {
      dropsRequests ||= this.isSilent;
      if (this.#markers.some((marker) => bytes.includes(marker))) [dropsAnswers, this.#markers] = [true, []];
      if (!dropsRequests) server.write(bytes);
    });
    server.on('data', (bytes) => dropsAnswers || client.write(bytes));
    for (const [one, other] of [[client, server], [server, client]]) {
      this.#sockets.add(one);
      one.on('error', () => {}).on('close', () => this.#sockets.delete(one) && other.end());
    }
  }

  /** The next connection that sends this text gets no further answer. */
  loseAnswerTo(text) { this.#markers = [text, Buffer.from(text).toString('hex')]; }

  closeConnections() { for (const socket of this.#sockets) socket.destroy(); }

  refuse() {
    this.#refuses = true;
    this.closeConnections();
  }

  heal() { this.#refuses = this.isSilent = false; }
}

/** Starts PgBouncer in transaction mode, and resolves to its URL. It resets each session after each transaction. */
export async function startPgBouncer(stage, database) {
  const [{ folder, asOwner }, port] = [serverAccount(), await freePorts(1)];
  const files = {
    users: [`"gossamer" "${database.server.password}"`],
    'pgbouncer.ini': [
      '[databases]', `* = host=127.0.0.1 port=${database.server.port}`,
      '[pgbouncer]', 'listen_addr = 127.0.0.1', `listen_port = ${port}`, 'unix_socket_dir =',
      'auth_type = scram-sha-256', 'auth_file = users',
      'pool_mode = transaction', 'default_pool_size = 2', 'server_round_robin = 1', 'server_reset_query_always = 1',
    ],
  };
  for (const [name, lines] of Object.entries(files)) {
    fs.writeFileSync(`${folder}/${name}`, `${lines.join('\n')}\n`);
    fs.chmodSync(`${folder}/${name}`, 0o644);
  }
  const options = { name: 'PgBouncer', env: toolEnvironment, cwd: folder };
  const bouncer = new Process([...asOwner, tool('pgbouncer'), 'pgbouncer.ini'], options);
  stage.after(() => bouncer.end('SIGKILL'));
  await bouncer.says('process up');
  return database.urlWith({ port });
}
