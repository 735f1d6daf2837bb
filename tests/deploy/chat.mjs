// Connects official clients of each transport to each URL, lets all of them talk in one room, and prints their number.
import assert from 'node:assert/strict';
import { releases } from '../clients/lib/deps.mjs';

const room = `room-${process.pid}`;
const choices = [['polling'], ['websocket'], ['polling', 'websocket']];
const clients = process.argv.slice(2).flatMap((url) => choices.map((transports) => ({
  socket: releases[0].io(url, { transports, forceNew: true, reconnection: false }),
  heard: new Set(),
})));

function fail(why) {
  console.error(why, clients.map(({ socket, heard }) => [socket.connected, heard.size]));
  process.exit(1);
}
setTimeout(() => fail('the clients did not hear each other'), 60_000);

async function ask(socket, ...words) {
  const answer = await socket.emitWithAck(...words);
  assert.equal(answer.ok, true, JSON.stringify(answer));
}

const allHeard = Promise.all(clients.map(({ socket, heard }) => new Promise((resolve) => {
  socket.on('connect_error', fail).on('disconnect', fail).on('message', ({ text }) => {
    if (heard.add(text).size === clients.length - 1) resolve();
  });
})));
await Promise.all(clients.map(async ({ socket }, index) => {
  await ask(socket, 'hello', `p${process.pid}-${index}`);
  await ask(socket, 'join', room);
}));

// A join takes a moment to reach the other nodes, so all repeat their message, below the chat's rate limit.
const talk = () => Promise.all(clients.map(({ socket }, index) => ask(socket, 'message', room, `from ${index}`)));
await talk();
setInterval(talk, 1000);
await allHeard;
console.log(clients.length);
process.exit(0);
