// A socket that has left a room gets the room's broadcasts until the next turn of the event loop.
'use strict';
const { Adapter, replace } = require('../lib/internals.cjs');

const departures = [];

replace(Adapter, 'del', (adapter, del, id, room) => {
  if (adapter.rooms.get(room)?.has(id) && departures.push({ id, room }) === 1) setImmediate(() => departures.splice(0));
  del(id, room);
});

replace(Adapter, 'broadcast', (_, broadcast, packet, selection) => {
  const formerMembers = departures.filter(({ room }) => selection.rooms.has(room)).map(({ id }) => id);
  broadcast(packet, { ...selection, rooms: new Set([...selection.rooms, ...formerMembers]) });
});
