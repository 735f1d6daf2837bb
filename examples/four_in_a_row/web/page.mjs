// The page of one game, whose code is in the address. Without a code, it creates a game.

/** @typedef {ReturnType<typeof import('../game.mjs').viewOf>} View */

/** @param {string} id */
const $ = (id) => /** @type {HTMLElement} */ (document.getElementById(id));
const colours = ['Red', 'Yellow'];
const socket = /** @type {any} */ (window).io({ reconnectionDelay: 200 });

// The token gives this tab its seat back after a reconnect or a reload.
const token = sessionStorage.token ??= crypto.getRandomValues(new Uint32Array(4)).join('-');
let seat = -1;
let turn = 0;
/** @type {[turn: number, column: number] | undefined} */
let lastDrop;

const buttons = Array.from({ length: 7 }, (_, column) => {
  const button = $('board').appendChild(document.createElement('button'));
  button.append(...Array.from({ length: 6 }, () => document.createElement('span')));
  button.addEventListener('click', () => {
    if (button.ariaDisabled === 'true') return;
    lastDrop = [turn, column];
    socket.emit('drop', ...lastDrop);
  });
  return button;
});

/** @param {View} view */
function statusOf({ phase, turn }) {
  if (phase === 'waiting') return 'Send the link below to a friend.';
  if (phase === 'drawn') return 'It is a draw.';
  if (phase === 'won') return `${colours[(turn - 1) % 2]} wins!`;
  return turn % 2 === seat ? `Your turn, ${colours[seat]}.` : `${colours[turn % 2]} is thinking…`;
}

/** @param {View} view */
function show(view) {
  turn = view.turn;
  $('status').textContent = statusOf(view);
  $('board').hidden = $('invitation').hidden = false;
  buttons.forEach((button, column) => {
    const discs = view.columns[column].map((owner) => colours[owner]);
    button.ariaLabel = `Column ${column + 1}: ${discs.join(', ') || 'empty'}`;
    button.ariaDisabled = String(view.phase !== 'playing' || turn % 2 !== seat || discs.length === button.children.length);
    discs.forEach((colour, row) => button.children[row].classList.add(colour));
  });
  for (const [column, row] of view.line) buttons[column].children[row].classList.add('winning');
}

function enter() {
  const code = new URLSearchParams(location.search).get('game');
  if (code) socket.emit('join', code, token);
  else socket.emit('create');
}

socket.on('connect', enter);
socket.on('created', (/** @type {string} */ code) => {
  history.replaceState(null, '', `?game=${code}`);
  enter();
});
socket.on('joined', (/** @type {number} */ ownSeat, /** @type {number} */ pid) => {
  seat = ownSeat;
  $('invitation').setAttribute('href', location.href);
  $('connection').textContent = `You ${seat < 0 ? 'watch' : `play ${colours[seat]}`} on worker ${pid}`;
  if (lastDrop) socket.emit('drop', ...lastDrop); // It may have been lost with the old connection.
});
socket.on('view', show);
socket.on('disconnect', () => { $('connection').textContent = 'Reconnecting…'; });
socket.on('missing', () => {
  $('status').textContent = 'There is no such game.';
  $('board').hidden = $('invitation').hidden = $('connection').hidden = true;
  socket.disconnect();
});
