// Crosses limits of affinity and of piped WebSockets in virtual time. Stubs stand for the child and for the other workers.
import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { EventEmitter, once } from 'node:events';
import fs from 'node:fs';
import { IncomingMessage, ServerResponse } from 'node:http';
import { tmpdir } from 'node:os';
import { performance } from 'node:perf_hooks';
import { Duplex } from 'node:stream';
import { after, describe, it } from 'node:test';
import { gzipSync } from 'node:zlib';
import { advance, load } from './virtual_time.mjs';

const { emitWarningsOn, flushWarnings } = load('base/warnings.cjs');
const { commandKinds, lookupResults } = load('child/messages.cjs');
const { inputOf, packetTypes } = load('affinity/sockets/packets.cjs');

const nothing = () => {};
const never = () => new Promise(nothing);
const range = (count) => [...Array(count).keys()];
const warnings = [];
const handle = new EventEmitter().on('warning', ({ code, message }) => warnings.push(`${code}: ${message}`));
emitWarningsOn(handle);
// The package holds a handle only weakly, so this hook keeps it alive.
after(() => handle.removeAllListeners());

/** Expects exactly one warning since the last call, or none without a pattern. */
function assertWarning(pattern) {
  flushWarnings();
  const texts = warnings.splice(0);
  assert.equal(texts.length, pattern ? 1 : 0, texts.join('\n'));
  if (pattern) assert.match(texts[0], pattern);
}

/** Expects that `isCrossed` becomes true exactly after this time. */
async function assertCrossedAfter(spanMs, isCrossed) {
  await advance(spanMs - 1);
  assert.equal(isCrossed(), false);
  assertWarning();
  await advance(1);
  assert.equal(isCrossed(), true);
}

describe('a move', () => {
  it('leaves the open acks of 10,000 sockets at a worker, and takes those of 64 along', () => {
    const { Questions } = load('affinity/sockets/questions.cjs');
    const [notes, answeredNumbers] = [[], []];
    const workers = { handlers: new Map(), ownId: 'own', tell: (worker, note) => notes.push(note) };
    const questions = new Questions(workers);
    const server = { _parser: { Decoder: EventEmitter } };
    function keep(number) {
      const socket = { server, acks: new Map([[number, nothing]]), onack: () => answeredNumbers.push(number) };
      // A socket has its mirror under a private symbol.
      return questions.keep(new Proxy(socket, { get: (_, name) => (typeof name === 'symbol' ? { number } : socket[name]) }))();
    }
    const askers = range(10_000).flatMap(keep);
    assert.deepEqual([questions.limit(askers.slice(0, 64)).length, notes], [64, []]);
    assertWarning();
    keep(10_000);
    assertWarning(/^limit_reached: .*too many moved sockets await acks/);
    for (const number of [0, 1, 10_000]) workers.handlers.get('ack')({ number, frames: [] });
    assert.deepEqual(answeredNumbers, [1, 10_000]);
    assert.deepEqual(questions.limit(askers.slice(1, 66)), askers.slice(2, 66));
    assert.deepEqual(notes, [{ kind: 'acksEnd', number: 1 }]);
  });

  it('shows the rule sent the late acks of 1,024 events', () => {
    const { SessionRouter } = load('affinity/sockets/session_router.cjs');
    const names = [];
    const router = new SessionRouter({ onSent: ([name]) => names.push(name) }, undefined, new EventEmitter());
    router.noteOwedAcks('/', new Map(range(1024).map((id) => [id, `event ${id}`])));
    assertWarning();
    router.noteOwedAcks('/', new Map([[1024, 'event 1024']]));
    assertWarning(/^limit_reached: .*owe over 1024 acks/);
    for (const id of [0, 1, 1024]) assert.ok(router.allowsOutput({ type: packetTypes.ack, nsp: '/', id, data: [] }));
    assert.deepEqual(names, ['event 1', 'event 1024']);
  });

  it('closes the client if it outlasts 16 MiB or 120 s of commands', async () => {
    const { Arrival } = load('affinity/sockets/arrival.cjs');
    const { CommandLog } = load('affinity/sockets/command_log.cjs');
    async function isClosedAfter(sizesBytes, spanMs) {
      const endedAt = performance.now();
      const commandLog = new CommandLog(endedAt - 1);
      const receipt = commandLog.beginReceipt('/', [], endedAt)();
      for (const sizeBytes of sizesBytes) {
        const selection = { nsp: '/', rooms: ['x'.repeat(sizeBytes / 2)], except: [] };
        commandLog.add({ selection, kind: commandKinds.disconnect, rooms: [] }, endedAt);
      }
      await advance(spanMs);
      commandLog.expire(performance.now());
      let isClosed = false;
      const router = { affinity: { commandLog }, conn: { child: { afterRoundTrip: nothing } } };
      const arrival = new Arrival({ router, close: () => { isClosed = true; } }, { receipt }, endedAt, {});
      arrival.onAdmission();
      arrival.finish();
      return isClosed;
    }
    assert.equal(await isClosedAfter([8 << 20, 7 << 20], 119_999), false);
    assertWarning();
    assert.equal(await isClosedAfter([8 << 20, 8 << 20], 0), true);
    assertWarning(/^limit_reached: .*too many commands were given during its move/);
    assert.equal(await isClosedAfter([2], 120_000), true);
  });
});

it('a queued event waits 45 s for the middleware of its connect', async () => {
  const { SocketRoute } = load('affinity/sockets/socket_route.cjs');
  const router = {
    affinity: { keys: {}, rules: {}, keyOfSession: () => '' },
    entrance: { keyOfHandshake: async () => '' },
    conn: {},
    client: { ondecoded: nothing },
    isOpen: true,
    countWaiting: nothing,
    onRouteIdle: nothing,
    close() { this.isOpen = false; },
  };
  const route = new SocketRoute(router, '/');
  route.add(inputOf({ type: packetTypes.connect, nsp: '/' }, []));
  route.add(inputOf({ type: packetTypes.event, nsp: '/', data: ['play'] }, []));
  await assertCrossedAfter(45_000, () => !router.isOpen);
  assertWarning(/^limit_reached: .*its middleware has not decided within 45 s/);
});

it('the search for a key ends after 20 s if its holder always declines', async () => {
  const { KeySearch } = load('affinity/keys/key_search.cjs');
  const location = { result: lookupResults.held, worker: 'other' };
  const child = { expect: (resolve) => resolve(location), link: { toChild: { locateKey: nothing } } };
  const search = new KeySearch({ held: new Map() }, { handlers: new Map(), ownId: 'own', child, hasStopped: () => false });
  let refusal;
  (async () => {
    for await (const holder of search.holders('game', {}, false)) assert.equal(holder, 'other');
  })().catch((failure) => { refusal = failure; });
  await advance(19_999);
  assert.equal(refusal, undefined);
  assertWarning();
  await advance(201);
  assert.equal(refusal?.code, 'key_unavailable');
  assertWarning(/^limit_reached: .*no worker has served it within 20 s/);
});

it('the room of a lost key stays local for 10 s if a disconnect handler hangs', async () => {
  const { Collisions } = load('affinity/sockets/collisions.cjs');
  const collisions = new Collisions({ io: { _nsps: new Map() }, keys: { held: new Map() }, emitLoss: nothing });
  function evict(handler) {
    const socket = Object.assign(new EventEmitter().on('disconnect', handler), { conn: {} });
    return collisions.evict({ key: 'game', members: [{ socket, close: () => socket.emit('disconnect') }] });
  }
  assert.equal(await evict(nothing), true);
  evict(never);
  await assertCrossedAfter(10_000, () => !collisions.confines(['game']));
  assertWarning(/^limit_reached: .*handlers of a lost key take over 10 s/);
});

describe('a handover', () => {
  /** Hands one key over to a worker that takes keys. The result of `restore` is its answer to the saved value. */
  function handOver(save, restore = () => '') {
    const { Handover } = load('affinity/stop/handover.cjs');
    const { Keys } = load('affinity/keys/keys.cjs');
    const { Condition, within } = load('affinity/keys/waits.cjs');
    const answers = { takesKeys: () => ({ keyCount: 0 }), restore, commit: () => true };
    const workers = Object.assign(new EventEmitter(), {
      handlers: new Map(), changes: new Condition(), peers: [], stayingIds: ['other'], tell: nothing, hasStopped: () => false,
      ask: (worker, { kind }, timeoutMs) => within(answers[kind](), timeoutMs),
    });
    const affinity = { workers, rules: { save }, closing: { check: nothing }, drain: {} };
    affinity.keys = new Keys(affinity);
    affinity.keys.onTaken('game', { isUsed: true });
    const results = [];
    new Handover(affinity).run().then((result) => results.push(result));
    return results;
  }

  it('takes a value of up to 32 MiB', async () => {
    const results = [-1024, 1].map((surplusBytes) => handOver(() => Buffer.alloc((32 << 20) + surplusBytes)));
    await advance(0);
    assert.deepEqual(results.flat(), [{ handedOver: 1, kept: 0 }, { handedOver: 0, kept: 1 }]);
    assertWarning(/^handover_failed: .*"game": save has failed: it is too large/);
  });

  for (const [name, rules] of [['save', [never]], ['restore', [() => 'state', never]]]) {
    it(`ends after 60 s if ${name} hangs`, async () => {
      const results = handOver(...rules);
      await assertCrossedAfter(60_000, () => results.length > 0);
      assert.deepEqual(results, [{ handedOver: 0, kept: 1 }]);
      assertWarning(/^handover_failed: .*the handover has taken 60 s/);
    });
  }
});

describe('the rule response', () => {
  const { watchJson, watchResponse } = load('affinity/requests/responses.cjs');
  const jsonOf = (sizeBytes) => JSON.stringify('x'.repeat(sizeBytes - 2));
  const newResponse = () => new ServerResponse(new IncomingMessage(undefined));

  function isSeen(status, type, body) {
    const [response, bodies] = [newResponse(), []];
    watchResponse({ rules: { response: (url, json) => void bodies.push(json) } }, undefined, response);
    response.writeHead(status, { 'Content-Type': type }).end(body);
    return bodies.length > 0;
  }

  it('sees 64 KiB, and only a larger JSON body that is no error causes a warning', () => {
    assert.equal(isSeen(200, 'application/json', jsonOf(65_536)), true);
    assert.equal(isSeen(200, 'text/html', jsonOf(65_537)), false);
    assert.equal(isSeen(500, 'application/json', jsonOf(65_537)), false);
    assertWarning();
    assert.equal(isSeen(200, 'application/json', jsonOf(65_537)), false);
    assertWarning(/^limit_reached: .*a JSON body of over 64 KiB/);
  });

  it('has the same limit after decompression', () => {
    const outcomes = [];
    for (const sizeBytes of [65_536, 65_537]) {
      const response = newResponse();
      watchJson(response, () => outcomes.push('seen'), () => outcomes.push('too large'));
      response.end(gzipSync(jsonOf(sizeBytes)));
    }
    assert.deepEqual(outcomes, ['seen', 'too large']);
  });
});

describe('a piped WebSocket', () => {
  /** A FIFO stands for the socket pair, because Node can open one by itself. */
  function openPipe(t, isReading, conn = false) {
    const { Pipe } = load('engine/piped.cjs');
    const folder = fs.mkdtempSync(`${tmpdir()}/gossamer-pipe-`);
    execFileSync('mkfifo', [`${folder}/pair`]);
    const fd = fs.openSync(`${folder}/pair`, 'r+');
    fs.rmSync(folder, { recursive: true });
    const client = new Duplex({ writableHighWaterMark: 1, read: nothing, write: (chunk, encoding, done) => isReading && done() });
    const pipe = new Pipe(client, fd, 1, () => conn);
    t.after(() => pipe.childSide.destroy());
    pipe.write(Buffer.from('output'));
    return { client, pipe };
  }

  it('ends without a warning after 30 s if its client has read all, but does not close', async (t) => {
    const { client, pipe } = openPipe(t, true);
    await once(pipe.childSide.destroy(), 'close');
    await assertCrossedAfter(30_000, () => client.destroyed);
    assertWarning();
  });

  it('ends after 60 s if its client does not read', async (t) => {
    const { client } = openPipe(t, false);
    await assertCrossedAfter(60_000, () => client.destroyed);
    assertWarning(/^limit_reached: .*has not read its output within 60 s/);
  });

  it('ends 30 s after its session if its client does not read', async (t) => {
    const conn = new EventEmitter();
    const { client } = openPipe(t, false, conn);
    await advance(5000);
    conn.emit('close');
    await assertCrossedAfter(30_000, () => client.destroyed);
    assertWarning(/^limit_reached: .*has not read its output within 30 s/);
  });
});
