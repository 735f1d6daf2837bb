// Decides which clients a draining worker closes, and when its drain is over.
//
// Pure: no socket, no timer, no clock. The caller feeds what is left and the time in milliseconds, and closes the clients.
'use strict';
const { busyClientMs, requestsWaitMs } = require('../base/timeouts.cjs');

/** Admitting clients at this rate costs a successor about a fifth of a core. It rises if the spread is too short for it. */
const usualClientsPerMs = 0.1;
/** Keeps the clients that leave from reconnecting in large bursts. */
const stepMs = 100;
/** Keeps a long drain cheap once only clients with keys are left. */
const slowStepMs = 500;

/**
 * @template Client
 * @typedef {object} Remainder
 * @property {Client[]} quietClients have no key, and can go to another worker
 * @property {Client[]} busyClients have no key either, but may be making one
 * @property {boolean} isNeeded is true while a key or one of its clients depends on this worker
 * @property {boolean} hasRequests is true while a response may still announce a key
 */

/** @template Client */
class DrainState {
  #keysDeadline = Infinity;
  #deadline = Infinity;
  #clientsPerMs = usualClientsPerMs;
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

  /** @param {number} deadline ends the wait for keys. The other clients still leave gradually. */
  limitKeys(deadline) {
    this.#keysDeadline = Math.min(this.#keysDeadline, deadline);
    this.limit(Math.max(deadline, this.#startedAt + this.#spreadMs + busyClientMs));
  }

  /** @param {number} deadline */
  limit(deadline) {
    this.#deadline = Math.min(this.#deadline, deadline);
  }

  /** @type {(remainder: Remainder<Client>, now: number) => { leavers: Client[], waitMs?: number }} The last step has no wait. */
  step({ quietClients, busyClients, isNeeded, hasRequests }, now) {
    const keylessCount = quietClients.length + busyClients.length;
    const awaitsKeys = now < this.#keysDeadline;
    const isAwaited = awaitsKeys && (isNeeded || (hasRequests && now < this.#startedAt + requestsWaitMs));
    if (now >= this.#deadline || (keylessCount === 0 && !isAwaited)) return { leavers: [] };
    this.#busySince = new Map(busyClients.map((client) => [client, this.#busySince.get(client) ?? now]));
    const overdueClients = busyClients
      .filter((client) => !awaitsKeys || now >= Number(this.#busySince.get(client)) + busyClientMs);
    const candidates = [...quietClients, ...overdueClients];
    this.#clientsPerMs = Math.max(this.#clientsPerMs, keylessCount / this.#spreadMs);
    const leavers = candidates.splice(0, Math.ceil(this.#clientsPerMs * (now - (this.#backlogAt ?? now - stepMs))));
    this.#backlogAt = candidates.length > 0 ? now : undefined;
    return { leavers, waitMs: Math.min(keylessCount > 0 ? stepMs : slowStepMs, this.#deadline - now) };
  }
}

module.exports = { DrainState, stepMs, usualClientsPerMs };
