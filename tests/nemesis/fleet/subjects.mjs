// The set-ups that fleet.mjs compares.
import { fileURLToPath } from 'node:url';
import { files } from '../../clients/lib/shipped.mjs';
import { program, sumIn } from '../../lib/launcher.mjs';
import { router } from '../../node/cluster/hosts.mjs';
import { secret } from '../lib/boot.mjs';
import { tokenOf } from '../lib/client.mjs';

export const ports = { clients: 3000, redis: 6379, cluster: 7946, ops: 9400 };
const script = fileURLToPath(new URL('app.cjs', import.meta.url));
const clusterVariables = {
  GOSSAMER_CLUSTER_LISTEN: `0.0.0.0:${ports.cluster}`, GOSSAMER_CLUSTER_JOIN: '10.7.0.1,10.7.0.2',
  GOSSAMER_CLUSTER_SECRET: secret, GOSSAMER_LOG_LEVEL: 'info',
};

const application = {
  command: (packageFolder) => [process.execPath, '-r', `${packageFolder}/register.cjs`, script],
  variables: { ...clusterVariables, GOSSAMER_PROGRAM: program, GOSSAMER_HOST_OPS_LISTEN: `0.0.0.0:${ports.ops}` },
  echo: ['echo'],
  joinEvent: 'join',
  countPeers: async (member) => (await member.call('peers')).count,
};

export const subjects = {
  redis: {
    ...application,
    usesRedis: true,
    balancer: files.ipHash,
    command: () => [process.execPath, script],
    variables: { REDIS_URL: `redis://${router}:${ports.redis}` },
  },
  nginx: { ...application, balancer: files.bySession },
  haproxy: { ...application, balancer: files.haproxyBySession },
  ip_hash: { ...application, balancer: files.ipHash },
  round_robin: { ...application, balancer: files.roundRobin },
  backend: {
    isNative: true,
    balancer: files.bySession,
    command: () => [program, '--app=backend', '--host=0.0.0.0', `--port=${ports.clients}`, '--lanes=1'],
    variables: {
      ...clusterVariables, GOSSAMER_OPS_LISTEN: `0.0.0.0:${ports.ops}`, GOSSAMER_AUTH_SECRET: secret, GOSSAMER_API_KEY: secret,
    },
    auth: { token: tokenOf({ sub: 'everybody', join: ['hall:*', 'feed:*', 'new:*'] }) },
    echo: ['gossamer:leave', 'hall:empty'],
    joinEvent: 'gossamer:join',
    countPeers: async (member) => sumIn(await member.probe('/metrics'), 'link_open'),
  },
};
