// Judges a history. The checker is pure: it has no clock, and asks no node.
import * as affinity from './affinity.mjs';
import * as answers from './answers.mjs';
import * as copiedEntities from './copied_entities.mjs';
import * as delivery from './delivery.mjs';
import * as entities from './entities.mjs';
import { allExcuses, isViolation } from './excuses.mjs';
import * as presence from './presence.mjs';
import * as processes from './processes.mjs';
import * as recovery from './recovery.mjs';
import * as roomLogs from './room_logs.mjs';
import * as shortages from './shortages.mjs';
import * as store from './store.mjs';
import * as tasks from './tasks.mjs';
import { Timeline } from './timeline.mjs';

const rules = {
  ...processes, ...delivery, ...tasks, ...recovery, ...answers, ...entities, ...copiedEntities, ...presence, ...roomLogs,
  ...shortages,
};

/** `violations` has the sentences of each broken rule by its name. `excuses` has a count for each `rule.excuse` that applied. */
export function judge(history) {
  const timeline = new Timeline(history);
  const [violations, excuses] = [{}, {}];
  const specialRules = history.hasAffinity ? affinity : history.store && store;
  for (const [name, rule] of Object.entries(specialRules ?? rules)) {
    for (const finding of rule(timeline)) {
      const key = `${name}.${finding.excuse}`;
      if (isViolation(finding)) (violations[name] ??= []).push(finding);
      else if (allExcuses[name]?.includes(finding.excuse)) excuses[key] = (excuses[key] ?? 0) + 1;
      else throw new Error(`excuses.mjs does not list ${key}`);
    }
  }
  return { violations, excuses };
}
