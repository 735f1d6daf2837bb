// Generates a stateful scenario: an application, its clients and their steps. README.md says what each kind of step does.
import { Choices } from '../lib/choices.mjs';
import { binaries, transports, values } from '../lib/scenario.mjs';
import { generateApplication, quickEvents, slowEvents } from './application.mjs';

export const allRules = ['request', 'connect', 'event', 'sent', 'response', 'repeat'];
/** An entrance is the place in which a socket names its game. */
const entrances = ['event', 'query', 'namespace', 'auth'];
/** How the games of a stopping worker reach another. */
const ways = ['save', 'second save', 'load'];
const names = ['ann', 'bob', 'cat', 'dan', 'eve'];
const omittedKinds = process.env.WITHOUT_STEPS?.split(',') ?? [];
const firstKeys = ['red', 'blue', 7];

/** The makers of the steps of crossings.mjs. No other step names the game of a kick, or the first game of a rematch. */
function crossingsOf(random, { client, game, newKey, value, worker }) {
  let gameCount = 0;
  const kick = () => ({
    kind: 'kick', client: client(), game: `short${++gameCount}`, holder: worker(), worker: worker(),
    gate: random.pick(['middleware', 'disconnect', '']), closes: random.chance(60),
  });
  const quiz = () => (
    { kind: 'quiz', client: client(), games: random.several(1, 3, game), value: value(), isReversed: random.chance(50) });
  const handover = (key) => ({ kind: 'handover', game: key, way: random.pick(ways), editsFirst: random.chance(50) });
  function deploy() {
    if (random.chance(40)) return [handover(random.pick(firstKeys))];
    const [clients, nextGame] = [random.shuffled(names).slice(2), newKey('next')];
    return [{ kind: 'rematch', clients, game: `short${++gameCount}`, nextGame }, handover(nextGame)];
  }
  return { kick, quiz, deploy };
}

function generateSteps(random, mainEntrance) {
  const keys = [...firstKeys];
  const newKey = (prefix) => keys[keys.push(`${prefix}${keys.length}`) - 1];
  const nameOf = (key) => random.pick([key, key, String(key), `alias-${key}`]);
  const game = () => nameOf(random.pick([...keys, ...firstKeys, keys.at(-1)]));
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

  const { kick, quiz, deploy } = crossingsOf(random, { client, game, newKey, value, worker });
  const someSteps = (count) => random.several(count, count, () => random.weighted([
    [4, () => ({ kind: 'enter', ...entry(client(), game()) })],
    [6, () => ({ kind: 'send', ...socket(), messages: [message(slowEvents)] })],
    [3, () => ({ kind: 'send', ...socket(), messages: quickMessages(1, 12) })],
    [5, () => ({ kind: 'wander', client: client(), messages: [quickMessages(0, 2), ...random.several(1, 4, visit)].flat() })],
    [3, () => ({ kind: 'request', worker: worker(), game: game(), bodyBytes: random.pick([0, 3, 3, 70_000]) })],
    [2, race],
    [3, create],
    [4, kick],
    [3, quiz],
    [1, () => ({ kind: 'disconnect', ...socket() })],
    [1, () => ({ kind: 'close', client: client() })],
  ]));
  const steps = [...someSteps(28), ...random.several(1, 2, () => [...deploy(), ...someSteps(6)]).flat()];
  const entries = names.map((name) => ({ kind: 'enter', ...entry(name, nameOf(random.pick(firstKeys))) }));
  return [...entries, ...steps, ...keys.map((key) => ({ kind: 'request', worker: worker(), game: key, bodyBytes: 0 }))];
}

export function generate(seed) {
  const random = new Choices(`${seed} with state`);
  const clients = random.shuffled([0, 1, 2, 0, 1]).map((worker, index) => (
    { name: names[index], transport: transports[(seed + index) % 3], worker, roams: random.chance(50) }));
  const nodes = generateApplication(random);
  const steps = generateSteps(random, entrances[(seed - 1) % entrances.length])
    .filter(({ kind }) => !omittedKinds.includes(kind));
  // Either rule carries a login through a move.
  const ruleNames = allRules.map((name) => (name === 'repeat' && seed % 2 === 0 ? 'keepData' : name));
  if (steps.some(({ way }) => way === 'load')) ruleNames.push('load');
  return { clients, nodes, steps, ruleNames: [...ruleNames, 'numberKeys', 'has', 'save', 'restore'] };
}
