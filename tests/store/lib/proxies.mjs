// What can stand between the nodes and PostgreSQL: a relay with faults, and PgBouncer.
import { once } from 'node:events';
import fs from 'node:fs';
import net from 'node:net';
import { freePorts } from '../../clients/lib/ports.mjs';
import { Process } from '../../lib/launcher.mjs';
import { serverAccount, tool, toolEnvironment } from './tools.mjs';

export class Relay {
  /** A connection that sends anything while this is true stays silent for ever, as behind a firewall that has forgotten it. */
  isSilent = false;
  /** The port of the server to which new connections lead. */
  targetPort;
  /** Changes what the server sends, as Latin-1 text. It must keep the length. */
  editAnswer = (text) => text;
  #refuses = false;
  #markers = [];
  #sockets = new Set();

  /** The relay's `url` leads to the database. */
  static async start(stage, database) {
    const relay = new Relay();
    const server = net.createServer({ noDelay: true }, (client) => relay.#accept(client, relay.targetPort));
    await once(server.listen(0, '127.0.0.1'), 'listening');
    stage.after(() => server.close() && relay.closeConnections());
    return Object.assign(relay, { targetPort: database.server.port, url: database.urlWith({ port: server.address().port }) });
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
    server.on('data', (bytes) => dropsAnswers || client.write(this.editAnswer(bytes.toString('latin1')), 'latin1'));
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

/** The settings with which PgBouncer demands TLS. Its buffer is large enough to fill records of 16 KiB. */
export const poolerTls = ({ key, certificate }) => ({
  client_tls_sslmode: 'require', client_tls_key_file: key, client_tls_cert_file: certificate, client_tls_ca_file: certificate,
  pkt_buf: 65536,
});

/** Resolves to the `Process` of a PgBouncer in front of `server`. `settings` are those of pgbouncer.ini, with `listen_port`. */
export async function launchPgBouncer(server, settings) {
  const { folder, asOwner } = serverAccount();
  const defaults = {
    listen_addr: '127.0.0.1', unix_socket_dir: '', auth_type: 'scram-sha-256', auth_file: 'users',
    pool_mode: 'transaction', default_pool_size: 2, server_round_robin: 1, server_reset_query_always: 1,
  };
  const files = {
    users: [`"gossamer" "${server.password}"`],
    'pgbouncer.ini': [
      '[databases]', `* = host=${server.host} port=${server.port}`,
      '[pgbouncer]', ...Object.entries({ ...defaults, ...settings }).map(([name, value]) => `${name} = ${value}`),
    ],
  };
  for (const [name, lines] of Object.entries(files)) {
    fs.writeFileSync(`${folder}/${name}`, `${lines.join('\n')}\n`);
    fs.chmodSync(`${folder}/${name}`, 0o644);
  }
  const options = { name: 'PgBouncer', env: toolEnvironment, cwd: folder };
  const bouncer = new Process([...asOwner, tool('pgbouncer'), 'pgbouncer.ini'], options);
  await bouncer.says('process up');
  return bouncer;
}

/** Starts PgBouncer, and resolves to its URL. By default it is in transaction mode, and resets a session after each use. */
export async function startPgBouncer(stage, database, settings = {}) {
  const port = await freePorts(1);
  const bouncer = await launchPgBouncer(database.server, { listen_port: port, ...settings });
  stage.after(() => bouncer.end('SIGKILL'));
  return database.urlWith({ port });
}
