// Nodes end only when they are told to, and give back what the faults made them take.
import { seconds } from './history.mjs';

/** Status 1 means that a stop was not clean, which a peer that is silent or dead can cause. */
export function* crashes(timeline) {
  for (const { boot, app, status, report, at } of timeline.exits) {
    const { endingAt, killed } = timeline.boot(boot);
    const mayBeUnclean = timeline.isShaken(at) || timeline.roundAt(at)?.ended.some((one) => one.killed);
    const isExpected = killed ? status === 'SIGKILL' : status === 0 || (status === 1 && mayBeUnclean);
    if (report) yield `${boot} ${app}: ${report}`;
    else if (!(endingAt < at && isExpected)) yield `${boot} ${app} ended with ${status} at ${seconds(at)}`;
  }
}

/** Without clients, a node uses what the nodes of its program used at the start. Its open links are not counted. */
export function* leaks({ baseline, usage, growth_bytes }) {
  for (const now of usage) {
    const before = (what) => Math.max(...baseline.filter(({ app }) => app === now.app).map((one) => one[what]));
    const limits = {
      descriptors: before('descriptors'), memory_bytes: before('memory_bytes') + growth_bytes, queued_bytes: 0, sockets: 0,
    };
    for (const [what, limit] of Object.entries(limits)) {
      if (!(now[what] <= limit)) yield `${now.boot} ${now.app} still has ${now[what]} ${what}, and may have ${limit}`;
    }
  }
}
