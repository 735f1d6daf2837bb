// Reminds the developer that a broadcast reaches the clients of all workers, as soon as that is true.
'use strict';
const { setTimeout: delay } = require('node:timers/promises');
const { warn } = require('../base/warnings.cjs');
const { stopState } = require('./stop.cjs');

/** The child reports no changes of members, so this file asks. The pause grows, so that a lone worker stays nearly idle. */
const pauseMsMin = 250;
const pauseMsMax = 8000;
/** Keeps a member without a link from blocking the next try. */
const answerWaitMs = 1000;

/**
 * With seeds, the workers of this host do not suffice, because a firewall may keep them from all others. The only worker of `run`
 * meets its successor in a reload, which does not count.
 * @type {(members: { address: string }[]) => boolean}
 */
function hasCompany(members) {
  if (!process.env.GOSSAMER_CLUSTER_JOIN?.trim()) return members.length > 1 && !stopState.plan?.isAlone;
  return new Set(members.map(({ address }) => address.replace(/:\d+$/, ''))).size > 1;
}

/** @param {import('../integration.cjs').Integration} integration */
async function remindOfBroadcasts(integration) {
  const child = integration.servingChild;
  for (let pauseMs = pauseMsMin; child && child === integration.servingChild; pauseMs = Math.min(2 * pauseMs, pauseMsMax)) {
    const members = (await integration.members().catch(() => [])).filter(({ state }) => state === 'up');
    // A member may be up without a link, so each must also answer.
    if (hasCompany(members) && (await new Promise((resolve) => child.requestReceipts(answerWaitMs, resolve)))?.isComplete) {
      return warn('workers_joined',
        `the workers are one server (${members.length} so far): io.emit() reaches the clients of all. `
        + 'If each relays the same feed, use io.local');
    }
    await delay(pauseMs, undefined, { ref: false });
  }
}

module.exports = { remindOfBroadcasts };
