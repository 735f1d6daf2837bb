// Judges a history. The checker is pure: it has no clock, and asks no node.
import * as answers from './answers.mjs';
import * as copiedEntities from './copied_entities.mjs';
import * as delivery from './delivery.mjs';
import * as entities from './entities.mjs';
import { Timeline } from './history.mjs';
import * as presence from './presence.mjs';
import * as processes from './processes.mjs';
import * as recovery from './recovery.mjs';
import * as roomLogs from './room_logs.mjs';

const rules = { ...processes, ...delivery, ...recovery, ...answers, ...entities, ...copiedEntities, ...presence, ...roomLogs };

/** The sentences of each rule that is broken, by the rule's name. */
export function violationsOf(history) {
  const timeline = new Timeline(history);
  const results = Object.entries(rules).map(([name, rule]) => [name, [...rule(timeline)]]);
  return Object.fromEntries(results.filter(([, found]) => found.length > 0));
}
