// The chat page: one client of PROTOCOL.md. No framework and no build step; text from others only ever becomes text nodes.
'use strict';

const $ = (id) => document.getElementById(id);
const typingLasts = 3000; // as the server's
const typingAgain = 1500; // while typing goes on, say so this often
const textMax = 2000; // code points, as the server's
const pendingMax = 20; // messages that wait to be sent
const sessionsMax = 100; // socket ids that the tab remembers
const historyMax = 500; // messages kept on the page for one room, unless the user has scrolled back
const answerWithin = 20_000; // the server itself waits 15 s for a room's history

const socket = io({ autoConnect: false, reconnectionDelay: 500, reconnectionDelayMax: 4000 });
showNodes(socket, $('nodes'));

let me = null; // {id, name} once hello was said
let sessions = recall().sessions ?? []; // the socket ids that this tab has had
let isOnline = false; // whether the server knows the tab's name and rooms
let online = Promise.withResolvers(); // The user's requests wait for this, or the server would refuse them during a rejoin.
let answerLost = false; // since the last hello; recovery repeats events, but no acks
let stored = false; // whether the server has a store, which scrolling back, editing and deleting need
let editing = null; // {item, draft} while the input field holds an earlier message
let here = null; // the room on screen
let open = []; // [{room, online}] as the server tells
const rooms = new Map(); // room -> {people, items, unread, typing: Map(id -> {name, timer}), draft, wasReset, leaving, earlier, firstId, loading}
const joins = new Set(); // [{name, heard, wasReset}] that wait for their ack, which events can overtake

// ---- elements ----

function element(tag, className, text) {
  const node = document.createElement(tag);
  if (className) node.className = className;
  if (text !== undefined) node.textContent = text;
  return node;
}

/** A user's text has its own direction, which neither depends on the text around it nor changes it. */
const userText = (tag, className, text) => Object.assign(element(tag, className, text), { dir: 'auto' });
const isolated = (text) => `\u2068${text}\u2069`;

/** Returns an element with a sentence, whose odd parts are users' text. */
function phrase(tag, className, ...parts) {
  const node = element(tag, className);
  node.append(...parts.map((part, i) => (i % 2 ? userText('bdi', '', part) : part)));
  return node;
}

/** Returns a field's text without the control characters that the server refuses, because the user cannot see them. */
const textOf = (field) => field.value.toWellFormed().replace(/[\v\f]/g, '\n').replace(/[\0-\b\x0e-\x1f\x7f]/g, '').trim();

function hue(name) {
  let sum = 7;
  for (const c of name.toLowerCase()) sum = (sum * 31 + c.codePointAt(0)) % 100003;
  return sum % 360;
}

function initials(name) {
  const words = name.split(/\s+/).filter(Boolean);
  const letters = words.length > 1 ? [words[0], words[words.length - 1]].map((word) => [...word][0]) : [...(words[0] ?? '')].slice(0, 2);
  return letters.join('').toUpperCase();
}

function face(name, node = element('span')) {
  node.className = 'face';
  node.textContent = initials(name);
  node.style.setProperty('--hue', hue(name));
  node.setAttribute('aria-hidden', 'true');
  return node;
}

const clock = (time) => new Date(time).toLocaleTimeString([], { hour: '2-digit', minute: '2-digit' });

function dayName(time) {
  const day = new Date(time).toDateString();
  if (day === new Date().toDateString()) return 'Today';
  if (day === new Date(Date.now() - 864e5).toDateString()) return 'Yesterday';
  return new Date(time).toLocaleDateString([], { weekday: 'long', day: 'numeric', month: 'long' });
}

let toastTimer;
function toast(text) {
  $('toast').textContent = text;
  $('toast').hidden = false;
  clearTimeout(toastTimer);
  toastTimer = setTimeout(() => { $('toast').hidden = true; }, 4000);
}

// ---- asking the server ----

/** Emits and resolves with the server's answer; a refusal or silence is an Error with a code. */
function ask(event, ...args) {
  return new Promise((resolve, reject) => {
    socket.timeout(answerWithin).emit(event, ...args, (late, answer) => {
      if (!late && answer?.ok) return resolve(answer);
      if (late && event !== 'typing') answerLost = true;
      const { code = 'no_answer', message = 'the server does not answer' } = answer?.error ?? {};
      reject(Object.assign(new Error(message), { code }));
    });
  });
}

const isTemporary = (error) => ['no_answer', 'unavailable', 'outcome_unknown'].includes(error.code);
const randomKey = () => btoa(String.fromCharCode(...crypto.getRandomValues(new Uint8Array(24))));
const sentence = (error) => `${error.message[0].toUpperCase()}${error.message.slice(1)}.`;

// ---- rooms and messages ----

function roomOf(name) {
  if (!rooms.has(name)) rooms.set(name, { people: [], items: [], unread: 0, typing: new Map(), draft: '', firstId: Infinity });
  return rooms.get(name);
}

/** A name alone proves nothing, because it is free once its owner has left. The key alone is shared by the browser's tabs. */
const isMine = (item) => !item.note && Boolean(item.state || sessions.includes(item.from.id) || (item.hasMyKey && item.from.name === me.name));

function markOwn(room, ids = []) {
  for (const item of room.items) if (ids.includes(item.id)) item.hasMyKey = true;
}

const isOriginal = (item) => item.id && !item.edited && !item.deleted;

/** A changed message comes in the page of its change. It stays hidden until the messages around it are loaded. */
const visibleItems = (room) => room.items.filter((item) => !(room.earlier && item.id < room.firstId));

/** Puts messages in the order of their ids, ahead of those that are still being sent. */
function insert(room, item) {
  const { items } = room;
  let at = items.findIndex((other) => other.id > item.id);
  if (at < 0) at = item.id ? items.findLastIndex((other) => other.state !== 'pending') + 1 : items.length;
  items.splice(at, 0, item);
  if (isOriginal(item)) room.firstId = Math.min(room.firstId, item.id);
}

/** Returns true if it has dropped the older half. Changed messages stay, because scrolling back would not bring them again. */
function trim(room) {
  if (room.items.length <= historyMax) return false;
  const first = room.items.slice(-historyMax / 2).find((item) => !stored || isOriginal(item));
  if (!first) return false;
  const start = room.items.indexOf(first);
  room.items = room.items.filter((item, i) => i >= start || item.state || item.edited || item.deleted);
  if (stored) Object.assign(room, { earlier: first.position, firstId: first.id });
  return true;
}

function append(name, item) {
  const room = roomOf(name);
  insert(room, item);
  const trimmed = (name !== here || atEnd()) && trim(room);
  if (name === here) {
    const stick = atEnd() || isMine(item);
    if (!trimmed && item === room.items.at(-1) && !isMine(item)) draw(item, visibleItems(room).at(-2), true);
    else drawItems(item.state ? item : null);
    if (stick) toEndSoon();
    else $('newer').hidden = false;
  }
  if (!item.note && (name !== here || document.hidden) && !isMine(item)) {
    room.unread++;
    drawRooms();
  }
}

/** The id alone does not tell, because a history that was lost begins again at 1. */
const find = (items, message) => items.find((item) =>
  item.id === message.id && item.from.id === message.from.id && item.time === message.time);
const includes = (items, message) => find(items, message) !== undefined;

/** If this message is the page's own and its ack has not come, removes the item that stands for it. */
function dropUnconfirmed({ items }, message) {
  if (includes(items, message)) return;
  const at = items.findLastIndex((item) => item.state && item.from.id === message.from.id && item.text === message.text);
  if (at >= 0) items.splice(at, 1);
}

/** Adds a message, or applies its change. */
function take(room, message) {
  const known = find(room.items, message);
  if (!known) insert(room, message);
  else if (!isOriginal(message) && !known.deleted) Object.assign(known, message);
}

/**
 * Takes the server's messages. Older ones stay only if these continue them, so the log has no hole. With a store they never stay,
 * because the server's messages do not tell which of them were deleted meanwhile. Scrolling back loads the others again.
 */
function merge(room, messages, earlier) {
  for (const message of messages) dropUnconfirmed(room, message);
  const first = messages.find(isOriginal);
  const continues = !room.wasReset && first && includes(room.items, first);
  room.wasReset = false;
  if (stored || !continues) Object.assign(room, { earlier, firstId: first?.id ?? Infinity });
  const notesStart = continues && earlier ? room.items.indexOf(find(room.items, first)) : 0;
  const stays = (item, i) => (item.note ? i >= notesStart : item.deleted || includes(messages, item) || (!stored && item.id < first.id));
  room.items = room.items.filter((item, i) => item.state || (continues && stays(item, i)));
  for (const message of messages) take(room, message);
}

async function loadEarlier(name) {
  const room = rooms.get(name);
  if (!room?.earlier || room.loading || !isOnline) return;
  const position = room.earlier;
  room.loading = true;
  try {
    const answer = await ask('earlier', name, position);
    if (room.earlier !== position) return; // The messages were replaced or trimmed meanwhile.
    room.earlier = answer.earlier;
    for (const message of answer.history) if (!includes(room.items, message)) insert(room, message);
    markOwn(room, answer.own);
  } catch (error) {
    return toast(sentence(error));
  } finally {
    room.loading = false;
  }
  if (name === here) redraw();
}

const joinsOf = (name) => [...joins].filter((one) => one.name === name);

async function join(name) {
  const before = rooms.get(name);
  const waiting = { name, heard: [], wasReset: false };
  joins.add(waiting);
  try {
    const answer = await ask('join', name);
    if (before?.leaving) return name;
    if (waiting.wasReset) return join(name);
    const room = roomOf(answer.room.room);
    room.people = answer.people;
    merge(room, [...answer.history, ...waiting.heard], answer.earlier);
    markOwn(room, answer.own);
    remember();
    return answer.room.room;
  } finally {
    joins.delete(waiting);
  }
}

/** Reads a room's messages again. */
async function refresh(name) {
  if (!rooms.has(name) || roomOf(name).leaving) return;
  try {
    await join(name);
    if (name === here) drawAll();
  } catch (error) {
    answerLost = true;
    comeBackLater(error);
  }
}

/** Resolves with whether the room is on screen. */
async function visit(name) {
  if (!rooms.has(name)) await online.promise;
  try {
    show(rooms.has(name) ? name : await join(name));
    closePanes();
    return true;
  } catch (error) {
    toast(sentence(error));
    return false;
  }
}

function show(name) {
  stopEditing();
  if (here && rooms.has(here)) roomOf(here).draft = $('text').value;
  stopTyping();
  here = name;
  const room = roomOf(name);
  room.unread = 0;
  $('text').value = room.draft;
  $('text').placeholder = `Message #${isolated(name)}`;
  grow();
  remember();
  drawAll();
  if (matchMedia('(min-width: 701px)').matches) $('text').focus();
}

async function leave(name) {
  await online.promise;
  if (!rooms.has(name)) return;
  const room = roomOf(name);
  room.leaving = true;
  try {
    await ask('leave', name);
  } catch (error) {
    room.leaving = error.code === 'not_in_room';
    if (!room.leaving) return toast(sentence(error));
  }
  rooms.delete(name);
  if (here === name) here = null;
  const next = here ?? rooms.keys().next().value;
  if (next) show(next);
  else await visit('lobby');
  remember();
}

// ---- sending ----

const unsentItems = () => [...rooms.values()].flatMap((room) => room.items.filter((item) => item.state));
const waitingItems = () => unsentItems().filter((item) => item.state === 'pending' || item.wasCut);

/** Every try has the item's nonce, so the server keeps the message only once. */
async function send(item) {
  const room = roomOf(item.room);
  const drop = () => { room.items = room.items.filter((other) => other !== item); };
  Object.assign(item, { from: { ...me }, state: 'pending', wasCut: false }); // a second try may be in another session
  try {
    const { message } = await ask('message', item.room, item.text, item.nonce);
    for (const one of joinsOf(item.room)) one.heard.push(message);
    drop();
    if (!includes(room.items, message)) insert(room, message);
  } catch (error) {
    if (error.code === 'already_sent') {
      drop();
    } else {
      Object.assign(item, { state: 'failed', wasCut: !isOnline });
      if (!isTemporary(error)) item.from = { name: me.name }; // No message of the server stands for this try.
      if (isOnline) toast(sentence(error));
    }
    if (isOnline && ['already_sent', 'outcome_unknown', 'no_answer'].includes(error.code)) await refresh(item.room);
  }
  if (item.room === here) drawLog();
}

let isSending = false;
/** Sends one message at a time, so that they keep their order through a lost connection. */
async function sendWaiting() {
  if (isSending) return;
  isSending = true;
  while (isOnline && waitingItems().length) await send(waitingItems()[0]);
  isSending = false;
}

function say() {
  const text = textOf($('text'));
  if (!text || !here || [...text].length > textMax) return;
  if (editing) return saveEdit(text);
  if (waitingItems().length >= pendingMax) return toast(`${pendingMax} messages wait to be sent. This one stays here.`);
  $('text').value = '';
  grow();
  lastSign = 0;
  append(here, { room: here, from: { name: me.name }, text, time: Date.now(), state: 'pending', nonce: randomKey() });
  sendWaiting();
}

// ---- editing and deleting ----

function changed(message) {
  for (const one of joinsOf(message.room)) one.heard.push(message);
  if (!rooms.has(message.room)) return;
  take(roomOf(message.room), message);
  if (message.room === here) redraw();
}

/** Sends `edit` or `delete`, and resolves with whether it has succeeded. */
async function change(event, item, ...args) {
  await online.promise;
  const current = () => find(rooms.get(item.room)?.items ?? [], item) ?? item;
  const { position } = current();
  try {
    const { message } = await ask(event, item.room, position, ...args);
    if (current().position === position) changed(message); // Otherwise a later change has overtaken the ack.
    return true;
  } catch (error) {
    toast(sentence(error));
    if (['not_found', 'outcome_unknown'].includes(error.code)) refresh(item.room);
    return false;
  }
}

function startEditing(item) {
  stopTyping();
  editing = { item, draft: editing?.draft ?? $('text').value };
  $('editing').hidden = false;
  $('text').value = item.text;
  $('text').focus();
  grow();
}

function stopEditing() {
  if (!editing) return;
  $('editing').hidden = true;
  $('text').value = editing.draft;
  editing = null;
  grow();
}

async function saveEdit(text) {
  const edit = editing;
  if (edit.saving) return;
  edit.saving = true;
  const saved = text === edit.item.text || await change('edit', edit.item, text);
  edit.saving = false;
  if (saved && editing === edit && textOf($('text')) === text) stopEditing();
}

function remove(item) {
  if (!confirm('Delete this message for everybody?')) return;
  if (editing?.item === item) stopEditing();
  change('delete', item);
}

// ---- typing ----

let lastSign = 0;
function typed() {
  if (!here || editing || !isOnline) return;
  if (!$('text').value.trim()) return stopTyping();
  if (Date.now() - lastSign < typingAgain) return;
  lastSign = Date.now();
  ask('typing', here, true).catch(() => {});
}

function stopTyping() {
  if (!lastSign || !here) return;
  lastSign = 0;
  if (isOnline) ask('typing', here, false).catch(() => {});
}

function theyType(name, person, on) {
  const { typing } = roomOf(name);
  clearTimeout(typing.get(person.id)?.timer);
  typing.delete(person.id);
  // the server tells the end; should that be lost, it ends here
  if (on) typing.set(person.id, { name: person.name, timer: setTimeout(theyType, typingLasts * 4, name, person, false) });
  if (name === here) { drawTyping(); drawPeople(); }
}

function drawTyping() {
  const names = [...roomOf(here).typing.values()].map((one) => one.name);
  const line = $('typing');
  line.replaceChildren();
  if (!names.length) return;
  const dots = element('span', 'dots');
  dots.append(element('i'), element('i'), element('i'));
  const who = names.length === 1 ? ['', names[0], ' is typing'] : names.length === 2 ? ['', names[0], ' and ', names[1], ' are typing'] : ['Several people are typing'];
  line.append(dots, phrase('span', '', ...who));
}

// ---- drawing ----

let stuck = true; // the log shows its end, and goes on doing so when it is resized
let scrollTimer = 0;
const atEnd = () => { const log = $('log'); return scrollTimer !== 0 || log.scrollHeight - log.scrollTop - log.clientHeight < 60; };
function toEnd() { $('log').scrollTop = $('log').scrollHeight; $('newer').hidden = true; stuck = true; }

/** Scrolling forces a layout, so a burst of messages scrolls only once. */
function toEndSoon() { scrollTimer ||= setTimeout(() => { scrollTimer = 0; toEnd(); }, 16); }

// Digits, # and * count as components of emoji.
const onlyEmoji = (text) => [...text].length <= 12 && !/[\d#*]/.test(text) && /^(\p{Extended_Pictographic}|\p{Emoji_Component}|\s)+$/u.test(text) && /\p{Extended_Pictographic}/u.test(text);

function actionsOf(item) {
  const actions = $('actions').content.firstElementChild.cloneNode(true);
  actions.querySelector('.edit').onclick = () => startEditing(item);
  actions.querySelector('.delete').onclick = () => remove(item);
  return actions;
}

function draw(item, previous, fresh = false) {
  const log = $('log');
  log.querySelector('.empty')?.remove();
  if (!previous || new Date(previous.time).toDateString() !== new Date(item.time).toDateString()) log.append(element('div', 'day', dayName(item.time)));
  if (item.note) return log.append(phrase('div', 'note', '', item.name, ` ${item.note}`));
  const mine = isMine(item);
  const sameAuthor = previous && (mine ? isMine(previous) : previous.from?.id === item.from.id && previous.from.name === item.from.name);
  const next = sameAuthor && item.time - previous.time < 5 * 60e3;
  const line = element('article', ['line', mine && 'mine', next && 'next', item.state, fresh && 'fresh', onlyEmoji(item.text) && 'big'].filter(Boolean).join(' '));
  line.style.setProperty('--hue', hue(item.from.name));
  if (!next) {
    if (!mine) line.append(face(item.from.name));
    const who = element('div', 'who');
    const time = element('time', '', clock(item.time));
    time.dateTime = new Date(item.time).toISOString();
    if (!mine) who.append(userText('span', '', item.from.name));
    who.append(time);
    line.append(who);
  }
  if (item.id) line.dataset.id = item.id;
  if (item.deleted || item.edited) line.classList.add(item.deleted ? 'deleted' : 'edited');
  const bubble = userText('div', 'bubble', item.deleted ? 'Message deleted' : item.text);
  bubble.title = new Date(item.time).toLocaleString();
  if (item.state === 'failed') {
    bubble.title = 'Not sent. Press to try again.';
    bubble.tabIndex = 0;
    bubble.onclick = () => { item.state = 'pending'; drawLog(); sendWaiting(); };
    bubble.onkeydown = (event) => { if (event.key === 'Enter') bubble.onclick(); };
  }
  line.append(bubble);
  if (stored && mine && item.position && !item.deleted) {
    line.classList.add('changeable');
    line.append(actionsOf(item));
  }
  return log.append(line);
}

function drawItems(fresh = null) {
  const items = visibleItems(roomOf(here));
  $('log').replaceChildren();
  if (roomOf(here).earlier) {
    const button = element('button', 'earlier', 'Earlier messages');
    button.onclick = () => loadEarlier(here);
    $('log').append(button);
  } else if (!items.length) {
    const empty = element('div', 'empty');
    const mark = document.querySelector('.rooms-pane .mark').cloneNode(true);
    mark.classList.remove('small');
    empty.append(mark, phrase('p', '', 'Nothing said in #', here, ' yet. Say hello!'));
    $('log').append(empty);
  }
  items.forEach((item, i) => draw(item, items[i - 1], item === fresh));
}

function drawLog() {
  drawItems();
  toEnd();
  loadIfAtTop();
}

/** Draws the log again, and keeps the message that the user is reading in its place. */
function redraw() {
  const log = $('log');
  const bottom = (line) => line.lastElementChild.getBoundingClientRect().bottom;
  const anchor = [...log.querySelectorAll('[data-id]')].find((line) => bottom(line) > log.getBoundingClientRect().top);
  if (!anchor || atEnd()) return drawLog();
  const before = bottom(anchor);
  drawItems();
  const again = log.querySelector(`[data-id="${anchor.dataset.id}"]`);
  if (again) log.scrollBy(0, bottom(again) - before);
  loadIfAtTop();
}

function loadIfAtTop() {
  if ($('log').scrollTop < 40) loadEarlier(here);
}

function roomRow(name, online) {
  const room = rooms.get(name);
  const row = element('li');
  const button = element('button', ['room', name === here && 'here', room?.unread && 'unread'].filter(Boolean).join(' '));
  if (name === here) button.setAttribute('aria-current', 'true');
  button.append(userText('span', '', name));
  if (room?.unread) {
    const badge = element('b', '', room.unread > 99 ? '99+' : room.unread);
    badge.setAttribute('aria-label', `${room.unread} unread`);
    button.append(badge);
  } else if (online) {
    const count = element('em', '', online);
    count.title = `${online} online`;
    button.append(count);
  }
  button.onclick = () => visit(name);
  row.append(button);
  return row;
}

function drawRooms() {
  const online = new Map(open.map((one) => [one.room, one.online]));
  $('mine').replaceChildren(...[...rooms.keys()].map((name) => roomRow(name, online.get(name))));
  const others = open.filter((one) => !rooms.has(one.room));
  $('open').replaceChildren(...others.map((one) => roomRow(one.room, one.online)));
  $('open-title').hidden = !others.length;
  const unread = [...rooms.values()].reduce((sum, room) => sum + room.unread, 0);
  $('elsewhere').hidden = !unread;
  document.title = `${unread ? `(${unread}) ` : ''}${here ? `#${isolated(here)} · ` : ''}gossamer chat`;
}

function drawPeople() {
  const { people, typing } = roomOf(here);
  $('count').textContent = people.length;
  $('people').replaceChildren(...people.map((person) => {
    const row = element('li');
    row.append(face(person.name), userText('span', 'name', person.name));
    if (person.id === me.id) row.append(element('small', '', 'you'));
    else if (typing.has(person.id)) row.append(element('small', '', 'typing'));
    return row;
  }));
  $('room-sub').textContent = people.length === 1 ? 'Only you are here' : `${people.length} people online`;
}

function drawAll() {
  $('room-title').textContent = here;
  $('me-name').textContent = me.name;
  face(me.name, $('me-face'));
  drawLog();
  drawTyping();
  drawPeople();
  drawRooms();
}

// ---- connection ----

let returning;
async function enter(name) {
  const before = recall();
  answerLost = false;
  const answer = await ask('hello', name, authorKey);
  stored = answer.stored === true;
  me = answer.me;
  sessions = [...sessions.filter((id) => id !== me.id), me.id].slice(-sessionsMax);
  open = answer.rooms;
  for (const room of rooms.values()) {
    for (const one of room.typing.values()) clearTimeout(one.timer);
    room.typing.clear();
  }
  const wanted = rooms.size ? [...rooms.keys()] : before.rooms;
  for (const room of wanted.length ? wanted : ['lobby']) {
    await join(room).catch((error) => {
      if (!here || !isTemporary(error)) return toast(sentence(error));
      answerLost = true;
      throw error;
    });
  }
  if (!rooms.size) await join('lobby');
  state('online');
  const first = [here, before.here, rooms.keys().next().value].find((room) => rooms.has(room));
  $('welcome').hidden = true;
  $('chat').hidden = false;
  if (here === first) drawAll();
  else show(first);
}

/** `refusal` is the server's reason why the tab cannot have its name. */
function state(word, refusal) {
  if (isOnline && word !== 'online') online = Promise.withResolvers();
  isOnline = word === 'online';
  $('state').dataset.state = word;
  $('state').textContent = word;
  $('offline').hidden = word !== 'reconnecting';
  $('rename').hidden = !refusal;
  if (refusal) {
    const reason = refusal.code === 'name_taken' ? 'Somebody has taken it, or your lost connection still holds it. Wait, or pick another.' : sentence(refusal);
    const cause = phrase('span', '', 'You cannot come back as “', me.name, `”. ${reason}`);
    if (cause.textContent !== $('rename-cause').textContent) $('rename-cause').replaceChildren(cause); // A screen reader announces each change.
  }
  if (!isOnline) return;
  online.resolve();
  sendWaiting();
}

async function comeBack() {
  try {
    await enter(me.name);
  } catch (error) {
    comeBackLater(error);
  }
}

function comeBackLater(error) {
  if (!socket.connected) return; // the next connect tries again
  if (['name_taken', 'bad_name'].includes(error.code)) {
    state('without a name', error);
  } else {
    if (!isOnline) state('reconnecting');
    toast(sentence(error));
  }
  clearTimeout(returning);
  returning = setTimeout(comeBack, 1000);
}

/** A recovered socket has its name and rooms, unless somebody took the name meanwhile. `typing` tells, and changes nothing. */
async function resume() {
  try {
    await Promise.all([...rooms.keys()].map((room) => ask('typing', room, false)));
    state('online');
  } catch {
    if (socket.connected) comeBack();
  }
}

socket.on('connect', () => {
  if (!me) return;
  if (socket.recovered && !answerLost) resume();
  else comeBack();
});
// The client keeps an event that arrives as the connection breaks, although recovery sends it again.
socket.io.on('reconnect_attempt', () => { socket.receiveBuffer.length = 0; });
socket.on('disconnect', (reason) => {
  clearTimeout(returning);
  state('reconnecting');
  if (reason === 'io server disconnect') socket.connect();
});
socket.on('connect_error', (error) => {
  if (me) return state('reconnecting');
  $('hello-error').textContent = `No connection (${error.message}). Trying again…`;
});

socket.on('rooms', (list) => { open = list; if (me && here) drawRooms(); });
socket.on('message', (message) => {
  for (const one of joinsOf(message.room)) one.heard.push(message);
  const room = rooms.get(message.room);
  if (!room || includes(room.items, message)) return;
  dropUnconfirmed(room, message);
  theyType(message.room, message.from, false);
  append(message.room, message);
});
socket.on('message-changed', changed);
socket.on('gossamer:reset', ({ room }) => {
  const name = room.slice('said:'.length);
  for (const one of joinsOf(name)) one.wasReset = true;
  if (rooms.has(name)) roomOf(name).wasReset = true;
  refresh(name);
});
socket.on('person-joined', (name, person) => {
  if (!rooms.has(name) || person.id === me.id) return;
  const room = roomOf(name);
  room.people = [...room.people.filter((one) => one.id !== person.id), person].sort((a, b) => (a.name < b.name ? -1 : 1));
  append(name, { note: 'came in', name: person.name, time: Date.now() });
  if (name === here) drawPeople();
});
socket.on('person-left', (name, person) => {
  if (!rooms.has(name) || person.id === me.id) return; // the missed events may tell of this page's own absence
  const room = roomOf(name);
  room.people = room.people.filter((one) => one.id !== person.id);
  theyType(name, person, false);
  append(name, { note: 'left', name: person.name, time: Date.now() });
  if (name === here) drawPeople();
});
socket.on('person-renamed', (name, person) => {
  if (!rooms.has(name)) return;
  const room = roomOf(name);
  room.people = room.people.map((one) => (one.id === person.id ? person : one));
  if (name === here) drawPeople();
});
socket.on('typing', (name, person, on) => { if (rooms.has(name)) theyType(name, person, on); });

// ---- what the tab remembers ----

/** This secret proves which messages were written in this browser. */
const authorKey = (() => {
  const fresh = randomKey();
  try {
    if (!localStorage.getItem('chat-key')) localStorage.setItem('chat-key', fresh);
    return localStorage.getItem('chat-key');
  } catch {
    return fresh;
  }
})();

function remember() {
  try {
    sessionStorage.setItem('chat', JSON.stringify({ name: me.name, rooms: [...rooms.keys()], here, sessions }));
    localStorage.setItem('chat-name', me.name);
  } catch { /* private mode: nothing is remembered */ }
}

function recall() {
  try {
    return { rooms: [], ...JSON.parse(sessionStorage.getItem('chat') ?? '{}') };
  } catch {
    return { rooms: [] };
  }
}

// ---- the user ----

let patience = recall().name ? 15 : 0; // after a reload the old connection may hold the name for a moment
$('hello').onsubmit = async (event) => {
  event?.preventDefault();
  $('hello-error').textContent = '';
  if (!socket.connected) socket.connect();
  if (textOf($('name')) !== recall().name) sessions = []; // A duplicated tab has inherited those of another person.
  try {
    await enter(textOf($('name')));
  } catch (error) {
    if (error.code === 'name_taken' && patience-- > 0) {
      $('hello-error').textContent = 'Coming back…';
      setTimeout($('hello').onsubmit, 1000);
      return;
    }
    patience = 0;
    $('hello-error').textContent = sentence(error);
    $('name').select();
  }
};
$('rename').onsubmit = (event) => {
  event.preventDefault();
  clearTimeout(returning);
  me = { ...me, name: textOf($('new-name')) };
  comeBack();
};
$('join').onsubmit = async (event) => {
  event.preventDefault();
  const text = textOf($('room-name'));
  const name = text.replace(/^#\s*/, '');
  if (name && await visit(name) && textOf($('room-name')) === text) $('room-name').value = '';
};
$('say').onsubmit = (event) => { event.preventDefault(); say(); };
$('text').oninput = () => { grow(); typed(); };
$('text').onkeydown = (event) => {
  const phone = matchMedia('(pointer: coarse)').matches;
  if (event.key !== 'Enter' || event.shiftKey || event.isComposing || phone) return;
  event.preventDefault();
  say();
};
$('text').onblur = stopTyping;
$('leave').onclick = () => leave(here);
$('newer').onclick = toEnd;
$('log').onscroll = () => { stuck = atEnd(); if (stuck) $('newer').hidden = true; loadIfAtTop(); };
$('cancel-edit').onclick = stopEditing;
window.onbeforeunload = (event) => { if (unsentItems().length) event.preventDefault(); };
new ResizeObserver(() => { if (stuck) toEnd(); }).observe($('log'));

/** Fits the field to its text, and says if that is too long. */
function grow() {
  const text = $('text');
  const { length } = [...textOf(text)];
  $('limit').textContent = length > textMax ? `A message has at most ${textMax} characters. This one has ${length}.` : '';
  document.querySelector('.send').disabled = length > textMax;
  text.style.height = 'auto';
  text.style.height = `${text.scrollHeight}px`;
}

function openPane(id) { $(id).classList.add('shown'); $('veil').hidden = false; }
function closePanes() {
  for (const pane of document.querySelectorAll('.pane')) pane.classList.remove('shown');
  $('veil').hidden = true;
}
$('show-rooms').onclick = () => openPane('rooms-pane');
$('show-people').onclick = () => openPane('people-pane');
$('veil').onclick = closePanes;
for (const button of document.querySelectorAll('[data-close]')) button.onclick = closePanes;
document.addEventListener('keydown', (event) => { if (event.key === 'Escape') { closePanes(); stopEditing(); } });
document.addEventListener('visibilitychange', () => {
  if (document.hidden || !here || !rooms.has(here)) return;
  roomOf(here).unread = 0;
  drawRooms();
});

try { $('name').value = localStorage.getItem('chat-name') ?? ''; } catch { /* no storage */ }
if (recall().name) { // a reload: straight back in
  $('name').value = recall().name;
  $('hello').requestSubmit();
}
