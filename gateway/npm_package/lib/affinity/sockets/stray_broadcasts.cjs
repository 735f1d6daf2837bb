// Warns once if the handler of a socket without a key broadcasts to a room that is another worker's key. The rule `event` has
// then missed an event that changes the state of that key, such as an edit which a client has buffered while it was offline.
//
// Limits: it looks up at most one room in `lookupMs`.
'use strict';
const { performance } = require('node:perf_hooks');
const { runningSession } = require('../../base/internals.cjs');
const { warnOnce } = require('../../base/warnings.cjs');
const { asKey } = require('../keys/rules.cjs');

/** @import { SocketRoute } from './socket_route.cjs' */

const lookupMs = 20;
/** A larger event is not kept, and so is noticed only until its handler's first `await`, or by `socket.to`. */
const frameLengthMax = 4096;

class StrayBroadcasts {
  /** @type {{ route: SocketRoute, frame: string } | undefined} the latest event of a socket without a key */
  #lastEvent;
  #nextLookupAt = 0;
  #keys;

  /** @param {import('../keys/keys.cjs').Keys} keys */
  constructor(keys) {
    this.#keys = keys;
  }

  /** @type {(route: SocketRoute, frame: unknown) => void} */
  noteEvent(route, frame) {
    if (typeof frame === 'string' && frame.length <= frameLengthMax) this.#lastEvent = { route, frame };
  }

  /** @type {(nsp: import('../../base/internals.cjs').Namespace, rooms: Set<unknown>, except: Set<unknown>) => void} */
  check(nsp, rooms, except) {
    if (rooms.size !== 1) return;
    const key = asKey(rooms.values().next().value);
    if (!key || this.#keys.held.has(key) || !this.#isOfKeylessSocket(nsp, key, except)) return;
    const now = performance.now();
    if (now < this.#nextLookupAt) return;
    this.#nextLookupAt = now + lookupMs;
    this.#keys.hasHolder(key).then((hasHolder) => {
      if (!hasHolder || this.#keys.held.has(key)) return;
      this.#nextLookupAt = Infinity;
      warnOnce('event_without_key', "the handler of a socket without a key has broadcast to a room that is another worker's key, "
        + 'so it may have changed the wrong copy of its state. Let the rule event match every event that carries a key');
    });
  }

  /**
   * After an `await`, only `socket.to` or the text of a recent event shows whose handler this is.
   * @type {(nsp: import('../../base/internals.cjs').Namespace, key: string, except: Set<unknown>) => boolean}
   */
  #isOfKeylessSocket(nsp, key, except) {
    const conn = runningSession() ?? nsp.sockets.get(String(except.values().next().value))?.conn;
    const { route: lastRoute, frame = '' } = this.#lastEvent ?? {};
    const isLastAtWork = Boolean(lastRoute?.clientWork?.tasks.size) && frame.includes(key);
    const route = conn ? conn.router?.routes.get(nsp.name) : isLastAtWork ? lastRoute : undefined;
    return route?.socket !== undefined && route.lastEntry === undefined;
  }
}

exports.StrayBroadcasts = StrayBroadcasts;
