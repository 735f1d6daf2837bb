// What a trial has done and seen.
//
// All times are milliseconds on the clock of the test. A time that has not come is undefined, so comparisons with it are false.

export function emptyHistory(slowness = 1) {
  return {
    slowness,
    /** The plan with its options, under which shares.json has its shares of excuses. */
    title: '',
    hold_ms: 60_000 * slowness,
    /** This stands for the second that a join may take to reach all nodes, and that a gap may take to be reported. */
    grace_ms: 2000 * slowness,
    queue_bytes: 16 << 20,
    /** A node may keep this much more memory than it had before its first client. Sanitizers keep more than allocators do. */
    growth_bytes: (slowness > 1 ? 64 : 8) << 20,
    /** The nodes are Node applications. Their `gaps` are those that the applications have heard. */
    isNode: false,
    /** These applications have the option `cluster_filter_by_room`. */
    filtersByRoom: false,
    /** `postgres` or `sqlite` if the nodes have the option `store`. The rules of store.mjs then judge the history. */
    store: undefined,
    /** The nodes run games_app.cjs. The rules of affinity.mjs then judge the history. */
    hasAffinity: false,
    /** These applications store their games, and have the rule `load`. */
    storesGames: false,
    /** The nodes have backend mode's default for `cluster_on_gap`, so a client that lacks events must reconnect. */
    reconnectsAtGaps: false,
    hasRecovery: true,
    hasLogs: true,
    hasCopies: true,
    /** The `descriptorCount` and `memory_bytes` that each node may have, and the `disk_bytes` of all. Each may be absent. */
    limits: {},
    /** The slot whose backend runs under `gossamer cluster`, or whose application runs under `gossamer run`. */
    supervisedSlot: undefined,
    // For entities with copies, a round also has `changesLostBefore` and `changesLost`.
    // For rooms with history, a round also has `entriesLostBefore`, `logs: { reads, lost, at }` and perhaps `branches`.
    // `reads` has { logs, incomplete } for each boot, and `branches` has the same for each side of a partition.
    rounds: [], // { from, loadedAt, healedAt, flushedAt, entities, entitiesAfter, lostBefore, lostAfter, documents, presence }
    boots: [], // { id, slot, host, isSeed, startedAt, readyAt, endingAt, endedAt, killed, unplugged }
    faults: [], // { kind, side, others, from, to }
    // A target is { boot, app, limits, visits, probes }, where `limits` are those that the kernel shows. lib/crowds.mjs describes
    // the visits. A probe is { status, answersCommands, descriptorCount, at }. `socketCount` counts the removed Unix sockets.
    shortages: [], // { kind, slots, from, to, targets, socketCount }
    floods: [], // { boot, bytes, at }
    // `notices` has the times of `gossamer:gap`. A connection is { boot, askedAt, from, to, reason, closedByClient, presence }.
    // Its `triedBefore` lists the boots at which the client has failed to connect since its last connection.
    // Its `joinedAt` is the time of the last ack of a join. With `filtersByRoom`, its `sync` is { isComplete, at }.
    sessions: [], // { user, transport, isQuiet, startsAnew, rooms, received, reports, notices, connections }
    attempts: [], // { boot, askedAt, to }, for each connect that has ended before its admission
    events: [], // { id, room, boot, sender, sentAt, answeredAt, answer }
    // A join's `appliedAt` is when a Node application has seen its socket enter the room.
    commands: [], // { op, user, room, bar, boot, sender, sentAt, answeredAt, answer, appliedAt }
    // A task's `change` is a join or leave, and has returned at `changedAt`. Then `boot` has emitted to the room. The session's
    // `reports` has { id, at } for each such event. A task that `asks` for acks gets `settledAt`, `answerCount` and `error`.
    tasks: [], // { id, change, room, asks, sessionIndex, connectionIndex, changedAt, boot, sentAt, answeredAt }
    queries: [], // { op, room, boot, sentAt, answeredAt, answer }
    calls: [], // { app, op, key, line, boot, sender, sentAt, answeredAt, position, isSet, lines, error }
    publishes: [], // { id, room, hasKey, boot, sentAt, answeredAt, position, error }. A repeat has the same id.
    streams: [], // { user, room, got: [{ id, position, at } or { isReset, position, at }] }, across the user's sessions
    // With a store, a publish has the id that it `replaces`. A round may have `admissions`: { user, boot, outcome }.
    databaseFaults: [], // { kind, slots, from, to }
    pages: [], // { room, boot, sentAt, answeredAt, entries, complete, error }, for each read of a log's end under load
    revocations: [], // { user, lifts, boot, sentAt, answeredAt, ok, warning, error }
    visits: [], // { user, boot, sentAt, outcome }, for each connect of such a user under load
    // With affinity, a boot has `worker` and `victim`, and a round has `games: { reads, keys, at }`. `reads` has a list of
    // { worker, game, lines } or { status } for each key. `keys` has { held, stored } for each boot. `line` is a play's index.
    plays: [], // { key, previousKey, line, boot, entrance, seat, sentAt, answeredAt, error, worker, game, position, appliedAt }
    seats: [], // { id, boot, key, previousKey, worker, game, from, to, reason, closedByClient }, for each connection of a player
    gameChanges: [], // { change, key, game, worker, at }, where the change is created, restored or lost
    creations: [], // { code, entrance, sentAt, answeredAt, worker }; `worker` is set if it has confirmed the code
    blocks: [], // { worker, from, to }, for each blocked event loop
    lines: [], // { boot, app, text, at }, for each line that a node has logged
    restorations: [], // The times at which the metrics showed all copies of the logs in place.
    entityRestorations: [], // The same for the copies of entities.
    gaps: [], // { boot, peer, cause, at }
    exits: [], // { boot, app, status, report, at }
    baseline: [], // { boot, app, descriptors, memory_bytes, queued_bytes, sockets }
    usage: [], // The same is measured again when all clients have gone.
  };
}

/** A node that lacks a majority names the operator's command, in its log and its readiness. */
export const waitLine = /gossamer ended/;
export const lossLine = /this stop loses the last copies of/;

export const seconds = (time) => `${(time / 1000).toFixed(3)} s`;

/** Whether the fault is between these two boots. */
export function separates({ side, others }, one, other) {
  return (side.includes(one.slot) && others.includes(other.slot)) || (side.includes(other.slot) && others.includes(one.slot));
}
