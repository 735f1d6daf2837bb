// A short job without Redis and without a port. It emits the events of its argument, a JSON list of { number, rooms, hex }.
'use strict';
const { Server } = require(require('../variant.cjs').socketIoPackage);

const io = new Server();
for (const { number, rooms, hex } of JSON.parse(process.argv[2])) {
  io.to(rooms).emit('job', number, hex && Buffer.from(hex, 'hex'));
}
