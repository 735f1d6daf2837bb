// The life of one key at its holder. A key stays while its state may be here. It leaves by a handover, by a loss, or when it has
// no clients and the application has no state for it, which the application says by `release` or by the rule `has`.
//
//     voting <── make ── serving ── pause ──> paused ── save ──> saved ── give ──> given ── resume ──> ended
//        └────── win ──────^ ^─────── resume ───┴──────────────────┘
//
// A loss leads from each phase to `ended`, and so does the lack of state from `serving` and `paused`.
//
// Pure: no socket, no timer, no clock. The caller feeds inputs and the time in seconds, and applies the returned effects in
// order. It feeds `check` once `checkAt` has come.
'use strict';
const assert = require('node:assert');

/**
 * A member is a socket or an open request. `isNeeded` says that a member could create the state anew without running a rule.
 * `mayHaveState` says that a handler may have created state, even if no client has been accepted yet.
 * @typedef {{ kind: 'join' | 'leave' | 'touch' | 'use' | 'make' | 'win' | 'defeat' }
 *   | { kind: 'displace', mayHaveState: boolean }
 *   | { kind: 'pause' | 'save' | 'give' | 'resume' }
 *   | { kind: 'release' | 'turnEnd' | 'check', isNeeded: boolean }
 *   | { kind: 'response', method: string | undefined, status: number }
 *   | { kind: 'answer', question: number, hasState: boolean | undefined }} Input
 * @typedef {'announce' | 'vote' | 'askHas' | 'awaitTurnEnd' | 'free' | 'lose' | 'closeMembers'} Effect
 * @typedef {'voting' | 'serving' | 'paused' | 'saved' | 'given' | 'ended'} Phase
 */

/** Lets a client reload its page. The time advances in whole seconds, so at least 10 s pass. */
const idleSeconds = 11;
/** With the usual limit of keys, `has` then runs about 400 times a second at most. */
const intervalSecondsMax = 600;
/** Keeps a rule `has` that hangs from leaving a rematch in a released key. After this time, the key counts as used again. */
const answerSeconds = 5;
/** @type {readonly Effect[]} */
const nothing = Object.freeze([]);

class KeyLife {
  /** @type {Phase} */
  phase = 'serving';
  memberCount = 0;
  /** True if the application has ended the key, which stays only for its members. */
  isReleased = false;
  /** True if the key has ended without the application's consent. */
  isLost = false;
  checkAt = Infinity;
  /** Until this time, the last member may be reloading its page. */
  idleAt = 0;
  /** The number of the call of `has` whose answer still counts, or 0. */
  question = 0;
  #questionCount = 0;
  #intervalSeconds = idleSeconds;
  /** A released key stays until this time, because its state may have been created anew. It is 0 if nothing suggests that. */
  #graceEnd = 0;
  #isInReleaseTurn = false;
  #rules;

  /**
   * @param {{ has?: unknown }} rules
   * @param {boolean} isUsed is false until the application has accepted a client or made the key
   * @param {number} now
   */
  constructor(rules, isUsed, now) {
    this.#rules = rules;
    this.isUsed = isUsed;
    this.#restartWait(now);
  }

  /** True if `use`, `touch` and `response` would change nothing, so that the caller may skip them. */
  get isInUse() {
    return this.isUsed && !this.isReleased && this.memberCount > 0;
  }

  /** @type {(input: Input, now: number) => readonly Effect[]} */
  step(input, now) {
    if (this.phase === 'ended') return nothing;
    const effects = this.#apply(input, now);
    const mayLapse = this.#mayLapse;
    assert(this.memberCount >= 0, 'more members have left a key than have joined it');
    assert(mayLapse === (this.checkAt !== Infinity), 'exactly the keys that may lapse have a check');
    assert(mayLapse || this.question === 0, 'an answer of has counts only for a key that may lapse');
    assert(this.isUsed || this.phase !== 'voting', 'a made key is used');
    return effects;
  }

  /** @type {(input: Input, now: number) => readonly Effect[]} */
  #apply(input, now) {
    switch (input.kind) {
      case 'join':
      case 'leave':
        this.memberCount += input.kind === 'join' ? 1 : -1;
        return this.#restartWait(now);
      case 'touch': return this.#touch(now);
      case 'use': return this.#use(now);
      case 'response': return this.#showsState(input.method, input.status) ? this.#use(now) : nothing;
      case 'release': return this.#release(input.isNeeded, now);
      case 'turnEnd':
        this.#isInReleaseTurn = false;
        return this.isReleased && this.#mayLapse ? this.#check(input.isNeeded, now) : nothing;
      case 'check': return now >= this.checkAt ? this.#check(input.isNeeded, now) : nothing;
      case 'answer': return input.question === this.question ? this.#onAnswer(input.hasState, now) : nothing;
      case 'make': return this.#make(now);
      case 'win': return this.#enter(['voting'], 'serving', now);
      case 'defeat': return this.#end('lose');
      case 'displace':
        if (this.phase === 'voting') return nothing; // The result of the vote is newer than this news.
        if (this.phase === 'given') return this.#end('free');
        return this.#end(this.isUsed || input.mayHaveState ? 'lose' : 'closeMembers');
      case 'pause': return this.#enter(['serving'], 'paused', now);
      case 'save': return this.#enter(['paused'], 'saved', now);
      case 'give': return this.#enter(['saved', 'given'], 'given', now);
      default: return this.phase === 'given' ? this.#end('free') : this.#enter(['paused', 'saved'], 'serving', now);
    }
  }

  /** True if the key stays unless the application says that it has no state. */
  get presumesState() {
    return this.isUsed && !this.isReleased;
  }

  get #mayLapse() {
    if (this.phase !== 'serving') return false;
    return this.isReleased || (this.memberCount === 0 && (!this.isUsed || this.#rules.has !== undefined));
  }

  /** @param {number} now */
  #restartWait(now) {
    this.idleAt = now + idleSeconds;
    this.question = 0;
    this.#intervalSeconds = idleSeconds;
    // Middleware may drop an event without any notice, so the members of a released key are checked each second.
    this.checkAt = this.#mayLapse ? now + (this.isReleased ? 1 : idleSeconds) : Infinity;
    if (this.#graceEnd > 0) this.#graceEnd = now + idleSeconds;
    return nothing;
  }

  /** @type {(origins: Phase[], phase: Phase, now: number) => readonly Effect[]} */
  #enter(origins, phase, now) {
    assert(origins.includes(this.phase), `a key that is ${this.phase} cannot become ${phase}`);
    this.phase = phase;
    return this.#restartWait(now);
  }

  /** @param {Effect} effect */
  #end(effect) {
    this.phase = 'ended';
    this.isLost = effect !== 'free';
    this.question = 0;
    this.checkAt = Infinity;
    return [effect];
  }

  /** @param {number} now */
  #touch(now) {
    if (this.isReleased) this.#graceEnd = now + idleSeconds;
    return this.#restartWait(now);
  }

  /** @type {(now: number) => readonly Effect[]} */
  #use(now) {
    const wasUsed = this.isUsed;
    this.isUsed = true;
    this.isReleased = false;
    this.#graceEnd = 0;
    this.#restartWait(now);
    return wasUsed ? nothing : ['announce'];
  }

  /** @type {(now: number) => readonly Effect[]} An unused key needs a vote too, because it yields to any worker that makes it. */
  #make(now) {
    if (this.isUsed || this.phase !== 'serving') return this.#use(now);
    this.phase = 'voting';
    this.#use(now);
    return ['vote'];
  }

  /**
   * Anyone can send a request, so one that the application refuses never uses a key. Whether a request has created the state of
   * a released key anew is for `has` to say. Without that rule, each request counts that does not seem to have released the key.
   * @type {(method: string | undefined, status: number) => boolean}
   */
  #showsState(method, status) {
    return status < 400 && (!this.isReleased || (!this.#rules.has && !this.#isInReleaseTurn && method !== 'DELETE'));
  }

  /**
   * A released key stays while a member could recreate its state.
   * For example, a game ends while its players stay connected, and one of them sends `rematch`, which has no rule. If the key
   * were free, this worker would create the game anew while another worker could claim it.
   *
   * A release after `save` counts only if the handover fails, because `disconnect` handlers release the old copy.
   * @type {(isNeeded: boolean, now: number) => readonly Effect[]}
   */
  #release(isNeeded, now) {
    if (!isNeeded && (this.phase === 'serving' || this.phase === 'paused')) return this.#end('free');
    this.isReleased = this.#isInReleaseTurn = true;
    this.#graceEnd = this.#rules.has ? now + idleSeconds : 0;
    this.#restartWait(now);
    return ['awaitTurnEnd'];
  }

  /** @type {(isNeeded: boolean, now: number) => readonly Effect[]} */
  #check(isNeeded, now) {
    if (isNeeded) return this.#restartWait(now);
    if (now < this.#graceEnd) {
      this.checkAt = now + 1;
      return nothing;
    }
    if (!this.presumesState && !this.#rules.has) return this.#end('free');
    const mayHaveRematch = this.isUsed && this.isReleased;
    if (mayHaveRematch && this.question !== 0) return this.#use(now);
    this.question = ++this.#questionCount;
    this.#intervalSeconds = Math.min(2 * this.#intervalSeconds, intervalSecondsMax);
    this.checkAt = now + (mayHaveRematch ? answerSeconds : this.#intervalSeconds);
    return ['askHas'];
  }

  /** @type {(hasState: boolean | undefined, now: number) => readonly Effect[]} A rule that has failed gives `undefined`. */
  #onAnswer(hasState, now) {
    this.question = 0;
    if (hasState === false) return this.#end('free');
    return (hasState ?? this.isUsed) && !this.presumesState ? this.#use(now) : nothing;
  }
}

exports.KeyLife = KeyLife;
