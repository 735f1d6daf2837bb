// `gossamer bench` against Node's socket.io and against gossamer. Counts are exact; times only have lower bounds.
import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import fs from 'node:fs';
import os from 'node:os';
import path from 'node:path';
import consumers from 'node:stream/consumers';
import { after, describe, it } from 'node:test';
import { bench, startBench, startNode } from './lib/bench.mjs';
import { freePorts } from './lib/ports.mjs';
import { startGossamer, startServer, until } from './lib/server.mjs';

const folder = fs.mkdtempSync(path.join(os.tmpdir(), 'gossamer-bench-'));
after(() => fs.rmSync(folder, { recursive: true }));

function file(name, text) {
  fs.writeFileSync(path.join(folder, name), text);
  return path.join(folder, name);
}

const faults = ({ lost, doubled, reordered, errors }) => ({ lost, doubled, reordered, errors });
const none = { lost: 0, doubled: 0, reordered: 0, errors: 0 };

function assertClean(found, each = 1) {
  assert.deepEqual({ ...faults(found), causes: found.causes, code: found.code }, { ...none, causes: {}, code: 0 });
  assert.ok(found.sent > 0);
  assert.equal(found.completed, found.sent * each);
}

describe('the scenarios', () => {
  const servers = {
    node: async (t) => (await startNode(t)).url,
    async gossamer(t) {
      const server = await startServer('load');
      t.after(() => server.stop());
      return server.http;
    },
  };
  for (const [name, start] of Object.entries(servers)) {
    for (const transport of ['upgrade', 'websocket', 'polling']) {
      it(`run against ${name} over ${transport}`, async (t) => {
        const where = [await start(t), '--transport', transport];
        const [echo, ack, broadcast, rooms, churn, idle] = await Promise.all([
          bench('echo', ...where, '--in-flight', 3, '--bytes', 70_000),
          bench('echo', ...where, '--ack', '--rate', 100, '--threads', 2),
          bench('broadcast', ...where, '--in-flight', 2, '--threads', 3),
          bench('rooms', ...where, '--room-size', 2, '--rate', 100, '--threads', 2),
          bench('churn', ...where, '--clients', 2),
          bench('idle', ...where, '--ramp-up', 0.3),
        ]);
        for (const one of [echo, ack, churn]) assertClean(one);
        assertClean(broadcast, 6);
        assertClean(rooms, 2);
        assert.deepEqual([idle.code, idle.connect_time.count], [0, 6]);
        assert.ok(Math.abs(ack.sent - ack.measured_seconds * 100) <= 2, `${ack.sent} in ${ack.measured_seconds} s`);
      });
    }
  }

  it('connect as real clients do, and answer pings and acks', async (t) => {
    const { io, url } = await startNode(t, { options: { path: '/io', pingInterval: 20, cookie: true } });
    const seen = [];
    io.engine.on('connection', (raw) => {
      seen.push(raw.transport.name);
      raw.on('upgrade', (to) => seen.push(to.name)).once('heartbeat', () => seen.push('pong'));
    });
    io.engine.on('headers', (_, { headers }) => { if (headers.upgrade) seen.push(headers.cookie.split('=')[0]); });
    io.of('/chat').on('connection', (socket) => {
      const { auth, query, headers, address } = socket.handshake;
      seen.push([auth.token, query.a, headers['x-b'], address].join());
      socket.emit('question', Buffer.from('binary'), () => seen.push('ack'));
    });
    const run = startBench(['idle', `${url}/chat?a=1`, '--path=/io', '--auth={"token":"t${client}"}', '--header=X-B: 2',
      '--source=127.0.0.9', '--clients=1', '--duration=100']);
    await until(() => seen.length === 6, () => seen.join());
    run.child.kill('SIGINT');
    await run.done;
    assert.deepEqual(seen.sort(), ['ack', 'io', 'polling', 'pong', 't0,1,2,127.0.0.9', 'websocket']);
  });

  it('fill in the variables of a namespace, a query and a header', async (t) => {
    const { io, url } = await startNode(t);
    const handshakes = [];
    io.of(/^\/team/).on('connection', ({ nsp, handshake: { auth, query, headers } }) => {
      handshakes.push([nsp.name, query.user, headers['x-user'], headers['x-run'] === auth.run, headers['x-form']].join());
    });
    const result = await bench('idle', `${url}/team\${client%2}?user=\${client}`, '--clients', 3, '--auth={"run":"${run}"}',
      '--header=X-User: u${client}', '--header=X-Run: ${run}', '--header=X-Form: ${other}');
    assert.equal(result.code, 0);
    assert.deepEqual(handshakes.sort(), ['/team0,0,u0,true,${other}', '/team0,2,u2,true,${other}', '/team1,1,u1,true,${other}']);
    assert.equal((await startBench(['idle', url, '--header=X-User: ${client % 0}']).done).code, 2);
  });

  it('fill in the variables of an HTTP request', async (t) => {
    const requests = new Set();
    const answer = async (request, response) => {
      const body = await consumers.text(request);
      requests.add([request.url, request.headers['x-user'], request.headers['content-type'], body].join());
      response.end();
    };
    const { url } = await startNode(t, { answer });
    assertClean(await bench('http', `${url}/u\${client}?n=\${client}`, '--clients', 2,
      '--header=X-User: ${client}', '--body=[${client}]'));
    assert.deepEqual([...requests].sort(), ['/u0?n=0,0,application/json,[0]', '/u1?n=1,1,application/json,[1]']);
  });

  it('leave no session behind', async (t) => {
    const { io, url } = await startNode(t);
    const reasons = new Set();
    io.on('connection', (socket) => socket.on('disconnect', (why) => reasons.add(why)));
    assertClean(await bench('churn', url, '--transport', 'polling'));
    await until(() => io.engine.clientsCount === 0 && reasons.size > 0, 'the end of all sessions');
    assert.ok(!reasons.has('ping timeout'));
  });

  it('check the certificate', async (t) => {
    const [key, cert] = [file('key.pem', ''), file('cert.pem', '')];
    execFileSync('openssl', ['req', '-x509', '-newkey', 'ec', '-pkeyopt', 'ec_paramgen_curve:P-256', '-nodes', '-days', '2',
      '-subj', '/CN=test', '-addext', 'subjectAltName=IP:127.0.0.1', '-keyout', key, '-out', cert], { stdio: 'ignore' });
    const { url } = await startNode(t, { tls: { key: fs.readFileSync(key), cert: fs.readFileSync(cert) } });
    assertClean(await bench('echo', url, '--ca-file', cert, '--bytes', 200_000));
    assertClean(await bench('churn', url, '--insecure', '--transport', 'polling', '--tls-groups', 'X25519:P-256'));
    await assert.rejects(bench('echo', url, '--tls-groups', 'nonsense'), /--tls-groups: must be/);
    await assert.rejects(bench('echo', url), /TLS: self.signed certificate; see --ca-file/);
    await assert.rejects(bench('echo', url.replace('127.0.0.1', 'localhost'), '--ca-file', cert), /hostname mismatch/);
  });

  it('reach the other nodes of a cluster with --round-robin', async (t) => {
    const [a, b] = [await startNode(t), await startNode(t)];
    assertClean(await bench('echo', a.url, b.url));
    const found = await bench('idle', a.url, b.url, '--round-robin', '--clients', 8);
    assert.equal(found.errors, 6, 'of four ways, one stays on one server');
  });

  it('send plain requests, and count bad statuses', async (t) => {
    const got = [];
    const { url } = await startNode(t, {
      async answer(request, response) {
        got.push(`${request.method} ${request.url} ${request.headers['x-a']} ${(await request.toArray()).join('')}`);
        response.writeHead(got.length === 20 ? 503 : 200, got.length % 3 === 0 ? { connection: 'close' } : {}).write('in ');
        response.end('chunks');
      },
    });
    const found = await bench('http', `${url}/a?b`, '--rate', 100, '--body', `@${file('body', 'text')}`, '--header', 'X-A: 1');
    assert.deepEqual(new Set(got), new Set(['POST /a?b 1 text']));
    assert.deepEqual([found.sent, found.completed, found.code], [got.length, got.length - 1, 1]);
    assert.deepEqual(found.causes, { [`${url}/a answers with status 503`]: 1 });
  });

  it('play the script of the manual against the chat', async (t) => {
    const chat = await startGossamer();
    t.after(() => chat.stop());
    const [, text] = /```toml\n(.*?)```/s.exec(fs.readFileSync(new URL('../../docs/bench.md', import.meta.url), 'utf8'));
    const short = text.replace('"forever"', '2').replace(/wait = \[.*?\]/g, 'wait = 1');
    const found = await bench(file('chat.toml', short), chat.url, '--duration', 100);
    assert.deepEqual({ ...faults(found), code: found.code }, { ...none, code: 0 }, JSON.stringify(found.causes));
    assert.deepEqual(found.steps.map((one) => one.latency.count), [6, 6, 12]);
  });
});

describe('planted faults', () => {
  /** Does `plant` to the 5th and the 15th event. */
  function twice(plant) {
    let count = 0;
    return (send, socket) => (++count === 5 || count === 15 ? plant(send, socket) : send());
  }
  const steady = ['--rate', 100, '--transport', 'websocket'];

  it('are counted exactly', async (t) => {
    async function run(scenario, pass, ...args) {
      const { url } = await startNode(t, { pass });
      return faults(await bench(scenario, url, ...steady, ...args));
    }
    let held;
    const swap = twice((send) => { held = send; });
    const swapping = (send) => {
      const late = held;
      held = undefined;
      swap(send);
      late?.();
    };
    assert.deepEqual(await Promise.all([
      run('broadcast', twice(() => {}), '--timeout', 5),
      run('broadcast', twice((send) => [send(), send()]), '--threads', 2),
      run('broadcast', swapping),
      run('rooms', twice((send, socket) => send([...socket.nsp.sockets.keys()])), '--room-size', 2),
    ]), [{ ...none, lost: 12 }, { ...none, doubled: 12 }, { ...none, reordered: 12 }, { ...none, errors: 8 }]);
  });

  it('include an event that is cut or renamed', async (t) => {
    const { io, url } = await startNode(t);
    const answers = [(text) => ['other', text], (text) => ['say', text.slice(0, -1)]];
    io.on('connection', (socket) => socket.on('say', (text) => socket.emit(...answers.pop()?.(text) ?? ['say', text, 'more'])));
    const found = await bench('echo', url, ...steady, '--event', 'say', '--timeout', 5);
    assert.deepEqual(faults(found), { ...none, lost: 2, errors: 2 });
  });

  it('do not stop a closed loop', async (t) => {
    let count = 0;
    const { url } = await startNode(t, { pass: (send) => ++count > 1 && send() });
    const run = startBench(['echo', url, '--clients=1', '--duration=100', '--json']);
    await until(() => count > 5, 'events after the lost one');
    run.child.kill('SIGINT');
    assert.ok(JSON.parse((await run.done).stdout).lost >= 1);
  });

  it('count a client that is thrown out', async (t) => {
    const { url } = await startNode(t, { pass: twice((_, socket) => socket.disconnect()) });
    const found = await bench('echo', url, ...steady, '--clients', 30, '--duration', 0.25);
    assert.deepEqual([found.causes, found.code], [{ 'the server has disconnected the client': 2 }, 1]);
  });

  it('show a stall in all requests that it delays', async (t) => {
    let count = 0;
    const { url } = await startNode(t, { answer: (_, response) => setTimeout(() => response.end(), ++count === 1 ? 2000 : 0) });
    const found = await bench('http', url, '--clients', 1, '--rate', 100, '--max-p99', 500);
    assert.ok(found.latency.p50_ms > 300, `p50 is ${found.latency.p50_ms} ms`);
    assert.deepEqual([found.code, found.lost, found.failures.length], [1, 0, 1]);
  });

  it('blame the generator if it is held up', async (t) => {
    const { io, url } = await startNode(t);
    const run = startBench(['echo', url, '--rate=20', '--warm-up=0', '--duration=3', '--clients=1', '--timeout=60', '--json']);
    io.on('connection', (socket) => socket.once('echo', () => {
      run.child.kill('SIGSTOP');
      setTimeout(() => run.child.kill('SIGCONT'), 4000);
    }));
    assert.match(JSON.parse((await run.done).stdout).notes.join(), /the generator is the bottleneck/);
  });
});

describe('the results', () => {
  it('count no load outside the measured time if the metrics are slow', async (t) => {
    const metrics = 'process_cpu_seconds_total 1\nprocess_resident_memory_bytes 1\n';
    const answer = (_, response) => setTimeout(() => response.end(metrics), 400);
    const { url } = await startNode(t, { answer });
    const { sent, measured_seconds: seconds } = await bench('echo', url, '--rate', 100, '--metrics', `${url}/metrics`);
    assert.ok(Math.abs(sent - seconds * 100) <= 2, `${sent} in ${seconds} s`);
  });

  it('have the server\'s CPU and memory, by pid or from metrics', async (t) => {
    let cpu = 0;
    const answer = (_, response) => response.end(`process_cpu_seconds_total ${cpu}\nprocess_resident_memory_bytes 5e6\n`);
    const { url } = await startNode(t, { answer, pass: (send) => { cpu += 0.001; send(); } });
    const [by_metrics, by_pid] = [await bench('echo', url, '--metrics', `${url}/metrics`, '--duration', 1.2),
      await bench('echo', url, '--pid', process.pid, '--duration', 1.2)];
    assert.equal(by_metrics.server.resident_bytes, 5e6);
    assert.ok(by_metrics.server.cpu_us_per_unit > 100 && by_metrics.server.cpu_us_per_unit < 10_000);
    assert.ok(by_pid.server.cores > 0 && by_pid.server.resident_bytes > 1e7);
  });

  it('have no figures of a server that has restarted', async (t) => {
    let cpu = 100;
    const answer = (_, response) => response.end(`process_cpu_seconds_total ${cpu--}\nprocess_resident_memory_bytes 1\n`);
    const { url } = await startNode(t, { answer });
    const found = await bench('idle', url, '--metrics', url);
    assert.deepEqual([found.server ?? null, found.notes.some((one) => one.includes('went backwards'))], [null, true]);
  });

  it('fail if nothing was measured', async (t) => {
    const script = file('slow.toml', 'steps = [{ wait = 600000 }, { emit = "ping", ack = true }]');
    const found = await bench(script, (await startNode(t)).url);
    assert.match(found.failures.join(), /no answer came in the measured time/);
    assert.deepEqual([found.code, found.notes.includes('line 1: emit ping was never answered')], [1, true]);
  });

  it('come after Ctrl-C too, with a page', async (t) => {
    const { url } = await startNode(t);
    const page = path.join(folder, 'report.html');
    const run = startBench(['echo', url, '--clients=2', '--warm-up=0', '--duration=100', '--report', page]);
    await until(() => run.output.stderr.includes('measuring'), 'a line of progress');
    run.child.kill('SIGINT');
    const { code, stdout } = await run.done;
    assert.equal(code, 130);
    assert.match(stdout, /echo rate .* a second[^]*interrupted/);
    assert.match(fs.readFileSync(page, 'utf8'), /<svg[^]*Latency, ms/);
  });

  it('name the ceiling, and what limits it', async (t) => {
    const { io, url } = await startNode(t);
    const admitted = new Map(); // by the step's number of clients, which come one after the other
    io.use((socket, next) => {
      const run = socket.handshake.auth.run;
      admitted.set(run, (admitted.get(run) ?? 0) + 1);
      next(admitted.get(run) > 21 ? new Error('full') : undefined);
    });
    const script = file('full.toml', 'auth = { run = "${run}" }\nsteps = [{ emit = "ping", args = [1], ack = [1] }]');
    const found = await bench('capacity', script, url, '--max-p99', 60_000);
    assert.deepEqual(found.steps.map((one) => one.clients), [6, 12, 18, 21, 22, 24]);
    assert.equal(found.ceiling, 21);
    assert.match(found.limited_by, /full|generator/);
  });
});

describe('a mistake', () => {
  it('gets one line', async (t) => {
    const { io, url } = await startNode(t);
    io.of('/locked').use((_, next) => next(new Error('no token')));
    const cases = [
      [['echo'], /give a scenario and a URL/],
      [['eho', url], /a scenario is idle, echo/],
      [['echo', 'http://a:secret@127.0.0.1:1'], /^gossamer: give a user and a password by --header/],
      [['echo', '127.0.0.1:80'], /begins with http/],
      [['echo', `http://127.0.0.1:${await freePorts(1)}`], /127.0.0.1:\d+: Connection refused/],
      [['churn', url.replace('http', 'https')], /does the server speak https/],
      [['echo', url, '--path=/wrong'], /status 404; see --path/],
      [['echo', `${url}/socket.io/`], /is the namespace/],
      [['echo', `${url}/none`], /Invalid namespace/],
      [['idle', `${url}/locked`, '--transport=websocket'], /refuses the client: .*no token/],
      [['http', `${url}/none`], /status 404/],
      [[file('bad.toml', '[[steps]]\nemit = "a"\nargz = []\n'), url], /bad.toml:3: unknown key 'argz'/],
      [['none.toml', url], /no such file/],
      [['idle', url, '--rate=5'], /--rate is for/],
      [['echo', url, '--auth=token'], /a JSON object/],
      [['echo', url, '--header=A: b\r\nC: d'], /one line/],
      [['echo', url, '--metrics', url], /--metrics .*status 404/],
      [['echo', url, '--pid=999999999'], /no such process/],
      [['echo', url, '--report', path.join(folder, 'none', 'a.html')], /cannot be written/],
      [['idle', url, '--clients=1000'], /open files allows \d+ clients, not 1000/, ['prlimit', '--nofile=200']],
    ];
    for (const [args, wanted, before] of cases) {
      const { code, stdout, stderr } = await startBench([...args, '--quiet'], before).done;
      assert.deepEqual([code, stdout, stderr.split('\n').length], [2, '', 2], `${args}: ${stderr}`);
      assert.match(stderr, wanted);
    }
  });
});
