// Entries that replace earlier ones.
import assert from 'node:assert/strict';
import {
  ask, call, entry, hears, isRepeat, key, killAll, publish, range, read, reader, refusal, replace, room, startNode, startNodes,
  succeeds, unlimited,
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

plain('default', 'no store: a replacement is refused', async (stage) => {
  const node = await startNode(stage, {});
  const [replaces] = await publish(node, room, 0);
  assert.equal(refusal(await call(node, 'publish', entry(room, 1, { replaces }))), '400 needs_store');
  const commands = [entry(room, 1, { op: 'publish' }), entry(room, 2, { op: 'publish', replaces })];
  assert.equal(refusal(await call(node, 'batch', { commands })), '400 needs_store');
  assert.deepEqual(await read(node, room), [0]);
});
