// Lets a lone worker accept at the ports that its primary lends it; see ports.cjs.
//
// Each server keeps the handle that `cluster` has given it. So it still gets the connections that the primary has accepted.
'use strict';
const { isDeepStrictEqual } = require('node:util');
const { send } = require('./messages.cjs');
const { listeningServers } = require('./status.cjs');

/** @type {Set<() => void>} Each function ends one loan. */
const loanEnds = new Set();

/** @type {(loan: { loanNumber: number, backlog: number }, port: any) => void} */
function borrow({ loanNumber, backlog }, port) {
  const address = {};
  port.getsockname(address);
  const server = listeningServers().find((candidate) => isDeepStrictEqual(candidate.address(), address));
  /** @type {any} It has no `onconnection` if the server has left its port. */
  const handle = server && Reflect.get(server, '_handle');
  // Beyond `maxConnections`, connections wait in the primary, whereas the server itself would drop them.
  if (!handle?.onconnection || Number.isFinite(server?.maxConnections) || port.listen(backlog) !== 0) {
    port.close();
    return;
  }
  const { close } = handle;
  const end = () => {
    loanEnds.delete(end);
    handle.close = close;
    port.close();
  };
  loanEnds.add(end);
  handle.close = () => {
    end();
    handle.close();
  };
  /** @type {(errno: number, connection: unknown) => void} */
  port.onconnection = (errno, connection) => errno || handle.onconnection(0, connection);
  port.unref();
  send(process, { type: 'borrowed', loanNumber }, port);
}

const endLoans = () => loanEnds.forEach((end) => end());

module.exports = { borrow, endLoans };
