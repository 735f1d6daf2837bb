// Nodes of `gossamer --app backend` (GOSSAMER_PROGRAM), their clients, and a backend for their hooks.
import assert from 'node:assert/strict';
import { spawnSync } from 'node:child_process';
import { randomBytes } from 'node:crypto';
import { once } from 'node:events';
import fs from 'node:fs';
import http from 'node:http';
import https from 'node:https';
import path from 'node:path';
import { after, before, describe, it } from 'node:test';
import { Ajv, SignJWT, Webhook } from '../clients/lib/backend_packages.mjs';
import { runToExit } from '../lib/launcher.mjs';
import { Stage } from '../lib/stage.mjs';
import { releases } from '../clients/lib/deps.mjs';
import { event, patience_ms, until } from '../clients/lib/server.mjs';

export const secrets = {
  auth: randomBytes(32).toString('hex'),
  api: randomBytes(32).toString('hex'),
  hook: `whsec_${randomBytes(32).toString('base64')}`,
};
export const now = () => Math.floor(Date.now() / 1000);

export const sign = (claims, key = Buffer.from(secrets.auth), header = { alg: 'HS256' }) =>
  new SignJWT({ exp: now() + 3600, ...claims }).setProtectedHeader(header).sign(key);

/** The variables for these options. An undefined one is left out. */
export const variables = (options) =>
  Object.fromEntries(
    Object.entries({ app: 'backend', host: '127.0.0.1', lanes: 2, auth_secret: secrets.auth, api_key: secrets.api, ...options })
      .filter(([, value]) => value !== undefined)
      .map(([name, value]) => [`GOSSAMER_${name.toUpperCase()}`, String(value)]),
  );

export const openapi = JSON.parse(fs.readFileSync(new URL('../../docs/reference/openapi.json', import.meta.url), 'utf8'));
/** The document lets later releases add fields to answers. This release must document all of its own. */
function closed(part) {
  if (typeof part !== 'object' || part === null) return part;
  if (Array.isArray(part)) return part.map(closed);
  const copy = Object.fromEntries(Object.entries(part).map(([name, value]) => [name, closed(value)]));
  return part.type === 'object' && part.properties ? { additionalProperties: false, ...copy } : copy;
}
const ajv = new Ajv({ strict: false }).addSchema(closed(openapi), 'api');
/** A check for the JSON of a request body or a response of the document. */
export const schemaAt = (pointer) => ajv.getSchema(`api${pointer}/content/application~1json/schema`);
export const operation = (route) => `#/paths/~1api~1v1~1${route}/post`;

// One connection to each node, because only that keeps the order of requests.
const agent = new http.Agent({ keepAlive: true, maxSockets: 1 });

/** The same node for `api`, but on an HTTP connection of its own, which opens with the first request. */
export function ownConnection(node) {
  const own = new http.Agent({ keepAlive: true, maxSockets: 1 });
  return { url: node.url, agent: own, close: () => own.destroy() };
}

/** A request to the API. Its answer must be as the OpenAPI document says. */
export async function api(node, route, body, headers = {}, method = 'POST') {
  const fields = Object.entries({ authorization: `Bearer ${secrets.api}`, ...headers }).filter(
    ([, value]) => value !== undefined,
  );
  const options = { agent: node.agent ?? agent, method, headers: Object.fromEntries(fields) };
  const request = http.request(`${node.url}/api/v1/${route}`, options);
  const [answer] = await event(
    request.end(typeof body === 'string' || Buffer.isBuffer(body) ? body : JSON.stringify(body)),
    'response',
  );
  const text = Buffer.concat(await answer.toArray()).toString();
  const described = openapi.paths[`/api/v1/${route}`] ? route : 'emit';
  const response = openapi.paths[`/api/v1/${described}`].post.responses[answer.statusCode];
  assert.ok(response, `${route} has no status ${answer.statusCode}: ${text}`);
  const check = schemaAt(response.$ref ?? `${operation(described)}/responses/${answer.statusCode}`);
  const json = JSON.parse(text);
  assert.ok(check(json), `${route}: ${text}: ${JSON.stringify(check.errors)}`);
  return { ...json, status: answer.statusCode, headers: new Headers(answer.headers), text };
}

/** `true` for `{"ok":true}`, or else the error's code. */
export const outcome = async (client, ...sent) => {
  const answer = await client.timeout(patience_ms).emitWithAck(...sent);
  return answer.ok ?? answer.error.code;
};

export const roomsOf = async (node, client) => (await api(node, 'sockets', { to: [client.id] })).sockets[0].rooms;

/** Returns an official client that records its events and disconnects, and that ends with the stage. */
export function openClient(stage, node, auth, options = {}) {
  const client = releases[0].io(node.url, {
    transports: ['websocket'],
    forceNew: true,
    reconnection: false,
    timeout: patience_ms,
    auth,
    ...options,
  });
  Object.assign(client, { events: [], ends: [] });
  client.onAny((...got) => client.events.push(got));
  client.on('disconnect', (reason) => client.ends.push(reason));
  client.on('connect_error', (error) => {
    client.refusal = error;
  });
  stage.after(() => client.disconnect());
  return client;
}

/** Returns the first argument of each event of this name that the client has recorded. */
export const argumentsOf = (client, event) => client.events.filter(([name]) => name === event).map(([, first]) => first);

/** What the clients have got since the last call, once an event for all has arrived. */
export async function heard(node, clients) {
  const mark = `mark ${Math.random()}`;
  await api(node, 'emit', { all: true, event: mark });
  await until(() => clients.every((one) => one.events.some(([name]) => name === mark)), 'the mark');
  return clients.map((one) => one.events.splice(0).filter(([name]) => !name.startsWith('mark') && !name.startsWith('gossamer:')));
}

/** A promise with the function `open`, which fulfils it. */
export function gate() {
  let open;
  const opened = new Promise((resolve) => {
    open = resolve;
  });
  return Object.assign(opened, { open });
}

/** Closes the client's transport, and waits until the cluster has noticed that. */
export async function goAway(node, client) {
  const to = [client.id];
  client.io.engine.close();
  await until(async () => !client.connected && (await api(node, 'count', { to })).count === 0, 'the absence');
}

/** Connects the client again, to this node. Returns whether it has recovered, or else the message of its `connect_error`. */
export async function comeBack(node, client) {
  client.refusal = undefined;
  client.io.uri = node.url;
  client.connect();
  await until(() => client.connected || client.refusal, 'the return');
  return client.refusal?.message ?? client.recovered;
}

/** Sends SIGSTOP, and waits until each thread of the node has stopped. */
export async function pause(node) {
  node.signal('SIGSTOP');
  const threads = `/proc/${node.pid}/task`;
  function runs(thread) {
    try {
      return !/^State:\s+T/m.test(fs.readFileSync(`${threads}/${thread}/status`, 'utf8'));
    } catch {
      return false; // The thread has ended.
    }
  }
  await until(() => !fs.readdirSync(threads).some(runs), `the pause of ${node.name}`);
}

class Scene extends Stage {
  start(options = {}) {
    return this.node(variables(options));
  }

  /** Starts a node that does not join the earlier ones. */
  startAlone(options = {}) {
    return this.start({ cluster_join: '', lanes: 1, ...options });
  }

  /** Runs the program with options or flags that make it exit at once. Returns its status and its output. */
  runToExit(options, ...flags) {
    return runToExit([this.program, '--port=0', '--ops-listen=', ...flags], variables(options));
  }

  /** Writes a file that ends with the stage, and returns its path. */
  file(name, content) {
    fs.writeFileSync(path.join(this.folder, name), content);
    return path.join(this.folder, name);
  }

  nodesOf(count, options = {}) {
    return this.cluster(count, variables(options));
  }

  open(node, auth, options = {}) {
    return openClient(this, node, auth, options);
  }

  /** `true` if the client gets in, or else the message of its `connect_error`. */
  async attempt(node, auth, options) {
    const client = this.open(node, auth, options);
    await until(() => client.connected || client.refusal || client.ends.length > 0, 'an admission');
    const result = client.connected || (client.refusal?.message ?? client.ends[0]);
    if (client.refusal?.data) assert.equal(client.refusal.data.code, result);
    client.disconnect();
    return result;
  }

  /** Returns the socket as the API shows it if the client gets in, or else the `code` and `message` of its refusal. */
  async admission(node, auth) {
    const client = this.open(node, auth);
    await until(() => client.connected || client.refusal, () => `an admission: ${client.ends}`);
    const result = client.refusal?.data ?? (await api(node, 'sockets', { to: [client.id] })).sockets[0];
    client.disconnect();
    return result;
  }

  async connect(node, claims, options) {
    const client = this.open(node, claims ? { token: await sign(claims) } : {}, options);
    await until(
      () => client.connected,
      () => `a connection: ${client.refusal?.message}`,
    );
    return client;
  }

  /** An HTTP or HTTPS server on loopback, and its URL. */
  async serve(handler, server = http.createServer(), scheme = server instanceof https.Server ? 'https' : 'http') {
    server.on('request', handler).listen(0, '127.0.0.1');
    await once(server, 'listening');
    this.after(() => {
      server.close();
      server.closeAllConnections();
    });
    return `${scheme}://127.0.0.1:${server.address().port}`;
  }

  /** An HTTPS server for `serve`. `certificate` is the file of its certificate, which nobody else has signed. */
  secureServer() {
    const [key, certificate] = ['key.pem', 'cert.pem'].map((name) => path.join(this.folder, name));
    const made = spawnSync('openssl', [
      ...['req', '-x509', '-newkey', 'ec', '-pkeyopt', 'ec_paramgen_curve:P-256', '-nodes', '-days', '1'],
      ...['-keyout', key, '-out', certificate, '-subj', '/CN=backend', '-addext', 'subjectAltName=IP:127.0.0.1'],
    ]);
    assert.equal(made.status, 0, `${made.stderr}`);
    return Object.assign(https.createServer({ key: fs.readFileSync(key), cert: fs.readFileSync(certificate) }), { certificate });
  }

  /**
   * A backend for these hooks. `reply(body, response)` returns the reply, or undefined if it answers by itself. `calls` has the
   * requests, whose signatures are checked.
   */
  async backend(hooks, reply = () => ({}), server = undefined) {
    const made = { calls: [], reply, of: (type) => made.calls.filter((one) => one.type === type) };
    const url = await this.serve(async (request, response) => {
      const connection = request.socket;
      const parts = await request.toArray().catch(() => undefined);
      if (!parts) return;
      const text = Buffer.concat(parts).toString();
      const body = new Webhook(secrets.hook).verify(text, request.headers);
      const hidden = { request: { value: request }, text: { value: text }, connection: { value: connection } };
      made.calls.push(Object.defineProperties(body, hidden));
      const answer = await made.reply(body, response);
      if (answer !== undefined) response.end(JSON.stringify(answer));
    }, server);
    // A stop waits for the hooks, so the backend ends after the nodes.
    return Object.assign(made, {
      options: { hooks, hook_url: `${url}/hook`, hook_secret: secrets.hook, hook_timeout: patience_ms },
    });
  }
}

/** True if the text has the beginning of a token's header or claims. Random ids and folder names may contain `eyJ` too. */
const hasToken = (text) =>
  [...text.matchAll(/eyJ[\w-]+/g)].some(([part]) => /^\{"\w+"/.test(Buffer.from(part, 'base64url').toString()));

/** Calls `run(stage)`. The nodes must end cleanly, and must have logged no secret. */
export async function runScene(run) {
  const stage = new Scene(process.env.GOSSAMER_PROGRAM);
  try {
    await run(stage);
  } catch (error) {
    stage.failed = true;
    console.log(stage.logs().slice(-4000));
    throw error;
  } finally {
    await stage.end();
  }
  for (const secret of [...Object.values(secrets), secrets.hook.slice(6)])
    assert.ok(!stage.logs().includes(secret), stage.logs());
  assert.ok(!hasToken(stage.logs()), stage.logs());
}

/** The same as a case of the test runner. */
export const scene = (name, run) => it(name, () => runScene(run));

/** Declares cases that share their nodes. Each case gets the stage, and what `prepare(stage)` has returned. */
export function sharedScene(title, prepare, cases) {
  describe(title, () => {
    const [prepared, finished] = [gate(), gate()];
    let running;
    before(() => {
      running = runScene(async (stage) => {
        prepared.open([stage, await prepare(stage)]);
        await finished;
      });
      return Promise.race([prepared, running]);
    });
    after(() => {
      finished.open();
      return running;
    });
    for (const [name, run] of Object.entries(cases)) {
      it(name, async () => {
        const [stage, parts] = await Promise.race([prepared, running]);
        await run(stage, parts).catch((error) => {
          stage.failed = true;
          console.log(stage.logs().slice(-4000));
          throw error;
        });
      });
    }
  });
}
