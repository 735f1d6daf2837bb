// Broadcasts with acks. Socket.IO's code asks the clients of this process, and the child those of the others.
'use strict';
const { unpackArguments } = require('./values.cjs');

/** @typedef {import('./child.cjs').Outcome} Outcome */

const timedOut = () => new Error('operation has timed out');

/**
 * The emit of a fetched socket, whose ack is called as that of a socket of this process: with all arguments, and with an error in
 * front of them only if it has a timeout.
 * @param {any} operator
 * @param {[string, ...unknown[]]} event
 * @param {Function} ack
 */
function askOne(operator, event, ack) {
  const { adapter, rooms, exceptRooms: except, flags } = operator;
  const hasTimeout = flags.timeout !== undefined;
  const own = adapter.nsp.sockets.get(rooms.values().next().value);
  if (own) return (hasTimeout ? own.timeout(flags.timeout) : own).emit(...event, ack);
  /** @type {Promise<Outcome>} */
  const asked = adapter.askRemoteClients(event, { rooms, except, flags: { ...flags, timeout: flags.timeout ?? Infinity } });
  asked.then(({ isComplete, items: [answer] }) => process.nextTick(() => {
    const args = answer ? unpackArguments(answer) : [];
    if (hasTimeout) ack.apply(operator, answer || isComplete ? [null, ...args] : [timedOut()]);
    else if (answer) ack.apply(operator, args);
  }));
  return true;
}

/**
 * The child reports all its answers at the end, so Socket.IO's timer must not end the whole request.
 * @type {import('./internals.cjs').ClassHooks['emitWithAck']}
 */
function emitWithAck(operator, emit, args) {
  const { adapter, rooms, exceptRooms: except, flags } = operator;
  if (!adapter.askRemoteClients) return emit.apply(operator, args);
  const event = /** @type {[string, ...unknown[]]} */ (args.slice(0, -1));
  const ack = args.at(-1);
  if (flags.expectSingleResponse) return askOne(operator, event, ack);
  const alone = Object.assign(Object.create(adapter), { isAlone: true, serverCount: async () => 1 });
  /** @type {(failure: Error | null, responses: unknown[]) => void} */
  const onOwnAnswers = (failure, responses) => {
    if (!remote) return ack.call(operator, failure, responses);
    remote.then(({ isComplete, items }) => process.nextTick(() => ack.call(operator, failure ?? (isComplete ? null : timedOut()),
      responses.concat(items.map((item) => unpackArguments(item)[0])))));
  };
  emit.call(new operator.constructor(alone, rooms, except, flags), ...event, onOwnAnswers);
  /** @type {Promise<Outcome> | undefined} */
  const remote = adapter.mayAskRemoteClients(flags) ? adapter.askRemoteClients(event, { rooms, except, flags }) : undefined;
  return true;
}

module.exports = { emitWithAck };
