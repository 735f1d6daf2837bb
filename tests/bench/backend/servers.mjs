// What differs between the two servers: how they start, and their protocols.
//
// `read(frame, client)` handles a WebSocket message by calling the methods of a Client (client.mjs). With `cluster`, a command
// starts one of several nodes, whose rooms have a history.
import crypto from 'node:crypto';
import fs from 'node:fs';
import path from 'node:path';

export const history_size = 100;

const host = '127.0.0.1';
const event = 'note';
const whisper_event = 'gossamer:whisper';
const token_secret = crypto.randomBytes(16).toString('hex');
const api_key = crypto.randomBytes(16).toString('hex');
const cluster_secret = crypto.randomBytes(16).toString('hex');
const hook_secret = crypto.randomBytes(32);

const hmac = (key, text, encoding) => crypto.createHmac('sha256', key).update(text).digest(encoding);

function tokenOf(user, claims) {
  const parts = [{ alg: 'HS256', typ: 'JWT' }, { sub: user, exp: Math.floor(Date.now() / 1000) + 3600, ...claims }];
  const signed = parts.map((part) => Buffer.from(JSON.stringify(part)).toString('base64url')).join('.');
  return `${signed}.${hmac(token_secret, signed, 'base64url')}`;
}

function readWhisper(frame, client) {
  const [, got] = JSON.parse(frame.slice(2));
  if (got.event !== event) throw new Error(`unexpected whisper ${frame}`);
  client.overheard(got.room, got.user, got.args[0]);
}

function readEvent(frame, client) {
  const [, data, entry] = JSON.parse(frame.slice(2));
  client.heard(data, entry?.position);
}

const clusterFlags = (port, folder, { ports }) => [
  '--cluster-name', `n${port}`, '--cluster-listen', `${host}:${port + 1}`, '--cluster-control-dir', folder,
  '--cluster-join', ports.map((one) => `${host}:${one + 1}`).join(','), '--cluster-secret', cluster_secret,
  '--history-rooms', 'chat*', '--history-size', String(history_size),
];

const gossamer = {
  name: 'gossamer',
  command: ({ port, hook_url, folder, cluster }) => [
    process.env.SERVER_BIN, '--app', 'backend', '--lanes', '1', '--host', host, '--port', String(port), '--ops-listen', '',
    '--log-level', 'warn', '--auth-secret', token_secret, '--api-key', api_key, '--whisper-rooms', 'board*',
    '--hooks', 'event', '--hook-url', hook_url, '--hook-secret', `whsec_${hook_secret.toString('base64')}`,
    ...cluster ? clusterFlags(port, folder, cluster) : [],
  ],
  path: '/socket.io/?EIO=4&transport=websocket',
  ownRoom: (user) => `user:${user}`,
  opened() {},
  ask: (id, data) => `42${id}${JSON.stringify([event, data])}`,
  whisper: (id, room, data) => `42${id}${JSON.stringify([whisper_event, room, event, data])}`,
  whisper_ack: { ok: true },
  echoes_whispers: false,
  read(frame, client) {
    if (frame.startsWith(`42["${event}",`)) readEvent(frame, client);
    else if (frame.startsWith(`42["${whisper_event}",`)) readWhisper(frame, client);
    else if (frame.startsWith('43')) client.acked(parseInt(frame.slice(2), 10), JSON.parse(frame.slice(frame.indexOf('[')))[0]);
    else if (frame.startsWith('40')) client.admitted();
    else if (frame.startsWith('0')) client.send(`40{"token":"${tokenOf(client.user, { rooms: [client.room] })}"}`);
    else if (frame === '2') client.send('3');
    else throw new Error(`unexpected message ${frame}`);
  },
  api_headers: { authorization: `Bearer ${api_key}` },
  publication: (room, data) => ({ path: '/api/v1/emit', body: { to: [room], event, args: [data] } }),
  entry: (room, data) => ({ path: '/api/v1/publish', body: { room, event, args: [data] } }),
  history: (room) => ({ path: '/api/v1/history', body: { room, last: history_size } }),
  isSuccess: (answer) => answer.ok === true || answer.complete === true,
  positionOf: (answer) => answer.position,
  payloadsOf: (answer) => answer.entries.map(({ args }) => args[0]),
  answerHook(headers, body) {
    const signature = hmac(hook_secret, `${headers['webhook-id']}.${headers['webhook-timestamp']}.${body}`, 'base64');
    if (headers['webhook-signature'] !== `v1,${signature}`) throw new Error('a hook has a wrong signature');
    return { ack: JSON.parse(body).args };
  },
};

const redisEngine = ({ redis_port }) => ({
  engine: { type: 'redis', redis: { address: `redis://${host}:${redis_port}` } },
  channel: { without_namespace: { history_size, history_ttl: '1h', force_recovery: true } },
});

const centrifugo = {
  name: 'Centrifugo',
  env: { GOMAXPROCS: '1' },
  needs_redis: true,
  command({ port, hook_url, folder, cluster }) {
    const file = path.join(folder, `centrifugo-${port}.json`);
    fs.writeFileSync(file, JSON.stringify({
      usage_stats: { disabled: true },
      admin: { enabled: false },
      log: { level: 'warn' },
      http_server: { address: host, port },
      http_api: { key: api_key },
      client: { token: { hmac_secret_key: token_secret }, subscribe_to_user_personal_channel: { enabled: !cluster } },
      channel: { without_namespace: { allow_publish_for_subscriber: true } },
      rpc: { proxy: { endpoint: hook_url }, without_namespace: { proxy_enabled: true } },
      ...cluster && redisEngine(cluster),
    }));
    return [process.env.CENTRIFUGO, '--config', file];
  },
  path: '/connection/websocket',
  ownRoom: (user) => `#${user}`,
  opened(client) {
    client.send(JSON.stringify({ id: 1, connect: { token: tokenOf(client.user, { channels: [client.room] }) } }));
  },
  ask: (id, data) => JSON.stringify({ id, rpc: { method: event, data } }),
  whisper: (id, channel, data) => JSON.stringify({ id, publish: { channel, data } }),
  whisper_ack: {},
  echoes_whispers: true,
  read(frame, client) {
    for (const line of frame.split('\n')) {
      const message = JSON.parse(line);
      const publication = message.push?.pub;
      if (publication?.info) client.overheard(message.push.channel, publication.info.user, publication.data);
      else if (publication) client.heard(publication.data, publication.offset);
      else if (message.publish) client.acked(message.id, message.publish);
      else if (message.rpc) client.acked(message.id, message.rpc.data);
      else if (message.connect) client.admitted();
      else if (line === '{}') client.send('{}');
      else throw new Error(`unexpected message ${line}`);
    }
  },
  api_headers: { 'x-api-key': api_key },
  publication: (channel, data) => ({ path: '/api/publish', body: { channel, data } }),
  entry: (channel, data) => centrifugo.publication(channel, data),
  history: (channel) => ({ path: '/api/history', body: { channel, limit: history_size, reverse: true } }),
  isSuccess: (answer) => answer.result !== undefined && answer.error === undefined,
  positionOf: (answer) => answer.result.offset,
  payloadsOf: (answer) => answer.result.publications.map(({ data }) => data).reverse(),
  answerHook: (_headers, body) => ({ result: { data: JSON.parse(body).data } }),
};

export const servers = [gossamer, centrifugo];
