// The page of the quiz. The server sends complete views, and both of our events are safe to repeat.
/**
 * @typedef {{ round: number, rounds: number, is_over: boolean, scores: Record<string, number>, ms_left: number,
 *   text: string, choices: string[] }} View
 */

/** @param {string} id */
const $ = (id) => /** @type {HTMLElement} */ (document.getElementById(id));
/** @param {string} id */
const valueOf = (id) => /** @type {HTMLInputElement} */ ($(id)).value.trim();
/** @param {string} tag @param {object} properties */
const element = (tag, properties) => Object.assign(document.createElement(tag), properties);

const { io } = /** @type {any} */ (window);
if (!io) $('problem').textContent = 'The Socket.IO client is missing. Start the server with CLIENT_DIR.';
const socket = io({ transports: ['websocket'], reconnectionDelay: 200 });

let seat = { key: '', player: '' };
let wantsSeat = false;
/** @type {View | undefined} */
let view;
let deadline = 0; // the end of the round, on this page's clock

/**
 * Sends an event until the game has answered it. Returns nothing if it is no longer wanted.
 * @param {() => boolean} isWanted @param {unknown[]} event
 */
async function ask(isWanted, ...event) {
  while (isWanted()) {
    const reply = socket.connected ? await socket.timeout(5000).emitWithAck(...event).catch(() => null) : null;
    const isFinal = reply !== null && (!reply.error || ['bad_name', 'full'].includes(reply.error.code));
    if (isFinal && isWanted()) return reply;
    await new Promise((resolve) => { setTimeout(resolve, 200); });
  }
}

async function enter() {
  const [session, viewBefore] = [socket.id, view];
  const reply = await ask(() => socket.id === session, 'enter', seat.key, seat.player);
  if (!reply) return;
  $('problem').textContent = reply.error?.message ?? '';
  $('enter').inert = false;
  $('enter').hidden = !reply.error;
  $('game').hidden = Boolean(reply.error);
  if (reply.error) {
    wantsSeat = false;
    view = undefined;
    socket.disconnect().connect(); // leaves the game's room
  } else if (view === viewBefore) {
    show(reply); // A view that has overtaken the reply may be newer.
  }
}

/** @param {number} round @param {number} choice */
async function answer(round, choice) {
  const button = $('choices').children[choice];
  for (const option of $('choices').querySelectorAll('button')) option.disabled = true;
  button.className = 'primary';
  $('receipt').textContent = 'Sending…';
  const isCounted = await ask(() => button.isConnected, 'answer', seat.key, seat.player, round, choice);
  if (isCounted === undefined) return;
  $('receipt').textContent = isCounted ? 'Your answer is in.' : 'That was too late, or you had already answered.';
}

/** @param {View} currentView */
function showQuestion({ round, rounds, is_over, text, choices }) {
  $('round').textContent = text ? `Round ${round} of ${rounds}` : `${rounds} rounds`;
  $('question').textContent = text || (is_over ? 'The game is over' : 'Is everybody here?');
  $('choices').replaceChildren(...choices.map((textContent, choice) =>
    element('button', { textContent, onclick: () => answer(round, choice) })));
  $('receipt').textContent = text ? 'Your first answer counts.' : 'Any player can start.';
  $('start').textContent = is_over ? 'Play again' : 'Start';
  $('start').hidden = Boolean(text);
}

function showCountdown() {
  $('seconds').textContent = view?.text ? `${Math.max(0, Math.ceil((deadline - performance.now()) / 1000))} s` : '';
}

/** @param {View} next */
function show(next) {
  const isNewRound = next.round !== view?.round || next.is_over !== view.is_over;
  view = next;
  deadline = performance.now() + view.ms_left;
  if (isNewRound) showQuestion(view);
  showCountdown();
  $('title').textContent = seat.key;
  $('scores').replaceChildren(...Object.entries(view.scores).sort((a, b) => b[1] - a[1]).map(([player, score]) => {
    const row = element('li', { className: player === seat.player ? 'row own' : 'row' });
    row.append(element('bdi', { textContent: player }), element('span', { textContent: score }));
    return row;
  }));
}

socket.on('view', show);
socket.on('connect', () => {
  $('connection').textContent = 'online';
  if (wantsSeat) enter();
});
socket.on('disconnect', () => { $('connection').textContent = 'reconnecting…'; });
setInterval(showCountdown, 100);

$('enter').onsubmit = (event) => {
  event.preventDefault();
  $('enter').inert = true;
  seat = { key: valueOf('key'), player: valueOf('player') };
  wantsSeat = true;
  if (socket.connected) enter();
};

$('start').onclick = async () => {
  const response = await fetch(`/games/${encodeURIComponent(seat.key)}/start`, { method: 'POST' }).catch(() => null);
  $('problem').textContent = response?.ok ? '' : 'The start has failed. Try again.';
};
