// This uses the types of socket.io-gossamer for affinity, users, jobs and Redis, and must compile.
import { Server, type Socket } from 'socket.io';
import {
  attach, type AffinityRules, type Gossamer, type HandoverResult, type Key, type NumberOptions, type Options,
} from 'socket.io-gossamer';

declare function use<Value>(value: Value): void;

const games = new Map<string, number[]>();
const rules: AffinityRules = {
  request: (url, request) => url.searchParams.get('game') ?? request.headers['x-game'],
  connect: async (namespace, auth) => namespace.startsWith('/games') && auth.game.id,
  event(name, ...args) { return name.startsWith('play') ? args[0].code : this.data.game; },
  sent: (name, reply) => name.startsWith('create') && reply.key,
  response: (url, json) => url.pathname === '/create' && json.key,
  repeat: ['login'] as const,
  save: async (key) => games.get(key),
  restore: (key, game) => games.set(key, game),
  drainMs: 1000,
  keysMax: 10,
};
use<AffinityRules>({ event(this: Socket, name: string, code: number) { return this.id + name + code; } });
use<Options[]>([{}, { affinity: {} }, { affinity: 'query:game' }, { redisKey: 'games' }]);
use<AffinityRules[]>([{ keepData: true, has: (key) => games.has(key) }, { has: async (key) => games.has(key) }]);
use<AffinityRules>({ load: async (key, signal) => signal.aborted || games.delete(key) });

const io = new Server();
const gossamer: Gossamer = attach(io, { affinity: rules, redisKey: 'games' });
use<Gossamer[]>([io].map(attach));
const onLoss = (key: string) => games.delete(key);
gossamer.on('keyLost', (key) => key.length).once('keyLost', onLoss).off('keyLost', onLoss).on('gap', (gap) => gap.node);

io.on('connection', async (socket) => {
  for (const user of ['ada', 42, 42n, null, undefined]) gossamer.setUser(socket, user);
  const keys: Key[] = ['7', 7];
  use<Promise<boolean>[]>([gossamer.claim(keys[0]), gossamer.claim(keys[1], socket), gossamer.isReady()]);
  use<[boolean, string[], void]>([gossamer.holds(keys[0]), gossamer.keys(), gossamer.release(keys[0])]);
  use<Promise<void>>(gossamer.delivered());
  const { handedOver, kept }: HandoverResult = await gossamer.handOver();
  use<number[]>([handedOver, kept]);
});

const numbered: NumberOptions = { affinity: { numberKeys: true, has: (key) => key > 0, load: (key) => key.toFixed() } };
const numbers: Gossamer<number> = attach(io, numbered);
use<number[]>(numbers.on('keyLost', (key) => key.toFixed()).keys());

// @ts-expect-error `has` returns a boolean.
use<AffinityRules>({ has: (key: string) => games.get(key) });
// @ts-expect-error An object is no key. This line also fails if the types have become `any`.
gossamer.claim({});
