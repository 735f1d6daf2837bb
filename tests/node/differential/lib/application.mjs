// Generates the source of an application. README.md explains the limits of its handlers and listeners.
import { block, fixed, statement } from './source.mjs';
import { Statements, tickAwaits } from './statements.mjs';

// Each filter drops the frame that the adapter has prepared for all WebSockets, because that has the original text.
const filters = [
  (client) => [
    `wrap(${client}.conn, 'write', (write, data, options) => write(mask(data), { ...options, wsPreEncodedFrame: undefined }));`,
  ],
  (client) => [
    `${client}.conn.on('packetCreate', (packet) => {`,
    '  packet.data = mask(packet.data);',
    '  packet.options = { ...packet.options, wsPreEncodedFrame: undefined };',
    '});',
  ],
  (client) => [
    `wrap(${client}, 'writeToEngine', (write, frames, options) => {`,
    '  write([frames].flat().map(mask), { ...options, wsPreEncodedFrame: undefined });',
    '});',
  ],
  (client) => [
    `wrap(${client}, 'writeToEngine', (write, frames, options) => String(frames).includes('secret') || write(frames, options));`,
  ],
];

// A recovering socket misses what Socket.IO broadcasts between its replay and its CONNECT, whereas gossamer promises exactly its
// events. So with recovery, the code that runs in between ends at these lines, before it can broadcast.
const recoveryGuards = {
  'create-room': 'if (!nsp.sockets.has(room)) return;',
  'join-room': 'if (!nsp.sockets.has(id)) return;',
  middleware: 'if (socket.recovered) return next();',
};

// A handler changes its socket's rooms, and hands the emit to another worker through the side channel.
const taskHandler = fixed(statement(
  `socket.on('delegate', ({ change, compute_ms, ...order }) => {`,
  '  socket[change](order.room);',
  '  delegate({ ...order, nsp: nsp.name });',
  '  compute(compute_ms);',
  '});',
));
const taskListener = fixed(statement(
  'actions.perform = task(({ nsp, room, asks }) => {',
  `  if (!asks) return io.of(nsp).to(room).emit('report', origin(), room);`,
  `  io.of(nsp).to(room).timeout(never).emit('poll', origin(), room,`,
  `    (error, answers) => seeAnswer('poll', error, sorted(answers)));`,
  '});',
));

export class Application {
  /** The names of the events whose handlers end within the ticks and microtasks of their event, and disconnect nobody. */
  atomicEvents = ['atomic 1', 'atomic 2', 'atomic 3'];
  otherEvents = ['any 1', 'any 2', 'any 3', 'any 4'];
  #random;
  #statements;
  #clientNames;
  #isCluster;
  /** Whether handlers change the sockets of other workers, whose listeners then run at the same time. */
  #commandsWorkers;

  constructor(random, workerCount, clientNames) {
    this.#random = random;
    this.#clientNames = clientNames;
    this.#isCluster = workerCount > 1;
    this.#commandsWorkers = this.#isCluster && random.chance(60);
    this.#statements = new Statements(random, this.#isCluster);
    this.hasRecovery = !this.#isCluster && random.chance(35);
    this.nodes = [
      fixed(`const io = ${this.#server()};`),
      fixed(`const watchers = io.of('/watch');`),
      fixed('const teams = io.of(/^\\/team-\\w+$/);'),
      ...random.maybe(20, () => this.#engineFilter()),
      fixed(block('function prepare(nsp) {', this.#namespaceListeners())),
      fixed(block(`for (const parent of [io.of('/'), io.of('/chat'), teams]) {`, [
        fixed('parent.use((socket, next) => { identify(socket); next(); });'),
        ...random.several(0, 2, () => this.#middleware()),
        fixed(block(`parent.on('connection', task(async (socket) => {`, this.#connection(), '}));')),
      ])),
      fixed(`[io.of('/'), io.of('/chat')].forEach(prepare);`),
      fixed(`io.on('new_namespace', prepare);`),
      ...this.#isCluster ? [taskListener] : [],
    ];
  }

  #server() {
    const random = this.#random;
    const options = this.hasRecovery
      ? `{ connectionStateRecovery: { skipMiddlewares: ${random.chance(50)} } }`
      : `{ cleanupEmptyChildNamespaces: ${!this.#isCluster && random.chance(40)} }`;
    return random.chance(30) ? `storage.run('the first visitor', serve, ${options})` : `serve(${options})`;
  }

  /** What code may do that also runs on behalf of another client. */
  get #listenerPlace() {
    return { emitsLocally: this.#commandsWorkers, awaitsTicks: !this.#commandsWorkers, readsContext: !this.#commandsWorkers };
  }

  get #local() { return this.#commandsWorkers ? '.local' : ''; }

  #recoveryGuard(name) { return this.hasRecovery && recoveryGuards[name] ? [fixed(recoveryGuards[name])] : []; }

  #forSomeClients(name, children) {
    const names = this.#random.shuffled(this.#clientNames).slice(0, this.#random.between(1, 3));
    return block(`if (['${names.join(`', '`)}'].includes(${name})) {`, children);
  }

  #filter() { return this.#forSomeClients('name', [statement(...this.#random.pick(filters)('socket.client'))]); }

  #engineFilter() {
    const filter = statement(...this.#random.pick(filters.slice(0, 2))('client'));
    return block(`io.engine.on('connection', (conn) => {`, [
      fixed('const client = { conn };'), this.#forSomeClients('conn.request._query.name', [filter]),
    ], '});');
  }

  #namespaceListeners() {
    const random = this.#random;
    const roomListeners = ['create-room', 'join-room', 'leave-room', 'delete-room'].flatMap((event) => random.maybe(35, () => {
      const joins = event === 'join-room' && !this.hasRecovery;
      return block(`nsp.adapter.on('${event}', task(async (room, id) => {`, [
        statement(`see('${event}', nsp.name, room, id);`),
        ...this.#recoveryGuard(event),
        ...random.maybe(70, () => statement(`nsp${this.#local}.to(room).emit('${event}', origin(), room, id);`)),
        ...random.maybe(joins ? 30 : 0, () => statement(`if (room === 'a') nsp.sockets.get(id)?.join('b');`)),
        ...this.#statements.list(this.#listenerPlace, 0, 1),
      ], '}));');
    }));
    if (!this.#isCluster) return roomListeners;
    return [...roomListeners, fixed(block(`nsp.on('notice', task(async (...args) => {`, [
      statement(`see('notice', nsp.name, args);`),
      ...this.#statements.list({ emitsLocally: true }, 0, 2),
      fixed(`if (typeof args.at(-1) === 'function') args.pop()({ worker: origin(), args });`),
    ], '}));'))];
  }

  #middleware() {
    const random = this.#random;
    const place = { ...this.#listenerPlace, hasSocket: true, awaitsTurns: !this.#isCluster, changesRooms: true };
    const refusal = `return next(Object.assign(new Error('refused'), { data: { name } }));`;
    return block('parent.use(task(async (socket, next) => {', [
      fixed('const { nsp, handshake: { query: { name } } } = socket;'),
      ...random.maybe(15, () => block('if (!socket.recovered) {', [this.#filter()])),
      ...random.maybe(50, () => statement('socket.data.name = name;')),
      ...this.#recoveryGuard('middleware'),
      ...this.#statements.list(place, 0, 2),
      ...random.maybe(25, () => statement(`if (name === '${random.pick(this.#clientNames)}' && nsp.name !== '/') ${refusal}`)),
      fixed(random.chance(30) ? 'storage.run(name, next);' : 'next();'),
    ], '}));');
  }

  #connection() {
    const random = this.#random;
    const place = { ...this.#listenerPlace, hasSocket: true, awaitsTurns: !this.#isCluster, changesRooms: true };
    return [
      fixed('const { nsp, handshake: { query: { name } } } = socket;'),
      ...this.#commandsWorkers ? [fixed('socket.join(workerRoom);')] : [],
      statement(`see('connection', socket.id, socket.recovered, socket.rooms, socket.data, storage.getStore());`),
      ...random.maybe(35, () => this.#filter()),
      ...random.maybe(35, () => statement(`socket.onAny((...event) => see('onAny', socket.id, event));`)),
      ...random.maybe(35, () => this.#forSomeClients('name', [
        statement('socket.onAnyOutgoing((event, sender) => seeOutgoing(socket, event, sender));'),
      ])),
      ...random.maybe(35, () => this.#packetMiddleware()),
      statement(`socket.on('error', (error) => see('error', socket.id, error.message));`),
      ...this.#handlers(),
      ...this.#specialHandlers(),
      ...this.#disconnectListeners(),
      ...random.maybe(85, () => statement(`if (!socket.recovered) socket.join(socket.handshake.auth.rooms);`)),
      ...this.#statements.list({ ...place, asks: !this.#isCluster }, 0, 3),
    ];
  }

  #packetMiddleware() {
    const random = this.#random;
    return block('socket.use(task(async (event, next) => {', [
      statement(`see('socket.use', socket.id, event[0], storage.getStore());`),
      ...random.maybe(50, () => statement(random.pick(tickAwaits))),
      ...random.maybe(30, () => statement(`if (event[2] === 0) return next(new Error('forbidden'));`)),
      ...random.maybe(30, () => statement('event[2] = [event[2]];')),
      fixed(random.chance(40) ? 'storage.run(name, next);' : 'next();'),
    ], '}));');
  }

  #handlers() {
    const atomic = { hasSocket: true, hasEvent: true, awaitsTicks: true, changesRooms: true, asks: true, readsContext: true };
    const any = { ...atomic, awaitsTurns: true, disconnects: true, awaitsWorkers: true, commandsWorkers: this.#commandsWorkers };
    const handler = (place) => (event) => block(`socket.on('${event}', task(async (other, value, ack = () => {}) => {`, [
      statement(`see('${event}', socket.id, value, storage.getStore());`),
      ...this.#statements.list(place, 2, 6),
    ], '}));');
    return [...this.atomicEvents.map(handler(atomic)), ...this.otherEvents.map(handler(any))];
  }

  /**
   * Engine.IO closes at once or later, depending on whether packets wait for the transport. After two packets one always waits.
   * Without any, the time of the close is open, so nothing follows it, and it has no context.
   */
  #specialHandlers() {
    return [
      block(`socket.on('leave politely', (other, value, ack) => storage.run(undefined, () => {`, [statement(
        `nsp.local.emit('farewell', origin(), name);`,
        'ack(value);',
        'socket.conn.close();',
        `see('after conn.close()', socket.id, socket.connected);`,
      )], '}));'),
      statement(`socket.on('leave', () => storage.run(undefined, () => socket.conn.close()));`),
      statement(`socket.on('note', (other, value) => see('note', socket.id, value));`),
      fixed(`socket.on('enter', (room, value, ack) => ack(void socket.join(room)));`),
      statement(`socket.on('tell', (room, value) => nsp.to(room).emit('told', origin(), value));`),
      ...this.#isCluster ? [taskHandler] : [],
    ];
  }

  /** Socket.IO replays by the last rooms of a session, so with recovery they do not change while it disconnects. */
  #disconnectListeners() {
    const place = { ...this.#listenerPlace, hasSocket: true, awaitsTurns: !this.#isCluster, changesRooms: !this.hasRecovery };
    return [
      block(`socket.on('disconnecting', task(async (reason) => {`, [
        statement(`see('disconnecting', socket.id, reason, socket.rooms);`),
        ...this.#random.maybe(50, () => statement(`socket${this.#local}.to([...socket.rooms]).emit('leaving', origin(), name);`)),
        ...this.#statements.list(place, 0, 2),
      ], '}));'),
      block(`socket.on('disconnect', task(async (reason) => {`, [
        statement(`see('disconnect', socket.id, reason, socket.rooms);`),
        ...this.#random.maybe(50, () => statement(`nsp${this.#local}.emit('left', origin(), name);`)),
        ...this.#random.maybe(10, () => statement(`nsp.local.in('c').disconnectSockets();`)),
        ...this.#statements.list(place, 0, 2),
      ], '}));'),
    ];
  }
}
