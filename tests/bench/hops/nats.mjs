// Two NATS servers with a TLS route between them.
import { spawnSync } from 'node:child_process';
import { freePorts } from '../../clients/lib/ports.mjs';
import { Process, get, until } from '../../lib/launcher.mjs';
import { makeCertificate } from '../compare/servers.mjs';

/** Returns the version of this nats-server, or nothing if it does not run. */
export const natsVersion = (program) => spawnSync(program, ['--version'], { encoding: 'utf8' }).stdout?.match(/v(\d\S*)/)?.[1];

/** Returns both servers. They have a `port`, a `pid` and `knows(subject)`, which waits until a subscription has reached them. */
export async function startNats(stage, program) {
  const pem = JSON.stringify(makeCertificate());
  const servers = [];
  for (const name of ['first', 'second']) {
    const port = await freePorts(3);
    const file = stage.file(`${name}.conf`, [
      `listen: 127.0.0.1:${port}`,
      `http: 127.0.0.1:${port + 1}`,
      'cluster {',
      '  name: hops',
      `  listen: 127.0.0.1:${port + 2}`,
      `  routes: [${servers.map((earlier) => `"nats://127.0.0.1:${earlier.port + 2}"`)}]`,
      `  tls { cert_file: ${pem}, key_file: ${pem}, ca_file: ${pem} }`,
      '}',
    ].join('\n'));
    const server = stage.own(new Process([program, '--config', file], { name: `the ${name} NATS server` }));
    stage.after(() => server.stop('SIGKILL'));
    await server.says('Server is ready');
    const lists = async (page, subject) => (await get(port + 1, `/${page}?subs=1`)).body.includes(`"${subject}"`);
    const knows = (subject) => until(async () => await lists('connz', subject) || lists('routez', subject), `${subject} at NATS`);
    servers.push({ port, pid: server.pid, knows });
  }
  return servers;
}
