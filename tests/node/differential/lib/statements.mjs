// Generates the statements of handlers and listeners. They use the names that scope.cjs gives to an application.
import { block, statement } from './source.mjs';

/**
 * What the statements at one place may do. The limits keep out programs whose result on Socket.IO depends on timing.
 * @typedef {object} Place
 * @property {boolean} [hasSocket] `socket` and `name` are defined
 * @property {boolean} [hasEvent] `other`, `value` and `ack` are defined
 * @property {boolean} [awaitsTicks] may wait for ticks and microtasks
 * @property {boolean} [awaitsTurns] may wait for the next turn of the event loop
 * @property {boolean} [awaitsWorkers] may wait for the other workers
 * @property {boolean} [emitsLocally] must not emit to other workers' clients, except for the watcher
 * @property {boolean} [commandsWorkers] may change other workers' sockets
 * @property {boolean} [changesRooms]
 * @property {boolean} [disconnects]
 * @property {boolean} [asks] may emit with acks
 * @property {boolean} [readsContext] its async context is the same in each run
 */

const rooms = [`'a'`, `'a'`, `'a'`, `'b'`, `'b'`, `'c'`, '7', `'7'`];
const constants = [`'secret'`, `'secret'`, `{ card: 'secret', list: [1, null] }`, '0', `''`, 'null', `'größe 😀'`, '[[], {}]'];
const binaries = ['Buffer.from([0, 255])', `{ bytes: [Buffer.from('x'), Buffer.alloc(0)], card: 'secret' }`];
export const tickAwaits = ['await null;', 'await Promise.resolve().then(() => {});', 'await new Promise(process.nextTick);'];

export class Statements {
  #random;
  #isCluster;
  /** Whether sockets join the rooms of other sockets' ids. */
  #joinsIds;
  #labelCount = 0;

  constructor(random, isCluster) {
    this.#random = random;
    this.#isCluster = isCluster;
    this.#joinsIds = random.chance(25);
  }

  /** @param {Place} place */
  list(place, least, most) {
    return this.#random.several(least, most, () => this.#random.weighted([
      [9, () => this.emit(place)],
      [2, () => this.#observe(place)],
      [place.hasSocket && place.changesRooms ? 5 : 0, () => this.#changeRooms(place)],
      [place.changesRooms ? 2 : 0, () => this.#commandRooms(place)],
      [place.disconnects ? 2 : 0, () => this.#disconnect(place)],
      [place.awaitsTicks ? 3 : 0, () => this.#wait(place)],
      [place.awaitsTicks ? 2 : 0, () => this.#fetch(place)],
      [place.asks ? 2 : 0, () => this.#ask(place)],
      [place.hasEvent ? 3 : 0, () => this.#useEvent(place)],
      [Boolean(place.hasEvent), () => this.#enterContext(place)],
      [Boolean(place.hasEvent), () => this.#branch(place)],
      [this.#isCluster && place.awaitsWorkers ? 2 : 0, () => this.#tellWorkers()],
    ]));
  }

  emit(place) {
    const target = this.#random.weighted([
      [place.hasSocket ? 3 : 0, () => 'socket'],
      [8, () => this.#selection(place, place.emitsLocally || this.#random.chance(15))],
      [1, () => 'watchers'],
      [!place.emitsLocally, () => 'teams'],
      [1, () => `io.of('/chat').local`],
    ]);
    return statement(`${target}.emit(${this.#event(place)});`);
  }

  #label(word) { return `'${word} ${++this.#labelCount}'`; }

  #room() { return this.#random.pick(rooms); }

  #rooms(place) {
    return this.#random.weighted([
      [6, () => this.#room()],
      [2, () => `[${this.#room()}, ${this.#room()}]`],
      [Boolean(place.hasSocket), () => 'socket.id'],
      [place.hasEvent ? 2 : 0, () => this.#random.pick(['other', `[other, ${this.#room()}]`])],
    ]);
  }

  #selection(place, isLocal) {
    return [
      place.hasSocket && this.#random.chance(30) ? 'socket.broadcast' : 'nsp',
      ...isLocal ? ['local'] : [],
      ...this.#random.maybe(70, () => `to(${this.#rooms(place)})`),
      ...this.#random.maybe(25, () => `except(${this.#rooms(place)})`),
    ].join('.');
  }

  #values(place, least = 0) {
    const variables = [...place.hasSocket ? ['name', 'socket.id'] : [], ...place.hasEvent ? ['value'] : []];
    return this.#random.several(least, 2, () => this.#random.pick([...constants, ...binaries, ...variables]));
  }

  #event(place) { return [this.#label('news'), 'origin()', ...this.#values(place)].join(', '); }

  #observe(place) {
    const expression = this.#random.pick([
      'nsp.adapter.rooms', '[...nsp.sockets.keys()]',
      ...place.hasSocket ? ['socket.rooms', 'socket.connected', 'socket.data'] : [],
      ...place.readsContext ? ['storage.getStore()', 'storage.getStore()'] : [],
    ]);
    return statement(`see('${expression}', ${expression});`);
  }

  /** A broadcast to the room often comes directly before or after the change. */
  #changeRooms(place) {
    const room = this.#random.weighted([
      [9, () => this.#room()],
      [1, () => 'socket.id'],
      [place.hasEvent && this.#joinsIds ? 8 : 0, () => 'other'],
    ]);
    const change = this.#random.weighted([
      [2, () => `socket.join(${room});`],
      [1, () => `socket.join([${room}, ${this.#room()}]);`],
      [3, () => `socket.leave(${room});`],
    ]);
    const broadcast = () => `nsp${place.emitsLocally ? '.local' : ''}.to(${room}).emit(${this.#event(place)});`;
    return statement(...this.#random.maybe(20, broadcast), change, ...this.#random.maybe(50, broadcast));
  }

  /** The Redis adapter executes a command later, even on the worker that gives it. The answers of all workers follow it. */
  #command(place, call, ...furtherLines) {
    if (!this.#isCluster) return statement(`${this.#selection(place, this.#random.chance(15))}.${call};`);
    if (!place.commandsWorkers || this.#random.chance(15)) return statement(`${this.#selection(place, true)}.${call};`);
    return statement(`${this.#selection(place, false)}.${call};`, ...furtherLines, 'await io.fetchSockets();');
  }

  #commandRooms(place) {
    const room = this.#room();
    const call = `${this.#random.pick(['socketsJoin', 'socketsLeave'])}(${this.#random.pick([room, `[${room}, 'c']`])})`;
    const emits = this.#random.maybe(50, () => `nsp.to(${room}).except(workerRoom).emit(${this.#event(place)});`);
    return this.#command(place, call, ...emits);
  }

  #disconnect(place) {
    const closes = this.#random.chance(40);
    if (place.hasSocket && this.#random.chance(35)) return statement(`socket.disconnect(${closes});`);
    return this.#command(place, `disconnectSockets(${closes})`);
  }

  #wait(place) {
    const awaitsTurn = place.awaitsTurns && this.#random.chance(40);
    return statement(awaitsTurn ? 'await new Promise(setImmediate);' : this.#random.pick(tickAwaits));
  }

  /** With workers, the question goes to the room of the peer's id, and it is open which member's answer counts. */
  #askPeer(place) {
    const event = [this.#label('question'), ...this.#values(place, 1)].join(', ');
    return `${this.#joinsIds && this.#isCluster ? 'askRoomOf' : 'askPeer'}(peer, ${event});`;
  }

  #fetch(place) {
    const isLocal = this.#isCluster ? !place.awaitsWorkers || this.#random.chance(15) : this.#random.chance(15);
    const mayCommand = !this.#isCluster || isLocal || place.commandsWorkers;
    const afterCommand = this.#isCluster && !isLocal ? ['await io.fetchSockets();'] : [];
    const [action, ...furtherLines] = this.#random.weighted([
      [3, () => [`see('fetched', peer.id, peer.rooms, peer.data, peer.handshake.auth.label);`]],
      [!place.emitsLocally || isLocal ? 2 : 0, () => [`peer.emit(${this.#event(place)});`]],
      [place.asks ? 3 : 0, () => [this.#askPeer(place)]],
      [mayCommand && place.changesRooms ? 2 : 0,
        () => [`peer.${this.#random.pick(['join', 'leave'])}(${this.#room()});`, ...afterCommand]],
      [Boolean(mayCommand && place.disconnects), () => [`peer.disconnect(${this.#random.chance(40)});`, ...afterCommand]],
    ]);
    const peers = `await ${this.#selection(place, isLocal)}.fetchSockets()`;
    return statement(`for (const peer of ${this.#isCluster ? `byLabel(${peers})` : peers}) ${action}`, ...furtherLines);
  }

  /** With the Redis adapter, a local broadcast waits in vain for the acks of the other workers. */
  #ask(place) {
    const label = this.#label('question');
    const event = [label, 'origin()', ...this.#values(place)].join(', ');
    const selection = () => `${this.#selection(place, !this.#isCluster && this.#random.chance(15))}.timeout(never)`;
    const record = `(...answer) => seeAnswer(${label}, name, answer, storage.getStore())`;
    return statement(this.#random.weighted([
      [1, () => `socket.emit(${event}, ${record});`],
      [1, () => `socket.timeout(never).emit(${event}, ${record});`],
      [2, () => `${selection()}.emit(${event}, (error, answers) => seeAnswer(${label}, error, sorted(answers)));`],
      [1, () => `${selection()}.emitWithAck(${event}).then((answers) => seeAnswer(${label}, sorted(answers)));`],
    ]));
  }

  #useEvent(place) {
    return statement(this.#random.weighted([
      [3, () => `ack(${this.#values(place).join(', ')});`],
      [1, () => 'socket.data.count = (socket.data.count ?? 0) + 1;'],
    ]));
  }

  #enterContext(place) {
    if (this.#random.chance(40)) return statement('storage.enterWith(name);');
    const inner = { ...place, hasEvent: false };
    return block('await storage.run(name, async () => {', this.list(inner, 1, 3), '});');
  }

  /** The result depends on what earlier events have done. */
  #branch(place) {
    const room = this.#room();
    const selection = `nsp.${this.#isCluster && !place.awaitsWorkers ? 'local.' : ''}in(${room})`;
    const inner = this.list({ ...place, hasEvent: false }, 0, 2);
    return block(`if ((await ${selection}.fetchSockets()).length < ${this.#random.between(1, 3)}) {`,
      [statement(`socket.join(${room});`), ...inner]);
  }

  /** The Redis adapter sends these arguments as JSON. */
  #tellWorkers() {
    const event = [`'notice'`, ...this.#random.several(0, 2, () => this.#random.pick(constants))].join(', ');
    return statement(this.#random.pick([
      `nsp.serverSideEmit(${event});`,
      `see('answers of workers', sorted(await nsp.serverSideEmitWithAck(${event})));`,
    ]));
  }
}
