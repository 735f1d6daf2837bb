// What gossamer must achieve in each plan. A rule returns the text of its violation, or a falsy value. Pure.
import { callsOf, deliveriesOf, figuresOf, hasFailed, isHealthy, victim } from './figures.mjs';

const seconds = (ms) => `${(ms / 1000).toFixed(1)} s`;

const none = (figure, noun) => (history) => {
  const [ofDefault, ofPolling] = figuresOf(history)[figure];
  return ofDefault + ofPolling > 0 && `${noun}: ${ofDefault} of default clients, and ${ofPolling} of polling clients`;
};

/** A wait without the share of a busy machine. */
const netWaitOf = ({ wait_ms, starved_ms }) => wait_ms - starved_ms;

/** Each call of this kind that begins `after_ms` after the `mark` or later succeeds within `limit_ms`, and there is one. */
const succeeds = (kind, { mark = 'start', after_ms = 0, limit_ms = Infinity } = {}) => (history) => {
  const { marks, slowness } = history;
  const calls = callsOf(history, kind).filter(({ at }) => at >= marks[mark] + after_ms * slowness);
  if (calls.length === 0) return `${kind}: no call was observed`;
  const offenders = calls.filter((call) => hasFailed(call) || netWaitOf(call) > limit_ms * slowness);
  const last = offenders.at(-1);
  return last && `${kind}: ${offenders.length} of ${calls.length} calls failed or were slow. The last began at ${
    seconds(last.at - marks.start)}, and took ${seconds(last.wait_ms)}: ${last.failure ?? 'it succeeded'}`;
};

const hasEvents = (history) => deliveriesOf(history).length === 0 && 'no event was observed';

function repeatsWarning({ log }) {
  const warning = /the seed 10\.7\.0\.\d:7946 does not answer; check /;
  const count = log.filter(({ name, line }) => name === victim.name && warning.test(line)).length;
  return count < 2 && `${count} warnings name the seed, the error and the remedy`;
}

const silenceFailsRequests = (history) =>
  !callsOf(history, 'fetchSockets').some(hasFailed) && 'fetchSockets has left out a member that is merely silent';

function livenessFails({ calls, marks, slowness }) {
  const probes = calls.filter(({ kind, member }) => kind === 'healthz' && member === victim.name);
  const first_ms = Math.min(...probes.filter(hasFailed).map(({ at }) => at - marks.start));
  if (first_ms < 45_000) return `/healthz of the hung worker failed after only ${seconds(first_ms)}`;
  return first_ms > 55_000 * slowness && '/healthz of the hung worker did not fail in time';
}

/** A client that has got the last event of a room without a disconnect cannot know that it lacks an earlier one. */
function noSilentLoss({ clients, events }) {
  const hasHole = ({ rooms, arrivals }) => rooms.some((room) => {
    const receipts = events.filter((event) => event.room === room).map(({ id }) => id in arrivals);
    return receipts.at(-1) && receipts.includes(false);
  });
  const count = clients.filter((client) => isHealthy(client) && client.disconnects.length === 0 && hasHole(client)).length;
  return count > 0 && `${count} clients have lost events without a disconnect`;
}

const noLoss = none('lost', 'lost events');
const unharmed = [noLoss, none('failed', 'failed calls'), none('disconnects', 'disconnects')];
const faultless = { always: [...unharmed, ...['oneServer', 'fetchSockets', 'emit', 'ack'].map((kind) => succeeds(kind))] };
const replaced = { always: [succeeds('fetchSockets', { mark: 'replaced', after_ms: 2000 })], sticky: unharmed };
/** A call that waits for a confirmation in vain takes a second. */
const atOnce = { limit_ms: 600 };

/** A member learns that a peer is frozen only from its own first join of a new room. No join after that one may wait. */
function waitsOnce(history) {
  const joins = callsOf(history, 'newJoin');
  const slotOf = ({ client }) => history.clients[client].slot;
  const calls = joins.filter((join) =>
    joins.some((first) => slotOf(first) === slotOf(join) && first.at + first.wait_ms < join.at));
  return succeeds('newJoin', atOnce)({ ...history, calls });
}

/** The `sticky` rules do not apply to round robin, which also leads the requests of healthy members' clients to the victim. */
export const rules = {
  no_fault: faultless,
  port_mapping: faultless,
  private_network: faultless,
  closed_firewall: { startsApart: true, always: [repeatsWarning, succeeds('fetchSockets')], sticky: unharmed },
  late_seeds: { startsApart: true, always: [succeeds('oneServer', { after_ms: 15_000 })] },
  changed_address: {
    always: [succeeds('oneServer', { after_ms: 20_000 })],
    sticky: [...unharmed, succeeds('connect', atOnce)],
  },
  slow_host: { sticky: [...unharmed, succeeds('ack', { limit_ms: 3000 }), succeeds('connect', { limit_ms: 3000 })] },
  frozen_worker: {
    always: [silenceFailsRequests],
    sticky: [
      ...unharmed, ...['ack', 'connect', 'knownJoin'].map((kind) => succeeds(kind, atOnce)),
      waitsOnce,
    ],
  },
  replacement: replaced,
  replacement_behind_proxy: replaced,
  stop_without_udp: { always: [succeeds('fetchSockets', { mark: 'stopped' })], sticky: unharmed },
  hung_worker: { always: [livenessFails], sticky: unharmed },
  exit_while_relaying: { always: [noLoss], sticky: unharmed },
  host_death: { always: [silenceFailsRequests, succeeds('fetchSockets', { mark: 'end', after_ms: -3000 })], sticky: unharmed },
};

/**
 * Returns the violations. Redis is only measured, except without a fault, where a violation shows a defect of the instrument.
 * @param {string} plan
 * @param {string} subject
 * @param {import('./figures.mjs').History} history
 * @returns {string[]}
 */
export function judge(plan, subject, history) {
  const { always = [], sticky = [], startsApart } = rules[plan];
  const ofRedis = rules[plan] === faultless ? always : [];
  const ofGossamer = [
    succeeds('readyz'), succeeds('healthz'), ...always, ...startsApart ? [] : [noSilentLoss],
    ...subject === 'round_robin' ? [] : sticky,
  ];
  return [hasEvents, ...subject === 'redis' ? ofRedis : ofGossamer].map((rule) => rule(history)).filter(Boolean);
}
