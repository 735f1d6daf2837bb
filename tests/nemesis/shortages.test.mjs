// The rules for nodes that lack descriptors, disk space, memory or their folders, on made-up histories.
import { emptyHistory } from './checker/history.mjs';
import { all, declareCases, fourBoots, logs, nothingLogged, stop } from './lib/made_up.mjs';

const flawless = () => ({ ...emptyHistory(), boots: fourBoots(), rounds: [{ from: 1000 }] });

const visit = (more) => ({ askedAt: 5000, answeredAt: 5010, isAdmitted: true, bytes: 0, refusedCount: 0, ...more });
const shortage = (kind, fields) => ({ shortages }) => shortages.push({ kind, slots: ['n0'], from: 5000, to: 20_000, ...fields });
const target = (more) =>
  ({ boot: 'n0.1', app: 'backend', probes: [{ status: 200, answersCommands: true, descriptorCount: 1, at: 6000 }], ...more });
const filled = (kind, limits, ...visits) => (history) =>
  shortage(kind, { targets: [target({ limits: { ...limits }, visits: visits.map(visit) })] })(history);

const crowd = filled('crowd', { descriptorCount: 2 }, {}, {}, { isAdmitted: false });
const hoarder = filled('hoarder', { descriptorCount: 2 }, {}, {}, { closedAt: 6000 });
const greed = filled('greed', { memory_bytes: 100 }, { bytes: 60 }, { bytes: 60, refusedCount: 1 });
const removal = (socketCount) => (history) => shortage('removed_folder', { socketCount, targets: [target()] })(history);
const fullDisk = all(shortage('full_disk'), logs('n0.1', 'the revoked users are not saved: No space left on device', 6000));

const change = (select, fields) => ({ shortages }) => Object.assign(select(shortages[0].targets[0]), fields);
const visitIs = (index, fields) => change(({ visits }) => visits[index], fields);
const probeIs = (fields) => change(({ probes }) => probes[0], fields);
const limitsAre = (fields) => change(({ limits }) => limits, fields);

const revoke = (sentAt, more) => ({ revocations }) => revocations.push({ user: 'eve', boot: 'n0.1', sentAt, ok: true, ...more });
const userIs = (outcome) => ({ rounds }) => { rounds[0].admissions = [{ user: 'eve', boot: 'n1.1', outcome }]; };
const returns = userIs('admitted');
const exit = (status) => all(stop, ({ exits }) => exits.push({ boot: 'n0.1', app: 'backend', status, at: 13_100 }));
const logsUnsaved = logs('n0.1', 'this stop loses the unsaved changes of the revoked users', 13_050);
const lossyStop = all(logsUnsaved, exit(3));

const accepted = {
  'a crowd whose surplus is refused': [crowd],
  'an account that loses its newest connections': [hoarder],
  'a greedy account whose events are refused': [greed],
  'a folder that comes back': [removal(1)],
  'a shortage that a failed plan has not ended': [shortage('full_disk', { to: undefined })],
  'a revocation that survives a full disk': [revoke(2000), fullDisk, userIs('token_revoked')],
  'a lost revocation that has failed': [fullDisk, revoke(6000, { ok: undefined, error: 'unavailable' }), returns],
  'a lost revocation whose answer has a warning': [fullDisk, revoke(6000, { warning: 'not saved' }), returns],
  'a lost revocation that a stop reports': [fullDisk, revoke(6000), lossyStop, returns],
};

const refused = {
  idleShortages: {
    'a crowd that fits': [crowd, visitIs(2, { isAdmitted: true })],
    'a crowd below the limit': [crowd, limitsAre({ descriptorCount: 1024 })],
    'a crowd that is refused for another reason': [crowd, visitIs(0, { isAdmitted: false }), visitIs(1, { isAdmitted: false })],
    'a process without a cap': [greed, limitsAre({ memory_bytes: undefined })],
    'a greedy account that stays below the cap': [greed, visitIs(0, { bytes: 1 })],
    'a greedy account that gets everything': [greed, visitIs(1, { refusedCount: 0 })],
    'a folder without sockets': [removal(0)],
    'a full disk that no node notices': [fullDisk, nothingLogged],
  },
  exhaustedNodes: {
    'a node without a free descriptor': [crowd, probeIs({ descriptorCount: 2 })],
    'a file that cannot be opened': [crowd, logs('n0.1', 'the revoked users are not saved: Too many open files', 6000)],
    'a failed allocation': [greed, logs('n0.1', 'a handler has thrown std::bad_alloc', 6000)],
  },
  failedProbes: {
    'a probe without an answer': [crowd, probeIs({ status: 0 })],
    'a full node that is unready': [greed, probeIs({ status: 503 })],
    'a control socket that stays away': [removal(1), probeIs({ answersCommands: false })],
  },
  mistreatedVisitors: {
    'a surplus client that waits': [crowd, visitIs(2, { answeredAt: 15_000 })],
    'a user who is closed for a later one': [crowd, visitIs(0, { closedAt: 6000 })],
  },
  silentLosses: {
    'a confirmed revocation that a clean stop loses': [fullDisk, revoke(6000), exit(0), returns],
    'a revocation from before the full disk that a stop loses': [revoke(2000), fullDisk, lossyStop, returns],
    'a revocation that fails without a full disk': [revoke(6000, { ok: undefined, error: 'unavailable' }), returns],
  },
  lossyStops: {
    'an unsaved list with space on the disk': [lossyStop],
    'an unsaved list with status 0': [fullDisk, logsUnsaved, exit(0)],
    'status 3 without a line': [fullDisk, exit(3)],
  },
  closedBystanders: {
    'a bystander who loses the connection to a full node': [crowd, ({ sessions }) => sessions.push({
      user: 'ada', isQuiet: true, rooms: [], received: [], reports: [], notices: [],
      connections: [{ boot: 'n0.1', askedAt: 1100, from: 1200, to: 6000, reason: 'transport error', presence: [] }],
    })],
  },
};

declareCases(flawless, accepted, refused, ['lossyStops', 'closedBystanders']);
