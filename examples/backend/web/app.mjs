// The page of both backends. No framework and no build step; text from users only ever becomes text nodes.
/** @import { Client, Events, Presence } from '../../../gateway/client_module/gossamer.mjs' */
const inboxMax = 100;
const typingRepeatMs = 1000;
const typingShownMs = 3000;

/** @param {string} id */
const $ = (id) => /** @type {HTMLInputElement} */ (document.getElementById(id));

/** @param {unknown} error */
const messageOf = (error) => (error instanceof Error ? error.message : String(error));

// ---- what the page shows ----

/** @type {(tag: string, className: string, ...children: (Node | string)[]) => HTMLElement} */
function element(tag, className, ...children) {
  const node = document.createElement(tag);
  node.className = className;
  node.append(...children);
  return node;
}

/** @param {string} user */
function face(user) {
  const letters = [...user];
  const node = element('span', 'face', letters[0].toUpperCase());
  node.style.setProperty('--hue', String(letters.reduce((sum, letter) => (sum * 31 + letter.charCodeAt(0)) % 360, 7)));
  node.ariaHidden = 'true';
  return node;
}

/** @type {Map<string, HTMLElement>} The rows of the online list. Rows stay in place, and so keep their selection and focus. */
const people = new Map();

/** @param {Presence} list */
function showPeople({ users, count }) {
  const present = new Set(users.map(({ user }) => user));
  for (const [user, row] of people) {
    if (present.has(user)) continue;
    row.remove();
    people.delete(user);
  }
  for (const user of present) {
    if (people.has(user)) continue;
    const choice = Object.assign(document.createElement('input'), { type: 'radio', name: 'to', value: user, required: true });
    choice.ariaLabel = user;
    const row = element('label', 'person', face(user), element('span', 'name', user), element('span', 'hint', 'typing…'), choice);
    const [next] = [...people.keys()].filter((other) => other > user).sort();
    $('people').insertBefore(row, people.get(next) ?? null);
    people.set(user, row);
  }
  $('count').textContent = String(count);
}

/** @type {WeakMap<HTMLElement, number>} */
const typingTimers = new WeakMap();

/**
 * The whisper that ends the typing can be lost, so the hint also ends by itself.
 * @param {Events['whisper']} whisper
 */
function showTyping({ user, event, args }) {
  const row = people.get(user ?? '');
  if (!row || event !== 'typing') return;
  row.classList.toggle('typing', args[0] === true);
  clearTimeout(typingTimers.get(row));
  typingTimers.set(row, window.setTimeout(() => row.classList.remove('typing'), typingShownMs));
}

/** @param {{from: string, text: string}} notification */
function showNotification({ from, text }) {
  const time = element('time', '', new Date().toLocaleTimeString([], { timeStyle: 'short' }));
  $('inbox').prepend(element('li', '', face(from), element('b', 'name', from), time, element('p', 'text', text)));
  $('inbox').children[inboxMax]?.remove();
}

/** A real page reloads its state from the backend here. This backend stores nothing, and gossamer repairs the online list. */
function showGap() {
  const time = new Date().toLocaleTimeString([], { timeStyle: 'short' });
  $('missed').textContent = `Notifications from before ${time} may be missing.`;
}

/** @param {string} state */
function showState(state) {
  $('state').textContent = state;
  $('state').dataset.state = state;
  $('send').disabled = state !== 'online';
}

/** @type {(text: string, failed: boolean) => void} */
function showResult(text, failed) {
  $('result').textContent = text;
  $('result').classList.toggle('error', failed);
}

// ---- the backend and gossamer ----

/** @type {(name: string, signal?: AbortSignal) => Promise<{token: string, url: string}>} */
async function fetchToken(name, signal) {
  const response = await fetch('/token', {
    method: 'POST',
    headers: { 'content-type': 'application/json' },
    body: JSON.stringify({ name }),
    signal,
  });
  const answer = await response.json();
  if (!response.ok) throw new Error(answer.error.message);
  return answer;
}

/**
 * Loads the official client and the client module, which gossamer serves. With a bundler, these are ordinary imports.
 * @param {string} url
 * @returns {Promise<[{io: Function}, typeof import('../../../gateway/client_module/gossamer.mjs')]>}
 */
async function loadModules(url) {
  try {
    return await Promise.all([import(`${url}/socket.io/socket.io.esm.min.js`), import(`${url}/socket.io/gossamer.mjs`)]);
  } catch {
    throw new Error(`Cannot load the client from ${url}. Start gossamer, and reload this page.`);
  }
}

/**
 * Everyone who is online gets these whispers, so they hold neither the recipient nor the text.
 * @param {Client} client
 */
function whisperTyping(client) {
  let quietUntil = 0;
  /** @param {boolean} isTyping */
  function whisper(isTyping) {
    if (isTyping && performance.now() < quietUntil) return;
    quietUntil = isTyping ? performance.now() + typingRepeatMs : 0;
    client.whisper('online', 'typing', isTyping);
  }
  $('text').addEventListener('input', () => whisper($('text').value !== ''));
  $('notify').addEventListener('submit', () => whisper(false));
}

/** @param {string} name */
async function connect(name) {
  const { url } = await fetchToken(name);
  const [{ io }, gossamer] = await loadModules(url);
  const socket = io(url, { transports: ['websocket', 'polling'], tryAllTransports: true });
  const client = gossamer.connect(socket, { fetchToken: async (signal) => (await fetchToken(name, signal)).token });

  client.on('state', showState);
  client.on('stopped', ({ code }) => showState(`stopped: ${code}`));
  client.on('warning', console.warn);
  client.on('load', ({ reason }) => {
    if (reason !== 'start') showGap();
  });
  client.on('presence', (list) => {
    // A new session begins with an empty list, which would take away the chosen recipient.
    if (client.state !== 'connecting') showPeople(list);
  });
  client.on('whisper', showTyping);
  socket.on('notification', showNotification);
  whisperTyping(client);
  return socket;
}

/** @param {{emitWithAck: (event: string, value: object) => Promise<{error?: {message: string}}>}} socket */
async function notify(socket) {
  const to = /** @type {HTMLInputElement | null} */ (document.querySelector('[name=to]:checked'))?.value;
  const text = $('text').value;
  $('text').value = '';
  showResult('Sending…', false);
  try {
    const { error } = await socket.emitWithAck('notify', { to, text });
    if (error) throw new Error(error.message);
    showResult(`Sent to ${to}.`, false);
  } catch (error) {
    $('text').value ||= text;
    showResult(messageOf(error), true);
  }
}

/** @param {string} name */
async function logIn(name) {
  $('enter').disabled = true;
  showState('connecting');
  try {
    const socket = await connect(name);
    $('notify').addEventListener('submit', (event) => {
      event.preventDefault();
      notify(socket);
    });
    sessionStorage.setItem('name', name); // for this tab only, so that one browser can be several users
    $('me').textContent = name;
    $('welcome').hidden = true;
    $('home').hidden = false;
  } catch (error) {
    $('login-error').textContent = messageOf(error);
    $('enter').disabled = false;
  }
}

$('login').addEventListener('submit', (event) => {
  event.preventDefault();
  logIn($('name').value.trim());
});
$('logout').addEventListener('click', () => {
  sessionStorage.removeItem('name');
  location.reload();
});

const storedName = sessionStorage.getItem('name');
if (storedName) logIn(storedName);
