// Publishing, reading and replaying, while the database works.
import assert from 'node:assert/strict';
import { comeBack, goAway, sign } from '../../backend/lib.mjs';
import { answerOf, open } from '../../backend/module_lib.mjs';
import { until } from '../../clients/lib/server.mjs';
import {
  ask, awkwardTexts, call, entry, hears, isRepeat, key, killAll, member, publish, publishMany, range, reaches, read, reader,
  refusal, resets, room, said, startNode, startNodes, stopAll, succeeds, unlimited, valuesOf,
} from '../lib/calls.mjs';
import { both, sqlite } from '../lib/runner.mjs';

both('default', 'entries, positions and keys survive a kill and a stop of all nodes', async (stage, database) => {
  const [[a, b], began] = [await startNodes(stage, database, 2), Date.now()];
  const { position: empty } = (await reader(stage, a, room)).joined;
  const [since] = await publish(a, room, 0, 1);
  const { position } = await succeeds(b, 'publish', entry(room, 2), key('k'));
  const { entries } = await succeeds(a, 'history', { room });
  assert.ok(entries.every(({ time }) => time >= began && time <= Date.now()));
  await killAll(stage);
  const second = await startNode(stage, database);
  assert.deepEqual((await succeeds(second, 'history', { room, since: empty })).entries, entries);
  await publish(second, room, 3);
  await stopAll(stage);
  const third = await startNode(stage, database);
  const repeat = await succeeds(third, 'publish', entry(room, 2), key('k'));
  assert.deepEqual([repeat.position, isRepeat(repeat)], [position, true]);
  const granted = stage.open(third, { token: await sign({ sub: 'ada', rooms: [room] }), history: { [room]: { since } } });
  const joiner = await reader(stage, third, room, { since: empty });
  await publish(third, room, 4);
  await hears(granted, [1, 2, 3, 4]);
  await hears(joiner, range(5));
  await reaches(third, 'store_up', 1);
  await until(() => third.metric('store_queries_total'), 'a counted query');
  assert.equal(await third.metric('store_errors_total'), 0);
});

both('default', 'readers on three nodes see one order, also if they join while six writers publish', async (stage, database) => {
  const nodes = await startNodes(stage, database, 3, unlimited);
  const clients = await Promise.all(nodes.map((node) => reader(stage, node, room)));
  const valuesOfWriter = (writer) => range(30).map((step) => `${writer}.${step}`);
  await Promise.all(range(6).map(async (writer) => {
    const client = await member(stage, nodes[(writer + 1) % 3], [], { transports: [writer % 2 ? 'polling' : 'websocket'] });
    clients.push(client);
    for (const [step, value] of valuesOfWriter(writer).entries()) {
      if (step === 5 * writer) client.emit('gossamer:join', room, { last: 1000 });
      await publish(nodes[writer % 3], room, value);
    }
  }));
  const order = await read(nodes[0], room, { last: 1000 });
  for (const writer of range(6)) assert.deepEqual(order.filter((one) => one.startsWith(writer)), valuesOfWriter(writer));
  for (const client of clients) await hears(client, order);
});

both('extended', 'writers that take the same rooms in opposite orders cause no error', async (stage, database) => {
  const nodes = await startNodes(stage, database, 3);
  const rooms = range(20).map((i) => `chat:${i}`);
  await Promise.all(nodes.map(async (node, i) => {
    const commands = (i % 2 ? rooms : [...rooms].reverse()).map((name) => entry(name, i, { op: 'publish' }));
    for (let round = 0; round < 20; round++) await succeeds(node, 'batch', { commands });
  }));
  for (const name of rooms) assert.equal((await read(nodes[0], name)).length, 60);
  assert.doesNotMatch(stage.logs() + (database.server?.server.log ?? ''), /deadlock/);
});

both('extended', 'a member gets the entries from its admission or its join on', async (stage, database) => {
  const [a, b] = await startNodes(stage, database, 2);
  for (const round of range(20)) {
    const name = `chat:${round}`;
    await publish(a, name, 'before');
    const client = await member(stage, b, round % 2 ? [name] : []);
    if (round % 2 === 0) await succeeds(a, 'join', { to: [client.id], rooms: [name] });
    await publish(a, name, 'first', 'second');
    await hears(client, ['first', 'second']);
  }
});

both('default', 'pages are those of a history in memory, by HTTP and for a member', async (stage, database) => {
  const node = await startNode(stage, database, { history_size: 5 });
  assert.deepEqual(await read(node, room), []);
  const at = await publish(node, room, 0, 1);
  assert.deepEqual([await read(node, room, { before: at[0] }), await read(node, room, { before: at[1] })], [[], [0]]);
  at.push(...await publish(node, room, 2, 3, 4, 5, 6));
  const client = await reader(stage, node, room, { since: at[0] });
  assert.deepEqual(client.joined, { ok: true, position: at[6], complete: false, reason: 'entries_removed' });
  assert.deepEqual(client.events, [['gossamer:reset', { room, position: at[6] }]]);
  await Promise.all([
    [{}, [2, 3, 4, 5, 6]],
    [{ last: 0 }, []],
    [{ last: 2 }, [5, 6]],
    [{ last: 4, limit: 1 }, [6]],
    [{ since: at[6] }, []],
    [{ since: at[1], limit: 2 }, [2, 3]],
    [{ since: at[0], limit: 2 }, [2, 3, 'entries_removed']],
    [{ before: at[4], limit: 2 }, [2, 3]],
    [{ before: at[4], limit: 3 }, [2, 3, 'entries_removed']],
  ].map(async ([fields, values]) => {
    const pages = [await read(node, room, fields), valuesOf(await ask(client, 'gossamer:history', room, fields))];
    assert.deepEqual([fields, ...pages], [fields, values, values]);
  }));
  assert.equal(refusal(await call(node, 'history', { room: 'chat:2', since: at[0] })), '400 bad_position');
});

const replaysAndPages = (count) => async (stage, database) => {
  const [a, b] = await startNodes(stage, database, 2, unlimited);
  const at = await publishMany(a, room, range(count));
  for (let i = 0; i + 999 < count; i += 999) {
    assert.deepEqual(await read(b, room, { since: at[i], limit: 999 }), range(999).map((n) => i + 1 + n));
    assert.deepEqual(await read(b, room, { before: at[i + 999], limit: 999 }), range(999).map((n) => i + n));
  }
  assert.deepEqual(said(await reader(stage, b, room, { last: 10_000 })), range(count).slice(-10_000));
  const live = range(50).map((n) => count + n);
  const [client] = await Promise.all([reader(stage, b, room, { since: at[0] }), publish(a, room, ...live)]);
  await hears(client, range(count + 50).slice(1));
};
both('extended', '3,000 entries page in both directions, and replay while more arrive', replaysAndPages(3000));
both('long', '50,000 entries page in both directions, and replay while more arrive', replaysAndPages(50_000));

both('extended', 'a page ends at 16 MiB and says that there is more, and a replay goes on', async (stage, database) => {
  const node = await startNode(stage, database, unlimited);
  const at = await publishMany(node, room, range(320).map((n) => `${n}`.padEnd(60_000)), 10);
  async function numbersOf(fields, more) {
    const page = await succeeds(node, 'history', { room, limit: 1000, ...fields });
    assert.deepEqual([fields, page.more, page.complete], [fields, more, true]);
    return valuesOf(page).map(Number);
  }
  const [first, last] = [await numbersOf({ since: at[0] }, true), await numbersOf({ last: 1000 }, true)];
  for (const { length } of [first, last]) assert.ok(Math.abs(length - 2 ** 24 / 60_000) < 3, `a page has ${length} entries`);
  assert.deepEqual([first, last], [range(first.length + 1).slice(1), range(320).slice(-last.length)]);
  assert.deepEqual([...first, ...await numbersOf({ since: at[first.at(-1)] })], range(320).slice(1));
  assert.deepEqual([...await numbersOf({ before: at[last[0]] }), ...last], range(320));
  assert.deepEqual(await numbersOf({ last: last.length }), last, 'a page that has its count is not cut');
  const client = await reader(stage, node, room, { since: at[0] });
  assert.deepEqual([said(client).map(Number), resets(client)], [range(320).slice(1), []]);
});

sqlite('long', 'the client module goes on after a page that ends at 16 MiB', async (stage, database) => {
  const node = await startNode(stage, database, { history_entry_bytes_max: 600_000 });
  const [since] = await publish(node, room, ...range(40).map((n) => `${n}`.padEnd(500_000)));
  const { socket, client } = open(stage, node);
  for (const start of [{ since }, { last: 39 }]) {
    const numbers = [];
    await answerOf(client.subscribe(room, { ...start, onEntry: ({ args }) => numbers.push(Number(args[0])) }).ready);
    assert.deepEqual(numbers, range(40).slice(1));
  }
  const { more, complete, entries } = await ask(socket, 'gossamer:history', room, {});
  assert.deepEqual([more, complete, entries.length < 39, socket.ends], [true, true, true, []]);
});

both('extended', 'clients that return together share their queries', async (stage, database) => {
  const node = await startNode(stage, database);
  const [since] = await publish(node, room, 0, 1, 2);
  const clients = await Promise.all(range(200).map(() => member(stage, node)));
  const before = await node.metric('store_queries_total');
  await Promise.all(clients.map((client) => ask(client, 'gossamer:join', room, { since })));
  for (const client of clients) await hears(client, [1, 2]);
  await publish(node, room, 3);
  await reaches(node, 'history_published_total', 4); // The metrics are now newer than the replays.
  const count = await node.metric('store_queries_total') - before;
  assert.ok(count > 0 && count < clients.length / 2, `${count} queries`);
});

both('extended', 'a session that recovers gets what it has missed once, on any node', async (stage, database) => {
  const [a, b] = await startNodes(stage, database, 2, { connection_state_recovery: true });
  await publish(a, room, 'early');
  const client = await member(stage, a, [room]);
  for (const [round, node] of [a, b, b, a].entries()) {
    await goAway(a, client);
    await publish(b, room, 2 * round);
    assert.equal(await comeBack(node, client), true);
    await publish(a, room, 2 * round + 1);
    await hears(client, range(2 * round + 2));
  }
});

both('default', 'a key counts once in its room, also in a race and beyond the size', async (stage, database) => {
  const nodes = await startNodes(stage, database, 2, { history_size: 3 });
  const [[a, b], client] = [nodes, await reader(stage, nodes[0], room)];
  const at = [];
  for (const round of range(8)) {
    const answers = await Promise.all(range(6).map((i) => succeeds(nodes[i % 2], 'publish', entry(room, round), key(round))));
    assert.deepEqual([answers.filter(isRepeat).length, new Set(answers.map(({ position }) => position)).size], [5, 1]);
    at.push(answers[0].position);
  }
  assert.equal((await succeeds(b, 'publish', entry(room, 0), key(0))).position, at[0]);
  assert.equal(refusal(await call(b, 'publish', entry(room, 'changed'), key(7))), '422 key_reused');
  assert.ok(!isRepeat(await succeeds(b, 'publish', entry('chat:2', 'other'), key(7))));
  const batch = ['batch', { commands: [8, 9].map((value) => entry(room, value, { op: 'publish' })) }, key('batch')];
  const { positions } = await succeeds(a, ...batch);
  await hears(client, range(10));
  await killAll(stage);
  const next = await startNode(stage, database, { history_size: 3 });
  assert.deepEqual([(await succeeds(next, ...batch)).positions, await read(next, room)], [positions, [7, 8, 9]]);
});

both('extended', 'forget resets the readers once, and lasts', async (stage, database) => {
  const [a, b] = await startNodes(stage, database, 2);
  const client = await reader(stage, b, room);
  const [since] = await publish(a, room, 1, 2);
  await publish(a, 'chat:2', 'kept');
  await hears(client, [1, 2]);
  await succeeds(a, 'forget', { room }, key('forget'));
  assert.deepEqual([await read(b, room), await read(b, room, { since })], [[], ['entries_removed']]);
  await until(() => resets(client).length > 0, 'the reset');
  await publish(a, room, 3);
  await hears(client, [1, 2, 3], 1);
  await killAll(stage);
  const next = await startNode(stage, database);
  assert.ok(isRepeat(await succeeds(next, 'forget', { room }, key('forget'))));
  assert.deepEqual(await read(next, room, { since: resets(client)[0].position }), [3]);
  assert.deepEqual([await read(next, room), await read(next, 'chat:2')], [[3], ['kept']]);
});

both('default', 'quotes, NULs and lone surrogates come back as they were', async (stage, database) => {
  const bodies = awkwardTexts.map((text) => ({ room: `chat:${text}`, event: text, args: [text, { [text]: null }] }));
  bodies.push({ room: 'chat:surrogates', event: 'said', args: ['\ud800', 'a\udc00\ud83d', { '\udfff': '' }] });
  bodies.push({ room: 'chat:'.padEnd(255, 'x'), event: 'bare', args: [] });
  const publishAll = (node) =>
    Promise.all(bodies.map(async (body) => (await succeeds(node, 'publish', body, key(`'"\\{,}\xff`))).position));
  const first = await startNode(stage, database);
  const at = await publishAll(first);
  const exact = '[12345678901234567890123,1.10,1e400,{"b":1,"a":2}]';
  await succeeds(first, 'publish', `{"room":"chat:exact","event":"said","args":${exact}}`);
  await killAll(stage);
  const node = await startNode(stage, database);
  assert.deepEqual(await publishAll(node), at);
  assert.ok((await succeeds(node, 'history', { room: 'chat:exact' })).text.includes(exact));
  await Promise.all(bodies.map(async ({ room: name, event, args }, i) => {
    const { entries } = await succeeds(node, 'history', { room: name });
    assert.deepEqual(entries.map((one) => [one.event, one.args]), [[event, args]]);
    assert.deepEqual((await reader(stage, node, name, { last: 9 })).events, [[event, ...args, { room: name, position: at[i] }]]);
  }));
});

both('extended', 'names with lone surrogates come back as they were', async (stage, database) => {
  const node = await startNode(stage, database);
  const texts = ['\ud800', '\udc00', '\ufffd'];
  for (const text of texts) await succeeds(node, 'publish', { room: `chat:${text}`, event: text });
  for (const text of texts) {
    const { entries } = await succeeds(node, 'history', { room: `chat:${text}` });
    assert.deepEqual(entries.map(({ event }) => event), [text]);
  }
});
