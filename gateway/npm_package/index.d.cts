/** Messages of a living node were lost for this process. */
export interface Gap {
  /** `restart` says that this process's child has crashed. docs/delivery.md explains the others. */
  cause: 'partition' | 'unreachable' | 'overflow' | 'blocked_lane' | 'refused' | 'redis' | 'restart';
  /** The node whose messages are missing, or an empty string. */
  node: string;
  /** False if only messages for the application were lost, such as those of `serverSideEmit`. */
  affectsClients: boolean;
}

export interface Member {
  name: string;
  address: string;
  state: 'up' | 'suspect' | 'down' | 'left';
}

/** The gossamer side of one Socket.IO server. Its requests reject before the server listens, and after it has closed. */
export interface Gossamer {
  on(event: 'gap', listener: (gap: Gap) => void): this;
  once(event: 'gap', listener: (gap: Gap) => void): this;
  off(event: 'gap', listener: (gap: Gap) => void): this;
  /** This process's node comes first. The list is empty without a cluster, and up to a second old. */
  members(): Promise<Member[]>;
  /** The metrics of this process's node, in the text format of Prometheus. */
  metrics(): Promise<string>;
  /** Resolves when all nodes know the sockets and rooms that this process has now. Rejects if some do not confirm that. */
  synced(): Promise<void>;
  /** True if this process's child runs and can take new clients. It never rejects, and takes at most 2 s. */
  isReady(): Promise<boolean>;
  /**
   * For a job, that is, a server without a port. Resolves when all workers have the events that it has sent since the last call.
   * Rejects if they have reached nobody, or if a worker does not confirm them.
   */
  delivered(): Promise<void>;
  /** Names the socket's user, for `gossamer trace --user` and for fair limits. An empty or missing name is ignored. */
  setUser(socket: { readonly nsp: object }, user: string | number | bigint | null | undefined): void;
}

export interface Options {
  /** The option `key` of the Redis emitters for this server, in place of `GOSSAMER_REDIS_KEY`. Set it before the server listens. */
  redisKey?: string;
}

/**
 * Runs a Socket.IO server on gossamer. Call it before the first client connects. Further calls, also under the preload, return the
 * same object.
 *
 * Throws if `io` is no server of socket.io 4.6 or a later 4.x, or if the gossamer program is not installed.
 */
export function attach(io: { readonly sockets: object; of(name: string): object }, options: Options): Gossamer;
export function attach(io: { readonly sockets: object; of(name: string): object }): Gossamer;
