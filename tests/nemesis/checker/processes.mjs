// Nodes end only when they are told to, and give back what the faults made them take.
import { anyApplies, unless } from './excuses.mjs';
import { mayBeStalled } from './forks.mjs';
import { lossLine, seconds } from './history.mjs';

const unsavedLine = /this stop loses the unsaved changes of/;

/** `gossamer` has status 3 for a loss. The documents' server has its own `main`, which may return 1 for any unclean stop. */
const reportsLoss = (timeline, { boot, app, status }) =>
  status === 3 || (status === 1 && app !== 'backend' && timeline.hasLogged(timeline.boot(boot), app, lossLine));

/** The excuses for a stop that has found no taker for last copies. The last nodes cannot know that a held member has ended. */
function mayFindNoTaker(timeline, app, { endingAt }, at) {
  const mayBeHeld = (boot) => boot.endingAt < endingAt && timeline.endedAbruptly(boot) && endingAt < timeline.endKnownAt(boot) &&
    !timeline.boots.some(({ slot, readyAt }) => slot === boot.slot && boot.endingAt < readyAt && readyAt < endingAt);
  return {
    takerCutOff: anyApplies(mayBeStalled(timeline, app, endingAt, at)),
    takerDead: timeline.crashed(app, endingAt, at).some(({ unplugged }) => unplugged),
    takerHeld: timeline.serving(endingAt, at).length === 0 && timeline.boots.some(mayBeHeld),
  };
}

/**
 * A stop loses last copies only in a fault, and unsaved revocations only on a full disk. It says so in both its log and its
 * status. With a store it has no last copies.
 */
export function* lossyStops(timeline) {
  for (const exit of timeline.exits) {
    const { boot: id, app, status, at } = exit;
    const boot = timeline.boot(id);
    const [losesCopies, losesChanges] = [lossLine, unsavedLine].map((line) => timeline.hasLogged(boot, app, line));
    const isLogged = losesCopies || losesChanges;
    const subject = `${id} ${app} ended with ${status} at ${seconds(at)}`;
    if (isLogged !== reportsLoss(timeline, exit)) yield `${subject}, and has logged ${isLogged ? 'a' : 'no'} loss`;
    else if (losesCopies) {
      yield unless(app === 'store' ? {} : mayFindNoTaker(timeline, app, boot, at), `${subject} without a cause`);
    }
    if (losesChanges && !timeline.hasFullDisk(boot.endingAt)) yield `${subject}, and has not saved although the disk had space`;
    const stays = (other) => !timeline.mayBeStrangers(boot, other, boot.endingAt, at);
    if (timeline.hasLogged(boot, app, /no other node stays/) && timeline.serving(boot.endingAt, at).some(stays)) {
      const rejected = timeline.outages(boot.endingAt, at).some(({ kind }) => kind === 'reject') &&
        timeline.hasLogged(boot, app, /cannot be reached: Connection refused/);
      yield unless({ rejected }, `${subject}, and has dropped its rooms as if it were the last node`);
    }
  }
}

/** Status 1 means that a stop was not clean, which a silent or dead peer can cause. The node must log what is not saved. */
export function* crashes(timeline) {
  for (const { boot, app, status, report, at } of timeline.exits) {
    const { endingAt, killed } = timeline.boot(boot);
    if (report) yield `${boot} ${app}: ${report}`;
    if (report || (endingAt < at && status === (killed ? 'SIGKILL' : 0))) continue;
    if (endingAt < at && !killed && reportsLoss(timeline, { boot, app, status })) continue; // `lossyStops` judges that.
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
