// What the tests of the client module share.
import { isDeepStrictEqual } from 'node:util';
import { connect } from '../../gateway/client_module/gossamer.mjs';
import { never_ms, patience_ms, until, within } from '../clients/lib/server.mjs';
import { api, now, sign } from './lib.mjs';

export const quickly = { reconnection: true, reconnectionDelay: 20, reconnectionDelayMax: 80 };
export const recovery = { connection_state_recovery: true };
export const ok = { ok: true };

export const token = (claims) => sign({ sub: 'ada', join: ['doc:*'], ...claims });
/** This token is so near the end of a long life that its notice comes at once. */
export const expiring = () => token({ iat: now() - 3600, exp: now() + 30 });
export const expired = () => token({ exp: now() - 1 });
export const renewed = () => token({ data: { renewed: true } });
export const failing = () => { throw new Error('502'); };
export const hanging = () => new Promise(() => {});
export const badGateway = (response) => void response.writeHead(502).end('<h1>Bad Gateway</h1>');

/** Returns a function that takes the next step at each call, and repeats the last one. */
export function inTurn(...steps) {
  const next = (...args) => steps[Math.min(next.calls.push({ args, time: performance.now() }), steps.length) - 1](...args);
  return Object.assign(next, { calls: [] });
}

export async function becomes(read, expected) {
  let found;
  await until(async () => isDeepStrictEqual(found = await read(), expected),
    () => `${JSON.stringify(expected)} in place of ${JSON.stringify(found)}`);
}

export const answerOf = (promise) => within(patience_ms, promise, 'an answer');
export const codeOf = async (promise) => (await answerOf(promise)).error?.code;
export const codes = (failures) => failures.map(({ code }) => code);
export const reasons = (events) => events.map(({ reason }) => reason);
export const isRenewed = async (node) => (await api(node, 'sockets', { all: true })).sockets[0]?.data.renewed;

/** Publishes each value as a `message`, and returns the positions. */
export async function publish(node, room, ...values) {
  const commands = values.map((value) => ({ op: 'publish', room, event: 'message', args: [value] }));
  return (await api(node, 'batch', { commands })).positions;
}

/** Starts a client. `told` records its events, and `sent` what it emits. */
export function open(stage, node, options = {}, socketOptions = {}) {
  const socket = stage.open(node, undefined, { ...quickly, ...socketOptions });
  const client = connect(socket, { fetchToken: () => token(), tokenTimeout: never_ms, ...options });
  const told = { state: [], load: [], left: [], reset: [], whisper: [], presence: [], warning: [], stopped: [] };
  for (const [name, values] of Object.entries(told)) client.on(name, (value) => values.push(value));
  const sent = [];
  socket.onAnyOutgoing((...args) => sent.push(args.join(' ')));
  const online = () => becomes(() => client.state, 'online');
  /** Breaks the transport, calls `meanwhile` before the next one opens, and waits for the new connection. */
  async function interrupt(meanwhile = () => {}) {
    const closed = new Promise((resolve) => { socket.once('disconnect', resolve); });
    socket.io.engine.close();
    await within(patience_ms, closed, 'the disconnect');
    await meanwhile();
    await online();
  }
  return { socket, client, told, sent, online, interrupt };
}
