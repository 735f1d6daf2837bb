// The page of the chat. Its client has the default options, so it begins with long polling.

/** @param {string} id */
const $ = (id) => /** @type {HTMLElement} */ (document.getElementById(id));
const socket = /** @type {any} */ (window).io();

// Recovery replays the events that the client has not handled, so those in its buffer would appear twice.
socket.io.on('reconnect_attempt', () => { socket.receiveBuffer.length = 0; });

/** @param {string} status */
function show(status) {
  $('status').textContent = status;
  $('login').hidden = socket.active;
  $('chat').hidden = !socket.active;
}

// A socket stays active unless the server has refused or disconnected it.
for (const event of ['connect_error', 'disconnect']) {
  socket.on(event, () => show(socket.active ? 'Reconnecting…' : 'Please log in.'));
}
socket.on('welcome', (/** @type {string} */ user, /** @type {number} */ pid) => show(`${user} on worker ${pid}`));
socket.on('said', (/** @type {string} */ user, /** @type {string} */ text) => {
  $('messages').append(Object.assign(document.createElement('li'), { textContent: `${user}: ${text}` }));
});

$('say').addEventListener('submit', (event) => {
  event.preventDefault();
  const input = /** @type {HTMLInputElement} */ ($('text'));
  socket.emit('say', input.value);
  input.value = '';
});
