// The client module for gossamer's backend mode. It keeps a socket of socket.io-client 4.8 supplied with tokens and in its rooms.
// gossamer.d.mts describes the interface, and docs/client.md in gossamer's repository is the guide.
//
// This is one file of ES2020 without imports, so that a page can use it as it is, also in Safari 14.

/** @import { Socket } from 'socket.io-client' */
/** @import { Answer, Client, Events, Failure, Joined, Options, Presence, PresentUser, Start, State } from './gossamer.d.mts' */
/** @import { Page, SubscribeOptions, SubscribedEntry } from './gossamer.d.mts' */

/**
 * The application's latest join or leave of one room.
 * @typedef {object} Wish
 * @property {string} room
 * @property {'join' | 'leave'} verb
 * @property {Start} [start] It applies until the room has a position.
 * @property {Promise<Answer>} answer
 * @property {(answer: Answer) => void} settle
 * @property {boolean} [isConfirmed] The server has confirmed it in this session.
 * @property {boolean} [isOvertaken] A removal has crossed the request, so its answer may be out of date.
 * @property {string} [resetAt] The position of the last reset that came before a confirmation.
 * @property {boolean} [wasReset] The application may now join again with a start.
 * @property {boolean} [isReload] It is such a join, or gives a start to a room of subscribers, and is not sent yet.
 * @property {Promise<Answer<Joined>>} [replay] A join with a start is on its way, and this is its answer.
 * @property {boolean} [needsLoad] It is older than the session, so a `load` event must follow the join.
 */

/** @typedef {{type: number, data: any, id?: number}} Packet */

export const noToken = Symbol.for('gossamer.noToken');

const temporaryCodes = new Set(['too_fast', 'overloaded', 'backend_timeout', 'backend_unavailable', 'unavailable', 'no_answer']);
const packetTypes = { disconnect: 1, event: 2 };
/** At either bound, the application's events stop waiting for the joins. */
const [holdMsMax, heldEventsMax] = [5000, 1000];
const pageEntriesMax = 100;
/** A longer replay of a subscription becomes a reset. If more live entries wait for a replay, it begins again. */
const replayEntriesMax = 10000;
const badStartCodes = new Set(['bad_position', 'bad_arguments', 'no_history']);

/** @type {(code: string, cause: unknown) => Failure} */
const failure = (code, cause) => ({ code, message: cause instanceof Error ? cause.message : String(cause) });

/**
 * Calls a function of the application. Its error stays uncaught, but must not end a retry or keep an event from other listeners.
 * @param {() => void} call
 */
function guarded(call) {
  try {
    call();
  } catch (error) {
    queueMicrotask(() => { throw error; });
  }
}

/**
 * Waits until the time is over or the signal aborts.
 * @type {(ms: number, signal: AbortSignal) => Promise<void>}
 */
const sleep = (ms, signal) => new Promise((resolve) => {
  const timer = setTimeout(wake, signal.aborted ? 0 : ms);
  function wake() {
    clearTimeout(timer);
    signal.removeEventListener('abort', wake);
    resolve();
  }
  signal.addEventListener('abort', wake);
});

/**
 * Returns the claims of a JWT, and undefined for any other token.
 * @param {string} token
 */
function claimsOf(token) {
  try {
    const bytes = atob(token.split('.')[1].replace(/-/g, '+').replace(/_/g, '/'));
    return JSON.parse(new TextDecoder().decode(Uint8Array.from(bytes, (byte) => byte.charCodeAt(0))));
  } catch {
    return undefined;
  }
}

/** @type {NonNullable<Options['userOf']>} */
function userInClaims(token) {
  if (token === '') return null;
  const claims = claimsOf(token);
  return claims?.sub ?? claims?.user_id ?? undefined;
}

/**
 * Holds the application's events from a disconnect until the rooms are joined again. socket.io-client sends its buffer before it
 * tells anybody of the connection, so this class has to use the socket's private members.
 */
class Outbox {
  /** @param {any} socket */
  constructor(socket) {
    this.socket = socket;
    this.send = socket.packet.bind(socket);
    this.isHolding = true;
    /** @type {Packet[]} */
    this.held = [];
    /** @type {Promise<void> | undefined} It exists while events wait on an open connection. */
    this.released = undefined;
    this.timer = new AbortController();
    socket.packet = (/** @type {Packet} */ packet) => this.take(packet);
  }

  /** @param {Packet} packet */
  take(packet) {
    if (packet.type === packetTypes.disconnect || (this.released && this.held.length >= heldEventsMax)) this.release();
    const waits = this.isHolding && packet.type === packetTypes.event && !String(packet.data[0]).startsWith('gossamer:');
    if (waits) this.held.push(packet);
    else this.send(packet);
  }

  /** With the option `retries`, the next emit would queue behind an event that waits for it. */
  skipQueue() {
    if (this.isHolding) this.socket.flags.fromQueue = true;
  }

  /** Call this at a disconnect. In the socket's own buffer, the events keep their acks. */
  hold() {
    this.socket.sendBuffer = [...this.endWait(), ...this.socket.sendBuffer];
    this.isHolding = true;
  }

  /** Call this at a connect. */
  releaseInTime() {
    if (this.held.length + this.socket._queue.length === 0) return this.release();
    this.timer = new AbortController();
    const { signal } = this.timer;
    this.released = sleep(holdMsMax, signal).then(() => {
      if (!signal.aborted) this.release();
    });
  }

  release() {
    this.isHolding = false;
    for (const packet of this.endWait()) this.send(packet);
  }

  /** Drops every event that is not sent yet, and fails its ack. The socket must be disconnected. */
  discard() {
    const { socket } = this;
    this.held.length = 0;
    socket.sendBuffer.length = 0;
    for (const queued of socket._queue) queued.tryCount = Infinity;
    socket._clearAcks();
    // The last argument of an event in the queue of `retries` removes it from there, and calls its ack.
    for (const { args } of [...socket._queue]) args[args.length - 1](new Error('the user has changed'));
  }

  /** Returns the held events, without those whose ack has timed out. */
  endWait() {
    this.timer.abort();
    this.released = undefined;
    return this.held.splice(0).filter(({ id }) => id === undefined || id in this.socket.acks);
  }
}

/**
 * Whether the server has ended the page at its bound of bytes, so that another page continues it.
 * @param {Page} page
 */
const isCut = (page) => page.more === true && page.entries.length > 0;

/** @type {(entries: SubscribedEntry[]) => string[]} */
const erasedBy = (entries) => entries.flatMap((entry) => [entry.replaces ?? [], entry.original ?? []].flat());

/**
 * One subscription. A socket has a single live stream for each room, so a subscriber reads its own past in pages, and then
 * continues in that stream. Positions are opaque: they are only compared for equality.
 */
class Subscriber {
  /**
   * @param {SocketClient} client
   * @param {string} room
   * @param {SubscribeOptions} options
   */
  constructor(client, room, options) {
    this.client = client;
    this.room = room;
    this.options = options;
    /** The application has the entries up to this position. */
    this.since = options.since;
    /** @type {'paused' | 'replaying' | 'live' | 'ended'} */
    this.phase = 'paused';
    this.replay = new AbortController();
    /** @type {SubscribedEntry[]} These live entries have come during the replay. */
    this.waiting = [];
    /** @type {Set<string>} The replay has covered these positions, but the live stream may still bring them. */
    this.covered = new Set();
    /** @type {Set<string>} The live stream may also bring these entries, which were erased before the replay ended. */
    this.erased = new Set();
    /** @type {(answer: Answer) => void} */
    this.settle = () => {};
    /** @type {Promise<Answer>} */
    this.ready = new Promise((resolve) => { this.settle = resolve; });
  }

  /** @param {SubscribedEntry} entry */
  receive(entry) {
    if (this.phase === 'replaying' && this.waiting.push(entry) > replayEntriesMax) {
      this.pause();
      this.resume();
    } else if (this.phase === 'live' && !this.covered.has(entry.position) && !this.erased.has(entry.position)) {
      this.covered.clear();
      this.deliver(entry);
    }
  }

  /** @param {SubscribedEntry} entry */
  deliver({ event, args, position, replaces, original }) {
    this.since = position;
    const edit = { ...(replaces && { replaces }), ...(original && { original }) };
    guarded(() => this.options.onEntry?.({ event, args, position, ...edit }));
  }

  pause() {
    this.replay.abort();
    this.waiting = [];
    if (this.phase !== 'ended') this.phase = 'paused';
  }

  reset() {
    if (this.phase === 'ended') return;
    this.pause();
    if (this.since) guarded(() => this.options.onReset?.());
    this.since = undefined;
    this.resume();
  }

  /** @param {Failure} [why] It is absent if the application has unsubscribed. */
  end(why) {
    if (this.phase === 'ended') return;
    this.phase = 'ended';
    this.pause();
    this.client.removeSubscriber(this);
    this.settle({ error: why ?? failure('cancelled', 'the application has unsubscribed') });
    if (why) guarded(() => this.options.onEnd?.(why));
  }

  async resume() {
    if (this.phase !== 'paused' || !this.client.isIn(this.room)) return;
    this.phase = 'replaying';
    this.replay = new AbortController();
    const { signal } = this.replay;
    const live = this.client.position(this.room);
    try {
      // A subscription that ends at once, as in React's StrictMode, costs no read.
      await undefined;
      const past = await (this.since ? this.readSince(this.since, signal) : this.readLast(signal));
      const known = [...(this.since ? [this.since] : []), ...past.entries.map(({ position }) => position)];
      const coming = past.complete ? await this.readComing(known, live, signal) : undefined;
      if (signal.aborted) return;
      if (!past.complete) return this.reset();
      for (const entry of past.entries) if (!signal.aborted) this.deliver(entry);
      if (signal.aborted) return;
      // A later replay must not bring the deletions at the room's end, which this one has left out.
      if (!this.since || (coming?.complete && coming.entries.length === 0)) this.since = live;
      this.goLive(known, past.entries, coming?.entries ?? []);
      this.settle({ ok: true });
    } catch (refusal) {
      if (!signal.aborted) this.end(/** @type {Failure} */ (refusal));
    }
  }

  /**
   * The live stream continues after `live`, which may be before the end of the replay, and even before its start.
   * Pages of `last` also lack the deletions that the stream brings. Returns what follows `live`, unless the replay shows that.
   * @type {(known: string[], live: string | undefined, signal: AbortSignal) => Promise<Page | undefined>}
   */
  async readComing(known, live, signal) {
    const end = known[known.length - 1];
    if (!live || !end || live === end || (this.since && known.includes(live))) return undefined;
    return this.waiting.some(({ position }) => position === end) ? undefined : this.readSince(live, signal);
  }

  /**
   * Continues in the live stream, after the last of the positions that the application knows.
   * @type {(known: string[], past: SubscribedEntry[], coming: SubscribedEntry[]) => void}
   */
  goLive(known, past, coming) {
    this.covered = new Set([...known, ...erasedBy(past)]);
    this.erased = new Set(erasedBy(coming));
    /** @type {(entries: SubscribedEntry[]) => number} */
    const coveredCount = (entries) => entries.map(({ position }) => this.covered.has(position)).lastIndexOf(true) + 1;
    for (const { position } of coming.slice(0, coveredCount(coming))) this.covered.add(position);
    this.waiting.splice(0, coveredCount(this.waiting));
    this.phase = 'live';
    for (const entry of this.waiting.splice(0)) this.receive(entry);
  }

  /** @type {(signal: AbortSignal) => Promise<Page>} */
  async readLast(signal) {
    const count = this.options.last ?? 0;
    /** @type {Page['entries']} */
    const entries = [];
    while (entries.length < count) {
      const limit = Math.min(count - entries.length, pageEntriesMax);
      const page = await this.read(entries.length > 0 ? { before: entries[0].position, limit } : { last: limit }, signal);
      entries.unshift(...page.entries);
      if (page.entries.length < limit && !isCut(page)) break;
    }
    return { entries, complete: true };
  }

  /** @type {(since: string, signal: AbortSignal) => Promise<Page>} */
  async readSince(since, signal) {
    /** @type {Page['entries']} */
    const entries = [];
    while (entries.length <= replayEntriesMax) {
      const page = await this.read({ since: entries[entries.length - 1]?.position ?? since, limit: pageEntriesMax }, signal);
      entries.push(...page.entries);
      if (!page.complete || (page.entries.length < pageEntriesMax && !isCut(page))) return { entries, complete: page.complete };
    }
    return { entries, complete: false };
  }

  /**
   * Reads one page, with retries. It throws a `Failure` if the server refuses or the signal aborts.
   * @type {(range: Parameters<Client['history']>[1], signal: AbortSignal) => Promise<Page>}
   */
  async read(range, signal) {
    for (let attempt = 0; !signal.aborted; attempt++) {
      const answer = await this.client.askIfOnline('history', this.room, range);
      if (!answer.error) return answer;
      if (!temporaryCodes.has(answer.error.code)) throw answer.error;
      if (!signal.aborted) this.client.tell('warning', answer.error);
      await this.client.backOff(attempt, signal);
    }
    throw failure('cancelled', 'the replay has ended');
  }
}

/** @implements {Client} */
class SocketClient {
  /**
   * @param {Socket} socket
   * @param {Options} options
   */
  constructor(socket, options) {
    const { auth } = socket;
    if (socket.connected || typeof auth === 'function') throw new TypeError('the socket must be new, without an auth function');
    this.socket = socket;
    this.options = options;
    this.outbox = new Outbox(socket);
    /** @type {State} */
    this.state = 'connecting';
    /** All retries belong to one transport, and this controller ends them when that closes. */
    this.transport = new AbortController();
    this.refusalCount = 0;
    this.wasAdmitted = false;
    /** @type {string | null | undefined} It is null for a guest, and undefined while it is unknown. */
    this.user = undefined;
    /** @type {{user?: string | null}} While this is empty, the server names the user. After that, it refuses any other. */
    this.expected = {};
    this.isGuestSession = false;
    this.isRestarting = false;
    /** Refreshes are numbered, so that an older token never replaces a newer one. */
    this.refreshes = { begun: 0, sent: 0 };
    /** @type {Events['load']['reason'] | undefined} */
    this.dueLoad = 'start';
    /** @type {Map<string, Wish>} */
    this.wishes = new Map();
    /** @type {Set<string>} The application holds these rooms by `join`, whatever their subscribers do. */
    this.joined = new Set();
    /** @type {Map<string, Set<Subscriber>>} */
    this.subscribers = new Map();
    /** @type {Map<string, Presence>} */
    this.lists = new Map();
    /** @type {Map<string, string>} */
    this.positions = new Map();
    /** A start in `auth.history` has spoilt this admission, so the next attempt has none. */
    this.omitsStarts = false;
    /** @type {Set<{name: keyof Events, listener: (value: any) => void}>} */
    this.listeners = new Set();
    this.listen(auth);
    if (!socket.active) socket.connect();
  }

  /** @param {object | undefined} auth */
  listen(auth) {
    const { socket } = this;
    socket.auth = (send) => this.authenticate((token) =>
      send({ ...this.withStarts(auth), ...(token && { token }), 'gossamer:user': this.expected }));
    this.watchUpgrade();
    socket.io.on('open', () => this.watchUpgrade());
    socket.io.on('close', () => this.transport.abort());
    socket.io.on('reconnect_failed', () => this.stop(failure('unreachable', 'the reconnection attempts are used up')));
    socket.on('connect', () => this.onConnect());
    socket.on('connect_error', (error) => this.onConnectError(error));
    socket.on('disconnect', (reason) => this.onDisconnect(reason));
    socket.prependAny((event, ...args) => this.noteEntry(event, args));
    socket.on('gossamer:user', ({ user }) => { this.expected = { user }; });
    socket.on('gossamer:reset', (reset) => this.onReset(reset));
    socket.on('gossamer:expiring', ({ exp }) => this.renew(exp));
    socket.on('gossamer:left', (left) => this.onLeft(left));
    socket.on('gossamer:whisper', (whisper) => this.tell('whisper', whisper));
    socket.on('gossamer:presence', (list) => this.setList(list));
    socket.on('gossamer:presence_diff', (diff) => this.changeList(diff));
    socket.on('gossamer:gap', () => {
      this.dueLoad = this.dueLoad ?? 'gap';
      this.tellLoad();
    });
  }

  /** @type {Client['on']} */
  on(name, listener) {
    const entry = { name, listener };
    this.listeners.add(entry);
    return () => void this.listeners.delete(entry);
  }

  /** @type {Client['join']} */
  join(room, start) {
    const isFirst = !this.joined.has(room);
    this.joined.add(room);
    return this.wish('join', room, start, isFirst);
  }

  /** @type {Client['leave']} */
  leave(room) {
    this.joined.delete(room);
    return this.subscribers.has(room) ? Promise.resolve({ ok: true }) : this.wish('leave', room);
  }

  /** @type {Client['subscribe']} */
  subscribe(room, options = {}) {
    const subscriber = new Subscriber(this, room, options);
    const last = options.last ?? 0;
    if (this.state === 'stopped') {
      queueMicrotask(() => subscriber.end(failure('stopped', 'the client has stopped')));
    } else if (!Number.isInteger(last) || last < 0 || last > replayEntriesMax) {
      queueMicrotask(() => subscriber.end(failure('bad_arguments', `last must be 0 to ${replayEntriesMax}`)));
    } else {
      this.subscribers.set(room, (this.subscribers.get(room) ?? new Set()).add(subscriber));
      this.wish('join', room);
      subscriber.resume();
    }
    return { ready: subscriber.ready, unsubscribe: () => subscriber.end() };
  }

  /** @type {Client['whisper']} */
  whisper(room, event, ...args) {
    return this.askIfOnline('whisper', room, event, ...args);
  }

  /** @type {Client['history']} */
  async history(room, range = {}) {
    /** @type {{since?: string, before?: string, last?: number, limit?: number}} */
    const { since, before, last, limit } = { ...range };
    const count = Math.min(last ?? Infinity, limit ?? Infinity, pageEntriesMax);
    /** @type {Answer<Page>} */
    let page = await this.askIfOnline('history', room, range);
    while (page.ok && isCut(page) && page.entries.length < count) {
      /** @type {Page} */
      const { entries, complete, reason } = page;
      const start = since ? { since: entries[entries.length - 1].position } : { before: entries[0].position };
      /** @type {Answer<Page>} */
      const rest = await this.askIfOnline('history', room, { ...start, limit: count - entries.length });
      // The page keeps its `more`, so the application meets the error or the hole with its next read.
      if (rest.error || (since && !rest.complete)) break;
      const joined = since ? [...entries, ...rest.entries] : [...rest.entries, ...entries];
      // Unlike `before`, `last` is complete although older entries have expired.
      const keepsVerdict = !complete || (!before && rest.reason === 'entries_removed');
      const verdict = keepsVerdict ? { complete, ...(reason && { reason }) } : rest;
      page = { ok: true, ...verdict, ...(rest.more && { more: true }), entries: joined };
    }
    return page;
  }

  /** @type {Client['position']} */
  position(room) {
    return this.positions.get(room);
  }

  /** @type {Client['presence']} */
  presence(room) {
    return this.lists.get(room);
  }

  /** @type {Client['refresh']} */
  async refresh() {
    while (await this.comesOnline()) {
      const answer = await this.renew();
      if (answer && await this.comesOnline()) return answer;
    }
    return { error: failure('stopped', 'the client has stopped') };
  }

  close() {
    this.stop(failure('closed', 'the application has closed the client'));
  }

  // ---- the connection ----

  /** If an upgrade fails after its probe, socket.io-client leaves polling paused, and notices that only at the ping timeout. */
  watchUpgrade() {
    const engine = /** @type {any} */ (this.socket.io.engine);
    // The engine's own close() would wait for the end of the upgrade.
    engine?.on('upgradeError', () => engine.upgrading && engine.transport.emit('close', { description: 'the upgrade failed' }));
  }

  onConnect() {
    this.wasAdmitted = true;
    this.refusalCount = 0;
    this.omitsStarts = false;
    if (!this.socket.recovered) {
      this.dueLoad = this.dueLoad ?? 'session';
      for (const wish of this.wishes.values()) Object.assign(wish, { isConfirmed: false, needsLoad: true });
      for (const room of this.lists.keys()) this.dropList(room);
    }
    if (this.transport.signal.aborted) {
      // The transport closed while socket.io-client decoded the packet. A socket that stayed `connected` would ignore connect().
      this.socket.connected = false;
      this.outbox.hold();
      return;
    }
    this.rejoin();
    this.setState('online');
    for (const one of this.allSubscribers()) one.resume();
  }

  /** The events that were emitted offline follow the joins, and precede the leaves. */
  async rejoin() {
    const { signal } = this.transport;
    const wishes = [...this.wishes.values()];
    if (wishes.some((wish) => wish.verb === 'join' && !wish.isConfirmed)) this.outbox.releaseInTime();
    else this.outbox.release();
    const later = wishes.filter((wish) => wish.verb === 'leave' && this.outbox.released);
    for (const wish of later) this.leaveInTurn(wish);
    await this.fulfil(wishes.filter((wish) => !later.includes(wish)));
    if (!signal.aborted) this.outbox.release();
  }

  /** @param {Error & {data?: Failure}} error */
  async onConnectError(error) {
    if (this.socket.active) {
      const why = failure('unreachable', error);
      return this.socket.io.reconnection() ? this.tell('warning', why) : this.stop(why);
    }
    const refusal = { ...failure(error.message, error), ...error.data };
    if (refusal.code === 'user_changed') return this.onOtherUser();
    if (badStartCodes.has(refusal.code) && !this.omitsStarts) {
      // The refusal names no room. Each join gets its own answer, but the other rooms cannot resume.
      this.omitsStarts = true;
      for (const room of this.positions.keys()) if (!this.wishes.has(room)) this.dropPosition(room);
    } else if (!this.mayPassLater(refusal)) {
      return this.stop(refusal);
    }
    const signal = this.nextTransport();
    this.tell('warning', refusal);
    await this.backOff(this.refusalCount++, signal);
    if (!signal.aborted) this.socket.connect();
  }

  /**
   * After a change of network, the server counts the client's dead socket until its ping timeout.
   * @param {Failure} refusal
   */
  mayPassLater({ code }) {
    if (code === 'too_many_sockets') return this.wasAdmitted && this.refusalCount < this.socket.io.reconnectionAttempts();
    return code === 'token_expired';
  }

  /** @param {Socket.DisconnectReason} reason */
  onDisconnect(reason) {
    for (const one of this.allSubscribers()) if (one.phase === 'replaying') one.pause();
    this.outbox.hold();
    if (this.isRestarting) this.setState('connecting');
    else if (reason === 'io client disconnect') this.close();
    else if (reason === 'io server disconnect') this.stop(failure('disconnected', 'the backend has disconnected this client'));
    else if (this.socket.io.reconnection()) this.setState('connecting');
    else this.stop(failure('unreachable', reason));
  }

  /** @returns {Promise<boolean>} It is false if the client stops instead. */
  async comesOnline() {
    while (this.state === 'connecting') {
      await new Promise((resolve) => {
        const off = this.on('state', () => resolve(off()));
      });
    }
    return this.state === 'online';
  }

  /** @returns {Answer} The admission of the new session takes the place of a refresh. */
  restart() {
    this.isRestarting = true;
    this.socket.disconnect();
    this.isRestarting = false;
    this.prepareSession();
    if (this.state !== 'stopped') this.socket.connect();
    return { ok: true };
  }

  nextTransport() {
    this.transport.abort();
    if (this.state !== 'stopped') this.transport = new AbortController();
    return this.transport.signal;
  }

  /** @param {Failure} why */
  stop(why) {
    if (this.state === 'stopped') return;
    this.transport.abort();
    this.setState('stopped');
    this.socket.disconnect();
    for (const wish of this.wishes.values()) wish.settle({ error: failure('stopped', why.message) });
    this.wishes.clear();
    for (const one of this.allSubscribers()) one.end(failure('stopped', why.message));
    for (const room of this.lists.keys()) this.dropList(room);
    this.tell('stopped', why);
  }

  /** @type {(verb: string, ...args: unknown[]) => Promise<Answer<Joined>>} */
  ask(verb, ...args) {
    this.outbox.skipQueue();
    return this.socket.emitWithAck(`gossamer:${verb}`, ...args).catch((error) => ({ error: failure('no_answer', error) }));
  }

  /** @type {(verb: string, ...args: unknown[]) => Promise<Answer<any>>} */
  async askIfOnline(verb, ...args) {
    return this.state === 'online' ? this.ask(verb, ...args) : { error: failure('offline', 'the client is not connected') };
  }

  /** @type {(attempt: number, signal: AbortSignal) => Promise<void>} */
  backOff(attempt, signal) {
    const { io } = this.socket;
    const longest = Math.min(io.reconnectionDelay() * 2 ** attempt, io.reconnectionDelayMax());
    return sleep(longest * (1 - Math.random() / 2), signal);
  }

  // ---- tokens ----

  /**
   * Makes one attempt. The result is undefined after a failure, and empty if the application has no tokens.
   * @param {AbortSignal} signal
   */
  async fetchToken(signal) {
    const { fetchToken, tokenTimeout = 10000 } = this.options;
    const call = new AbortController();
    const abort = () => call.abort();
    signal.addEventListener('abort', abort);
    try {
      if (!fetchToken) return this.checkUser('');
      // The race also ends the wait for a function that ignores its signal.
      const token = await Promise.race([
        fetchToken(call.signal),
        sleep(tokenTimeout, call.signal).then(() => Promise.reject(new Error(`no token within ${tokenTimeout} ms`))),
      ]);
      if (signal.aborted) return undefined;
      if (token === noToken) return this.checkUser('');
      if (typeof token === 'string' && token !== '') return this.checkUser(token);
      if (token !== null) throw new TypeError('fetchToken must return a token, noToken or null');
      this.stop(failure('signed_out', 'there is no token for this user'));
    } catch (error) {
      if (!signal.aborted) this.tell('warning', failure('token_unavailable', error));
    } finally {
      signal.removeEventListener('abort', abort);
      abort();
    }
    return undefined;
  }

  /**
   * Returns the token, unless it is of another user. Only a guest may become somebody else.
   * @param {string} token
   */
  checkUser(token) {
    const named = (this.options.userOf ?? userInClaims)(token);
    const user = named == null ? named : String(named);
    // The application's own answer takes the place of the server's check.
    if (this.options.userOf && user !== undefined) this.expected = {};
    if (this.user !== null) {
      if (user === undefined) return token;
      const isOther = this.user === undefined ? user === null && this.wasAdmitted : user !== this.user;
      if (isOther) return void this.stopForOtherUser();
    }
    this.user = user;
    return token;
  }

  prepareSession() {
    if (this.isGuestSession && this.user !== null) this.forgetGuest();
    this.isGuestSession = this.user === null;
  }

  /** What a guest has emitted is not sent as the user who signs in. */
  forgetGuest() {
    this.expected = {};
    this.outbox.discard();
  }

  /** The server has refused a connection for a change of user that the token does not show. */
  onOtherUser() {
    if (this.expected.user !== null) return this.stopForOtherUser();
    this.forgetGuest();
    this.restart();
  }

  /** The page still has the first user's state, and may repeat that user's events, so the client cannot simply carry on. */
  stopForOtherUser() {
    this.outbox.hold();
    this.positions.clear();
    this.stop(failure('user_changed', 'the user has changed'));
    this.outbox.discard();
  }

  /** @param {(token: string) => void} send */
  async authenticate(send) {
    // socket.io-client keeps an event that arrives as the connection breaks, although recovery sends it again.
    this.socket.receiveBuffer.length = 0;
    const signal = this.nextTransport();
    for (let attempt = 0; !signal.aborted; attempt++) {
      const token = await this.fetchToken(signal);
      if (signal.aborted) return;
      this.prepareSession();
      if (token !== undefined) return send(token);
      await this.backOff(attempt, signal);
    }
  }

  /**
   * If no attempt succeeds, the server closes the transport at `exp`, and the next admission decides.
   * @param {number} [exp] It is absent if the application has asked for the refresh.
   * @returns {Promise<Answer | undefined>} It is undefined if the transport closes first.
   */
  async renew(exp) {
    // A notice that recovery replays is about the token of an earlier connection.
    if (this.state !== 'online') return undefined;
    const { signal } = this.transport;
    for (let attempt = 0; !signal.aborted; attempt++) {
      const number = ++this.refreshes.begun;
      const token = await this.fetchToken(signal);
      if (signal.aborted) break;
      if (this.isGuestSession && this.user !== null) return this.restart();
      // A cache may return the old token. The server would accept that, and would not send another notice.
      if (token !== undefined && number > this.refreshes.sent && (!exp || claimsOf(token)?.exp !== exp)) {
        this.refreshes.sent = number;
        const answer = await this.ask('refresh', token);
        const { error } = answer;
        if (error?.code === 'user_changed') this.stopForOtherUser();
        if (signal.aborted) break;
        if (!error) return answer;
        // A server that has keys accepts the lack of a token only at an admission.
        if (!exp && token === '' && error.code === 'token_invalid') return this.restart();
        this.tell('warning', error);
        if (!temporaryCodes.has(error.code) && error.code !== 'token_expired') return answer;
      }
      await this.backOff(attempt, signal);
    }
    return undefined;
  }

  // ---- rooms ----

  /** @type {(verb: Wish['verb'], room: string, start?: Start, isFirstJoin?: boolean) => Promise<Answer>} */
  async wish(verb, room, start, isFirstJoin) {
    if (this.state === 'stopped') return { error: failure('stopped', 'the client has stopped') };
    const earlier = this.wishes.get(room);
    const isReload = Boolean(start && earlier?.verb === verb && (earlier.wasReset || isFirstJoin));
    if (earlier?.verb === verb && !isReload) return earlier.answer;
    if (!isReload) earlier?.settle({ error: failure('cancelled', `a later ${verb} has replaced this call`) });
    if (start || earlier?.verb === 'leave') this.positions.delete(room);
    const wish = /** @type {Wish} */ ({ room, verb, start, isReload, resetAt: isReload ? earlier?.resetAt : undefined });
    wish.answer = new Promise((resolve) => { wish.settle = resolve; });
    if (isReload) wish.answer.then(earlier?.settle);
    this.wishes.set(room, wish);
    // The replay of this join is not for the subscribers. They continue from their own positions after it.
    for (const one of this.subscribersOf(room)) one.pause();
    if (this.state !== 'online') return wish.answer;
    if (verb === 'leave') this.leaveInTurn(wish, earlier?.replay);
    else this.fulfil([wish]);
    return wish.answer;
  }

  /**
   * A leave waits for a running replay. A join can then still cancel it, and the server does not replay a second time.
   * It also waits for held events, which may be meant for its room.
   * @type {(wish: Wish, replay?: Promise<unknown>) => Promise<void>}
   */
  async leaveInTurn(wish, replay) {
    const { signal } = this.transport;
    if (replay || this.outbox.released) await Promise.all([replay, this.outbox.released]);
    if (!signal.aborted && this.wishes.get(wish.room) === wish) this.fulfil([wish]);
  }

  /**
   * Sends the wishes in rounds. A load follows a round, because one before a join would miss the events between the two.
   * @param {Wish[]} wishes
   */
  async fulfil(wishes) {
    const { signal } = this.transport;
    const open = () => wishes.filter((wish) => !wish.isConfirmed && this.wishes.get(wish.room) === wish);
    for (let attempt = 0; !signal.aborted; attempt++) {
      await Promise.all(open().map((wish) => this.request(wish, signal)));
      if (!signal.aborted) this.tellLoad();
      if (open().length === 0) return;
      await this.backOff(attempt, signal);
    }
  }

  /** @type {(wish: Wish, signal: AbortSignal) => Promise<void>} */
  async request(wish, signal) {
    const { room, verb } = wish;
    wish.isOvertaken = false;
    const [position, start] = [this.position(room), this.startOf(room)];
    wish.isReload = false;
    const mayPrecedeLeave = [...this.wishes.values()].some((other) => other.verb === 'leave');
    wish.replay = start && this.ask(verb, room, start);
    const answer = await (wish.replay ?? this.ask(verb, room));
    wish.replay = undefined;
    if (signal.aborted || wish.isOvertaken || this.wishes.get(room) !== wish) return;
    if (answer.error && temporaryCodes.has(answer.error.code)) return this.tell('warning', answer.error);
    if (answer.error?.code === 'too_many_rooms' && mayPrecedeLeave) return;
    if (answer.error && badStartCodes.has(answer.error.code) && position) {
      // The application has not given this position, so it must not lose the room over it.
      wish.start = undefined;
      return this.dropPosition(room);
    }
    wish.settle(answer);
    if (verb === 'leave') {
      this.wishes.delete(room);
      if (answer.ok) this.dropRoom(room);
    } else if (answer.error && start && badStartCodes.has(answer.error.code) && this.subscribers.has(room)) {
      // The wrong start of a join must not cost the subscribers their room.
      this.joined.delete(room);
      this.wishes.delete(room);
      this.wish('join', room);
    } else if (answer.error) {
      this.forget({ room, reason: answer.error.code }, answer.error.message);
    } else {
      wish.isConfirmed = true;
      // Entries that follow the ack can be handled before this line.
      if (answer.position && this.position(room) === position) this.positions.set(room, answer.position);
      if (wish.needsLoad) this.dueLoad = this.dueLoad ?? 'late_join';
      for (const one of this.subscribersOf(room)) one.resume();
    }
  }

  /** @param {Events['left']} left */
  onLeft(left) {
    const wish = this.wishes.get(left.room);
    if (wish && !wish.isConfirmed) wish.isOvertaken = true;
    else this.forget(left);
  }

  /** @param {Events['left']} left */
  forget(left, message = 'the backend has removed this client from the room') {
    const subscribers = this.subscribersOf(left.room);
    this.subscribers.delete(left.room);
    this.joined.delete(left.room);
    this.wishes.delete(left.room);
    this.dropRoom(left.room);
    for (const one of subscribers) one.end(failure(left.reason, message));
    this.tell('left', left);
  }

  /** @param {string} room */
  dropRoom(room) {
    this.positions.delete(room);
    this.dropList(room);
  }

  // ---- subscriptions ----

  /** @param {string} room */
  isIn(room) {
    return this.state === 'online' && Boolean(this.wishes.get(room)?.isConfirmed);
  }

  /** @param {string} room */
  subscribersOf(room) {
    return [...this.subscribers.get(room) ?? []];
  }

  allSubscribers() {
    return [...this.subscribers.values()].flatMap((ofRoom) => [...ofRoom]);
  }

  /** @param {Subscriber} subscriber */
  removeSubscriber(subscriber) {
    const { room } = subscriber;
    const ofRoom = this.subscribers.get(room);
    if (!ofRoom?.delete(subscriber) || ofRoom.size > 0) return;
    this.subscribers.delete(room);
    // A component that mounts in the same turn takes over the room, so other members see no leave.
    queueMicrotask(() => {
      if (this.wishes.has(room) && !this.joined.has(room)) this.leave(room);
    });
  }

  // ---- history ----

  /**
   * An entry and a reset both end with `{room, position}`, which the offset of recovery may follow.
   * @type {(event: string, args: any[]) => void}
   */
  noteEntry(event, args) {
    const index = args.length - (typeof args[args.length - 1] === 'string' ? 2 : 1);
    const { room, position, replaces, original } = args[index] ?? {};
    if (typeof room !== 'string' || typeof position !== 'string') return;
    const texts = [room, position, replaces, original].filter((one) => typeof one === 'string');
    if (Object.keys(args[index]).length !== texts.length) return;
    this.positions.set(room, position);
    if (event === 'gossamer:reset') return;
    for (const one of this.subscribersOf(room)) one.receive({ event, args: args.slice(0, index), position, replaces, original });
  }

  /** @param {{room: string, position: string}} reset */
  onReset({ room, position }) {
    const wish = this.wishes.get(room);
    if (wish && !wish.isConfirmed) {
      // In a room of the grant, the admission and the join each answer the same start.
      if (wish.resetAt === position) return;
      wish.resetAt = position;
    }
    this.tellReset(room);
  }

  /** @param {string} room */
  dropPosition(room) {
    this.positions.delete(room);
    this.tellReset(room);
  }

  /** @param {string} room */
  tellReset(room) {
    const wish = this.wishes.get(room);
    if (wish) wish.wasReset = true;
    for (const one of this.subscribersOf(room)) one.reset();
    this.tell('reset', { room });
  }

  /** @param {string} room */
  startOf(room) {
    const [wish, since] = [this.wishes.get(room), this.position(room)];
    return since && wish?.verb !== 'leave' && !wish?.isReload ? { since } : wish?.start;
  }

  /**
   * A room of the grant needs its start at the admission, before any live entry. Only the server knows which rooms these are.
   * @param {{history?: object} | undefined} auth
   */
  withStarts(auth) {
    const rooms = [...this.wishes.keys(), ...this.positions.keys()];
    const starts = rooms.map((room) => [room, this.startOf(room)]).filter(([, start]) => start);
    if (starts.length === 0 || this.omitsStarts) return auth;
    return { ...auth, history: { ...auth?.history, ...Object.fromEntries(starts) } };
  }

  // ---- presence ----

  /** @param {Presence} list */
  setList(list) {
    this.lists.set(list.room, list);
    this.tell('presence', list);
  }

  /** @param {{room: string, count: number, joined: PresentUser[], left: string[], updated?: PresentUser[]}} diff */
  changeList({ room, count, joined, left, updated = [] }) {
    const list = this.lists.get(room);
    if (!list) return;
    const changed = new Set([...left, ...joined.map(({ user }) => user)]);
    const newer = new Map(updated.map((one) => [one.user, one]));
    const kept = list.users.filter(({ user }) => !changed.has(user)).map((one) => newer.get(one.user) ?? one);
    this.setList({ room, count, users: [...kept, ...joined] });
  }

  /** @param {string} room */
  dropList(room) {
    if (this.lists.delete(room)) this.tell('presence', { room, count: 0, users: [] });
  }

  // ---- what the application is told ----

  /** @param {State} state */
  setState(state) {
    if (this.state === state || this.state === 'stopped') return;
    this.state = state;
    this.tell('state', state);
  }

  tellLoad() {
    const reason = this.dueLoad;
    if (!reason || this.state !== 'online') return;
    this.dueLoad = undefined;
    this.tell('load', { reason });
  }

  /** @type {<Name extends keyof Events>(name: Name, value: Events[Name]) => void} */
  tell(name, value) {
    for (const entry of [...this.listeners]) if (entry.name === name) guarded(() => entry.listener(value));
  }
}

/**
 * The result has only bound functions, so a proxy around it, such as Vue's, never reaches the client's own data.
 * @type {typeof import('./gossamer.d.mts').connect}
 */
export function connect(socket, options = {}) {
  const client = new SocketClient(socket, options);
  return {
    get state() {
      return client.state;
    },
    on: client.on.bind(client),
    join: client.join.bind(client),
    leave: client.leave.bind(client),
    subscribe: client.subscribe.bind(client),
    whisper: client.whisper.bind(client),
    history: client.history.bind(client),
    position: client.position.bind(client),
    presence: client.presence.bind(client),
    refresh: client.refresh.bind(client),
    close: client.close.bind(client),
  };
}
