// Two loads of events from one client to the room named `room`.
import { setTimeout as sleep } from 'node:timers/promises';
import { allCounted } from '../../cluster/lib/bench.mjs';

/** Each sends `events` events with `send(count)`. `arrived()` waits for all that were sent. */
const loads = {
  async paced({ events, rate }, send) {
    const began = performance.now();
    for (let sent = 0; sent < events; await sleep(1)) {
      const due = Math.min(events, Math.floor((performance.now() - began) * rate / 1000));
      for (; sent < due; sent++) send(1);
    }
  },
  async bursts({ events, burst }, send, arrived) {
    for (let sent = 0; sent < events; sent += burst) {
      send(Math.min(burst, events - sent));
      await arrived();
    }
  },
};

/** `cpu` reads some counters of microseconds. Returns their growth per event for each load: { paced: [...], bursts: [...] }. */
export async function costsPerEvent(sender, members, sizes, cpu) {
  await sender.warmUp(members, 'room', 'room');
  const payload = 'x'.repeat(sizes.bytes);
  let total = 0;
  const send = (count) => {
    sender.emit(count, 'room', 'room', payload);
    total += count;
  };
  const arrived = () => allCounted(members, total);
  send(sizes.burst);
  await arrived();
  const costs = {};
  for (const [name, load] of Object.entries(loads)) {
    const before = cpu();
    await load(sizes, send, arrived);
    await arrived();
    costs[name] = cpu().map((after, i) => (after - before[i]) / sizes.events);
  }
  return costs;
}
