// This uses every type of gossamer-client, and must compile.
import {
  connect, noToken, type Answer, type Client, type Entry, type EntryMeta, type Events, type Failure, type Joined, type Options, type Page,
  type Presence, type PresentUser, type Start, type State, type SubscribedEntry, type SubscribeOptions, type Subscription, type Token,
} from 'gossamer-client';
import { io } from 'socket.io-client';

declare function use<Value>(value: Value): void;

const tokens: Token[] = ['text', noToken, null];
const options: Options = {
  fetchToken: async (signal) => (signal.aborted ? null : tokens[0]),
  userOf: (token) => [token, 42, null, undefined][0],
  tokenTimeout: 1000,
};
const client: Client = connect(io(), options);
connect(io());
connect(io(), { fetchToken: () => noToken }).close();

const explain = ({ code, message }: Failure): string => code + message;
const describe = ({ position, event, args, replaces, original }: SubscribedEntry) =>
  use<[string, string, unknown[], string?, string?]>([position, event, args, replaces, original]);
const list = ({ room, users, count }: Presence) => use<[string, readonly PresentUser[], number]>([room, users, count]);

use<State[]>(['connecting', 'online', 'stopped', client.state]);
use<Events['load']['reason'][]>(['start', 'session', 'gap', 'late_join']);
use<Page['reason'][]>(['entries_removed', 'unknown_position', undefined]);
use<(meta: EntryMeta) => [string, string, string?, string?]>((meta) => [meta.room, meta.position, meta.replaces, meta.original]);
use<(user: PresentUser) => [string, Record<string, unknown>]>(({ user, info }) => [user, info]);

use<() => void>(client.on('state', (state) => use<State>(state)));
client.on('load', ({ reason }) => use<string>(reason));
client.on('left', ({ room, reason }) => use<string[]>([room, reason]));
client.on('reset', ({ room }) => use<string>(room));
client.on('whisper', ({ room, user, event, args }) => use<[string, string | null, string, unknown[]]>([room, user, event, args]));
client.on('presence', list);
client.on('warning', explain);
client.on('stopped', explain);

const starts: Start[] = [{ last: 20 }, { since: 'position' }];
const joined: Answer<Joined> = await client.join('chat:1', starts[0]);
if (joined.ok) use<[string?, boolean?, string?]>([joined.position, joined.complete, joined.reason]);
else explain(joined.error);

const page: Answer<Page> = await client.history('chat:1', { before: client.position('chat:1'), limit: 50 });
if (page.ok) use<[boolean, boolean, number[]]>([page.complete, page.more ?? false, page.entries.map((entry: Entry) => entry.time)]);
use<Answer[]>([await client.leave('chat:1'), await client.whisper('doc:1', 'cursor', 1, 2), await client.refresh()]);
use<Presence | undefined>(client.presence('doc:1'));

const handlers: SubscribeOptions = { last: 20, since: 'position', onEntry: describe, onReset() {}, onEnd: explain };
const subscription: Subscription = client.subscribe('chat:1', handlers);
use<Answer>(await subscription.ready);
subscription.unsubscribe();

// @ts-expect-error A position is a text. This line also fails if the types have become `any`.
client.join('chat:1', { since: 1 });
