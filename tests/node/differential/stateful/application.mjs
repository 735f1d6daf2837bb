// Generates the source of an application that keeps games in a Map, and its rules of affinity.
import { block, fixed, statement } from '../lib/source.mjs';

/** The handlers of these events are synchronous and stay within their game, so a burst may have them. */
export const quickEvents = ['quick 1', 'quick 2', 'quick 3'];
export const slowEvents = ['slow 1', 'slow 2', 'slow 3'];

/** These statements need `game`, `nsp` and `value`. */
const ofGame = [
  'game.score = (game.score * 31 + JSON.stringify(value).length) % 9973;',
  'game.pile = [...game.pile.slice(-2), value];',
  'game.isLocked = game.visitCount % 4 === 0;',
  'note(game, game.pile.shift());',
  'note(game, nsp.adapter.rooms.get(game.key));',
  'note(game, nsp.adapter.rooms.get(game.team)?.size);',
  'note(game, [...game.players.keys()].map((id) => io.sockets.sockets.get(id)?.data));',
  'note(game, [...io.sockets.sockets.values()].filter((peer) => peer.data.key === game.key).length);',
  `nsp.to(game.key).emit('state', game.score, game.pile);`,
  `nsp.local.to(game.key).emit('local', value);`,
  `nsp.to(game.key).except(game.team).emit('rivals', value);`,
  `for (const id of nsp.adapter.rooms.get(game.key) ?? []) nsp.sockets.get(id).emit('dealt', ++game.score);`,
  `for (const peer of game.players.values()) peer.emit('each', value);`,
  `io.sockets.sockets.get([...game.players.keys()][0])?.emit('first', value);`,
];

/** These also need `socket`, which is a player of the game. */
const ofPlayer = [
  'socket.join(game.team);',
  'socket.leave(game.team);',
  'note(game, socket.rooms);',
  `note(game, socket.handshake.address, socket.handshake.headers['x-player'], socket.handshake.auth);`,
  `socket.emit('own', game.score, value);`,
  `socket.to(game.key).emit('played', socket.id, socket.data.nickname, value);`,
];

/** These wait, or reach beyond the game. */
const ofSlowHandler = [
  'await new Promise(setImmediate);',
  'note(game, byLabel(await nsp.in(game.key).fetchSockets()).map(({ id, data }) => [id, data.nickname]));',
  'note(game, byLabel(await io.fetchSockets()).map(({ id, data }) => [id, data.key]));',
  `io.emit('news', game.key, value);`,
  `note(game, await socket.emitWithAck('question', value));`,
  `note(game, sorted(await nsp.to(game.key).timeout(never).emitWithAck('question', value)));`,
];

const kick = '[...game.players.values()].find((peer) => peer !== socket)?.disconnect();';

const lines = (text) => fixed(statement(...text.split('\n')));
const fixedBlock = (...parts) => fixed(block(...parts));
const delayOf = (ms) => `new Promise((resolve) => setTimeout(resolve, ${ms}))`;
const some = (random, least, most, choices) => random.several(least, most, () => statement(random.pick(choices)));

const prelude = `const io = serve({});
const games = new Map();
const keyOf = (name) => (typeof name === 'string' ? name.replace('alias-', '') : name);
const inNamespace = (name) => name.split('/game-')[1];
const inPath = (path) => path.split('/games/')[1];
const inHandshake = ({ nsp, handshake: { auth, query } }) => inNamespace(nsp.name) ?? (auth.usesQuery ? query.game : auth.game);
const note = (game, ...values) => seeIn('game ' + game.key, ...values);
const summaryOf = ({ edits, players, ...game }) => ({ ...game, players: [...players.keys()] });
function gameOf(name, maker) {
  const key = String(keyOf(name));
  if (!games.has(key)) games.set(key, { key, maker, team: key + ' team', visitCount: 0, score: 0, pile: [], players: new Map() });
  files.remove(key);
  games.get(key).visitCount++;
  return games.get(key);
}`;

/** The steps of crossings.mjs call these actions, which stand for an application's timers and for its operator. */
const actions = `const [owedAcks, riddles, newcomers] = [[], new Set(), new Set()];
const allSockets = () => [...io._nsps.values()].flatMap((nsp) => [...nsp.sockets.values()]);
let joinCount = 0, gate, isDeploying, isStopping, isBroken;
const hasGame = (key) => games.has(String(key)) && (gossamer()?.holds(key) ?? true);
const passGate = (place) => gate?.place === place && new Promise((resolve) => gate.waiters.push(resolve));
Object.assign(actions, {
  closeGate(place) { gate = { place, joinCount, waiters: [] }; },
  isAtGate: () => (gate.place ? gate.waiters.length > 0 : joinCount > gate.joinCount),
  openGate() { for (const resolve of gate.waiters) resolve(); gate = undefined; },
  async kick({ client, closes }) { io.in('user ' + client).disconnectSockets(closes); await gossamer()?.synced(); },
  remind() { for (const socket of newcomers) socket.emit('reminder'); newcomers.clear(); },
  sendOwedAcks() { for (const send of owedAcks.splice(0)) send(); },
  countRiddles: () => riddles.size,
  hasGame,
  breakRestore(value) { isBroken = value; },
  storeGames() { for (const key of [...games.keys()].filter(hasGame)) files.write(key, games.get(key)); games.clear(); },
  endGame(key) { if (games.delete(key)) gossamer()?.release(key); },
  beginDeploy() { isDeploying = true; return Object.fromEntries(allSockets().map(({ id, data }) => [id, data.key])); },
  handOver() { isStopping = true; return gossamer().handOver(); },
  disconnectAll() { for (const socket of allSockets()) socket.disconnect(); },
  endDeploy() { isDeploying = false; },
  noteEdits(keys) { for (const key of keys) if (games.has(key)) note(games.get(key), [...games.get(key).edits].sort().join()); },
});`;

const crossingHandlers = (random) => lines(`socket.join('user ' + socket.handshake.headers['x-player']);
newcomers.add(socket.on('join', () => newcomers.delete(socket)));
socket.on('disconnect', (reason) => (reason === 'moved' ? passGate('disconnect') : newcomers.delete(socket)));
socket.on('quiz', (number, value, ack) => {
  owedAcks.push(() => ack(number, value));
  riddles.add(number);
  ${random.pick(['socket', 'socket.timeout(never)'])}.emit('riddle', number, value, (...answer) => {
    riddles.delete(number);
    seeIn('riddle ' + number, ...answer);
  });
});
socket.on('edit', task(async ({ game: key, edit }, ack) => {
  const game = games.get(key);
  await ${random.pick(['null', 'new Promise(setImmediate)', ...[2, 30].map(delayOf)])};
  (game.edits ??= new Set()).add(edit);
  ack();
}));`);

function rules(random) {
  const result = (name) => random.pick([
    `keyOf(${name})`, `keyOf(${name})`, `Promise.resolve(keyOf(${name}))`,
    `new Promise((resolve) => setTimeout(resolve, 2, keyOf(${name})))`,
  ]);
  const maybeAsync = () => random.pick(['', 'async ']);
  return [
    `rules.request = (url) => ${result(`inPath(url.pathname) ?? url.searchParams.get('game')`)};`,
    `rules.connect = (namespace, auth) => ${result('inNamespace(namespace) ?? auth.game')};`,
    `rules.event = (name, first) => (name === 'edit' || name === 'join' && ++joinCount) && ${result('first.game')};`,
    `rules.sent = (name, first) => name.startsWith('create') && first.code;`,
    `rules.response = (url, json) => url.pathname === '/games' && json.code;`,
    `rules.repeat = ['login'];`,
    `rules.keepData = true;`,
    `rules.numberKeys = ${random.chance(50)};`,
    `const nameOf = (key) => (typeof key === (rules.numberKeys && key == 7 ? 'number' : 'string') ? String(key) : 'wrong');`,
    `rules.has = (key) => games.has(nameOf(key));`,
    `rules.load = ${maybeAsync()}(key) => { const game = files.read(key); if (game) games.set(nameOf(key), game); };`,
    `rules.save = ${maybeAsync()}(key) => games.get(nameOf(key)) && { ...games.get(nameOf(key)), players: new Map() };`,
    `rules.restore = ${maybeAsync()}(key, game) => { if (isBroken) throw new Error('broken'); games.set(nameOf(key), game); };`,
  ].map(fixed);
}

/** A move runs `leave` through `disconnect`, and one process runs it through `enter`. Both must have the same effects. */
const membership = (random) => [
  fixedBlock('function leave(socket) {', [
    lines(`const [game, nsp, value] = [games.get(socket.data.key), socket.nsp, socket.handshake.auth.label];
if (!game) return;
delete socket.data.key;
game.players.delete(socket.id);
for (const room of [game.key, game.team]) socket.leave(room);
// A deploy costs no player a seat. The worker that stops relies on holds() for that.
if (isStopping ? !gossamer().holds(game.key) : isDeploying) return;
note(game, 'leaves', socket.id);`),
    ...some(random, 1, 3, ofGame),
    ...random.maybe(25, () => statement('if (game.players.size === 0) games.delete(game.key);')),
  ]),
  fixedBlock('function enter(socket, name, value, maker) {', [
    lines(`leave(socket);
const [game, nsp] = [gameOf(name, maker), socket.nsp];
seeIn('turns', socket.id);
socket.data.key = game.key;
game.players.set(socket.id, socket);
socket.join(game.key);
note(game, 'enters', socket.id, socket.data.nickname, value, nsp.adapter.rooms.get(game.key));`),
    ...some(random, 1, 3, [...ofGame, ...ofPlayer]),
    fixed('return summaryOf(game);'),
  ]),
];

const handler = (event, statements) => fixedBlock(`socket.on('${event}', task(async (value, ack) => {`, [
  lines(`const [game, nsp] = [games.get(socket.data.key), socket.nsp];
if (!game) return ack?.('in no game');
seeIn('turns', socket.id);
note(game, '${event}', socket.id, value);`),
  ...statements,
  fixed('ack?.(summaryOf(game), value);'),
], '}));');

const connection = (random) => fixedBlock(`parent.on('connection', task((socket) => {`, [
  lines(`socket.on('probe', (ack) => ack());
socket.on('login', task((nickname, ack) => { socket.data.nickname = nickname; ack?.('welcome'); }));
socket.on('join', task(({ game, value }, ack) => { const summary = enter(socket, game, value); ack?.(summary); }));
socket.on('leave', task(() => leave(socket)));
socket.on('create', task((number, ack) => {
  const code = enter(socket, 'made' + number, number, socket.id).key;
  if (ack) ack({ code });
  else ${random.pick(['socket', 'io.to(code)'])}.emit('created', { code });
}));
socket.on('disconnect', task((reason) => {
  if (reason !== 'moved') seeIn('end of ' + socket.handshake.auth.label, reason);
  leave(socket);
}));`),
  crossingHandlers(random),
  ...quickEvents.map((event) => handler(event, some(random, 2, 5, [...ofGame, ...ofPlayer]))),
  ...slowEvents.map((event) => handler(event, [
    ...random.shuffled([...some(random, 1, 3, [...ofGame, ...ofPlayer]), ...some(random, 1, 3, ofSlowHandler)]),
    ...random.maybe(25, () => statement(kick)),
  ])),
  fixed(`if (inHandshake(socket)) socket.emit('entered', enter(socket, inHandshake(socket), 'handshake'));`),
], '}));');

const middleware = (random) => fixedBlock('parent.use(task(async (socket, next) => {', [
  ...random.maybe(50, () => statement('await new Promise(setImmediate);')),
  lines(`if (gate) await passGate('middleware');
const game = games.get(String(keyOf(inHandshake(socket))));
const isRefused = game?.isLocked && !socket.handshake.auth.isInvited;
next(isRefused ? Object.assign(new Error('locked'), { data: game.score }) : undefined);`),
], '}));');

const routes = (random) => fixedBlock('route(task(async (request, response) => {', [
  lines(`const [nsp, name, value] = [io.sockets, inPath(request.url), Buffer.concat(await request.toArray())];
const game = name ? gameOf(name) : gameOf('made' + value, 'a request');
note(game, request.method, request.url, request.socket.remoteAddress, value.length);`),
  block(`if (request.method === 'PUT') {`, some(random, 2, 4, ofGame)),
  lines(`const body = JSON.stringify({ code: game.key, ...summaryOf(game), pile: game.pile.length });
response.statusCode = name ? 200 : 201;
response.setHeader('content-type', 'application/json');`),
  fixed(random.pick(['response.end(body);', `response.setHeader('content-encoding', 'gzip').end(gzipSync(body));`])),
], '}));');

export const generateApplication = (random) => [
  lines(prelude), lines(actions), ...rules(random), ...membership(random),
  fixedBlock('for (const parent of [io.sockets, io.of(/^\\/game-/)]) {', [middleware(random), connection(random)]),
  routes(random),
];
