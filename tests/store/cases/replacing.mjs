// Entries that replace or delete earlier ones.
import assert from 'node:assert/strict';
import { sign } from '../../backend/lib.mjs';
import { until } from '../../clients/lib/server.mjs';
import {
  ask, call, entry, hears, isRepeat, key, killAll, member, publish, publishMany, range, read, reader, refusal, replace, resets,
  room, said, startNode, startNodes, succeeds, unlimited, valuesOf,
} from '../lib/calls.mjs';
import { both, plain } from '../lib/runner.mjs';

both('default', 'a replaced entry is erased, is no hole, and keeps its key', async (stage, database) => {
  const [a, b] = await startNodes(stage, database, 2);
  const live = await reader(stage, b, room);
  const [since] = await publish(a, room, 0);
  const original = ['publish', entry(room, 'regretted'), key('k')];
  const { position: replaces } = await succeeds(a, ...original);
  await publish(a, room, 2);
  await hears(live, [0, 'regretted', 2]);
  assert.ok(await database.contains('regretted'));
  const position = await replace(a, room, replaces, 'edited');
  assert.ok(!await database.contains('regretted'));
  await hears(live, [0, 'regretted', 2, 'edited']);
  await killAll(stage);

  const node = await startNode(stage, database);
  const repeat = await succeeds(node, ...original);
  assert.deepEqual([repeat.position, isRepeat(repeat)], [replaces, true]);
  const ranges = [{ last: 3 }, { since, limit: 1 }, { since: replaces }, { before: replaces }, { before: position, limit: 2 }];
  assert.deepEqual(await Promise.all(ranges.map((fields) => read(node, room, fields))),
    [[0, 2, 'edited'], [2], [2, 'edited'], [0], [0, 2]]);
  const late = await reader(stage, node, room, { since });
  await hears(late, [2, 'edited']);
  await hears(await reader(stage, node, room, { last: 3 }), [0, 2, 'edited']);
  for (const client of [live, late]) assert.deepEqual(client.events.at(-1), ['said', 'edited', { room, position, replaces }]);
  for (const { entries } of [await succeeds(node, 'history', { room }), await ask(late, 'gossamer:history', room, {})])
    assert.deepEqual(entries.map((one) => one.replaces), [undefined, undefined, replaces]);
});

both('default', 'a reader that has missed an edit learns which message the next one changes', async (stage, database) => {
  const [a, b] = await startNodes(stage, database, 2);
  const live = await reader(stage, b, room);
  const [original] = await publish(a, room, 0);
  const chain = [original];
  for (const edit of [1, 2, 3]) {
    await hears(live, range(edit));
    chain.push(await replace(a, room, chain.at(-1), edit));
  }
  await hears(live, range(4));
  const late = await reader(stage, a, room, { since: original });
  await hears(late, [3]);
  for (const { events } of [live, late])
    assert.deepEqual(events.at(-1)[2], { room, position: chain[3], replaces: chain[2], original });
  assert.equal((await succeeds(b, 'history', { room })).entries[0].original, original);
});

both('default', 'a wrong replacement changes nothing, alone or in a batch', async (stage, database) => {
  const node = await startNode(stage, database, { history_size: 2 });
  const client = await reader(stage, node, room);
  const [[foreign], at] = [await publish(node, 'chat:2', 0), await publish(node, room, 0, 1, 2)];
  const batch = (value, replaces) => ({ commands: [entry(room, value, { op: 'publish', replaces })] });
  await hears(client, [0, 1, 2]);
  const { positions: [edited] } = await succeeds(node, 'batch', batch('edited', at[2]));
  for (const [replaces, expected] of [
    [5, '400 bad_request'], ['x', '400 bad_position'], ['', '400 bad_position'], [foreign, '400 bad_position'],
    [client.joined.position, '404 not_found'], [at[2], '409 already_replaced'],
  ]) {
    const answers = [await call(node, 'publish', entry(room, 9, { replaces })), await call(node, 'batch', batch(9, replaces))];
    assert.deepEqual([replaces, ...answers.map(refusal)], [replaces, expected, expected]);
  }
  const again = ['publish', entry(room, 'again', { replaces: edited }), key('k')];
  assert.equal((await succeeds(node, ...again)).position, (await succeeds(node, ...again)).position);
  assert.equal(refusal(await call(node, 'publish', entry(room, 'again', { replaces: at[1] }), key('k'))), '422 key_reused');
  await hears(client, [0, 1, 2, 'edited', 'again']);
  assert.deepEqual(await read(node, room), [1, 'again'], 'replacements do not count towards the size');
  await succeeds(node, 'forget', { room });
  assert.equal(refusal(await call(node, 'publish', entry(room, 9, { replaces: at[1] }))), '404 not_found');
});

both('extended', 'one of several replacements wins, and no later read has the old text', async (stage, database) => {
  const nodes = await startNodes(stage, database, 3);
  let [replaces] = await publish(nodes[0], room, 'first');
  for (const round of range(20)) {
    const answers = await Promise.all(range(6).map(async (i) => {
      const answer = await call(nodes[i % 3], 'publish', entry(room, round, { replaces }));
      assert.deepEqual(await read(nodes[(i + 1) % 3], room), [round]);
      return answer;
    }));
    assert.deepEqual(answers.filter(({ ok }) => !ok).map(refusal), Array(5).fill('409 already_replaced'));
    replaces = answers.find(({ ok }) => ok).position;
  }
});

both('extended', 'pages and replays cross a long run of erased entries', async (stage, database) => {
  const node = await startNode(stage, database, unlimited);
  const [since, draft] = await publish(node, room, 'first', 'draft');
  let before = draft;
  for (const version of range(300)) before = await replace(node, room, before, version);
  assert.deepEqual(await read(node, room, { since, limit: 1 }), [299]);
  assert.deepEqual(await read(node, room, { before, limit: 1 }), ['first']);
  await hears(await reader(stage, node, room, { since }), [299]);
  await hears(await reader(stage, node, room, { last: 2 }), ['first', 299]);
});

/** Deletes the entries in one batch, and returns the positions of the deletions. */
async function deleteAll(node, positions) {
  const commands = positions.map((deletes) => entry(room, 'deleted', { op: 'publish', deletes }));
  return (await succeeds(node, 'batch', { commands })).positions;
}

const leavesDeletionsOut = (length) => async (stage, database) => {
  const [a, b] = await startNodes(stage, database, 2);
  const live = await reader(stage, b, room);
  const texts = range(55).map((n) => `${n}`.padEnd(length));
  const at = await publishMany(a, room, texts.slice(0, 50));
  await hears(live, texts.slice(0, 50));
  const deletions = await deleteAll(a, at.slice(20, 35));
  await publishMany(a, room, texts.slice(50));
  deletions.push(...await deleteAll(a, at.slice(35)));
  const kept = [...texts.slice(0, 20), ...texts.slice(50)];
  const missed = [...Array(15).fill('deleted'), ...texts.slice(50), ...Array(15).fill('deleted')];
  for (const [fields, values] of [
    [{}, kept], [{ last: 20 }, kept.slice(-20)], [{ before: deletions[29], limit: 20 }, kept.slice(-20)],
    [{ since: at[19] }, missed],
  ]) {
    for (const page of [await succeeds(b, 'history', { room, ...fields }), await ask(live, 'gossamer:history', room, fields)])
      assert.deepEqual([fields, valuesOf(page), page.more], [fields, values, undefined]);
  }
  const [joiner, resumer] = await Promise.all([{ last: 20 }, { since: at[19] }].map((start) => reader(stage, b, room, start)));
  const granted = stage.open(b, { token: await sign({ sub: 'ada', rooms: [room] }), history: { [room]: { last: 20 } } });
  for (const client of [joiner, granted]) await hears(client, kept.slice(-20));
  assert.ok((await ask(joiner, 'gossamer:join', room, { last: 20 })).complete);

  const { position } = await succeeds(a, 'publish', entry(room, 'deleted later', { deletes: at[19] }));
  for (const [client, values] of [
    [joiner, kept.slice(-20)], [granted, kept.slice(-20)], [resumer, missed], [live, [...texts.slice(0, 50), ...missed]],
  ]) {
    await hears(client, [...values, 'deleted later']);
    assert.deepEqual(client.events.at(-1)[2], { room, position, replaces: at[19] });
  }
};
both('default', 'after 30 deletions, a new reader gets 20 messages, and the others get the deletions', leavesDeletionsOut(1));
both('extended', 'a first page over 64 KiB leaves deletions out too', leavesDeletionsOut(12_000));

both('long', 'a reader gets the deletion of a message that its running replay has sent', async (stage, database) => {
  const node = await startNode(stage, database, unlimited);
  const at = await publishMany(node, room, range(200).map((n) => `${n}`.padEnd(60_000)), 10);
  await deleteAll(node, [at[199]]);
  const client = await member(stage, node);
  const { ws } = client.io.engine.transport;
  client.once('said', () => ws.pause()).emit('gossamer:join', room, { last: 200 });
  await until(() => said(client).length > 0, 'the first entry');
  await succeeds(node, 'publish', entry(room, -1, { deletes: at[0] }));
  ws.resume();
  await until(() => said(client).includes(-1), 'the deletion');
  assert.deepEqual([said(client).map(Number), resets(client)], [[...range(199), -1], []]);
});

both('extended', 'a deletion has the errors of a replacement, lasts, and may leave a room empty', async (stage, database) => {
  const first = await startNode(stage, database);
  const [original] = await publish(first, room, 'draft');
  const deletes = await replace(first, room, original, 'regretted');
  for (const [fields, expected] of [
    [{ deletes, replaces: deletes }, '400 bad_request'], [{ deletes: 5 }, '400 bad_request'],
    [{ deletes: '' }, '400 bad_position'], [{ deletes, room: 'chat:2' }, '400 bad_position'],
    [{ deletes: original }, '409 already_replaced'],
  ]) {
    const commands = [entry(room, 9, { op: 'publish', ...fields })];
    const answers = [await call(first, 'publish', entry(room, 9, fields)), await call(first, 'batch', { commands })];
    assert.deepEqual([fields, ...answers.map(refusal)], [fields, expected, expected]);
  }
  const deletion = ['publish', entry(room, 'deleted', { deletes, replaces: null }), key('k')];
  const { position } = await succeeds(first, ...deletion);
  assert.ok(!await database.contains('regretted'));
  await killAll(stage);

  const node = await startNode(stage, database);
  assert.equal((await succeeds(node, ...deletion)).position, position);
  assert.deepEqual([await read(node, room), await read(node, room, { before: position })], [[], []]);
  const [joiner, resumer] = [await reader(stage, node, room, { last: 20 }), await reader(stage, node, room, { since: original })];
  assert.deepEqual([joiner.events, joiner.joined], [[], { ok: true, position, complete: true }]);
  assert.deepEqual(resumer.events, [['said', 'deleted', { room, position, replaces: deletes, original }]]);
  await replace(node, room, position, 'restored');
  await hears(joiner, ['restored']);
  assert.deepEqual(await read(node, room), ['restored']);
  assert.equal(refusal(await call(node, 'publish', entry(room, 'deleted', { replaces: deletes }), key('k'))), '422 key_reused');
});

plain('default', 'no store: a replacement and a deletion are refused', async (stage) => {
  const node = await startNode(stage, {});
  const [position] = await publish(node, room, 0);
  for (const fields of [{ replaces: position }, { deletes: position }]) {
    assert.equal(refusal(await call(node, 'publish', entry(room, 1, fields))), '400 needs_store');
    const commands = [entry(room, 1, { op: 'publish' }), entry(room, 2, { op: 'publish', ...fields })];
    assert.equal(refusal(await call(node, 'batch', { commands })), '400 needs_store');
  }
  assert.deepEqual(await read(node, room), [0]);
});
