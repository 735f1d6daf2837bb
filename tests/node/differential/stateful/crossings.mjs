// The steps in which a kick, open acks or a handover meet a move or several games. Each gets the `Run` of run.mjs.
import assert from 'node:assert/strict';
import { until } from '../lib/side.mjs';

const editCount = 12;
const leave = { event: 'leave' };
const joinOf = (game) => ({ event: 'join', argument: { game, value: 0 } });

/** Runs one of the application's `actions` at these workers, and returns their results. */
const act = ({ side }, name, argument, workers = side.workers) =>
  Promise.all(workers.map((worker) => side.call(worker, 'act', { name, argument })));

/**
 * A worker disconnects a user whose socket is joining a game of its own. A move waits for the kick at the place `gate`, if there
 * is one. It is open whether the join is still handled, so the second run follows the first.
 */
async function kick(run, { client, game, holder, worker, gate, closes }) {
  const { side: { workers }, givenOrder } = run;
  const player = run.players.get(client);
  const socket = await run.freeSocketOf(client);
  await run.send(socket, [leave]);
  await run.request({ worker: holder, game, bodyBytes: 0 });
  await until(() => !player.isUpgrading, `the upgrade of ${client}`);
  socket.on('disconnect', (reason) => run.record('kick', [reason]));
  await act(run, 'closeGate', gate);
  if (givenOrder?.length !== 0) {
    let hasJoined = false;
    socket.emit('join', joinOf(game).argument, () => { hasJoined = true; });
    // Socket.IO closes a connection whose event arrives after the kick, so only a kick that closes it too may overtake the join.
    const mayOvertake = closes && !gate && !givenOrder;
    if (!mayOvertake) await until(async () => hasJoined || (await act(run, 'isAtGate')).includes(true), 'the move');
  }
  await act(run, 'kick', { client, closes }, [workers[worker % workers.length]]);
  await act(run, 'openGate');
  await until(() => (closes ? player.isClosed : socket.disconnected), `the kick of ${socket.label}`);
  if (closes) player.close();
  // The only `disconnect` of a socket that is kicked between two workers may have the reason `moved`.
  // A kick that races with the join may reach the client before the events of the join's handler.
  const openTracks = [`end of ${socket.label}`, ...gate ? [] : [socket.label]];
  run.noteOrder(await run.finish(`${client} is kicked while it joins ${game}`, (track) => !openTracks.includes(track)));
}

/** In each of several games, the server asks the client, and owes it an ack. Both sides answer only after the last join. */
async function quiz(run, { client, games, value, isReversed }) {
  const socket = await run.freeSocketOf(client);
  let owedCount = 0;
  for (const [number, game] of [undefined, ...games].entries()) {
    if (game !== undefined) socket.emit('join', joinOf(game).argument);
    owedCount++;
    socket.emit('quiz', number, value, (...values) => {
      owedCount--;
      run.record(`ack ${number} of ${socket.label}`, values);
    });
  }
  await run.send(socket, [{ event: 'quick 1', argument: value }]);
  await act(run, 'remind');
  await act(run, 'sendOwedAcks');
  await until(() => owedCount === 0, () => `the ${owedCount} acks that the server owes to ${socket.label}`);
  await run.finish(`the server answers ${socket.label}, and reminds the sockets that have joined no game`);
  const answers = socket.openAnswers.splice(0);
  for (const answer of isReversed ? answers.reverse() : answers) answer();
  await until(async () => (await act(run, 'countRiddles')).every((count) => count === 0), `the answers of ${socket.label}`);
  await run.finish(`${socket.label} answers`);
}

/** Several clients finish a game, which is then deleted. All but the first go on to the next game. */
async function rematch(run, { clients, game, nextGame }) {
  const sockets = [];
  for (const client of clients) sockets.push(await run.freeSocketOf(client));
  for (const socket of sockets) await run.send(socket, [joinOf(game)]);
  for (const socket of sockets) await run.send(socket, [socket === sockets[0] ? leave : joinOf(nextGame)]);
  await act(run, 'endGame', game);
}

/** Sends one edit after the other, and removes each from the list when it is acknowledged. */
function sendEdits(socket, game, edits) {
  if (edits.length > 0) socket.emit('edit', { game, edit: edits[0] }, () => edits.shift() && sendEdits(socket, game, edits));
}

/** With `failsFirst`, all other workers refuse the first attempt, after which the games must go on at their holder. */
async function handOver(run, holder, failsFirst) {
  for (const isBroken of failsFirst ? [true, false] : [false]) {
    await act(run, 'breakRestore', isBroken);
    const [{ handedOver, kept }] = await act(run, 'handOver', undefined, [holder]);
    assert.deepEqual([handedOver > 0, kept > 0], [!isBroken, isBroken], `${handedOver} keys are handed over, and ${kept} kept`);
  }
}

/** With `editsFirst`, a client sends its edits before its join, as the official client does with those that it has buffered. */
async function returnToGame(run, { client, socket: { nsp }, key, edits }, editsFirst) {
  async function repeatEdits(socket) {
    sendEdits(socket, key, edits);
    await until(() => edits.length === 0, 'the repeated edits');
  }
  if (editsFirst && nsp === '/') await repeatEdits(await run.freeSocketOf(client));
  await run.enter({ client, entrance: nsp === '/' ? 'event' : 'namespace', game: key, messages: [], isInvited: true });
  await repeatEdits(run.players.get(client).seats.get(nsp === '/' ? 'main' : 'side'));
}

/**
 * The holder of a game hands its keys over and restarts, while all players edit their games. It is open which other clients this
 * closes, so on both sides all of them then connect anew, return to their games, and repeat the edits that got no ack.
 * With the way `load`, the holder writes its games to files instead.
 */
async function handover(run, { game, way, editsFirst }) {
  const { side, players } = run;
  const saves = side.isGossamer && way !== 'load';
  await run.request({ worker: 0, game, bodyBytes: 0 });
  const holder = side.workers[(await act(run, 'hasGame', game)).indexOf(true)];
  const keysByWorker = await act(run, 'beginDeploy');
  const keys = Object.assign({}, ...keysByWorker);
  const playingSocketsOf = (player) => [...player.seats.values()].filter(({ id }) => keys[id]);
  const seats = [...players].flatMap(([client, player]) => playingSocketsOf(player).map((socket) => ({
    client, socket, key: keys[socket.id], mustClose: saves && socket.id in keysByWorker[holder.index],
    edits: Array.from({ length: editCount }, (_, index) => `${socket.label}.${index}`),
  })));
  const editsFrom = editsFirst ? editCount / 2 : editCount;
  const offlineEdits = seats.map(({ edits }) => edits.splice(editsFrom));
  for (const { socket, key, edits } of seats) sendEdits(socket, key, edits);
  if (saves) await handOver(run, holder, way === 'second save');
  await until(() => seats.every(({ socket, edits, mustClose }) => socket.disconnected || (!mustClose && edits.length === 0)),
    'the close of the holder\'s players, and the edits of the others');
  await act(run, 'disconnectAll');
  await until(() => [...players.values()].every((player) => player.seats.size === 0), 'the disconnects');
  for (const player of players.values()) player.close();
  await run.finish(`the holder of ${game} hands over`, (track) => /^(game|exceptions)/.test(track));
  if (side.isGossamer && !saves) await act(run, 'storeGames', undefined, [holder]);
  await run.restart(holder);
  await act(run, 'endDeploy');
  for (const [index, seat] of seats.entries()) {
    await returnToGame(run, { ...seat, edits: [...seat.edits, ...offlineEdits[index]] }, editsFirst);
  }
  await act(run, 'noteEdits', [...new Set(Object.values(keys))]);
  await run.finish('all edits are acknowledged');
}

export const crossings = { kick, quiz, rematch, handover };
