// Lets the test run functions in a process of the application, over a Unix socket in the test's private folder.
'use strict';
const v8 = require('node:v8');
const vm = require('node:vm');
const { WebSocket } = require('ws');
const { attach } = require('../../../gateway/npm_package/index.cjs');
const { isControl } = require('../variant.cjs');
const { redisSynced } = require('./plain.cjs');

function offer(application, { control, isOrdinary }) {
  const { io, servers } = application;
  const handles = isOrdinary || isControl ? [] : servers.map((one) => attach(one));
  const socketOf = (id) => io.sockets.sockets.get(id);
  const synced = () => (isControl ? redisSynced() : Promise.all(handles.map((handle) => handle.synced())));
  const scope = { ...application, handles, synced, gaps: [], notes: [], fs: require('node:fs'), socketOf };
  for (const handle of handles) handle.on('gap', (gap) => scope.gaps.push(gap));
  const test = new WebSocket(`ws+unix://${control}:/${process.pid}`);
  test.on('message', async (message) => {
    const { number, source, args } = v8.deserialize(message);
    try {
      test.send(v8.serialize({ number, value: await vm.runInThisContext(source)(scope, ...args) }));
    } catch (failure) {
      test.send(v8.serialize({ number, failure: failure.stack }));
    }
  });
}

module.exports = { offer };
