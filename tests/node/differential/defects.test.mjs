// The comparison finds each defect that a preload of defects/ plants into plain socket.io.
import assert from 'node:assert/strict';
import fs from 'node:fs';
import { it } from 'node:test';
import { Comparison } from './lib/compare.mjs';
import { generate } from './lib/scenario.mjs';
import { textOf } from './lib/source.mjs';

const seedMax = 1000;
const attemptsMax = 15;
const isAtClient = ({ track }) => /^\w+ from worker/.test(track);

// To save time, only applications whose source matches `needs` are run. `fits` tells the defect from another difference.
const defects = {
  interleaved_dispatch: { fits: ({ title }) => title.includes('wait together') },
  dropped_ack_argument: { fits: ({ track }) => track.startsWith('answers') },
  skipped_filter: { needs: /wrap\(/, fits: (difference) => isAtClient(difference) && /secret/.test(difference.actual) },
  late_leave: { fits: ({ actual }) => /EVENT|onAnyOutgoing/.test(actual) },
  shared_context: { needs: /first visitor/, fits: ({ actual }) => /first visitor/.test(actual) },
  lost_replay: { needs: /connectionStateRecovery/, fits: ({ title }) => title.includes('returns') },
  ignored_except: { workerCount: 3, needs: /nsp\.except\('a'\)\.emit/, fits: ({ actual }) => /EVENT|onAnyOutgoing/.test(actual) },
  unannounced_join: { workerCount: 3, fits: ({ title }) => title.includes('side channel') },
};

function scenariosFor({ needs = /./, workerCount = 1 }) {
  const found = [];
  for (let seed = 1; seed <= seedMax && found.length < attemptsMax; seed++) {
    const scenario = generate(seed, workerCount);
    if (needs.test(textOf(scenario.nodes))) found.push({ seed, scenario });
  }
  return found;
}

it('each planted defect has a test', () => {
  const files = fs.readdirSync(new URL('defects', import.meta.url));
  assert.deepEqual(files.sort(), Object.keys(defects).map((name) => `${name}.cjs`).sort());
});

for (const [name, defect] of Object.entries(defects)) {
  it(`the comparison finds ${name}`, async (t) => {
    const comparison = new Comparison(name, defect.workerCount ?? 1);
    t.after(() => comparison.end());
    for (const { seed, scenario } of scenariosFor(defect)) {
      const difference = await comparison.differenceOf(scenario);
      if (!difference) continue;
      assert.ok(defect.fits(difference), `seed ${seed} shows another difference, where ${difference.title}:\n${difference.text}`);
      t.diagnostic(`seed ${seed} shows it`);
      return;
    }
    assert.fail(`none of ${attemptsMax} applications shows it`);
  });
}
