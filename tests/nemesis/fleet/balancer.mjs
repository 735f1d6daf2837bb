// A shipped file of nginx or HAProxy, with a log of handshakes that tells whose client each client is.
import dgram from 'node:dgram';
import { once } from 'node:events';
import { readFileSync } from 'node:fs';
import { startShipped } from '../../clients/lib/shipped.mjs';
import { temporaryFolder } from '../../lib/launcher.mjs';
import { victim } from './figures.mjs';
import { ports } from './subjects.mjs';

export const slots = [1, 2, 3];

async function logOfNginx() {
  const file = `${temporaryFolder()}/handshakes`;
  return {
    change: ['access_log off;', `map $arg_sid $is_handshake { "" 1; } log_format choice "$arg_client $upstream_addr";
      access_log ${file} choice if=$is_handshake;`],
    read: () => readFileSync(file, 'utf8'),
    flush() {},
  };
}

/** HAProxy logs only the last host that it has tried. A `+` says that it has tried another first, and only the victim fails. */
async function logOfHaproxy() {
  let lines = '';
  const socket = dgram.createSocket('udp4').unref();
  socket.on('message', (line) => {
    const [client, retries, address] = String(line).trim().split(' ');
    lines += `${client} ${retries.startsWith('+') ? `10.0.0.${victim.slot}` : address}\n`;
  });
  await once(socket.bind(0, '127.0.0.1'), 'listening');
  return {
    change: ['  option forwardfor\n', `  option forwardfor
      log 127.0.0.1:${socket.address().port} format raw local0 info
      http-request set-var(txn.client) urlp(client)
      http-request set-log-level silent if { urlp(sid) -m found }
      log-format "%[var(txn.client)] %rc %si"\n`],
    read: () => lines,
    // Unlike nginx, HAProxy still awaits the victim's answer to a handshake that the client has aborted.
    flush: (balancer) => balancer.command('shutdown sessions server gossamer/c'),
  };
}

/** The upstream servers keep the addresses of the file. */
export async function startBalancer(file) {
  const log = await (file.startsWith('nginx') ? logOfNginx() : logOfHaproxy());
  const balancer = await startShipped(file, slots.map((port) => ({ port, opsPort: ports.ops })), {
    changes: [...slots.map((slot) => [` 127.0.0.1:${slot} `, ` 10.0.0.${slot}:${ports.clients} `]), log.change],
  });
  return {
    ...balancer,
    /** Ends the requests that still wait for the victim, so that they are logged. Call it only after the observation. */
    flushLog: () => log.flush(balancer),
    /** The slot that the balancer has tried first for a client's first handshake. It is known once that request has ended. */
    slotOf(id) {
      const [, slot] = new RegExp(`^${id} 10\\.0\\.0\\.(\\d)`, 'm').exec(log.read()) ?? [];
      return slot && Number(slot);
    },
  };
}
