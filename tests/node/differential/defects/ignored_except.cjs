// The other workers ignore the rooms that a broadcast excludes.
'use strict';
const { RedisAdapter } = require('@socket.io/redis-adapter');
const { replace } = require('../lib/internals.cjs');

replace(RedisAdapter, 'onmessage', (adapter, onmessage, pattern, channel, message) => {
  const [sender, packet, selection] = adapter.parser.decode(message);
  onmessage(pattern, channel, adapter.parser.encode([sender, packet, { ...selection, except: [] }]));
});
