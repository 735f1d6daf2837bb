// Decides which clients a draining worker dismisses, and when its drain is over.
//
// Pure: no socket, no timer, no clock. The caller feeds what is left and the time in milliseconds, and dismisses the clients.
'use strict';
const { busyClientMs, closeGapMs } = require('../base/timeouts.cjs');

/** Keeps the clients that leave from reconnecting in large bursts. */
const stepMs = 100;
/** Keeps a long drain cheap once only clients with keys are left. */
const slowStepMs = 500;

/**
 * @template Client
 * @typedef {object} Remainder
 * @property {Client[]} quietClients have no key, and can go to another worker
 * @property {Client[]} busyClients have no key either, but may be making one
 * @property {Client[]} leavingClients have been dismissed, and still have work
 * @property {boolean} isNeeded is true while a key or one of its clients depends on this worker, or a response may announce a key
 */

/** @template Client */
class DrainState {
  #keysDeadline = Infinity;
  #workDeadline = Infinity;
  #deadline = Infinity;
  /** It rises if the spread is too short for it. */
  #clientsPerMs = 1 / closeGapMs;
  /** @type {Map<Client, number>} */
  #busySince = new Map();
  /** @type {number | undefined} the time of the last step, if that has left quiet clients */
  #backlogAt;
  #spreadMs;
  #startedAt;

  /**
   * @param {number} spreadMs
   * @param {number} now
   */
  constructor(spreadMs, now) {
    this.#spreadMs = Math.max(1, spreadMs);
    this.#startedAt = now;
  }

  /** @type {(keysDeadline: number, workDeadline: number) => void} The clients still leave gradually after these times. */
  limitWaits(keysDeadline, workDeadline) {
    this.#keysDeadline = Math.min(this.#keysDeadline, keysDeadline);
    this.#workDeadline = Math.min(this.#workDeadline, workDeadline);
    this.limit(Math.max(keysDeadline, workDeadline + this.#spreadMs, this.#startedAt + this.#spreadMs + busyClientMs));
  }

  /** @param {number} deadline */
  limit(deadline) {
    this.#deadline = Math.min(this.#deadline, deadline);
  }

  /**
   * If `cutsWork` is true, the leavers are closed at once. The last step has no wait.
   * @type {(remainder: Remainder<Client>, now: number) => { leavers: Client[], cutsWork?: boolean, waitMs?: number }}
   */
  step({ quietClients, busyClients, leavingClients, isNeeded }, now) {
    const keylessCount = quietClients.length + busyClients.length + leavingClients.length;
    const [awaitsKeys, cutsWork] = [now < this.#keysDeadline, now >= this.#workDeadline];
    if (now >= this.#deadline || (keylessCount === 0 && !(awaitsKeys && isNeeded))) return { leavers: [] };
    this.#busySince = new Map(busyClients.map((client) => [client, this.#busySince.get(client) ?? now]));
    const overdueClients = busyClients
      .filter((client) => !awaitsKeys || now >= Number(this.#busySince.get(client)) + busyClientMs);
    const candidates = [...quietClients, ...overdueClients, ...cutsWork ? leavingClients : []];
    this.#clientsPerMs = Math.max(this.#clientsPerMs, keylessCount / this.#spreadMs);
    const leavers = candidates.splice(0, Math.ceil(this.#clientsPerMs * (now - (this.#backlogAt ?? now - stepMs))));
    this.#backlogAt = candidates.length > 0 ? now : undefined;
    return { leavers, cutsWork, waitMs: Math.min(keylessCount > 0 ? stepMs : slowStepMs, this.#deadline - now) };
  }
}

exports.DrainState = DrainState;
exports.stepMs = stepMs;
