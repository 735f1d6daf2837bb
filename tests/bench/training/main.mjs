// Puts a mix of loads on a program that records its profile. README.md lists the loads.
//
//   GOSSAMER_PROGRAM=INSTRUMENTED_PROGRAM node tests/bench/training/main.mjs GENERATOR [FILTER]
//
// GENERATOR is a plain build of `gossamer`. Exits with 1 if a load fails.
import assert from 'node:assert/strict';
import { runScene } from '../../backend/lib.mjs';
import { backendScenes } from './backend.mjs';
import { generatedScenes } from './generated.mjs';

const [generator, filter = ''] = process.argv.slice(2);
assert.ok(generator && process.env.GOSSAMER_PROGRAM, 'usage: GOSSAMER_PROGRAM=PROGRAM node main.mjs GENERATOR [FILTER]');
const scenes = Object.entries({ ...backendScenes, ...generatedScenes(generator) }).filter(([name]) => name.includes(filter));
assert.ok(scenes.length > 0, `no load has '${filter}' in its name`);
for (const [name, scene] of scenes) {
  console.error(`training: ${name}`);
  await runScene(scene);
}
process.exit();
