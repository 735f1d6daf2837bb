// Generates a scenario: an application, its clients and their steps. run.mjs says what each kind of step does.
import { inspect } from 'node:util';
import { Application } from './application.mjs';
import { Choices } from './choices.mjs';
import { textOf } from './source.mjs';

export const transports = ['polling', 'websocket', 'upgrade'];
export const values = [0, 1, 'secret', { card: 'secret' }, [null, 'größe 😀'], 'x'.repeat(130)];
export const binaries = [Buffer.from([1, 2, 3]), { parts: [Buffer.from([0]), Buffer.from([255, 254])] }];
const stepCount = 24;

export const oneLine = (value) => inspect(value, { depth: null, breakLength: Infinity, compact: true, maxStringLength: 40 });

function generateClients(random, workerCount) {
  const firstTransport = random.between(0, 2);
  // The first two share a worker, so that their events can wait together. With three workers, one may have no client.
  return random.several(4, 5, (index) => ({
    name: ['ann', 'bob', 'cat', 'dan', 'eve'][index],
    transport: transports[(firstTransport + index) % 3],
    worker: index < 2 ? 0 : (index === 2 ? 1 : random.between(0, 2)) % workerCount,
    roams: workerCount > 1 && random.chance(50),
  }));
}

function generateSteps(random, application, clients, workerCount) {
  const { atomicEvents, otherEvents, hasRecovery } = application;
  const names = clients.map(({ name }) => name);
  const [mainNamespace, ...otherNamespaces] = random.shuffled(['/', '/', '/chat', '/team-red', '/team-blue']);
  const namespace = () => (random.chance(80) ? mainNamespace : random.pick(otherNamespaces.slice(0, 2)));
  const rooms = () => random.shuffled(['a', 'a', 'b', 'c', 7, '7']).slice(0, random.between(1, 3));
  const socket = () => ({ client: random.pick(names), nsp: namespace() });
  const message = (events, choices = [...values, ...binaries]) => (
    { event: random.pick(events), other: random.pick(names), value: random.pick(choices), hasAck: random.chance(70) });
  const farewell = () => [
    { ...message(['leave politely'], values), hasAck: true }, ...random.several(0, 2, () => message(['note'], values)),
  ];

  function crowd() {
    const event = random.pick(atomicEvents);
    const events = () => (random.chance(70) ? [event] : atomicEvents);
    const messages = () => random.several(1, random.chance(25) ? 2 : 1, () => message(events()));
    const members = random.shuffled(clients.filter(({ worker }) => worker === 0));
    return { kind: 'crowd', nsp: namespace(), senders: members.map(({ name }) => ({ client: name, messages: messages() })) };
  }

  function burst() {
    const senders = [{ client: random.pick(names), messages: random.several(2, 3, () => message(atomicEvents)) }];
    return { kind: 'crowd', nsp: namespace(), senders };
  }

  /** The room is one that other sockets may be in, or a new one. The socket's two changes come in either order. */
  function delegation(index) {
    const { name, worker } = random.pick(clients);
    const room = random.pick(['a', 'b', `task ${index}`, `task ${index}`]);
    const tasks = random.pick([['join', 'leave'], ['join', 'leave'], ['leave', 'join']])
      .map((change) => ({ change, room, asks: random.chance(30), compute_ms: random.pick([0, 3, 10]) }));
    const emitter = (worker + random.between(1, workerCount - 1)) % workerCount;
    return { kind: 'delegate', client: name, nsp: namespace(), emitter, tasks };
  }

  const steps = random.several(stepCount, stepCount, (index) => random.weighted([
    [14, () => ({ kind: 'send', ...socket(), messages: [message([...atomicEvents, ...otherEvents, ...otherEvents])] })],
    [1, () => ({ kind: 'send', ...socket(), messages: random.chance(70) ? farewell() : [message(['leave'])] })],
    [2, burst],
    [3, crowd],
    [1, () => ({ kind: 'relay', ...socket(), teller: random.pick(names) })],
    [workerCount > 1 ? 3 : 0, () => delegation(index)],
    [3, () => ({ kind: 'connect', ...socket() })],
    [1, () => ({ kind: 'disconnect', ...socket() })],
    [hasRecovery ? 5 : 1, () => ({ kind: 'close', client: random.pick(names) })],
  ]));
  for (const client of clients) client.rooms = rooms();
  const connects = names.map((client) => ({ kind: 'connect', client, nsp: mainNamespace }));
  return [...connects, ...steps, ...hasRecovery ? connects : []];
}

export function generate(seed, workerCount) {
  const random = new Choices(`${seed} of ${workerCount}`);
  const clients = generateClients(random, workerCount);
  const application = new Application(random, workerCount, clients.map(({ name }) => name));
  const steps = generateSteps(random, application, clients, workerCount);
  const watcher = { name: 'watcher', transport: 'websocket', worker: random.between(0, workerCount - 1) };
  return { clients, watcher, steps, nodes: application.nodes, hasRecovery: application.hasRecovery };
}

export const describe = ({ nodes, clients, watcher, steps }) => [
  'The application:', textOf(nodes), '',
  'The clients:', ...clients.concat(watcher ?? []).map(oneLine), '',
  'The steps:', ...steps.map((step, index) => `${index + 1}. ${oneLine(step)}`),
].join('\n');
