// Warns of routes that need the rules, but belong to an HTTP server without Socket.IO. They are not forwarded, because nothing
// says which server of the holder corresponds to theirs, and a port for metrics or health must answer for its own worker.
'use strict';
const { subscribe, unsubscribe } = require('node:diagnostics_channel');
const { warnOnce } = require('../../base/warnings.cjs');
const { RemoteSocket, urlOf } = require('./request_copy.cjs');
const { watchJson } = require('./responses.cjs');
const { keyOf } = require('../keys/rules.cjs');

const channel = 'http.server.request.start';

/**
 * @param {WeakRef<import('../keys/rules.cjs').Rules>} reference lets a closed server and its rules be collected
 * @param {(server: object, request: any) => boolean} hasRules
 */
function watchOtherPorts(reference, hasRules) {
  /** @type {(result: string | Promise<string>, port: unknown) => void} */
  function warnOfKey(result, port) {
    if (!result) return;
    if (typeof result !== 'string') return void result.then((key) => warnOfKey(key, port), () => {});
    warnOnce('rules_bypassed', `a request to ${port ? `port ${port}` : 'a Unix socket'} has a key, but the rules of affinity `
      + 'apply only to the HTTP server of Socket.IO. Serve this route there, or it uses the state of the wrong worker');
    process.nextTick(unsubscribe, channel, onRequest);
  }
  /** @param {any} message */
  function onRequest({ request, response, socket, server }) {
    const rules = reference.deref();
    if (!rules) return process.nextTick(unsubscribe, channel, onRequest);
    if (socket instanceof RemoteSocket || hasRules(server, request) || !(rules.request || rules.response)) return;
    const [url, port] = [urlOf(request), socket.localPort];
    warnOfKey(keyOf(rules, 'request', [url, request]), port);
    if (rules.response) watchJson(response, (json) => warnOfKey(keyOf(rules, 'response', [url, json]), port));
  }
  subscribe(channel, onRequest);
}

module.exports = { watchOtherPorts };
