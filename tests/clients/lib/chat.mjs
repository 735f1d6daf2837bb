// Clients of the chat's protocol (examples/chat/PROTOCOL.md).
import assert from 'node:assert/strict';
import { releases } from './deps.mjs';
import { event, patience_ms, unique, within } from './server.mjs';

export const ask = (socket, ...args) =>
  within(patience_ms, new Promise((resolve) => { socket.emit(...args, resolve); }), `answer to ${args[0]}`);

export async function good(...args) {
  const answer = await ask(...args);
  assert.equal(answer.ok, true, JSON.stringify(answer));
  return answer;
}

/** Resolves to a new socket in the room. It has the acks of `hello` and `join` as `greeted` and `joined`. */
export async function member(url, room, ...key) {
  const socket = releases[0].io(url, { transports: ['websocket'], forceNew: true, reconnection: false });
  await event(socket, 'connect');
  socket.greeted = await good(socket, 'hello', unique('p'), ...key);
  socket.joined = await good(socket, 'join', room);
  return socket;
}

/** Sends each [event, ...arguments] to the room, and resolves to the messages. New sockets avoid the rate limit. */
export async function sendAll(url, room, key, requests) {
  const messages = [];
  for (let at = 0; at < requests.length; at += 20) {
    const socket = await member(url, room, key);
    for (const [name, ...args] of requests.slice(at, at + 20)) messages.push((await good(socket, name, room, ...args)).message);
    socket.disconnect();
  }
  return messages;
}

/** The requests for `count` numbered messages. */
export const numbered = (count) => Array.from({ length: count }, (_, i) => ['message', `number ${i + 1}`]);
