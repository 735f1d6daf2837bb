// This uses every type that release 0.7 adds to socket.io-gossamer, and must compile.
import { Server } from 'socket.io';
import { attach, type AffinityRules, type Gossamer, type Warning } from 'socket.io-gossamer';

declare function use<Value>(value: Value): void;

const games = new Map<string, number[]>();
use<AffinityRules[]>([{ keepData: true, has: (key) => games.has(key) }, { has: async (key) => games.has(key) }]);

const onWarning = (warning: Warning) => use<[Error, string, string]>([warning, warning.code, warning.message]);
const gossamer = attach(new Server());
use<Gossamer>(gossamer.on('warning', ({ code }) => code.length).once('warning', onWarning).off('warning', onWarning));

// @ts-expect-error `has` returns a boolean. This line also fails if the types have become `any`.
use<AffinityRules>({ has: (key: string) => games.get(key) });
