// The page of examples/backend in Chromium, on three nodes. The two backends take turns on one port. The last case has
// a backend of its own, which knows users by their cookies.
//
// GOSSAMER_BIN is the server program. With SCREENSHOT_DIR set, backend.png is written there.
import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { randomBytes } from 'node:crypto';
import { once } from 'node:events';
import fs from 'node:fs';
import http from 'node:http';
import { createRequire } from 'node:module';
import path from 'node:path';
import { after, before, describe, it } from 'node:test';
import { fileURLToPath } from 'node:url';
import { isDeepStrictEqual } from 'node:util';
import { freePorts } from '../clients/lib/ports.mjs';
import { patience_ms, startProgram, until, within } from '../clients/lib/server.mjs';
import { Fleet, Process, temporaryFolder } from '../lib/launcher.mjs';
import { launch } from './browser.mjs';

const require = createRequire(new URL('../clients/', import.meta.url));
const { SignJWT, decodeJwt } = require('jose');
const { Webhook } = require('standardwebhooks');

const file = (name) => fileURLToPath(new URL(`../../${name}`, import.meta.url));
const backends = {
  Express: [process.execPath, '--import', file('tests/browser/backend_packages.mjs'), file('examples/backend/server.mjs')],
  Flask: ['/usr/bin/python3', '-B', file('examples/backend/app.py')],
};
const hookSecret = () => `whsec_${randomBytes(32).toString('base64')}`;
const secrets = {
  GOSSAMER_AUTH_SECRET: randomBytes(32).toString('hex'),
  GOSSAMER_API_KEY: randomBytes(32).toString('hex'),
  GOSSAMER_HOOK_SECRET: hookSecret(),
};
const desk = { width: 980, height: 480 };
const phone = { width: 360, height: 740 };

const folder = temporaryFolder();
const backendPort = await freePorts(1);
const nodePorts = await freePorts(3);
const local = (port) => `http://127.0.0.1:${port}`;
const site = local(backendPort);
let fleet;
let browser;
let context;
let tokenRouteFails = () => false;
const pageErrors = [];

/** Makes a client folder whose bundles are up to date, so that fetch.sh needs no registry to add the module. */
function makeClientFolder() {
  const client = path.join(folder, 'client');
  const bundle = 'socket.io.esm.min.js';
  fs.cpSync(file(`tests/clients/node_modules/socket.io-client/dist/${bundle}`), path.join(client, bundle));
  fs.cpSync(file('deploy/client/package-lock.json'), path.join(client, '.lock'));
  execFileSync(file('deploy/client/fetch.sh'), [client]);
  return client;
}

async function post(url, body, headers = {}) {
  const response = await fetch(url, {
    method: 'POST',
    headers: { 'content-type': 'application/json', connection: 'close', ...headers },
    body: JSON.stringify(body),
    signal: AbortSignal.timeout(patience_ms),
  });
  const text = await response.text();
  return { status: response.status, body: response.headers.get('content-type')?.includes('json') ? JSON.parse(text) : text };
}

async function socketsOf(user) {
  const authorization = `Bearer ${secrets.GOSSAMER_API_KEY}`;
  return (await post(`${fleet.url}/api/v1/sockets`, { to: [`user:${user}`] }, { authorization })).body.sockets;
}

/** Posts an event hook as gossamer does. Without a secret it has no signature. */
function postHook(event, args, secret, time = new Date()) {
  const body = { type: 'event', socket: { id: 'a', user: 'Ada' }, event, args, wants_ack: true };
  const headers = { 'webhook-id': 'hook', 'webhook-timestamp': String(Math.floor(time / 1000)) };
  if (secret) headers['webhook-signature'] = new Webhook(secret).sign('hook', time, JSON.stringify(body));
  return post(`${site}/hooks`, body, headers);
}

/** Opens a tab that connects to the given node, and logs in. `replaceToken` may change each token of the backend. */
async function logIn(name, node, replaceToken = (token) => token, prepare = () => {}) {
  const page = await context.newPage();
  page.on('pageerror', (error) => pageErrors.push(error));
  await prepare(page);
  await page.route('**/token', async (route) => {
    if (tokenRouteFails()) return route.fulfill({ status: 502, body: '<h1>Bad Gateway</h1>' });
    const { status, body } = await post(`${site}/token`, route.request().postDataJSON());
    return route.fulfill({ status, json: { token: await replaceToken(body.token), url: local(nodePorts + node) } });
  });
  await page.goto(site);
  await page.locator('#name').fill(name);
  await page.locator('#enter').click();
  await page.locator('#state[data-state=online]').waitFor();
  return page;
}

async function shows(page, selector, expected) {
  let found;
  await until(async () => isDeepStrictEqual(found = await page.locator(selector).allTextContents(), expected),
    () => `${selector} is ${JSON.stringify(found)}, not ${JSON.stringify(expected)}`);
}

async function lists(page, users) {
  await shows(page, '#people .name', users);
  await shows(page, '#count', [String(users.length)]);
}

async function notify(page, to, text, result = `Sent to ${to}.`) {
  await page.bringToFront(); // a click waits for frames, and a tab in the background draws one a second
  await page.getByRole('radio', { name: to, exact: true }).check();
  await page.locator('#text').fill(text);
  await page.locator('#send').click();
  await shows(page, '#result', [result]);
}

/** Types until the other tab shows it, because a whisper may be lost and its hint does not last. */
async function typeFor(page, name, watcher) {
  await page.bringToFront();
  await until(async () => {
    await page.locator('#text').fill('One more thing');
    return watcher.locator('.person', { hasText: name }).getByText('typing…').isVisible();
  }, `the hint that ${name} types`);
}

describe('examples/backend', () => {
  before(async () => {
    const flags = [`--node-ports=${nodePorts}`, '--drain-time=0', `--config=${file('examples/backend/gossamer.toml')}`];
    fleet = await Fleet.start(3, flags, [
      `--client-dir=${makeClientFolder()}`, `--cors-origins=${site}`,
      `--hook-url=${site}/hooks`, `--hook-timeout=${patience_ms}`, '--presence-linger=100',
    ], secrets);
    browser = await launch();
    context = await browser.newContext({ viewport: desk, colorScheme: 'light', locale: 'en-GB' });
    context.setDefaultTimeout(patience_ms);
  });
  after(async () => {
    await browser?.close();
    await fleet?.stop();
    assert.deepEqual(pageErrors, []);
  });

  for (const [name, command] of Object.entries(backends)) {
    describe(name, () => {
      const markup = '<img src=x onerror=f()>';
      let backend, ada, grace, gracePhone, third;

      before(async () => {
        const env = {
          ...secrets,
          PORT: String(backendPort),
          SOCKET_URL: fleet.url,
          PYTHONPATH: file('tests/browser/node_modules/.python'),
          no_proxy: '127.0.0.1',
        };
        backend = new Process(command, { env });
        await backend.waitFor(() => post(`${site}/token`, {}).then(() => true, () => false), 'the start');
      });
      after(async () => {
        for (const page of context?.pages() ?? []) await page.close();
        await backend?.end();
      });

      it('a user logs in, and a token that expires is replaced on the same socket', async () => {
        // The tokens for the login and the connection are near their end, so gossamer warns at once. `data` marks them.
        let issued = 0;
        let first;
        ada = await logIn('Ada', 0, async (token) => {
          if (++issued === 3) await until(async () => ([first] = await socketsOf('Ada') ?? []).length === 1, 'a socket of Ada');
          if (issued >= 3) return token;
          return new SignJWT({ ...decodeJwt(token), data: { short: true } }).setProtectedHeader({ alg: 'HS256' })
            .setIssuedAt(decodeJwt(token).iat - 300).setExpirationTime('30s').sign(Buffer.from(secrets.GOSSAMER_AUTH_SECRET));
        });
        await until(() => first, 'the request for a new token');
        assert.deepEqual(first.data, { short: true });
        await until(async () => isDeepStrictEqual(await socketsOf('Ada'), [{ ...first, data: {} }]), 'the new grant');
      });

      it('users on different nodes see each other, each once', async () => {
        await lists(ada, ['Ada']);
        grace = await logIn('Grace', 1);
        gracePhone = await logIn('Grace', 2);
        third = await logIn(markup, 2);
        for (const page of [ada, grace, gracePhone, third]) await lists(page, [markup, 'Ada', 'Grace']);
      });

      it('a notification reaches all tabs of its user, and nobody else', async () => {
        await notify(ada, 'Grace', 'The build is green ✓');
        for (const page of [grace, gracePhone]) await shows(page, '#inbox .name, #inbox .text', ['Ada', 'The build is green ✓']);
        // A stray copy would arrive before these.
        await notify(ada, markup, 'later');
        await notify(ada, 'Ada', 'later');
        for (const page of [ada, third]) await shows(page, '#inbox .text', ['later']);
      });

      it('users on other nodes see who types, until that ends', async () => {
        for (const page of [grace, third]) await typeFor(ada, 'Ada', page);
        assert.equal(await ada.locator('.typing').count(), 0);
        // One run clears the text, and the other lets the hint end by itself.
        if (name === 'Express') await ada.locator('#text').clear();
        for (const page of [grace, third]) await shows(page, '.typing', []);
      });

      it('markup stays text, and a long word fits on a phone', async () => {
        await gracePhone.setViewportSize(phone);
        const text = `<b>bold</b> &amp; <script>f()</script> ${'w'.repeat(200)}`;
        await notify(third, 'Grace', text);
        await shows(gracePhone, '#inbox li:first-child :is(.name, .text)', [markup, text]);
        await shows(third, '#me', [markup]);
        for (const page of [gracePhone, third]) assert.equal(await page.locator('body :is(img, script, .text *)').count(), 0);
        assert.equal(await gracePhone.evaluate(() => document.documentElement.scrollWidth), phone.width);
      });

      it('the backend refuses bad names and arguments, and the page says why', async () => {
        await notify(ada, 'Grace', '   ', 'Give a user and a text of 1 to 500 characters.');
        for (const body of [{}, [], { name: 7 }, { name: ' ' }, { name: 'n'.repeat(25) }]) {
          assert.equal((await post(`${site}/token`, body)).status, 400, JSON.stringify(body));
        }
        const codeOf = async (event, args) => (await postHook(event, args, secrets.GOSSAMER_HOOK_SECRET)).body.error.code;
        for (const args of [[], [null], ['Ada'], [{ to: ['Ada'], text: 'a' }], [{ to: 'Ada', text: 'a'.repeat(501) }]]) {
          assert.equal(await codeOf('notify', args), 'bad_arguments', JSON.stringify(args));
        }
        assert.equal(await codeOf('other', []), 'unknown_event');
      });

      it('the backend refuses a hook with a wrong, missing or old signature', async () => {
        const send = (text, ...signing) => postHook('notify', [{ to: 'Ada', text }], ...signing);
        assert.equal((await send('wrong', hookSecret())).status, 401);
        assert.equal((await send('missing')).status, 401);
        assert.equal((await send('old', secrets.GOSSAMER_HOOK_SECRET, new Date(Date.now() - 3_600_000))).status, 401);
        assert.deepEqual(await send('signed', secrets.GOSSAMER_HOOK_SECRET), { status: 200, body: { ack: [{ ok: true }] } });
        await shows(ada, '#inbox .text', ['signed', 'later']);
      });

      it('a tab recovers the notifications that it missed, and warns if some may be lost', async () => {
        let hold;
        let link;
        const page = await logIn('Joan', 1, (token) => hold?.then(() => token) ?? token, (tab) =>
          tab.routeWebSocket(/socket\.io/, (client) => { link = { client, server: client.connectToServer() }; }));
        const api = (call, body) => post(`${local(nodePorts + 1)}/api/v1/${call}`, { to: ['user:Joan'], ...body },
          { authorization: `Bearer ${secrets.GOSSAMER_API_KEY}` });
        const send = (text) => api('emit', { event: 'notification', args: [{ from: 'Ada', text }] });
        async function away(meanwhile) {
          let release;
          hold = new Promise((resolve) => { release = resolve; });
          await link.server.close();
          await shows(page, '#state', ['connecting']);
          await until(async () => (await socketsOf('Joan'))?.length === 0, 'no socket of Joan');
          assert.equal((await meanwhile()).status, 200);
          release();
          await shows(page, '#state', ['online']);
        }
        await send('seen');
        await shows(page, '#inbox .text', ['seen']);
        await away(() => send('missed'));
        await shows(page, '#inbox .text', ['missed', 'seen']);
        await lists(page, [markup, 'Ada', 'Grace', 'Joan']);
        await shows(page, '#missed', ['']);

        for (const lose of [() => link.client.send('42["gossamer:gap"]'), () => away(() => api('disconnect'))]) {
          await lose();
          await page.locator('#missed', { hasText: 'may be missing' }).evaluate((node) => node.replaceChildren());
        }
        await page.close();
      });

      if (name === 'Express') {
        it('the tabs keep their sessions through a roll during which the token route fails for 3 s', async () => {
          const sockets = () => Promise.all(['Ada', 'Grace', markup].map(socketsOf));
          const earlier = await sockets();
          const failures = [];
          tokenRouteFails = () => (failures.length === 0 || Date.now() - failures[0] < 3000) && failures.push(Date.now()) > 0;
          fleet.signal('SIGHUP');
          await until(() => failures.length > 0, 'a failure of the token route');
          // Ada's node is replaced first, so she is away now.
          const missed = { to: ['user:Ada'], event: 'notification', args: [{ from: 'Grace', text: 'during' }] };
          const authorization = `Bearer ${secrets.GOSSAMER_API_KEY}`;
          await until(() => post(`${fleet.url}/api/v1/emit`, missed, { authorization, 'idempotency-key': 'roll' })
            .then(({ status }) => status === 200, () => false), 'an emit during the roll');
          await fleet.says('all nodes were replaced');
          await until(async () => isDeepStrictEqual(await sockets(), earlier), 'the same sockets');

          const tabs = [ada, grace, gracePhone, third];
          for (const page of tabs) {
            await shows(page, '#state, #missed', ['online', '']);
            await lists(page, [markup, 'Ada', 'Grace']);
          }
          await typeFor(grace, 'Grace', ada);
          await notify(grace, 'Ada', 'after');
          await shows(ada, '#inbox .text', ['after', 'during', 'signed', 'later']);
          assert.ok(failures.length <= 4 * tabs.length, `${failures.length} requests in 3 s`);
        });
      }

      it('a revoked user is stopped, and gets in again with a later token', async () => {
        const user = `Mary of ${name}`;
        const page = await logIn(user, 1);
        await post(`${local(nodePorts)}/api/v1/revoke`, { user }, { authorization: `Bearer ${secrets.GOSSAMER_API_KEY}` });
        const revoked = Date.now() / 1000;
        await shows(page, '#state', ['stopped: disconnected']);
        await until(async () => decodeJwt((await post(`${site}/token`, { name: user })).body.token).iat > revoked, 'a later iat');
        await page.reload();
        await shows(page, '#state', ['online']);
        await page.close();
      });

      it('a user leaves the list with their last tab', async () => {
        await gracePhone.close();
        await until(async () => (await socketsOf('Grace'))?.length === 1, 'one socket of Grace');
        await third.close();
        for (const page of [ada, grace]) await lists(page, ['Ada', 'Grace']);
        await grace.close();
        await lists(ada, ['Ada']);
      });

      it('a reload keeps the user, and logging out ends that', async () => {
        await ada.bringToFront();
        await ada.reload();
        await lists(ada, ['Ada']);
        await Promise.all([ada.waitForEvent('load'), ada.locator('#logout').click()]);
        await until(async () => (await socketsOf('Ada'))?.length === 0, 'no socket of Ada');
        assert.ok(await ada.locator('#enter').isEnabled());
      });

      if (process.env.SCREENSHOT_DIR && name === 'Express') {
        it('writes the picture', async () => {
          const [page, ...others] = [await logIn('Ada', 0), await logIn('Grace', 1), await logIn('Katherine', 2)];
          await notify(others[0], 'Ada', 'The build is green on all three nodes.');
          await notify(others[1], 'Ada', 'I checked the numbers. Can you look at the last table?');
          await notify(page, 'Katherine', 'Looking now.');
          await typeFor(others[0], 'Grace', page);
          await page.bringToFront();
          await page.screenshot({ path: path.join(process.env.SCREENSHOT_DIR, 'backend.png') });
        });
      }
    });
  }
});

// Chromium sends no Sec-Fetch-Site to names without TLS, so only the query tells that these requests come from scripts.
it('a page of another origin cannot use the cookie of its visitor, not even by JSONP', async (test) => {
  const ends = [];
  test.after(async () => {
    for (const end of ends.reverse()) await end();
  });
  const pages = http.createServer(async (request, response) => {
    if (request.url !== '/hooks') return response.setHeader('content-type', 'text/html').end('<title>page</title>');
    const { headers } = JSON.parse(Buffer.concat(await request.toArray()));
    return response.end(JSON.stringify(headers.cookie === 'session=ada' ? { sub: 'Ada' } : {}));
  });
  await once(pages.listen(0, '127.0.0.1'), 'listening');
  ends.push(() => { pages.close(); pages.closeAllConnections(); });
  const port = await freePorts(1);
  const [own, foreign] = ['www', 'blog'].map((name) => `http://${name}.shop.example:${pages.address().port}`);
  const url = `http://live.shop.example:${port}`;
  const node = await startProgram([
    process.env.GOSSAMER_BIN, '--app=backend', '--host=127.0.0.1', `--port=${port}`, '--ops-listen=', `--cors-origins=${own}`,
    '--cors-credentials=true', '--hooks=connect', `--hook-url=${local(pages.address().port)}/hooks`, '--hook-headers=cookie',
    `--hook-timeout=${patience_ms}`,
  ], secrets);
  ends.push(node.stop);
  const chromium = await launch('--host-resolver-rules=MAP *.shop.example 127.0.0.1', '--no-proxy-server');
  ends.push(() => chromium.close());
  const visitor = await chromium.newContext();
  await visitor.addCookies([{ name: 'session', value: 'ada', url, sameSite: 'Lax', httpOnly: true }]);

  /** `connected` or the refusal, and the requests of the page to the node. */
  async function connectFrom(origin, options) {
    const page = await visitor.newPage();
    const requests = [];
    page.on('request', (request) => request.url().startsWith(url) && requests.push(request));
    await page.goto(origin);
    await page.addScriptTag({ path: file('tests/clients/node_modules/sio31/dist/socket.io.js') });
    const result = await within(patience_ms, page.evaluate(([address, given]) => new Promise((resolve) => {
      globalThis.io(address, given)
        .on('connect', () => resolve('connected'))
        .on('connect_error', (error) => resolve(error.message));
    }), [url, { ...options, reconnection: false, withCredentials: true, timeout: patience_ms }]), `a connect from ${origin}`);
    return { result, requests };
  }

  for (const transport of ['polling', 'websocket']) {
    assert.equal((await connectFrom(own, { transports: [transport] })).result, 'connected', transport);
  }
  assert.equal((await connectFrom(foreign, { transports: ['websocket'] })).result, 'unauthorized');
  const { result, requests: [handshake] } = await connectFrom(foreign, { transports: ['polling'], forceJSONP: true });
  const { cookie, origin, 'sec-fetch-site': relation } = await handshake.allHeaders();
  assert.deepEqual([handshake.resourceType(), cookie, origin, relation], ['script', 'session=ada', undefined, undefined]);
  assert.equal(result, 'unauthorized');
});
