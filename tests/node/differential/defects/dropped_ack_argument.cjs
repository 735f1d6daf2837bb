// Only the first argument of a client's ack arrives.
'use strict';
const { Socket, replace } = require('../lib/internals.cjs');

replace(Socket, 'onack', (_, onack, packet) => onack({ ...packet, data: packet.data.slice(0, 1) }));
