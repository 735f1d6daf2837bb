// Broadcasts with acks. Socket.IO's code asks the clients of this process, and the child asks the clients of other processes.
'use strict';
const { setTimeout: sleep } = require('node:timers/promises');
const { unpackArguments } = require('../base/values.cjs');
const { withCode } = require('../base/warnings.cjs');

/** @typedef {import('../server/child.cjs').Outcome} Outcome */
/** @typedef {import('../base/internals.cjs').BroadcastOperator & { adapter: import('./adapter.cjs').OwnAdapter }} OwnOperator */

/**
 * Returns the description of the limit that has ended a request. The child puts it behind the names of the missing nodes.
 * @type {(missing: string[]) => string | undefined}
 */
const limitIn = (missing) => missing.find((entry) => entry.startsWith('limit reached: '));

/** @param {string[]} missing */
function limitErrorOf(missing) {
  const text = limitIn(missing);
  return text === undefined ? undefined : withCode('limit_reached', new Error(text));
}

/** @type {(missing: string[]) => Error} The timeout is Socket.IO's own error, which has no code. */
const failureOf = (missing) => limitErrorOf(missing) ?? new Error('operation has timed out');

/**
 * @param {import('../base/internals.cjs').BroadcastOperator} operator
 * @returns {operator is OwnOperator}
 */
const isOwn = (operator) => 'askRemoteClients' in operator.adapter;

/**
 * The child ends a request once the clients that have not answered are gone. Socket.IO reports such clients only at the timeout.
 * @param {OwnOperator} operator
 * @param {unknown[]} event
 * @param {number} [timeoutMs]
 * @returns {Promise<Outcome>}
 */
async function askRemoteClients({ adapter, rooms, exceptRooms: except, flags }, event, timeoutMs) {
  const deadlineMs = performance.now() + (timeoutMs ?? 0);
  const outcome = await adapter.askRemoteClients(event, { rooms, except, flags: { ...flags, timeout: timeoutMs } });
  const restMs = deadlineMs - performance.now();
  return outcome.isComplete || limitIn(outcome.missing) || !(restMs > 0 && restMs < 2 ** 31) ? outcome : sleep(restMs, outcome);
}

/**
 * Emits to another process's socket from `fetchSockets`. The ack is called as for a local socket: with all arguments, and with
 * an error in front of them only if the emit has a timeout.
 * @param {OwnOperator} operator
 * @param {[string, ...unknown[]]} event
 * @param {Function} ack
 */
function askFetchedSocket(operator, event, ack) {
  const { timeout } = operator.flags;
  const hasTimeout = timeout !== undefined;
  const outcome = askRemoteClients(operator, event, timeout ?? Infinity);
  outcome.then(({ isComplete, items: [answer], missing }) => process.nextTick(() => {
    const args = answer ? unpackArguments(answer) : [undefined]; // Socket.IO passes this if the event reaches nobody.
    if (hasTimeout) ack.apply(operator, answer || isComplete ? [null, ...args] : [failureOf(missing)]);
    else if (answer) ack.apply(operator, args);
  }));
  return true;
}

/**
 * The child reports all its answers at the end, so Socket.IO's timer must not end the whole request.
 * @type {import('../base/internals.cjs').ClassHooks['emitWithAck']}
 */
function emitWithAck(operator, emit, args) {
  if (!isOwn(operator)) return emit.apply(operator, args);
  const { adapter, rooms, exceptRooms: except, flags } = operator;
  const event = /** @type {[string, ...unknown[]]} */ (args.slice(0, -1));
  const ack = args.at(-1);
  /** @param {Function} onAnswers */
  const askOwnClients = (onAnswers) => {
    const localAdapter = Object.assign(Object.create(adapter), { isAlone: true, serverCount: async () => 1 });
    emit.call(new operator.constructor(localAdapter, rooms, except, flags), ...event, onAnswers);
  };
  if (flags.expectSingleResponse) {
    const [id] = /** @type {Set<string>} */ (rooms);
    const socket = adapter.nsp.sockets.get(id);
    if (socket) return (flags.timeout === undefined ? socket : socket.timeout(flags.timeout)).emit(...event, ack);
    // Socket.IO emits to the room of the socket's id, which sockets of this process may have joined.
    if (adapter.rooms.has(id)) askOwnClients(() => {});
    return askFetchedSocket(operator, event, ack);
  }
  /** @type {(failure: Error | null, responses: unknown[]) => void} */
  const onOwnAnswers = (failure, responses) => {
    if (!remoteOutcome) return ack.call(operator, failure, responses);
    remoteOutcome.then(({ isComplete, items, missing }) => process.nextTick(() => ack.call(operator,
      failure ?? (isComplete ? null : failureOf(missing)), responses.concat(items.map((item) => unpackArguments(item)[0])))));
  };
  askOwnClients(onOwnAnswers);
  const remoteOutcome = adapter.mayAskRemoteClients(flags) ? askRemoteClients(operator, event, flags.timeout) : undefined;
  return true;
}

module.exports = { emitWithAck, limitErrorOf };
