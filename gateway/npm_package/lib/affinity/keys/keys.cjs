// The keys that this worker holds. It feeds each key's state machine (key_life.cjs), and applies the effects. This process
// remembers its own keys, so they outlive its child.
'use strict';
const { setImmediate } = require('node:timers');
const { inspect } = require('node:util');
const { keyEvents, lookupResults } = require('../../child/messages.cjs');
const { mirrorOf } = require('../../adapter/mirror.cjs');
const { KeyLife } = require('./key_life.cjs');
const { KeySearch } = require('./key_search.cjs');
const { Lease } = require('./lease.cjs');
const { Loader, warnOfStaleLoad } = require('./loader.cjs');
const { Refusal, applicationKey } = require('./rules.cjs');
const { TimerWheel } = require('./timer_wheel.cjs');
const { Condition, waitWhile } = require('./waits.cjs');
const { limitWarnings, warnOnce } = require('../../base/warnings.cjs');

/**
 * @typedef {import('../../child/to_child.cjs').Tenure} Tenure
 * @typedef {import('../../base/internals.cjs').Socket} Socket
 * @typedef {import('./key_life.cjs').Effect} Effect
 * @typedef {{ user: string, address: string, forwardedFor: string }} Claimant Who is charged for a new key.
 * @typedef {{ result: number, worker: string }} Location
 * @typedef {object} Member A socket or an open request that uses a key.
 * @property {() => void} close
 * @property {() => boolean} isPending is true if the application may be about to handle it
 * @property {(entry: HeldKey) => void} [onKeyEnd]
 * @property {boolean} [isRequest]
 * @property {Socket} [socket]
 * @property {import('../../process/work.cjs').Work | null} [clientWork] is what a socket's client has begun
 * @property {object} [router] is the same for the sockets of one connection
 * @property {HeldKey} [lastEntry] is the key that a socket has used last
 */

const usualKeysMax = 250_000;
/** Keeps many keys that are due together from blocking the event loop. */
const checksPerTurnMax = 1000;
const limitAdvice = 'Add the rule has, release the keys that have ended, or raise keysMax';
const warnOfLimit = limitWarnings('keys_max', 'refused keys');
const warnOfLoss = limitWarnings('key_lost', 'lost keys');
const warnOfRule = limitWarnings('rule_failed', 'rules of affinity');

/** @type {(cause: unknown) => string} */
const textOf = (cause) => inspect(cause instanceof Error ? cause.message : cause, { depth: 0, maxStringLength: 500 });

/** @type {(request?: import('node:http').IncomingMessage, socket?: Socket) => Claimant} */
const claimantOf = (request, socket) => ({
  user: mirrorOf(socket)?.user ?? '',
  address: socket?.conn.remoteAddress ?? request?.socket?.remoteAddress ?? '',
  forwardedFor: String(request?.headers['x-forwarded-for'] ?? ''),
});

/** Only `Keys` and its `Loader` change an entry. */
class HeldKey {
  /** @type {Set<Member>} */
  members = new Set();
  /** @type {Promise<unknown> | undefined} While the key is being handed over, its packets and requests wait for this promise. */
  pause;
  /** @type {Promise<Refusal | undefined> | undefined} exists while the child decides on a key that the application has made */
  vote;
  /** True from the start of that vote until it is won. The thread usually waits that long. */
  isUnconfirmed = false;
  /** True if its code has been kept from its receivers meanwhile, so that a win comes too late. */
  isWithheld = false;
  /** @type {Condition | undefined} */
  changes;
  dueAt = Infinity;
  /** False while the rule `load` has to run before the key's traffic. */
  isLoaded = false;
  /** The time at which its state was last dropped or outdated. */
  unloadedAt = -Infinity;
  /** @type {Promise<void> | undefined} */
  loading;
  /** @type {import('../../process/work.cjs').Work[] | undefined} what former members have begun, and may not have finished */
  formerWork;

  /**
   * @param {string} key
   * @param {Tenure} tenure
   * @param {KeyLife} life
   */
  constructor(key, tenure, life) {
    this.key = key;
    this.tenure = tenure;
    this.life = life;
  }

  get isReleased() {
    return this.life.isReleased;
  }

  /** True from `save` to the end of the handover. Changes of the state are lost meanwhile, so no client gets an ack. */
  get isSaved() {
    return this.life.phase === 'saved' || this.life.phase === 'given';
  }

  /** @param {(member: Member) => unknown} matches */
  hasMember(matches) {
    for (const member of this.members) if (matches(member)) return true;
    return false;
  }

  /** @param {Member} member has left, and may not have finished its work */
  noteWork({ clientWork: work }) {
    if (!work?.tasks.size) return;
    this.formerWork = [...this.formerWork?.filter((other) => other !== work && other.tasks.size > 0) ?? [], work];
  }
}

class Keys {
  /** @type {Map<string, HeldKey>} */
  held = new Map();
  /** @type {Set<string>} the lapsed keys whose release is on its way to the child */
  freedKeys = new Set();
  isStopping = false;
  /** True while the server is closed. It still serves the connections that it has, but nothing from other workers. */
  isClosed = false;
  /** True while other workers may take the keys of the closed server. */
  isSuspended = false;
  /** @type {Set<string>} the keys that this worker has handed over, and whose old state may still emit events */
  #givenKeys = new Set();
  /** @type {TimerWheel<HeldKey>} Its time stands still while the event loop is blocked, or the server has no child. */
  #checks = new TimerWheel();
  #lease = new Lease();
  #affinity;
  #workers;
  #search;
  #loader;

  /** @param {import('../affinity.cjs').Affinity} affinity */
  constructor(affinity) {
    this.#affinity = affinity;
    this.#workers = affinity.workers;
    this.#search = new KeySearch(this, affinity.workers);
    this.#loader = new Loader(affinity.rules, (key) => this.#onStaleLoad(key));
    affinity.workers.handlers.set('rival', ({ key }) => this.#onRival(key));
  }

  // -- the child --

  /** Tells a new child the keys that this worker already holds. */
  onNewChild() {
    for (const entry of this.isSuspended ? [] : this.held.values()) {
      if (entry.life.phase === 'voting') continue; // Its vote begins anew, because another worker may have won meanwhile.
      if (entry.life.phase !== 'given') entry.tenure.generation++; // The key's new holder must keep the higher generation.
      this.#announce(entry);
    }
    this.setStopping(this.isStopping);
  }

  close() {
    this.isClosed = true;
  }

  /** @type {(key: string) => Promise<boolean>} waits while the closed server keeps a key. False means that the key has gone. */
  async awaitOpen(key) {
    const entry = this.held.get(key);
    if (entry) await this.until([entry], () => !this.isClosed || this.isSuspended || !this.isHeld(entry), Infinity);
    return this.held.has(key) && !this.isClosed;
  }

  /** Frees the keys for other workers, but remembers them, because the server may listen again. */
  suspend() {
    this.isSuspended = true;
    for (const entry of this.held.values()) {
      this.#free(entry.key);
      entry.changes?.notify();
    }
  }

  /** @param {string} key */
  #free(key) {
    this.#workers.child?.link.toChild.releaseKey(key);
  }

  /** Takes keys again after a stop. */
  resume() {
    // A worker that has taken a freed key has the newer state, so it must count as the older holder.
    if (this.isSuspended) for (const { tenure } of this.held.values()) tenure.sinceUs = 1000 * Date.now();
    this.isStopping = this.isClosed = this.isSuspended = false;
    this.#givenKeys.clear();
    this.onNewChild();
    for (const { changes } of this.held.values()) changes?.notify();
  }

  get #keysMax() {
    return this.#affinity.rules.keysMax ?? usualKeysMax;
  }

  /** @param {boolean} isStopping */
  setStopping(isStopping) {
    this.isStopping = isStopping;
    this.#workers.child?.link.toChild.serveKeys(this.#keysMax, isStopping, this.#affinity.rules.load !== undefined);
    this.#workers.child?.link.flushNow();
  }

  /** @param {HeldKey} entry */
  #announce({ key, tenure }) {
    this.#workers.child?.link.toChild.holdKey(key, tenure, tenure.isLapsed);
  }

  /** @type {(event: keyof typeof keyEvents, key: string, socket?: Socket, holder?: string) => void} */
  report(event, key, socket, holder = '') {
    this.#workers.child?.link.toChild.keyReport(keyEvents[event], key, mirrorOf(socket)?.user ?? '', String(socket?.id ?? ''),
      holder);
  }

  /**
   * Counts a refusal and returns it. Throws any other error.
   * @type {(failure: unknown, key: unknown, socket?: Socket) => Refusal}
   */
  noteRefusal(failure, key, socket) {
    if (!(failure instanceof Refusal)) throw failure;
    this.report(failure.reason, typeof key === 'string' ? key : '', socket);
    if (failure.reason === 'limit') warnOfLimit(`the cluster has keysMax keys, so some new keys are refused. ${limitAdvice}`);
    if (failure.reason === 'rule') warnOfRule(`${failure.message}: ${textOf(failure.cause)}`, 'key');
    return failure;
  }

  // -- the state machine --

  /** @param {HeldKey} entry is needed while a client could create or change its state without running a rule first */
  #isNeeded(entry) {
    return entry.hasMember((member) => member.isPending() || member.lastEntry === entry) || this.#loader.awaitsWrites(entry);
  }

  /** @type {(entry: HeldKey, input: import('./key_life.cjs').Input, claimant?: Claimant) => readonly Effect[]} */
  #step(entry, input, claimant) {
    const { life } = entry;
    if (!this.isHeld(entry)) return [];
    const effects = life.step(input, this.#checks.now);
    const hasEnded = life.phase === 'ended';
    entry.tenure.isUsed = life.isUsed;
    // An early check does no harm, so traffic need not move the deadline each time.
    if (hasEnded || life.checkAt < entry.dueAt) this.#checks.set(entry, life.checkAt);
    if (hasEnded) this.held.delete(entry.key);
    if (hasEnded) for (const member of entry.members) member.onKeyEnd?.(entry);
    for (const effect of effects) this.#execute(entry, effect, claimant);
    entry.changes?.notify();
    if (hasEnded) this.#affinity.closing.check();
    return effects;
  }

  /** @type {(entry: HeldKey, effect: Effect, claimant?: Claimant) => unknown} */
  #execute(entry, effect, claimant) {
    switch (effect) {
      case 'announce':
        this.#announce(entry);
        // The child yields an unused key to any worker that makes it, and an HTTP response does not wait for the end of the turn.
        return this.#workers.child?.link.flushNow();
      case 'vote': return (entry.vote = this.#vote(entry, claimant ?? claimantOf()));
      case 'askHas': return this.#askHas(entry);
      case 'awaitTurnEnd': return setImmediate(() => this.#step(entry, { kind: 'turnEnd', isNeeded: this.#isNeeded(entry) }));
      case 'free': return entry.tenure.isLapsed ? this.#freeLapsed(entry.key) : this.#free(entry.key);
      case 'closeMembers': return closeMembers(entry);
      default: return this.#lose(entry);
    }
  }

  /** @type {(entry: HeldKey, claimant: Claimant) => Promise<Refusal | undefined>} */
  async #vote(entry, claimant) {
    entry.isUnconfirmed = true;
    const location = await this.#search.make(entry.key, claimant, () => { entry.isUnconfirmed = entry.isWithheld; });
    const hasHolder = location?.result === lookupResults.held && location.worker !== this.#workers.ownId;
    entry.vote = undefined;
    if (!entry.isUnconfirmed) return void this.#step(entry, { kind: 'win' });
    const refusal = Refusal.ofLookup(location?.result ?? lookupResults.unavailable);
    if (hasHolder) this.report('conflict', entry.key, undefined, location.worker);
    else this.noteRefusal(refusal, entry.key);
    reportLoss(entry.key, hasHolder ? undefined : refusal);
    this.#step(entry, { kind: 'defeat' });
    return refusal;
  }

  /** @param {string} key may just have been won again by the child, and that news must not bring it back */
  #freeLapsed(key) {
    this.#free(key);
    if (this.#workers.child?.afterRoundTrip(() => this.freedKeys.delete(key))) this.freedKeys.add(key);
  }

  /** @param {HeldKey} entry */
  async #lose(entry) {
    if (await this.#affinity.collisions.evict(entry) && !this.held.has(entry.key)) this.#free(entry.key);
  }

  /** @param {HeldKey} entry needs no timeout, because its next check replaces a question that has no answer */
  async #askHas(entry) {
    const { question } = entry.life;
    let hasState;
    try {
      const result = await this.hasState(entry.key);
      if (typeof result === 'boolean') hasState = result;
      else warnOfRule(`a rule of affinity has failed: has must return true or false, but its result is ${typeof result}`);
    } catch (failure) {
      warnOfRule(`a rule of affinity has failed: has(${JSON.stringify(entry.key)}) throws ${textOf(failure)}`, 'has');
    }
    this.#step(entry, { kind: 'answer', question, hasState });
  }

  /** @param {string} key */
  hasState(key) {
    const { rules } = this.#affinity;
    return rules.has?.(applicationKey(rules, key));
  }

  /** @param {HeldKey} entry Unless the rule `has` answers at once, a used key has state until it is released. */
  mayHaveState({ key, life }) {
    try {
      const result = this.hasState(key);
      if (typeof result === 'boolean') return result;
      Promise.resolve(result).catch(() => {});
    } catch {
      // The key's own checks report the failures of the rule.
    }
    return life.presumesState;
  }

  onSecond() {
    this.#checks.now++;
    this.#runChecks();
  }

  #runChecks() {
    const entries = this.#checks.takeDue(checksPerTurnMax);
    for (const entry of entries) this.#step(entry, { kind: 'check', isNeeded: this.#isNeeded(entry) });
    if (entries.length === checksPerTurnMax) setImmediate(() => this.#runChecks());
  }

  /** The rule `has` may come later than the first keys. */
  onNewRules() {
    for (const entry of this.held.values()) this.touch(entry);
    this.setStopping(this.isStopping); // This tells a running child the new limit.
  }

  // -- a key's beginning and end --

  /** @type {(key: string, tenure: Tenure) => HeldKey} */
  onTaken(key, tenure) {
    const entry = this.held.get(key)
      ?? new HeldKey(key, tenure, new KeyLife(this.#affinity.rules, tenure.isUsed, this.#checks.now));
    entry.tenure = { ...tenure };
    this.held.set(key, entry);
    this.#step(entry, { kind: tenure.isUsed && !entry.life.isUsed ? 'use' : 'touch' });
    // Once the cluster has half of its limit, at least one worker has half of its share.
    if (2 * this.held.size * (this.#workers.peers.length + 1) >= this.#keysMax) {
      warnOnce('many_keys', `this worker holds half of its share of keysMax keys. ${limitAdvice}`);
    }
    return entry;
  }

  /**
   * Holds a key whose state another worker has handed over.
   * @type {(key: string, tenure: Tenure) => void}
   */
  adopt(key, tenure) {
    const entry = this.onTaken(key, { ...tenure, generation: tenure.generation + 1, isUsed: true });
    entry.isLoaded = true;
    this.#announce(entry);
    this.report('restored', key);
  }

  /**
   * Holds a key that the application has just made, before any client can know it. If the child refuses the key, it is lost.
   * A stopping worker hands the key over before it resolves.
   * @type {(key: string, claimant: Claimant, hasState?: boolean) => Promise<Refusal | undefined>}
   */
  async make(key, claimant, hasState = true) {
    if (this.#givenKeys.has(key)) return undefined;
    const isNew = !this.held.has(key);
    const entry = this.held.get(key)
      ?? this.onTaken(key, { sinceUs: 1000 * Date.now(), generation: 0, account: 0, isUsed: false });
    entry.isLoaded ||= hasState && !entry.loading;
    this.#step(entry, { kind: 'make' }, claimant);
    const refusal = entry.vote && await entry.vote;
    if (isNew && !refusal && this.isStopping && this.#affinity.rules.save) await this.#affinity.handover.addKey();
    return refusal;
  }

  /** @param {string} key has no state any more, as the application says */
  release(key) {
    const entry = this.held.get(key);
    if (!entry) return;
    this.#loader.unload(entry); // The key may stay for its members, whose next traffic needs the state.
    this.#step(entry, { kind: 'release', isNeeded: this.#isNeeded(entry) });
  }

  /** @param {string} key */
  #onStaleLoad(key) {
    const entry = this.held.get(key);
    if (!entry?.isLoaded) return;
    this.#loader.unload(entry);
    warnOfStaleLoad();
    closeMembers(entry);
  }

  /** @param {string} key has had a second holder, which may have stored changes that this worker's copy lacks */
  async #onRival(key) {
    const entry = this.held.get(key);
    await entry?.loading?.catch(() => {});
    if (!entry || !this.#affinity.rules.load) return;
    this.#loader.unload(entry);
    closeMembers(entry);
  }

  /** @param {HeldKey} entry is lost. The winner hears of that before its clients return, and again after their last writes. */
  async #tellWinner(entry) {
    this.#loader.unload(entry);
    await this.#tellHolder(entry.key);
    if (!this.#loader.awaitsWrites(entry)) return;
    await waitWhile(() => this.#loader.awaitsWrites(entry));
    await this.#tellHolder(entry.key);
  }

  /** @param {string} key If it has no holder now, the next one loads it anyway. */
  async #tellHolder(key) {
    const worker = await this.locate(key);
    if (worker) this.#workers.tell(worker, { kind: 'rival', key });
  }

  /** @param {string} key */
  onLost(key) {
    const entry = this.held.get(key);
    if (!entry) return;
    const mayHaveState = entry.life.isUsed || entry.hasMember((member) => member.isPending()) || this.mayHaveState(entry);
    if (!this.#step(entry, { kind: 'displace', mayHaveState }).includes('lose')) return;
    reportLoss(key);
    if (this.#affinity.rules.load) this.#tellWinner(entry);
  }

  /** @param {string} key keeps its state, but another worker may take it, and store changes */
  onLapsed(key) {
    const entry = this.held.get(key);
    if (!entry) return;
    entry.tenure.isLapsed = true;
    if (this.#affinity.rules.load) this.#loader.unload(entry);
  }

  /** @param {Parameters<Lease['update']>[0]} report */
  onLease(report) {
    if (this.#lease.update(report)) for (const entry of [...this.held.values()]) closeMembers(entry);
  }

  // -- sockets and requests --

  /** @param {HeldKey} entry */
  isHeld(entry) {
    return entry.life.phase !== 'ended';
  }

  /** @param {string} key may have its state created or changed here */
  holds(key) {
    const entry = this.held.get(key);
    return entry?.isSaved === false && this.#lease.covers(entry);
  }

  /** @type {(entry: HeldKey) => boolean} true if the key has members, or has just had some */
  isAttended({ life }) {
    return life.memberCount > 0 || this.#checks.now < life.idleAt;
  }

  /** @type {(key: string) => HeldKey | undefined} nothing unless this worker can serve the key at once */
  active(key) {
    const entry = this.held.get(key);
    if (entry?.life.phase !== 'serving' || this.isSuspended || this.mustWait(entry)) return undefined;
    this.touch(entry);
    return entry;
  }

  /**
   * Like `active`, but it waits for a vote, a handover, the lease and `load`. Throws a `Refusal` if that fails.
   * @type {(key: string) => Promise<HeldKey | undefined>}
   */
  async own(key) {
    for (let entry; (entry = this.held.get(key));) {
      if (entry.life.phase !== 'serving') await (entry.vote ?? entry.pause);
      else if (!this.#lease.covers(entry)) await this.#lease.awaitCover(entry);
      else if (this.#loader.isDue(entry)) await this.#load(entry);
      else break;
    }
    return this.isClosed ? undefined : this.active(key);
  }

  /** @type {(entry?: HeldKey) => boolean} true if its traffic must wait for `own` */
  mustWait(entry) {
    return entry !== undefined && (this.#loader.isDue(entry) || !this.#lease.covers(entry)) && this.isHeld(entry);
  }

  /** @type {(entry?: HeldKey) => boolean} true if the rule `load` has to run before its next traffic */
  needsLoad(entry) {
    return entry !== undefined && this.#loader.isDue(entry) && this.isHeld(entry);
  }

  /** @param {HeldKey} entry has a member meanwhile, so that it stays here */
  async #load(entry) {
    const member = { close() {}, isPending: () => true };
    this.join(entry, member);
    await this.#loader.load(entry).finally(() => this.leave(entry, member));
  }

  /** @type {(entry: HeldKey, member: Member) => void} */
  join(entry, member) {
    if (entry.members.has(member)) return;
    entry.members.add(member);
    if (this.isStopping) this.#affinity.handover.noteMember(entry, member);
    this.#step(entry, { kind: 'join' });
  }

  /** @type {(entry: HeldKey, member: Member) => void} */
  leave(entry, member) {
    if (!entry.members.delete(member)) return;
    entry.noteWork(member);
    if (member.router) process.nextTick(() => entry.noteWork(member)); // A socket's `disconnect` handlers begin after this call.
    this.#step(entry, { kind: 'leave' });
  }

  /** @param {HeldKey} entry may have state from now on */
  use(entry) {
    if (entry.life.isInUse) this.noteProgress(entry);
    else this.#step(entry, { kind: 'use' });
  }

  /** @param {HeldKey} entry has traffic, which delays its lapse */
  touch(entry) {
    if (!entry.life.isInUse) this.#step(entry, { kind: 'touch' });
  }

  /**
   * A handler goes on after the loss of its key, so the state that it has created since then needs a further `keyLost`.
   * @type {(entry: HeldKey, method: string | undefined, status: number, isFirstWrite?: boolean) => void}
   */
  noteAnswer(entry, method, status, isFirstWrite = true) {
    if (entry.life.isLost && isFirstWrite && status < 400 && !this.held.has(entry.key)) this.#affinity.emitLoss(entry.key);
    if (!entry.life.isInUse) this.#step(entry, { kind: 'response', method, status });
    // The request is pending until the write that follows this call.
    if (entry.pause) process.nextTick(() => this.noteProgress(entry));
  }

  /** @param {HeldKey} entry has a member that may no longer be pending */
  noteProgress(entry) {
    entry.changes?.notify();
  }

  /**
   * Tests `isDone` at each change of these keys or their members.
   * @type {(entries: HeldKey[], isDone: () => unknown, timeoutMs: number) => Promise<void>}
   */
  until(entries, isDone, timeoutMs) {
    return Condition.until(entries.map((entry) => (entry.changes ??= new Condition())), isDone, timeoutMs);
  }

  // -- a handover --

  /** @param {HeldKey} entry makes its traffic wait until `endPause` */
  pause(entry) {
    this.#step(entry, { kind: 'pause' });
    entry.pause = this.until([entry], () => entry.life.phase === 'serving' || !this.isHeld(entry), Infinity)
      .then(() => { entry.pause = undefined; });
  }

  /** @param {HeldKey} entry */
  noteSave(entry) {
    this.#step(entry, { kind: 'save' });
  }

  /** @param {HeldKey} entry has its state at another worker, or has none */
  give(entry) {
    this.#step(entry, { kind: 'give' });
    this.#givenKeys.add(entry.key);
    closeMembers(entry);
  }

  /** @param {HeldKey} entry ends if it is given, and otherwise goes on here */
  endPause(entry) {
    this.#step(entry, { kind: 'resume' });
  }

  // -- the search --

  /** @type {(key: string) => Promise<string | undefined>} the holder, as the child knows it. A free key is not claimed. */
  async locate(key) {
    const location = await this.#search.askChild(key, claimantOf());
    return location?.result === lookupResults.held ? location.worker : undefined;
  }

  /** @param {string} key */
  async hasHolder(key) {
    return this.held.has(key) || await this.locate(key) !== undefined;
  }

  /** @type {KeySearch['holders']} */
  holders(key, claimant, maySpread, hasTraffic) {
    return this.#search.holders(key, claimant, maySpread, hasTraffic);
  }
}

/** @type {(key: string, refusal?: Refusal) => void} */
function reportLoss(key, refusal) {
  const cause = refusal ? `it is refused: ${refusal.message}`
    : 'another worker has used it first. If this server draws its codes, claim() each one before it is used';
  warnOfLoss(`this worker gives up the key ${JSON.stringify(key)} and closes its clients, because ${cause}`);
}

/**
 * Runs code that calls the application. An exception becomes an uncaught exception, as it would without affinity, and does not
 * interrupt the caller.
 * @param {() => unknown} action
 */
function callApplication(action) {
  try {
    action();
  } catch (error) {
    process.nextTick(() => {
      throw error;
    });
  }
}

/** @param {HeldKey} entry */
function closeMembers({ members }) {
  for (const member of [...members]) callApplication(() => member.close());
}

exports.HeldKey = HeldKey;
exports.Keys = Keys;
exports.callApplication = callApplication;
exports.claimantOf = claimantOf;
exports.usualKeysMax = usualKeysMax;
