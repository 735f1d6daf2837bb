// Claims wait for a batch only while many clients return.
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { ClaimBatches } from '../lib/adapter/claim_batches.cjs';

const joinAll = (batches, count, intervalMs) => Array.from({ length: count }, (_, index) => batches.join(index * intervalMs));

test('20 claims a second never wait, and neither does a burst of 20', () => {
  assert.deepEqual(joinAll(new ClaimBatches(), 1000, 50).filter(Boolean), []);
  assert.deepEqual(joinAll(new ClaimBatches(), 20, 0).filter(Boolean), []);
});

test('further claims share a batch, and the next ones get another', async () => {
  const batches = new ClaimBatches();
  const [batch, ...others] = joinAll(batches, 1000, 0).slice(20);
  assert.ok(batch instanceof Promise);
  assert.ok(others.every((other) => other === batch));
  await batch;
  const nextBatch = batches.join(200);
  assert.ok(nextBatch instanceof Promise);
  assert.notEqual(nextBatch, batch);
});

test('after two quiet seconds, no claim waits for what came before', async () => {
  const batches = new ClaimBatches();
  await joinAll(batches, 100_000, 0).at(-1);
  assert.equal(batches.join(2000), undefined);
});
