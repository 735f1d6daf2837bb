// The same seeded route tables and requests go to Express and to gossamer (TABLES_BIN). They must agree on the order of the
// functions, on what each sees, and on the status. docs/reference/http.md lists the differences that `expected` applies.
import assert from 'node:assert/strict';
import { once } from 'node:events';
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import http from 'node:http';
import { tmpdir } from 'node:os';
import path from 'node:path';
import { it } from 'node:test';
import { NOT_FOUND, expressOf, generator } from './express/tables.mjs';
import { startProgram } from './lib/server.mjs';

/** Where a redirect from `base` leads. Unlike `new URL`, it leaves the spelling of the segments as it is. */
function resolved(base, location) {
  if (location.startsWith('/')) return location;
  const [, parents, rest] = /^((?:\.\.\/)*)(?:\.\/)?(.*)$/.exec(location);
  return [...base.split('?')[0].split('/').slice(0, -1 - parents.length / '../'.length), rest].join('/');
}

const seed = Number(process.env.SEED ?? 1);
const tableCount = Number(process.env.TABLES ?? 100);
const requestsEach = 60;

function ask(agent, port, { method, path: target }) {
  return new Promise((resolve, reject) => {
    http.request({ agent, host: '127.0.0.1', port, method, path: target }, (answer) => {
      const allow = answer.headers.allow?.split(', ').filter((one) => one !== 'OPTIONS').sort();
      const { 'x-trace': trace, location } = answer.headers;
      answer.resume().on('end', () => resolve({ status: answer.statusCode, allow, trace, location }));
    }).on('error', reject).end();
  });
}

function expected(theirs, ours, request) {
  let calls = JSON.parse(decodeURIComponent(theirs.trace));
  let { status, allow } = theirs;
  if (request.method === 'OPTIONS' && allow) status = 204;
  // A path that has routes for other methods gets 405, or 204 for OPTIONS, and does not reach the not-found handler.
  if (status === 404 && ours.allow && ours.status === (request.method === 'OPTIONS' ? 204 : 405)) {
    calls = calls.filter(({ mark }) => mark !== NOT_FOUND);
    ({ status, allow } = ours);
  }
  return { status, allow, calls };
}

/** What is the same for all spellings of a path. */
const meaningOf = (target) => unescape(target.replace(/\/(?=\?|$)/, '')).toLowerCase();

// Express calls a hook before it has taken a `use` path off the URL.
const comparable = (calls, theirs) => calls.map((call, i) => (theirs[i]?.mark === 'hook' ? [call[0], ...call.slice(3)] : call));

it(`agrees with Express on ${tableCount * requestsEach} requests of seed ${seed}`, async (t) => {
  const make = generator(seed);
  const tables = Array.from({ length: tableCount }, () => make.table());
  const folder = mkdtempSync(path.join(tmpdir(), 'gossamer-tables-'));
  t.after(() => rmSync(folder, { recursive: true }));
  writeFileSync(path.join(folder, 'tables.json'), JSON.stringify(tables));
  const program = await startProgram([process.env.TABLES_BIN, path.join(folder, 'tables.json')], { PORT: '0' });
  const oracle = expressOf(tables).listen(0, '127.0.0.1');
  const agent = new http.Agent({ keepAlive: true });
  t.after(async () => {
    agent.destroy();
    oracle.close();
    await program.stop();
  });
  await once(oracle, 'listening');

  const ports = [oracle.address().port, new URL(program.url).port];
  const statuses = new Set();
  let longest = 0;
  let refused = 0;
  for (const [number, table] of tables.entries()) {
    for (let i = 0; i < requestsEach; i++) {
      const request = make.request();
      request.path = `/${number}${request.path}`;
      const askBoth = () => Promise.all(ports.map((port) => ask(agent, port, request)));
      let [theirs, ours] = await askBoth();
      // Express serves a spelling that skips an earlier function. The two must agree on the one that gossamer redirects to.
      for (let hops = 0; ours.status === 308 && hops < 3; hops++) {
        statuses.add(308);
        const target = resolved(request.path, ours.location);
        assert.equal(meaningOf(target), meaningOf(request.path));
        request.path = target;
        [theirs, ours] = await askBoth();
      }
      // No spelling passes all functions of a table that has both `y` and `Y`. And gossamer refuses a parameter that a
      // file system would read as the path of an earlier function.
      if (ours.status === 308 || (ours.status === 400 && theirs.status !== 400 && /\/\/|\.\.|%2F/.test(request.path))) {
        refused++;
        continue;
      }
      const wanted = expected(theirs, ours, request);
      const calls = JSON.parse(Buffer.from(ours.trace, 'latin1').toString());
      const actual = { status: ours.status, allow: ours.allow, calls: comparable(calls, wanted.calls) };
      wanted.calls = comparable(wanted.calls.map(({ call }) => call), wanted.calls);
      assert.deepEqual(actual, wanted, [request, actual, wanted, table].map((one) => JSON.stringify(one)).join('\n'));
      statuses.add(ours.status);
      longest = Math.max(longest, calls.length);
    }
  }
  assert.deepEqual([...statuses].sort(), [200, 201, 204, 308, 400, 403, 404, 405, 418, 500],
    'the tables reach every kind of answer');
  assert.ok(refused < tableCount * requestsEach / 100, `${refused} requests were refused`);
  assert.ok(longest >= 6, `the longest chain has ${longest} functions`);
});
