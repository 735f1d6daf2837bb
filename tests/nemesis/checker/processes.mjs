// Nodes end only when they are told to, and give back what the faults made them take.
import { unless } from './excuses.mjs';
import { seconds } from './history.mjs';

/** Status 1 means that a stop was not clean, which a silent or dead peer can cause. The node must log what is not saved. */
export function* crashes(timeline) {
  for (const { boot, app, status, report, at } of timeline.exits) {
    const { endingAt, killed } = timeline.boot(boot);
    if (report) yield `${boot} ${app}: ${report}`;
    if (report || (endingAt < at && status === (killed ? 'SIGKILL' : 0))) continue;
    const isUnclean = status === 1 && !killed &&
      timeline.logged(app, /entities of .* (are not|could not be) saved/, endingAt, at).some((line) => line.boot === boot);
    yield unless({
      silentPeer: isUnclean && timeline.isShaken(endingAt, at),
      deadPeer: isUnclean && timeline.crashed(app, endingAt, at).length > 0,
    }, `${boot} ${app} ended with ${status} at ${seconds(at)}`);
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
