// Finds the keys, and the clients with a key, that would end with this worker. A client depends on the holders of its keys, on
// its front, and on a *carrier*: a further worker through which its WebSocket, a poll or a request passes.
//
// Only a holder knows whether a socket still has a key. So a draining worker asks all others about the sessions that it shares,
// in rounds. A session counts as having a key until all of them have denied that.
'use strict';
const { performance } = require('node:perf_hooks');
const { sessionOf } = require('../../base/internals.cjs');
const { isWorker } = require('../../process/groups.cjs');
const { dismiss } = require('../../process/work.cjs');
const { within } = require('../keys/waits.cjs');

/**
 * @typedef {import('../../engine/connection.cjs').Connection} Connection
 * @typedef {import('../keys/keys.cjs').HeldKey} HeldKey
 * @typedef {object} Answer
 * @property {string[]} keyedIds those of the question's sessions that have a key here
 * @property {string[]} dismissedIds those of its leaving sessions that this worker will close, once their work here has ended
 * @property {number} carriedCount the sessions whose WebSocket the asker carries, and must wait for
 * @property {string} place where this worker shares its port, or an empty string
 * @property {boolean} isStopping
 * @property {boolean} needsPort is true if this worker drains, and its clients can return only through other workers
 */

/** Keeps a draining worker from flooding the others with questions. */
const roundMs = 1000;
/** The most ids that this worker sends per millisecond. A large round delays the next one. */
const idsPerMsMax = 20;
/** Keeps a blocked worker, or a rule `has` that hangs, from delaying a round. */
const answerWaitMs = 500;
/** Keeps the clients that a drain closes from all reconnecting at once. */
const dismissalsPerRoundMax = 500;
/** Keeps polls with invented session ids from filling the memory. */
const recentPollsMax = 100_000;

class Dependents {
  /** @type {WeakMap<Connection, { worker: string, isLate: boolean }>} */
  #carriers = new WeakMap();
  /** @type {Map<object, string>} the open polls of other workers' sessions, with their ids */
  #polls = new Map();
  /** @type {Set<string>} the sessions whose polls have ended since the last round, and whose next polls may come here too */
  #recentPollIds = new Set();
  /** @type {Set<object>} the open requests that this worker passes on to their holders */
  #tunnels = new Set();
  /** @type {WeakSet<HeldKey>} the released keys for which the rule `has` was false when it was last asked */
  #statelessEntries = new WeakSet();
  /** @type {Map<string, Answer | undefined>} the latest answer of each worker */
  #answers = new Map();
  /** @type {Set<string>} */
  #awaitedWorkers = new Set();
  #round = { startedAt: 0, nextAt: 0, keylessIds: new Set(), idleIds: new Set(), pollCount: 0 };
  #affinity;
  #lifetime;

  /**
   * @param {import('../affinity.cjs').Affinity} affinity
   * @param {import('../../server/lifetime.cjs').Lifetime} lifetime
   */
  constructor(affinity, lifetime) {
    this.#affinity = affinity;
    this.#lifetime = lifetime;
    affinity.workers.handlers.set('dependents', (question, asker) => this.#answer(question, asker));
    affinity.workers.handlers.set('carries', ({ id }, sender) => {
      const conn = this.#sessionOf(id);
      if (conn) this.noteCarrier(conn, sender);
    });
  }

  /** @type {(id: string) => Connection | undefined} */
  #sessionOf(id) {
    return this.#lifetime.engines.keys().map((engine) => sessionOf(engine, id)).find(Boolean);
  }

  get #sessions() {
    return [...this.#affinity.workers.child?.sessions.values() ?? []];
  }

  get #place() {
    return isWorker && this.#lifetime.isListening ? `${process.ppid} ${this.#lifetime.place}` : '';
  }

  // -- carriers --

  /** @type {(conn: Connection, worker: string) => void} */
  noteCarrier(conn, worker) {
    this.#carriers.set(conn, { worker, isLate: this.#affinity.workers.hasStopped(worker) });
  }

  /** @type {(id: string, isEncrypted: boolean) => void} A plain WebSocket goes to a worker of this host for good. */
  noteUpgrade(id, isEncrypted) {
    if (this.#sessionOf(id)) return;
    const { workers } = this.#affinity;
    const owner = workers.peers.find(({ socketName }) => socketName && id.endsWith(socketName));
    if (owner && !isEncrypted && workers.isOnHost(owner.id)) return;
    for (const peer of owner ? [owner] : workers.peers) workers.tell(peer.id, { kind: 'carries', id });
  }

  /** @type {(id: string) => (() => void) | undefined} Call the result when the poll has ended. */
  notePoll(id) {
    if (this.#sessionOf(id)) return undefined;
    const end = () => {
      this.#polls.delete(end);
      if (this.#affinity.drain.isRunning && this.#recentPollIds.size < recentPollsMax) this.#recentPollIds.add(id);
    };
    this.#polls.set(end, id);
    return end;
  }

  /** @param {import('../requests/tunnels.cjs').Tunnel} tunnel */
  noteTunnel(tunnel) {
    this.#tunnels.add(tunnel);
    for (const event of ['checked', 'close']) tunnel.on(event, () => this.#tunnels.delete(tunnel));
  }

  // -- keys --

  /** The sockets of a released key may have created its state anew, which only the rule `has` can tell. */
  async #checkReleasedKeys() {
    const { keys, rules } = this.#affinity;
    if (!rules.has) return;
    const statelessEntries = new WeakSet();
    await within(Promise.allSettled([...keys.held.values()].filter(({ isReleased }) => isReleased).map(async (entry) => {
      if (await keys.hasState(entry.key) === false) statelessEntries.add(entry);
    })), answerWaitMs);
    this.#statelessEntries = statelessEntries;
  }

  /** @param {HeldKey} entry */
  #isLive = (entry) => {
    const { keys, rules } = this.#affinity;
    return keys.isHeld(entry) && (!entry.isReleased || (rules.has !== undefined && !this.#statelessEntries.has(entry)));
  };

  /** @type {(conn: Connection, since: number) => boolean} A socket that has moved since then may have been missed. */
  #hasKeyHere({ router }, since) {
    if (!router) return false;
    return router.moveCount > 0 || router.movedAt >= since || router.routes.values().some((one) => one.hasKey(this.#isLive));
  }

  // -- at the other workers --

  /** @type {(question: { ids: string[], leavingIds: string[], mayDismiss: boolean }, asker: string) => Promise<Answer>} */
  async #answer({ ids, leavingIds, mayDismiss }, asker) {
    await this.#checkReleasedKeys();
    const { drain, keys: { isStopping }, rules } = this.#affinity;
    const [now, askedIds, sessions] = [performance.now(), new Set(ids), this.#sessions];
    // With `save`, clients survive a reconnect. They wait only for a handover, which would close them a second time.
    const hasKey = (/** @type {Connection} */ conn) => (!rules.save || isStopping) && this.#hasKeyHere(conn, now - roundMs);
    let [carriedCount, dismissalCount] = [0, 0];
    for (const conn of sessions) {
      const carrier = this.#carriers.get(conn);
      if (carrier?.worker !== asker) continue;
      const isKeyed = hasKey(conn) || Boolean(conn.router?.isShared);
      // A client that has come through a draining worker would do so again.
      const mustLeave = !isKeyed && mayDismiss && !carrier.isLate;
      const isDue = mustLeave && !isStopping && !conn.router?.mayMakeKey(now);
      if (isKeyed || isDue) carriedCount++;
      if (isDue && dismissalCount++ < dismissalsPerRoundMax) this.#dismiss(conn, hasKey);
    }
    const keyedIds = sessions.filter((conn) => askedIds.has(conn.id) && hasKey(conn)).map(({ id }) => id);
    const leavingSet = new Set(leavingIds);
    const guests = sessions.filter((conn) => leavingSet.has(conn.id) && conn.router?.isGuest && conn.mirrors.length > 0);
    for (const conn of guests) this.#dismiss(conn, hasKey);
    const [dismissedIds, needsPort] = [guests.map(({ id }) => id), drain.isRunning && drain.hasLeftPorts];
    return { keyedIds, dismissedIds, carriedCount, place: this.#place, isStopping, needsPort };
  }

  /** @type {(conn: Connection, hasKey: (conn: Connection) => boolean) => void} A client stays if it gets a key meanwhile. */
  #dismiss(conn, hasKey) {
    const stays = () => hasKey(conn) && conn.work?.recall() !== false;
    if (!stays()) dismiss(conn, () => stays() || conn.router?.close());
  }

  // -- at the draining worker --

  /**
   * Asks the other workers, if a round is due.
   * @param {WeakSet<Connection>} leavingClients
   */
  async refresh(leavingClients) {
    const startedAt = performance.now();
    if (startedAt < this.#round.nextAt) return;
    await this.#checkReleasedKeys();
    const pollIds = new Set([...this.#polls.values(), ...this.#recentPollIds]);
    const sharedSessions = this.#sessions.filter((conn) => conn.router?.isShared);
    const keylessIds = new Set([...pollIds, ...sharedSessions.map(({ id }) => id)]);
    for (const conn of sharedSessions) if (this.#hasKeyHere(conn, startedAt)) keylessIds.delete(conn.id);
    this.#recentPollIds.clear();
    const [ids, workers] = [[...keylessIds], this.#affinity.workers.peers.map(({ id }) => id)];
    const leavingIds = sharedSessions.filter((conn) => leavingClients.has(conn) && !conn.router?.isGuest).map(({ id }) => id);
    const idleIds = new Set(leavingIds);
    for (const answer of await Promise.all(workers.map((worker) => within(this.#ask(worker, ids, leavingIds), answerWaitMs)))) {
      for (const id of answer?.keyedIds ?? ids) keylessIds.delete(id);
      for (const id of answer?.dismissedIds ?? []) idleIds.delete(id);
    }
    for (const worker of this.#answers.keys()) if (!workers.includes(worker)) this.#answers.delete(worker);
    const nextAt = startedAt + roundMs + ids.length * workers.length / idsPerMsMax;
    const pollCount = pollIds.difference(keylessIds).size;
    this.#round = { startedAt, nextAt, keylessIds, idleIds, pollCount };
  }

  /** @type {(worker: string, ids: string[], leavingIds: string[]) => Promise<Answer | undefined>} */
  async #ask(worker, ids, leavingIds) {
    if (this.#awaitedWorkers.has(worker)) return undefined;
    this.#awaitedWorkers.add(worker);
    const answer = await this.#affinity.workers.ask(worker, { kind: 'dependents', ids, leavingIds, mayDismiss: this.mayDismiss });
    this.#awaitedWorkers.delete(worker);
    this.#answers.set(worker, answer);
    return answer;
  }

  /** False if a closed client could only return to a worker that stops. */
  get mayDismiss() {
    return this.#affinity.drain.isRetiring || this.#affinity.workers.stayingIds.length > 0;
  }

  /** @type {(conn: Connection) => boolean} true if the client has no key in any namespace, at any worker */
  isKeyless(conn) {
    const { startedAt, keylessIds } = this.#round;
    return !this.#hasKeyHere(conn, startedAt) && (!conn.router?.isShared || keylessIds.has(conn.id));
  }

  /** @type {(conn: Connection) => boolean} true for a leaving client until no other worker has a socket of it */
  mayWorkElsewhere({ id, router }) {
    return Boolean(router?.isShared && !router.isGuest) && !this.#round.idleIds.has(id);
  }

  /** The keys that have clients, or whose clients may be reloading their pages. */
  get keyCount() {
    const { keys } = this.#affinity;
    return [...keys.held.values()].filter((entry) => keys.isAttended(entry) && this.#isLive(entry)).length;
  }

  /** True if state would end with this worker. A key stays without clients only until the rule `has` denies its state. */
  get hasIdleState() {
    const { keys, rules: { has, load } } = this.#affinity;
    return has !== undefined && !load && keys.held.values().some(({ life }) => life.presumesState);
  }

  /** The keys that have clients now, or may have state. */
  get endingKeys() {
    const { keys } = this.#affinity;
    return [...keys.held.values()].filter((entry) => this.#isLive(entry) && (entry.members.size > 0 || keys.mayHaveState(entry)));
  }

  /** The clients whose carrier this worker is. */
  get foreignCount() {
    const ownCount = this.#tunnels.size + this.#round.pollCount;
    return this.#answers.values().reduce((sum, answer) => sum + (answer?.carriedCount ?? 0), ownCount);
  }

  /** The answers of the workers that listen on the same port. */
  get #siblingAnswers() {
    const place = this.#place;
    return [...this.#answers].flatMap(([worker, answer]) =>
      (place && answer?.place === place && this.#affinity.workers.isOnHost(worker) ? answer : []));
  }

  /** True if a worker that stays shares this worker's port. */
  get isPortServed() {
    return this.#siblingAnswers.some(({ isStopping }) => !isStopping);
  }

  /** True if a worker has yet to name its clients, or if its players need this worker to keep the port open. */
  get isNeededByPeer() {
    if (this.#awaitedWorkers.values().some((worker) => !this.#answers.has(worker))) return true;
    return !this.#affinity.drain.hasLeftPorts && !this.isPortServed && this.#siblingAnswers.some(({ needsPort }) => needsPort);
  }
}

exports.Dependents = Dependents;
