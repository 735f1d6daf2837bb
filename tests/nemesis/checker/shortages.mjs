// What a node promises while it lacks descriptors, disk space, memory or its folders. All other rules apply unchanged, so they
// find the losses of the workload's clients.
import { seconds } from './history.mjs';

/** A client that a node does not take must learn that in this time. */
const refusal_ms = 5000;
const fullDiskLine = /No space left|disk is full/;

const nameOf = ({ kind, from }) => `the ${kind} of ${seconds(from)}`;
const targetsOf = ({ shortages }) =>
  shortages.flatMap((shortage) => (shortage.targets ?? []).map((target) => ({ shortage, ...target })));
const isTurnedAway = ({ isAdmitted, closedAt, refusedCount }) => !isAdmitted || closedAt !== undefined || refusedCount > 0;

/** What is missing from the evidence that a node has been at its limit. */
function lackOfPressure({ kind }, { visits, limits }) {
  if (!visits.some(({ isAdmitted }) => isAdmitted)) return 'it has admitted nobody';
  const [demand, limit] = kind === 'greed'
    ? [visits.reduce((sum, { bytes }) => sum + bytes, 0), limits.memory_bytes] : [visits.length, limits.descriptorCount];
  if (!(demand > (limit ?? Infinity))) return `it was asked for ${demand}, and its limit is ${limit}`;
  return visits.some(isTurnedAway) ? undefined : 'it has turned nobody away';
}

/** Each shortage has really happened. A plan would otherwise pass without having tested anything. */
export function* idleShortages(timeline) {
  for (const shortage of timeline.shortages.filter(({ to }) => to !== undefined)) {
    const { kind, from, to, targets = [], socketCount } = shortage;
    if (kind === 'full_disk' && timeline.logged('backend', fullDiskLine, from, to).length === 0) {
      yield `no node has logged ${nameOf(shortage)}`;
    }
    if (kind.endsWith('_folder') && !(socketCount >= Math.max(1, targets.length))) {
      yield `${nameOf(shortage)} has taken only ${socketCount} sockets`;
    }
    for (const target of targets.filter(({ visits }) => visits)) {
      const lack = lackOfPressure(shortage, target);
      if (lack) yield `${nameOf(shortage)} has not filled ${target.boot} ${target.app}: ${lack}`;
    }
  }
}

/** A node turns clients away before the kernel refuses it a descriptor or memory. */
export function* exhaustedNodes(timeline) {
  for (const { boot, app, text, at } of timeline.lines) {
    if (/Too many open files|bad_alloc|Cannot allocate memory/.test(text)) yield `${boot} ${app} at ${seconds(at)}: ${text}`;
  }
  for (const { boot, app, limits, probes } of targetsOf(timeline)) {
    const probe = probes.find(({ descriptorCount }) => descriptorCount >= (limits?.descriptorCount ?? Infinity));
    if (probe) yield `${boot} ${app} has no free descriptor at ${seconds(probe.at)}`;
  }
}

/** The node stays ready, and commands reach it. After the loss of its folder, they do so again without anybody's help. */
export function* failedProbes(timeline) {
  for (const { shortage, boot, app, probes } of targetsOf(timeline)) {
    for (const { status, answersCommands } of probes) {
      if (status !== 200) yield `in ${nameOf(shortage)}, ${boot} ${app} answers /readyz with ${status || 'nothing'}`;
      if (!answersCommands) yield `in ${nameOf(shortage)}, no command reaches ${boot} ${app}`;
    }
  }
}

/** A surplus client is refused at once. If each has an account of its own, none loses the connection that it has got. */
export function* mistreatedVisitors(timeline) {
  for (const { shortage, boot, app, visits = [] } of targetsOf(timeline)) {
    const waiting = visits.filter(({ isAdmitted, askedAt, answeredAt }) =>
      !isAdmitted && answeredAt - askedAt > refusal_ms * timeline.slowness);
    const closed = visits.filter(({ isAdmitted, closedAt }) => shortage.kind === 'crowd' && isAdmitted && closedAt !== undefined);
    if (waiting.length > 0) yield `in ${nameOf(shortage)}, ${boot} ${app} has kept ${waiting.length} surplus clients waiting`;
    if (closed.length > 0) yield `in ${nameOf(shortage)}, ${boot} ${app} has closed ${closed.length} clients of small accounts`;
  }
}

/** A revocation holds, unless its answer, or a stop on the same full disk, has reported that it is not saved. */
export function* silentLosses(timeline) {
  const { rounds, revocations, exits } = timeline;
  for (const { name, admissions = [] } of rounds) {
    for (const { user, boot, outcome } of admissions.filter((one) => one.outcome !== 'token_revoked')) {
      const { ok, warning, sentAt } = revocations.findLast((call) => call.user === user);
      const isReported = ({ app, status, at }) =>
        app === 'backend' && status === 3 && sentAt < at && timeline.hasFullDisk(sentAt, at);
      const isTold = timeline.hasFullDisk(sentAt) && (!ok || warning || exits.some(isReported));
      if (!isTold) yield `after ${name}, ${user} is ${outcome} at ${boot} despite the revoke of ${seconds(sentAt)}`;
    }
  }
}
