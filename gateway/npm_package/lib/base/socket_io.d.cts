// The types of Socket.IO and Engine.IO as this package sees them: with the private members that it uses, and with its own
// sessions and adapter. internals.cjs checks at run time that a release has these members.
import type { IncomingMessage, ServerResponse } from 'node:http';
import type * as engineIo from 'engine.io';
import type * as socketIo from 'socket.io';
import type * as adapters from 'socket.io-adapter';
import type { Decoder } from 'socket.io-parser';
import type { Flags, Packet, Selection } from '../adapter/adapter.cjs';
import type { Connection } from '../engine/connection.cjs';

/** `Omit` also drops the private members of a class, so `Members` can declare them. */
type With<Class, Members> = Omit<Class, keyof Members> & Members;

type Encoder = { encode(packet: Partial<Packet>): unknown[] };

export type Server = With<socketIo.Server, {
  _adapter: Function;
  _nsps: Map<string, Namespace>;
  adapter(): AdapterClass;
  constructor: new (options: Partial<socketIo.ServerOptions>) => Server;
  eio: Engine;
  encoder: Encoder;
  engine: Engine;
  of(name: string): Namespace;
  opts: Partial<socketIo.ServerOptions>;
  parentNsps: Map<unknown, { children: Set<Namespace> }>;
  sockets: Namespace;
}> & Record<symbol, any>;

export type Namespace = With<socketIo.Namespace, {
  _add(client: Client): void;
  _createSocket(client: Client, auth: object): Promise<Socket>;
  _onServerSideEmit(event: unknown[]): void;
  adapter: Adapter;
  server: Server;
  sockets: Map<string, Socket>;
}>;

/** Socket.IO declares rooms as strings, but takes any value. */
export type Socket = With<socketIo.Socket, {
  _onclose(reason: string): void;
  _onerror(failure: unknown): void;
  acks: Map<number, Function>;
  adapter: Adapter;
  client: Client;
  conn: Connection;
  fns: Function[];
  handshake: socketIo.Socket['handshake'] & { sessionStore?: unknown };
  id: string;
  join(rooms: unknown): void;
  leave(room: unknown): void;
  notifyOutgoingListeners(packet: unknown): void;
  nsp: Namespace;
  onack(packet: unknown): void;
  pid?: string;
  request: Request;
  run(event: unknown[], done: (failure?: unknown) => void): void;
  server: Server;
}> & Record<symbol, unknown>;

export type Client = With<socketIo.Socket['client'], {
  _packet(packet: unknown, options?: unknown): void;
  conn: Connection;
  connect(namespace: string): void;
  connectTimeout?: NodeJS.Timeout;
  decoder: Decoder;
  ondecoded(packet: unknown): void;
  setup(): void;
  writeToEngine(frames: unknown[], options: object): void;
}>;

export type BroadcastOperator = With<socketIo.Server['local'], {
  adapter: Adapter;
  constructor: new (adapter: Adapter, rooms: Set<unknown>, except: Set<unknown>, flags: Flags) => BroadcastOperator;
  exceptRooms: Set<unknown>;
  flags: Flags;
  rooms: Set<unknown>;
}>;

/** A class cannot override the methods of a mapped type, so this repeats those that adapter.cjs overrides. */
export type InMemoryAdapter = With<adapters.Adapter, {
  encoder: Encoder;
  nsp: Namespace;
  rooms: Map<unknown, Set<string>>;
  addAll(id: string, rooms: Set<unknown>): void;
  addSockets(selection: Selection, rooms: unknown[]): void;
  apply(selection: Selection, visit: (socket: Socket) => void): void;
  broadcast(packet: Packet, selection: Selection): void;
  broadcastWithAck(packet: Packet, selection: Selection, onCount: (count: number) => void, ack: Function): void;
  del(id: string, room: unknown): void;
  delSockets(selection: Selection, rooms: unknown[]): void;
  disconnectSockets(selection: Selection, closes: boolean): void;
  fetchSockets(selection: Selection): Promise<{ id: string }[]>;
  init(): void;
  persistSession(session: { sid: string }): void;
  restoreSession(): unknown;
  serverCount(): Promise<number>;
  serverSideEmit(event: unknown[]): void;
  sockets(rooms: Set<unknown>): Promise<Set<string>>;
}>;

/** What adapter.cjs and acks.cjs store on an adapter. */
interface AdapterState {
  /** True for the view of an adapter that asks only the clients of this process. */
  isAlone?: boolean;
  requestsTimeout?: number;
  /** The sockets whose sessions are tapped. */
  tapped?: Set<Socket>;
}

export interface AdapterClass {
  new (nsp: Namespace): InMemoryAdapter & AdapterState;
  prototype: InMemoryAdapter;
}

/** This may be an adapter of the application, which lacks the members of ours. */
export type Adapter = InMemoryAdapter & AdapterState & { isWrapped?: boolean };

export type Engine = With<engineIo.Server, {
  clients: Record<string, Connection>;
  createTransport(name: string, request: object): engineIo.Transport;
  init(): void;
  /** The constructor has filled in the defaults. */
  opts: With<Required<engineIo.ServerOptions>, { cookie?: Exclude<engineIo.ServerOptions['cookie'], true>; path?: string }>;
  ws?: { options?: { WebSocket?: Function } };
}>;

export type Request = IncomingMessage & {
  _query: Record<string, string>;
  res: ServerResponse;
  /** The values of Set-Cookie in the response to a handshake. */
  cookiesSet?: { lines: string[]; atMs: number };
};
