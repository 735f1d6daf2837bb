// Broadcasts bypass the application's wrappers of `writeToEngine` and `conn.write`.
'use strict';
const { Adapter, EngineSocket, replace } = require('../lib/internals.cjs');

replace(Adapter, 'broadcast', (adapter, _, packet, selection) => {
  packet.nsp = adapter.nsp.name;
  const frames = adapter.encoder.encode(packet);
  adapter.apply(selection, (socket) => {
    socket.notifyOutgoingListeners(packet);
    for (const frame of frames) EngineSocket.prototype.write.call(socket.conn, frame);
  });
});
