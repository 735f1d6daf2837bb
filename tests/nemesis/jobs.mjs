// Disturbs a cluster whose nodes have different jobs, each plan in a network namespace of its own. README.md has the rules.
//
//   JOBS_NODE=PROGRAM node jobs.mjs [PLAN...] [--repeat N] [--jobs N]
import { runInNamespaces } from '../cluster/lib/namespaces.mjs';
import { runOnStage } from '../lib/stage.mjs';
import { patience_ms } from '../lib/wait.mjs';
import { JobsTrial } from './jobs/trial.mjs';
import { Random } from './lib/random.mjs';

const plans = {
  roll: (trial) => trial.roll({ overlaps: false }),
  replacement: (trial) => trial.roll({ overlaps: true }),
  kill: async (trial) => trial.die(await trial.holder(), { losesPower: false }),
  power_loss: async (trial) => trial.die(await trial.holder(), { losesPower: true }),
  freeze: async (trial) => trial.freeze(await trial.holder()),
  frozen_front: (trial) => trial.freeze(trial.fronts[0]),
  partition: async (trial) => trial.partition([await trial.holder(), trial.fronts[0]]),
};
const scripted = Object.values(plans);
for (let seed = 1; seed <= 6; seed++) {
  plans[`seed_${seed}`] = async (trial) => {
    for (const plan of new Random(seed).shuffled(scripted).slice(0, 5)) await plan(trial);
  };
}

await runInNamespaces(plans, (name, network) => runOnStage(name, new JobsTrial(network), async (trial) => {
  await trial.begin();
  await plans[name](trial);
  return trial.finish();
}), { case_ms: 10 * patience_ms });
