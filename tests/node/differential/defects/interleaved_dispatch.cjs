// The waiting messages of all clients are dispatched together, so their ticks and microtasks interleave.
'use strict';
const { Client, replace } = require('../lib/internals.cjs');

const waiting = [];

replace(Client, 'ondata', (_, dispatch, data) => {
  if (waiting.push(() => dispatch(data)) === 1) setImmediate(() => waiting.splice(0).forEach((call) => call()));
});
