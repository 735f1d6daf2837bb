// The rules of four in a row. A game is plain data, so another worker can go on with a copy of it.

/**
 * @typedef {object} Game
 * @property {string[]} players the secret tokens of seat 0, which begins, and of seat 1
 * @property {number[][]} columns the seat of each disc, from the bottom
 * @property {number} turn the number of discs
 * @property {number[][]} line the column and row of each winning disc
 * @property {number} playedAt
 */

const columnCount = 7;
const rowCount = 6;
const directions = [[1, 0], [0, 1], [1, 1], [1, -1]];

/** @returns {Game} */
export function newGame() {
  return { players: [], columns: Array.from({ length: columnCount }, () => []), turn: 0, line: [], playedAt: Date.now() };
}

/**
 * Returns the player's own seat or a free one, or -1 for a spectator.
 * @type {(game: Game, token: string) => number}
 */
export function takeSeat({ players }, token) {
  if (players.length < 2 && !players.includes(token)) players.push(token);
  return players.indexOf(token);
}

/** @param {Game} game */
function phaseOf({ players, line, turn }) {
  if (players.length < 2) return 'waiting';
  if (line.length > 0) return 'won';
  return turn === columnCount * rowCount ? 'drawn' : 'playing';
}

/** @type {(columns: number[][], seat: number) => number[][]} */
function winningLine(columns, seat) {
  const discs = columns.flatMap((column, x) => column.map((_, y) => [x, y]));
  const lines = discs.flatMap(([x, y]) => directions.map(([dx, dy]) => [0, 1, 2, 3].map((i) => [x + i * dx, y + i * dy])));
  return lines.find((line) => line.every(([x, y]) => columns[x]?.[y] === seat)) ?? [];
}

/**
 * Drops a disc, or returns false if that is not allowed. A drop names its turn, so it counts once even if it is sent twice.
 * @type {(game: Game, seat: number, turn: number, column: number) => boolean}
 */
export function drop(game, seat, turn, column) {
  if (phaseOf(game) !== 'playing' || turn !== game.turn || seat !== turn % 2) return false;
  const discs = Number.isInteger(column) && game.columns[column];
  if (!discs || discs.length === rowCount) return false;
  discs.push(seat);
  game.turn++;
  game.line = winningLine(game.columns, seat);
  game.playedAt = Date.now();
  return true;
}

/**
 * Returns what every client may see, which leaves out the tokens.
 * @param {Game} game
 */
export const viewOf = (game) => ({ phase: phaseOf(game), columns: game.columns, turn: game.turn, line: game.line });
