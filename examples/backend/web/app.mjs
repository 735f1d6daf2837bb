// The page of both backends. No framework and no build step; text from users only ever becomes text nodes.
const inboxMax = 100;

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

/** @type {(joined: {user: string}[], left: string[], count: number) => void} */
function updatePeople(joined, left, count) {
  for (const user of left) {
    people.get(user)?.remove();
    people.delete(user);
  }
  for (const { user } of joined) {
    if (people.has(user)) continue;
    const choice = Object.assign(document.createElement('input'), { type: 'radio', name: 'to', value: user, required: true });
    const row = element('label', 'person', face(user), element('span', 'name', user), choice);
    const [next] = [...people.keys()].filter((other) => other > user).sort();
    $('people').insertBefore(row, people.get(next) ?? null);
    people.set(user, row);
  }
  $('count').textContent = String(count);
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

/** @type {(name: string) => Promise<{token: string, url: string}>} */
async function fetchToken(name) {
  const response = await fetch('/token', {
    method: 'POST',
    headers: { 'content-type': 'application/json' },
    body: JSON.stringify({ name }),
  });
  const answer = await response.json();
  if (!response.ok) throw new Error(answer.error.message);
  return answer;
}

/**
 * The official client, which gossamer serves. With a bundler, this is `import { io } from 'socket.io-client'`.
 * @param {string} url
 */
async function loadClient(url) {
  await new Promise((resolve, reject) => {
    const script = document.createElement('script');
    script.src = `${url}/socket.io/socket.io.min.js`;
    script.onload = resolve;
    script.onerror = () => reject(new Error(`Cannot load ${script.src}`));
    document.head.append(script);
  });
  return Reflect.get(window, 'io');
}

/** @param {string} name */
async function connect(name) {
  const { url } = await fetchToken(name);
  const io = await loadClient(url);
  const socket = io(url, {
    transports: ['websocket', 'polling'],
    tryAllTransports: true,
    // Runs before each connection, so a client that was away never presents an old token.
    async auth(/** @type {(auth: object) => void} */ send) {
      const { engine } = socket.io;
      try {
        const { token } = await fetchToken(name);
        if (engine === socket.io.engine) send({ token });
      } catch {
        engine.close(); // the backend is away; the client tries again
      }
    },
  });

  let wasConnected = false;
  socket.on('connect', () => {
    if (wasConnected && !socket.recovered) showGap();
    wasConnected = true;
    showState('online');
  });
  socket.on('gossamer:gap', showGap);
  // The client keeps an event that arrives as the connection breaks, although recovery sends it again.
  socket.io.on('reconnect_attempt', () => { socket.receiveBuffer.length = 0; });
  socket.on('disconnect', () => showState(socket.active ? 'connecting' : 'disconnected'));
  socket.on('connect_error', (/** @type {Error} */ error) => {
    showState(socket.active ? 'connecting' : `refused: ${error.message}`);
  });

  // If the refresh fails, gossamer closes the connection when the token expires, and `auth` runs again.
  socket.on('gossamer:expiring', () => {
    fetchToken(name).then(({ token }) => socket.emit('gossamer:refresh', token), console.warn);
  });

  socket.on('gossamer:presence', (/** @type {{users: {user: string}[], count: number}} */ { users, count }) => {
    const present = new Set(users.map(({ user }) => user));
    updatePeople(users, [...people.keys()].filter((user) => !present.has(user)), count);
  });
  socket.on('gossamer:presence_diff', (/** @type {{joined: {user: string}[], left: string[], count: number}} */ diff) => {
    updatePeople(diff.joined, diff.left, diff.count);
  });
  socket.on('notification', showNotification);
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

const remembered = sessionStorage.getItem('name');
if (remembered) logIn(remembered);
