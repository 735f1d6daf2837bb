// Judges the history of a cluster with different jobs. Each rule yields a sentence for each violation. Times are in milliseconds.
//
// A history has `instances` of the singleton { fence, from, to, handledAt }, the `calls` of the front nodes
// { kind, id, sender, key, from, to, error }, the ids that actors have `handled` in their order, the final `ledgers` by key, and
// `faults` { kind, from, to }.

export const restart_ms_max = 15_000;
const overlaps = (one, other) => one.from < (other.to ?? Infinity) && other.from < (one.to ?? Infinity);
const isDuring = (span, faults, kinds) => faults.some((fault) => kinds.includes(fault.kind) && overlaps(span, fault));
const separations = ['freeze', 'partition'];
const deaths = ['kill', 'power_loss'];
const refusals = ['actor_unavailable', 'entity_unavailable', 'link_full'];

function* instanceFaults({ instances, faults }) {
  const ordered = [...instances].sort((one, other) => one.from - other.from);
  for (const [i, later] of ordered.entries()) {
    const earlier = ordered.slice(0, i);
    if (earlier.some(({ fence }) => BigInt(fence) >= BigInt(later.fence))) yield `the fence ${later.fence} does not grow`;
    // A frozen instance can end only when it runs again, and must then handle nothing.
    const isFrozen = isDuring({ from: later.from, to: later.from + 1 }, faults, ['freeze']);
    const isRival = (other) => (isFrozen ? other.handledAt > later.from : overlaps(other, later));
    if (earlier.some(isRival)) yield `the instance ${later.fence} overlaps another`;
  }
  for (const { kind, from } of faults.filter((fault) => deaths.includes(fault.kind))) {
    const deadline = { from: from + restart_ms_max, to: from + restart_ms_max + 1 };
    const hasStarted = ordered.some((instance) =>
      overlaps(instance, deadline) || (instance.from > from && instance.from < deadline.from));
    if (!hasStarted) yield `no instance runs 15 s after a ${kind}`;
  }
}

function* deliveryFaults({ calls, handled, ledgers, faults }) {
  const counts = new Map();
  for (const id of [...handled, ...Object.values(ledgers).flat()]) counts.set(id, (counts.get(id) ?? 0) + 1);
  const lossy = [...separations, ...deaths, 'loss'];
  for (const call of calls) {
    const count = counts.get(call.id) ?? 0;
    const isExcused = isDuring(call, faults, lossy);
    if (count > 1) yield `${call.id} was handled twice`;
    if (count !== 0 && refusals.includes(call.error)) yield `${call.id} was handled despite ${call.error}`;
    if (call.error && !isExcused) yield `${call.id} has failed with ${call.error}, outside of a fault`;
    if (call.kind === 'append' && faults.some(({ kind, to }) => kind === 'loss' && call.from < to)) continue;
    if (count === 0 && !call.error && (call.kind !== 'note' || !isExcused)) yield `${call.id} is lost`;
  }
}

function* orderFaults({ calls, handled, faults }) {
  const places = new Map(handled.map((id, place) => [id, place]));
  const latest = new Map();
  for (const call of calls.filter(({ kind, id }) => kind === 'note' && places.has(id))) {
    if (isDuring(call, faults, separations)) continue;
    if (places.get(call.id) < latest.get(call.sender)) yield `${call.id} has overtaken an earlier message`;
    latest.set(call.sender, places.get(call.id));
  }
}

export const violationsIn = (history) => [instanceFaults, deliveryFaults, orderFaults].flatMap((rule) => [...rule(history)]);
