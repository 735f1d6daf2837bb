// This must compile against the types of the installed package.
import { connect, noToken, type EntryMeta } from 'gossamer-client';
import { io } from 'socket.io-client';

declare const stored: string | undefined;
const fetchToken = async () => stored ?? noToken;
const socket = io();
const client = connect(socket, { fetchToken });
socket.on('message', (_: string, meta: EntryMeta) => meta.replaces?.length);
client.subscribe('chat:1', { last: 20, onEntry: (entry) => entry.replaces?.length }).unsubscribe();
client.refresh().then(({ error }) => error?.code);
// @ts-expect-error A position is a text.
client.subscribe('chat:1', { since: 1 });
