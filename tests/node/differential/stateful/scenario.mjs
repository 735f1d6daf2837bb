// Generates a stateful scenario: an application, its clients and their steps. run.mjs says what each kind of step does.
import { Choices } from '../lib/choices.mjs';
import { binaries, transports, values } from '../lib/scenario.mjs';
import { generateApplication, quickEvents, slowEvents } from './application.mjs';

export const allRules = ['request', 'connect', 'event', 'sent', 'response', 'repeat'];
/** An entrance is the place in which a socket names its game. */
const entrances = ['event', 'query', 'namespace', 'auth'];
const names = ['ann', 'bob', 'cat', 'dan', 'eve'];
const stepCount = 30;

function generateSteps(random, mainEntrance) {
  const keys = ['red', 'blue', 7];
  const newKey = (prefix) => keys[keys.push(`${prefix}${keys.length}`) - 1];
  const nameOf = (key) => random.pick([key, key, String(key), `alias-${key}`]);
  const game = () => nameOf(random.pick([...keys, ...keys.slice(0, 3), keys.at(-1)]));
  const entrance = () => (random.chance(50) ? mainEntrance : random.pick(entrances));
  const client = () => random.pick(names);
  const worker = () => random.between(0, 2);
  const value = () => random.pick([...values, ...binaries, ...binaries]);
  const message = (events, argument = value()) => ({ event: random.pick(events), argument, hasAck: random.chance(70) });
  const quickMessages = (least, most) => random.several(least, most, () => message(quickEvents));
  const socket = () => ({ client: client(), prefersNamespace: random.chance(50) });
  const entry = (name, key) => ({ client: name, entrance: entrance(), game: key, messages: quickMessages(0, 3) });
  const visit = () => [
    ...random.maybe(40, () => message(['login'], value())),
    message(['join'], { game: game(), value: value() }), ...quickMessages(0, 3),
  ];

  function race() {
    const key = random.chance(70) ? newKey('new') : random.pick(keys);
    return { kind: 'race', entries: random.shuffled(names).slice(random.between(1, 3)).map((name) => entry(name, nameOf(key))) };
  }

  function create() {
    const number = keys.length;
    newKey('made');
    const maker = random.chance(60) ? { client: client(), hasAck: random.chance(50) } : { worker: worker() };
    return { kind: 'create', number, ...maker, readerWorker: worker() };
  }

  const steps = random.several(stepCount, stepCount, () => random.weighted([
    [4, () => ({ kind: 'enter', ...entry(client(), game()) })],
    [6, () => ({ kind: 'send', ...socket(), messages: [message(slowEvents)] })],
    [3, () => ({ kind: 'send', ...socket(), messages: quickMessages(1, 12) })],
    [5, () => ({ kind: 'wander', client: client(), messages: [quickMessages(0, 2), ...random.several(1, 4, visit)].flat() })],
    [3, () => ({ kind: 'request', worker: worker(), game: game(), bodyBytes: random.pick([0, 3, 3, 70_000]) })],
    [2, race],
    [3, create],
    [1, () => ({ kind: 'disconnect', ...socket() })],
    [1, () => ({ kind: 'close', client: client() })],
  ]));
  const entries = names.map((name) => ({ kind: 'enter', ...entry(name, nameOf(random.pick(keys.slice(0, 3)))) }));
  return [...entries, ...steps, ...keys.map((key) => ({ kind: 'request', worker: worker(), game: key, bodyBytes: 0 }))];
}

export function generate(seed) {
  const random = new Choices(`${seed} with state`);
  const clients = random.shuffled([0, 1, 2, 0, 1]).map((worker, index) => (
    { name: names[index], transport: transports[(seed + index) % 3], worker, roams: random.chance(50) }));
  const nodes = generateApplication(random);
  return { clients, nodes, steps: generateSteps(random, entrances[(seed - 1) % entrances.length]), ruleNames: allRules };
}
