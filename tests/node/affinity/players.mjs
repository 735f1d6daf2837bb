// Clients that play without a pause while their workers are replaced.
import assert from 'node:assert/strict';
import { Loops } from '../../cluster/lib/loops.mjs';
import { waitFor } from '../../lib/wait.mjs';
import { newKey, transports } from './lib.mjs';

/** Starts a game for each place of a key, with a player on each transport. `finish` checks that no confirmed move is lost. */
export async function startPlayers(arena, front, connection) {
  const loops = new Loops(arena.stage);
  const games = ['query', 'auth', 'event'].map((part) => ({ part, game: newKey(), confirmed: [] }));
  for (const { part, game, confirmed } of games) {
    for (const [name, transport] of transports) {
      const client = arena.open(front, { ...connection, ...transport, ...part !== 'event' && { [part]: { game } } });
      let attempt = 0;
      loops.repeat(`${name} with the key in the ${part}`, () => waitFor(async () => {
        assert.ok(client.socket.active, `the client does not reconnect after [${client.disconnects}]`);
        assert.ok(!client.disconnects.includes('ping timeout'), `the client on ${name} with the key in the ${part} has stalled`);
        if (!client.socket.connected) return false;
        const move = `${name} ${attempt++}`;
        const count = await client.ask('play', game, move).catch(({ message }) => assert.match(message, /disconnected/));
        return count && confirmed.push({ move, count });
      }, `a move on ${name} with the key in the ${part}`));
    }
  }
  async function finish(entrance) {
    await loops.advances(3);
    await loops.stop();
    for (const { game, confirmed } of games) {
      const moves = JSON.parse((await arena.request(entrance, `/moves?game=${game}`)).body);
      assert.deepEqual(confirmed.filter(({ move, count }) => moves[count - 1] !== move), []);
      assert.equal(new Set(moves).size, moves.length);
    }
  }
  await loops.advances(3);
  return { loops, finish };
}
