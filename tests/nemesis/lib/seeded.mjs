// Plans that a seed chooses. A plan has a list of rounds, and a round is a list of steps that run side by side.
import { setTimeout as sleep } from 'node:timers/promises';
import { seeds } from './boot.mjs';
import { Random } from './random.mjs';
import { deprive, limits, shortageKinds } from './shortages.mjs';
import { allBut, allSlots, firstSlots, onHostsOf, ownHosts, sharedHosts } from './slots.mjs';

/** This slot never ends. So the cluster always has a joined member, and one process shows the leaks of all rounds. */
const anchor = 'n2';

// A crash excuses losses that a partition does not, and the other way round. If every round had all faults, the checker could
// demand little. So each theme draws one step from each of its lists.
const cuts = ['cut', 'one_way', 'reject'];
const themes = {
  network: [['cut', 'pause'], cuts, [...cuts, 'pause']],
  orderly: [['restart_seeds', 'restart'], ['scale', 'restart'], ['scatter'], ['newcomer']],
  mixed: [
    cuts, [...cuts, 'pause'], ['restart', 'restart_seeds', 'scale'], ['kill', 'unplug', 'restart'], ['scatter'], ['newcomer'],
  ],
  crashes: [['unplug_seed', 'kill'], ['restart'], ['kill', 'scale', 'scatter']],
  visitors: [
    ['long_cut', 'long_cut', ...cuts], [...cuts, 'pause'], ['newcomer'], ['newcomer'], ['scatter'], ['scale', 'newcomer'],
  ],
  hosts: [['unplug', 'cut_host']],
  links: [['broken_link', 'slow_links'], ['restart', 'scale', 'scatter']],
  shortages: [['crowd', 'hoarder'], ['full_disk'], ['removed_folder', 'emptied_folder'], ['restart', 'scale'], ['scatter']],
};

const networkKinds = [...cuts, 'long_cut', 'cut_host', 'broken_link', 'slow_links'];

/** A fault between the hosts of the running `slots`. */
function networkStepOf(kind, slots, layout, random) {
  // A node that reaches nobody doubts itself, and takes about 25 s to declare the others down.
  if (kind === 'long_cut') {
    return { ...networkStepOf(random.pick(cuts), slots, layout, random), for_ms: random.between(28_000, 38_000) };
  }
  const [first, ...rest] = random.shuffled(slots).map((slot) => onHostsOf(layout, slot));
  const second = rest.find(([slot]) => !first.includes(slot));
  const apart = (side) => [side, allBut(...side)];
  const between = ([side, others], ...range_ms) => ({ slots: side, others, for_ms: random.between(...range_ms) });
  switch (kind) {
    case 'cut_host': return { kind: 'cut', ...between(apart(first), 10_000, 30_000) };
    case 'broken_link': return { kind: random.pick(cuts), ...between([first, second], 16_000, 26_000) };
    case 'slow_links': return { kind, at_ms: 0, rate_kbit: random.between(1000, 4000), ...between(apart(first), 8000, 12_000) };
    default: {
      const sides = random.pick([apart(first), apart(first), apart([...first, ...second]), [first, second]]);
      return { kind, ...between(random.shuffled(sides), 1000, 15_000) };
    }
  }
}

/** `present` is the set of running slots, which the round changes if it scales. */
function roundOf(theme, present, layout, random) {
  const slots = [...present];
  const free = new Set(allSlots);
  const runs = (slot) => slots.includes(slot);
  // Only one step of a round starts or signals the processes of a slot. A step that finds no slot is left out.
  const take = (wanted, count = 1) => random.shuffled(wanted.filter((slot) => runs(slot) && free.has(slot))).slice(0, count)
    .filter((slot) => free.delete(slot));
  const takeHost = (wanted) => {
    const taken = onHostsOf(layout, ...take(wanted.filter((slot) => onHostsOf(layout, slot).every((one) => free.has(one)))));
    for (const slot of taken) free.delete(slot);
    return taken.filter(runs);
  };
  const stepOf = (kind) => {
    if (networkKinds.includes(kind)) return networkStepOf(kind, slots, layout, random);
    if (shortageKinds.includes(kind)) return { kind, slots: [anchor], for_ms: random.between(2000, 8000) };
    switch (kind) {
      case 'pause': return { kind, slots: take(slots), for_ms: random.between(1000, 13_000) };
      case 'restart': return { kind, slots: take(allBut(anchor)), for_ms: random.between(0, 1000) };
      case 'restart_seeds': return { kind: 'restart', slots: take(seeds, seeds.length), for_ms: random.between(0, 1000) };
      case 'kill': return { kind, slots: take(allBut(anchor)), for_ms: random.between(0, 9000) };
      case 'unplug': return { kind, slots: takeHost(allBut(anchor)), for_ms: random.between(0, 9000) };
      case 'unplug_seed': return { kind: 'unplug', slots: takeHost(seeds), for_ms: random.between(8000, 14_000) };
      case 'scale': {
        const slot = random.pick(allBut(anchor, ...seeds));
        if (present.has(slot)) return { kind: 'remove', slots: take([slot]).filter((one) => present.delete(one)) };
        return { kind: 'add', slots: [slot].filter((one) => free.delete(one) && present.add(one)) };
      }
      default: return { kind, slots: [random.pick(slots)] };
    }
  };
  const span_ms = theme === 'orderly' ? 3000 : 6000;
  const faults = themes[theme].map((kinds) => ({ at_ms: random.between(0, span_ms), ...stepOf(random.pick(kinds)) }));
  const end_ms = Math.max(...faults.map(({ at_ms, for_ms = 0 }) => at_ms + for_ms));
  const commands = slots.map((slot) => ({ at_ms: random.between(0, end_ms), kind: 'command', slots: [slot] }));
  return [...faults, ...commands].filter((step) => step.slots.length > 0).sort((one, other) => one.at_ms - other.at_ms);
}

/** Adds a step in which the clients of one slot reconnect during each fault that lasts. */
function withReconnects({ theme, steps }, random) {
  const reconnects = steps.filter(({ for_ms }) => for_ms > 1000).map(({ at_ms, for_ms }) =>
    ({ at_ms: at_ms + random.between(0, for_ms), kind: 'scatter', slots: [random.pick(firstSlots)] }));
  return { theme, steps: [...steps, ...reconnects] };
}

/** Even seeds have shared hosts. Node applications get no shortages. */
export function planOf(seed, roundCount, isNode) {
  const random = new Random(seed);
  const [layout, slots] = seed % 2 === 0 ? [sharedHosts, allSlots] : [ownHosts, firstSlots];
  const present = new Set(slots);
  const names = Object.keys(themes).filter((name) => !(isNode && name === 'shortages'));
  const chosen = Array.from({ length: roundCount }, (_, i) => names[i % names.length]);
  const rounds = random.shuffled(chosen).map((theme) => ({ theme, steps: roundOf(theme, present, layout, random) }));
  return { slots, layout, rounds: rounds.map((round) => withReconnects(round, random)) };
}

export async function perform(trial, { at_ms, kind, slots, others = allBut(...slots), for_ms, rate_kbit }) {
  const [slot] = slots;
  await sleep(at_ms);
  if (shortageKinds.includes(kind)) return deprive(trial, kind, slots, () => sleep(for_ms));
  switch (kind) {
    case 'add': return trial.start(slot);
    case 'remove': return trial.stop(slot);
    case 'command': return trial.workload.command(slot);
    case 'scatter': return trial.workload.scatter(slot);
    case 'newcomer': return trial.workload.newcomer(trial.boot(trial.boot(slot).serves ? slot : anchor));
    case 'restart': case 'kill': case 'unplug':
      await (kind === 'restart' ? trial.stop(...slots) : trial[kind](slot));
      await sleep(for_ms);
      return trial.start(...slots);
    case 'slow_links': return trial.throttle(slots, others, rate_kbit, () => sleep(for_ms));
    default: return trial.disturb(kind, slots, others, () => sleep(for_ms));
  }
}

export async function runPlan(trial, { slots, layout, rounds }) {
  const isShort = rounds.some(({ theme }) => theme === 'shortages');
  await trial.begin(slots, { layout, limits: isShort ? { ...limits.descriptors, ...limits.disk } : {} });
  for (const { steps } of rounds) await trial.round(() => Promise.all(steps.map((step) => perform(trial, step))));
}
