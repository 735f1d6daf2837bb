// Compares what clients have sent with what they have received.
//
// From the first event that a client gets from a sender, each one arrives once and in order. An event may be missing only if the
// client's node reported a gap for the sender's node after the event was sent, or if one of both clients ended before it arrived.
import assert from 'node:assert/strict';

/** Prints the line that keeps the runner from repeating the suite, even if the case then fails in another way. Returns `text`. */
export function violation(text) {
  console.error(`violation: ${text}`);
  return text;
}

/** As assert.deepEqual, for a check of order, loss or duplicates. */
export function assertDelivery(actual, expected, what) {
  try {
    assert.deepEqual(actual, expected);
  } catch (error) {
    violation(what);
    throw error;
  }
}

/** The ranges [first, last] that `numbers` skips, and those from its end up to `end`. */
export function holesIn(numbers, end = 0) {
  const bounds = [...numbers, end];
  return numbers.map((number, i) => [number + 1, bounds[i + 1] - 1]).filter(([first, last]) => first <= last);
}

function isReported(sender, receiver, number) {
  return sender.node !== receiver.node && receiver.node.gaps.some(({ peer, app, at }) =>
    app === receiver.app && (peer === sender.node.name || peer === '-') && at > sender.sentAt[number]);
}

function faultsOfPair(sender, receiver) {
  const numbers = receiver.from(sender.name);
  const wrong = numbers.findIndex((number, i) => i > 0 && number <= numbers[i - 1]);
  if (wrong !== -1) return [`${receiver.name} got event ${numbers[wrong]} of ${sender.name} after ${numbers[wrong - 1]}`];
  const end = sender.connected && receiver.listening ? sender.sentAt.length : 0;
  return holesIn(numbers, end)
    .filter(([, last]) => !isReported(sender, receiver, last))
    .map(([first, last]) => `${receiver.name} missed events ${first} to ${last} of ${sender.name}, and no later gap says so`);
}

/** One line for each violation. */
export function faultsOf(clients) {
  return clients.flatMap((receiver) => [
    ...(receiver.mayDisconnect ? [] : receiver.disconnects.map((reason) => `${receiver.name} was disconnected: ${reason}`)),
    ...clients.flatMap((sender) => faultsOfPair(sender, receiver)).map(violation),
  ]);
}
