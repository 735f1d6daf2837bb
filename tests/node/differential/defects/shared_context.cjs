// All messages are dispatched in the async context in which the server was created.
'use strict';
const { AsyncResource } = require('node:async_hooks');
const { Client, Server, replace } = require('../lib/internals.cjs');

const contexts = new WeakMap();

replace(Server, 'bind', (io, bind, engine) => {
  contexts.set(io, new AsyncResource('server'));
  return bind(engine);
});

replace(Client, 'ondata', (client, dispatch, data) => contexts.get(client.server).runInAsyncScope(dispatch, undefined, data));
