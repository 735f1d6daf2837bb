/** Messages of a living node were lost for this process. */
export interface Gap {
  /** `restart` says that this worker's gossamer process has crashed. docs/reference/delivery.md explains the others. */
  cause: 'partition' | 'unreachable' | 'overflow' | 'blocked_lane' | 'refused' | 'redis' | 'restart';
  /** The node whose messages are missing, or an empty string. */
  node: string;
  /** False if only messages for the application were lost, such as those of `serverSideEmit`. */
  affectsClients: boolean;
}

export interface Warning extends Error {
  /** It stays the same in later releases, while the message may change. docs/reference/warnings.md lists the codes. */
  code: string;
}

export interface Member {
  name: string;
  address: string;
  state: 'up' | 'suspect' | 'down' | 'left';
}

/** 7 and '7' are one key. A string has 1 to 256 characters. */
export type Key = string | number;

/**
 * One worker, the holder, serves all sockets and requests of a key; see docs/affinity.md. A rule returns a `Key` or a promise of
 * one. Any other result, or an exception, means no key. A promise that rejects or takes 5 s refuses the request or the event.
 * Rules see input that nobody has authenticated. docs/reference/affinity.md has the limits and faults.
 */
export interface AffinityRules<OwnKey extends Key = string> {
  /**
   * Finds the key of a handshake or an HTTP request. `url` is a `URL` object, and not a string. The rule cannot read the body, or
   * what middleware adds, such as `request.session`.
   */
  request?(url: URL, request: import('node:http').IncomingMessage): unknown;
  /** Finds the key of a client that connects to a namespace. It takes precedence over the key from `request`. */
  connect?(namespace: string, auth: Record<string, any>): unknown;
  /**
   * Finds the key of a client's event. `this` is the socket, unless the rule is an arrow function. A rule that uses `this` runs
   * when the earlier events have reached their handlers.
   */
  event?(this: any, name: string, ...args: any[]): unknown;
  /**
   * Finds a key that the server has made, in an event or an ack. For an ack, the rule gets the name of the event that it answers,
   * and the ack's arguments: `(name, reply) => name === 'create' && reply.id`.
   */
  sent?(name: string, ...args: any[]): unknown;
  /** Finds a key that the server has made, in a JSON response of up to 64 KiB with a status below 400, also a compressed one. */
  response?(url: URL, json: any): unknown;
  /** Up to 8 names. When a socket moves, the latest event of each name runs again at the holder. */
  repeat?: readonly string[];
  /**
   * When a socket moves, it has a copy of its `data` before the holder's middleware runs. Maps, sets, dates and binary data
   * arrive, but classes, functions and sockets do not. A method `toJSON` applies, and causes a warning if it drops a property.
   */
  keepData?: boolean;
  /**
   * Says whether this worker has state for a key, also while that state is loading or being written. It is asked after 10 s
   * without sockets or requests, and again at growing intervals. Only `false` frees a key. An exception, or a result that is not
   * a boolean, keeps the key and causes a warning. An async answer is ignored if a client has come meanwhile.
   */
  has?(key: OwnKey): boolean | PromiseLike<boolean>;
  /**
   * Reads a key's state from your storage, and replaces any copy in your variables. It runs when this worker takes the key,
   * before its first traffic, and again if it has traffic after `release`. It is skipped after `restore`, and for keys from
   * `sent` and `response`. It precedes your checks, so it must create nothing. If it fails or takes 10 s, the traffic is refused.
   * In the second case, `signal` is aborted, and the rule must change no variable any more.
   */
  load?(key: OwnKey, signal: AbortSignal): unknown;
  /**
   * Returns a key's state of up to 32 MiB when its worker stops, or `undefined` if it has none. It may be async, and must delete
   * nothing. Maps, sets, dates and binary data arrive, but classes, functions, sockets and timers do not. A method `toJSON`
   * applies, and the first property that it drops causes a warning.
   */
  save?(key: OwnKey): unknown;
  /** Takes the result of another worker's `save`. It may be async. If it throws or rejects, that worker keeps the key. */
  restore?(key: OwnKey, value: any): unknown;
  /** If true, `has`, `load`, `save`, `restore`, `keyLost` and `keys()` give you a key that spells a number as that number. */
  numberKeys?: boolean;
  /** A worker waits this long for the keys that it does not hand over. The default is 0, or an hour in `gossamer reload`. */
  drainMs?: number;
  /** From this number of keys in the cluster on, whoever has most gets no more. The default is 250,000. */
  keysMax?: number;
}

export interface HandoverResult {
  /** The number of keys that other workers have restored. */
  handedOver: number;
  /** The number of keys that this worker still holds. */
  kept: number;
}

/** The gossamer side of one Socket.IO server. Its requests reject before the server listens, and after it has closed. */
export interface Gossamer<OwnKey extends Key = string> {
  /** While there is no listener, a gap that affects clients makes this worker's clients reconnect, without recovery. */
  on(event: 'gap', listener: (gap: Gap) => void): this;
  once(event: 'gap', listener: (gap: Gap) => void): this;
  off(event: 'gap', listener: (gap: Gap) => void): this;
  /** Each handle gets the warnings of the whole process. While one has a listener, they are not printed. */
  on(event: 'warning', listener: (warning: Warning) => void): this;
  once(event: 'warning', listener: (warning: Warning) => void): this;
  off(event: 'warning', listener: (warning: Warning) => void): this;
  /** This worker does not hold a key for which it may have state. It has closed the key's clients. */
  on(event: 'keyLost', listener: (key: OwnKey) => void): this;
  once(event: 'keyLost', listener: (key: OwnKey) => void): this;
  off(event: 'keyLost', listener: (key: OwnKey) => void): this;
  /**
   * Takes a key for this worker. Resolves to false if another worker holds it. It resolves to true after `load`, and no worker
   * that reaches this one can then make the key. The key may have state here, so check for that afterwards. Rejects at the limit of
   * keys, after a signal to stop, during a handover, if `load` fails, and when it reaches too few other workers. The socket is
   * charged for the key, and is one of its clients.
   */
  claim(key: Key, socket?: { readonly nsp: object }): Promise<boolean>;
  /**
   * Frees a key of this worker whose state has ended. Its sockets stay connected, and the key stays with this worker until they
   * have left or used another key. A connect, an event or a request that names the key meanwhile cancels the release.
   */
  release(key: Key): void;
  /**
   * True if this worker holds the key. In a handover, it is false from the call of `save` on, and also while this worker
   * is cut off from most hosts. After the worker or its child has stood still for over 3 s, it is false until the child has
   * confirmed its lease, so false does not mean that the key is lost; `keyLost` says that.
   */
  holds(key: Key): boolean;
  /** The keys that this worker holds. */
  keys(): OwnKey[];
  /**
   * Takes no more keys, and hands the present ones over with `save`, or waits for `drainMs`. It never rejects. SIGTERM, SIGINT,
   * `io.close()`, `server.close()` and the end of a worker's primary call it.
   */
  handOver(): Promise<HandoverResult>;
  /** This process's node comes first. The list is empty without a cluster, and up to a second old. */
  members(): Promise<Member[]>;
  /** The metrics of this process's node, in the text format of Prometheus. */
  metrics(): Promise<string>;
  /** Resolves when all nodes know the sockets and rooms that this process has now. Rejects if some do not confirm that. */
  synced(): Promise<void>;
  /** True if this worker's gossamer process runs and can take new clients. It never rejects, and takes at most 2 s. */
  isReady(): Promise<boolean>;
  /**
   * For a job, that is, a server without a port. Resolves when all workers have the events that it has sent since the last call.
   * Rejects if they have reached nobody, or if a worker does not confirm them.
   * Without this call, such a loss makes the process exit with 3.
   */
  delivered(): Promise<void>;
  /** Names the socket's user, for `gossamer trace --user` and for fair limits. An empty or missing name is ignored. */
  setUser(socket: { readonly nsp: object }, user: string | number | bigint | null | undefined): void;
}

export interface Options {
  /**
   * The option `key` of the Redis emitters for this server, in place of `GOSSAMER_REDIS_KEY`. Set it before the server listens.
   */
  redisKey?: string;
  /**
   * Rules, `query:NAME` or a module's path. Its members override those of `GOSSAMER_AFFINITY`. Set it before the server listens.
   */
  affinity?: AffinityRules | string;
}

export interface NumberOptions extends Omit<Options, 'affinity'> {
  affinity: AffinityRules<number> & { numberKeys: true };
}

/**
 * Runs a Socket.IO server on gossamer. Call it before the first client connects. Further calls, also under the preload, return
 * the same object. Where gossamer cannot run, as on macOS and Windows, it warns, and the object works for a single process.
 * Throws if `io` is no server of socket.io 4.6 or a later 4.x, or if the gossamer program is not installed.
 */
export function attach(io: { readonly sockets: object; of(name: string): object }, options: NumberOptions): Gossamer<number>;
export function attach(io: { readonly sockets: object; of(name: string): object }, options: Options): Gossamer;
export function attach(io: { readonly sockets: object; of(name: string): object }): Gossamer;
