// The types of gossamer.mjs, the client module for gossamer's backend mode.
import type { Socket } from 'socket.io-client';

export interface Options {
  /**
   * Returns a new token, or null if the user is signed out, which stops the client. If it throws or takes too long, it is called
   * again after a pause. Leave it out for anonymous clients, and if the `connect` hook reads a cookie.
   */
  fetchToken?: (signal: AbortSignal) => string | null | Promise<string | null>;
  /** How many milliseconds one call of `fetchToken` may take. The default is 10,000. */
  tokenTimeout?: number;
}

export interface Failure {
  code: string;
  message: string;
}

export type Answer = { ok: true; error?: undefined } | { ok?: undefined; error: Failure };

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
  /** Joins a room as soon as that is possible, and again in each new session. */
  join(room: string): Promise<Answer>;
  /** Leaves a room as soon as that is possible. */
  leave(room: string): Promise<Answer>;
  /** Sends an event to the room's other members. It is dropped unless the client is online. */
  whisper(room: string, event: string, ...args: unknown[]): Promise<Answer>;
  /** Returns the room's list, if the client has one. A change replaces the object. */
  presence(room: string): Presence | undefined;
  /** Disconnects the socket, and stops the client. */
  close(): void;
}

/** Connects a socket that `io()` has just returned, and keeps it connected and in its rooms. */
export function connect(socket: Socket, options?: Options): Client;
