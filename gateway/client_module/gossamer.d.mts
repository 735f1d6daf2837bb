// The types of gossamer.mjs, the client module for gossamer's backend mode.
import type { Socket } from 'socket.io-client';

/** `fetchToken` returns this for a guest, who connects without a token. */
export const noToken: unique symbol;

/** The only valid symbol is `noToken`, whose own type TypeScript loses when it infers the result of a function. */
export type Token = string | symbol | null;

export interface Options {
  /**
   * Returns a new token, or null if the user is signed out, which stops the client. If it throws or takes too long, it is called
   * again after a pause. Leave it out for anonymous clients, and if the `connect` hook reads a cookie.
   */
  fetchToken?: (signal: AbortSignal) => Token | Promise<Token>;
  /**
   * Returns whose token this is: null for a guest, and undefined if that is unknown. The token is empty if there is none.
   * The client stops when its user changes. By default it reads `sub`, or else `user_id`, from a JWT, and the server also compares
   * the user of each connection. An answer other than undefined takes the place of that comparison.
   */
  userOf?: (token: string) => string | number | null | undefined;
  /** How many milliseconds one call of `fetchToken` may take. The default is 10,000. */
  tokenTimeout?: number;
}

export interface Failure {
  code: string;
  message: string;
}

export type Answer<Fields = unknown> = ({ ok: true; error?: undefined } & Fields) | { ok?: undefined; error: Failure };

/** Where the replay of a room's history begins: with so many of its latest entries, without deletions, or after a position. */
export type Start = { last: number; since?: undefined } | { since: string; last?: undefined };

/** The argument that follows an entry's own ones, in a listener on the socket. */
export interface EntryMeta {
  room: string;
  position: string;
  /** The position of an earlier entry that this one replaces or deletes. */
  replaces?: string;
  /** The first position of the chain, if the replaced entry had replaced one too. */
  original?: string;
}

export interface SubscribedEntry {
  position: string;
  event: string;
  args: unknown[];
  /** The position of an earlier entry that this one replaces or deletes. */
  replaces?: string;
  /** The first position of the chain, if the replaced entry had replaced one too. */
  original?: string;
}

export interface Entry extends SubscribedEntry {
  /** Milliseconds since 1970. */
  time: number;
}

export interface Page {
  /** The oldest comes first. */
  entries: Entry[];
  /** The server has cut the page at 16 MiB, and the client could not read the rest. So it is short, but not the last one. */
  more?: boolean;
  complete: boolean;
  reason?: 'entries_removed' | 'unknown_position';
}

/** Only the join of a room with history has these fields. */
export interface Joined {
  position?: string;
  complete?: boolean;
  reason?: Page['reason'];
}

export interface SubscribeOptions {
  /** Replays so many of the latest entries, at most 10,000: at the start unless there is `since`, and after each reset. */
  last?: number;
  /** Starts with the entries after this position. */
  since?: string;
  /** Gets the replay and then the live entries, each once and in order. */
  onEntry?: (entry: SubscribedEntry) => void;
  /** The history cannot continue. Clear what you show; the replay of `last` follows. */
  onReset?: () => void;
  /** The subscription has ended without `unsubscribe`. The code is that of a refusal, the reason of `left`, or `stopped`. */
  onEnd?: (why: Failure) => void;
}

export interface Subscription {
  /** Resolves after the first replay, or with an error if the subscription ends before that. */
  readonly ready: Promise<Answer>;
  /** Ends all calls of the handlers. A repeat does nothing. */
  readonly unsubscribe: () => void;
}

export type State = 'connecting' | 'online' | 'stopped';

export interface PresentUser {
  user: string;
  info: Record<string, unknown>;
}

export interface Presence {
  readonly room: string;
  readonly users: readonly PresentUser[];
  /** This counts all users, while `users` has only a part of a large room. */
  readonly count: number;
}

export interface Events {
  /** The client's `state` has changed. */
  state: State;
  /** The application should load its state from the backend now. */
  load: { reason: 'start' | 'session' | 'gap' | 'late_join' };
  /** The client is out of a room without having asked. The reason is `leave`, `refresh`, or the code of a refused join. */
  left: { room: string; reason: string };
  /** A room's history cannot continue from the client's position. The application should load that room's state again. */
  reset: { room: string };
  /** Another member has whispered. The server sets `user`, but `event` and `args` are that client's input. */
  whisper: { room: string; user: string | null; event: string; args: unknown[] };
  /** A room has a new presence list. */
  presence: Presence;
  /** Something has failed, and the client carries on. */
  warning: Failure;
  /** The client has ended for good. */
  stopped: Failure;
}

/** The promises of a client never reject. */
export interface Client {
  readonly state: State;
  /** Adds a listener, and returns a function that removes it. */
  on<Name extends keyof Events>(name: Name, listener: (value: Events[Name]) => void): () => void;
  /** Joins a room as soon as that is possible, and again in each new session. A history replays before the answer. */
  join(room: string, start?: Start): Promise<Answer<Joined>>;
  /** Leaves a room as soon as that is possible, and it has no subscription. */
  leave(room: string): Promise<Answer>;
  /** Keeps the client in a room until `unsubscribe`. Each subscription has its own replay, which no other listener gets. */
  subscribe(room: string, options?: SubscribeOptions): Subscription;
  /** Sends an event to the room's other members. It is dropped unless the client is online. */
  whisper(room: string, event: string, ...args: unknown[]): Promise<Answer>;
  /** Reads up to 100 entries of a room that the client is in. It fails unless the client is online. */
  history(room: string, range?: (Start | { before?: string }) & { limit?: number }): Promise<Answer<Page>>;
  /** Returns the position from which the room would resume, if the client has one. */
  position(room: string): string | undefined;
  /** Returns the room's list, if the client has one. A change replaces the object. */
  presence(room: string): Presence | undefined;
  /** Fetches a token and presents it as soon as that is possible. A guest who has signed in gets a new session. */
  refresh(): Promise<Answer>;
  /** Disconnects the socket, and stops the client. */
  close(): void;
}

/** Connects a socket that `io()` has just returned, and keeps it connected and in its rooms. */
export function connect(socket: Socket, options?: Options): Client;
