// The other workers' broadcasts miss a socket that has joined a room, until its worker next sends a client something.
'use strict';
const { RedisAdapter } = require('@socket.io/redis-adapter');
const { Adapter, Client, replace } = require('../lib/internals.cjs');

const arrivals = [];

replace(Adapter, 'addAll', (adapter, addAll, id, rooms) => {
  const newRooms = [...rooms].filter((room) => !adapter.rooms.get(room)?.has(id));
  addAll(id, rooms);
  arrivals.push(...newRooms.map((room) => ({ id, room })));
});

replace(Client, 'writeToEngine', (_, write, ...args) => {
  arrivals.length = 0;
  write(...args);
});

// A worker knows the joins of its own commands, so only a side channel shows this defect.
replace(RedisAdapter, 'onrequest', (_, onrequest, ...args) => {
  const handled = onrequest(...args);
  arrivals.length = 0;
  return handled;
});

replace(RedisAdapter, 'onmessage', (adapter, onmessage, pattern, channel, message) => {
  const [sender, packet, selection] = adapter.parser.decode(message);
  const newcomers = arrivals.filter(({ room }) => selection.rooms.includes(room)).map(({ id }) => id);
  const except = [...selection.except, ...newcomers];
  onmessage(pattern, channel, adapter.parser.encode([sender, packet, { ...selection, except }]));
});
