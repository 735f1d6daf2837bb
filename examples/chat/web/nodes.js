// Shows the nodes of the cluster, and the one that this tab is on. A restart takes a fraction of a second, so a node's end and
// its return each stay on screen long enough to be seen.
// A server without the event `nodes` is asked only once for each connection.
'use strict';

/**
 * @typedef {{name: string, id?: string, state: string, here: boolean}} ListedNode Release 0.8 sends no `id`.
 * @typedef {ListedNode & {listedAt: number, endedAt?: number, backAt?: number}} ShownNode The times are in milliseconds.
 */

const END_SHOWN_MS = 4000;
const CHANGE_SHOWN_MS = 10_000;

/** @param {ListedNode} node */
const hasEnded = ({ state }) => state === 'down' || state === 'left';

/**
 * Returns the nodes to show after an answer. A new process takes the place of an ended or unlisted one that has its name.
 * @param {ShownNode[]} shown
 * @param {ListedNode[]} listed
 * @param {number} now
 * @returns {ShownNode[]}
 */
function followNodes(shown, listed, now) {
  const unmatched = [...listed];
  /** @param {(node: ListedNode) => boolean} matches */
  const take = (matches) => {
    const at = unmatched.findIndex(matches);
    return at < 0 ? undefined : unmatched.splice(at, 1)[0];
  };
  const current = shown.map((old) => take(({ name, id }) => name === old.name && (id === old.id || !id || !old.id)));
  const followed = shown.flatMap((old, i) => {
    const same = current[i];
    const successor = same && !hasEnded(same) ? undefined : take((node) => node.name === old.name && !hasEnded(node));
    const node = successor ?? same;
    // A node that has just started may not know the others yet.
    if (!node && now - old.listedAt > CHANGE_SHOWN_MS) return [];
    if (!node) return { ...old, state: hasEnded(old) ? old.state : 'unknown', here: false };
    const next = { ...old, ...node, listedAt: now };
    if (successor || hasEnded(node) || hasEnded(old)) {
      next.endedAt = hasEnded(old) ? old.endedAt ?? now : now;
      next.backAt = hasEnded(node) ? undefined : Math.max(now, next.endedAt + END_SHOWN_MS);
    }
    return next;
  });
  const runningNames = listed.filter((node) => !hasEnded(node)).map(({ name }) => name);
  const added = unmatched.filter((node) => !hasEnded(node) || !runningNames.includes(node.name));
  return [...followed, ...added.map((node) => ({ ...node, listedAt: now }))].sort((a, b) => a.name.localeCompare(b.name));
}

/**
 * @param {{emit: (event: string, onAnswer: (answer?: {nodes?: ListedNode[]}) => void) => void,
 *   on: (event: string, listener: () => void) => void}} connection
 * @param {HTMLElement} list
 */
function showNodes(connection, list) { // eslint-disable-line no-unused-vars -- app.js calls it
  const ASK_INTERVAL_MS = 500;
  const SILENCE_MAX_MS = 3000;
  /** @type {ShownNode[]} */
  let shown = [];
  let timer = 0;

  /** @param {(node: ShownNode) => string} stateOf */
  function draw(stateOf) {
    list.replaceChildren(...shown.map((node) => {
      const state = stateOf(node);
      const item = document.createElement('li');
      item.dataset.state = state;
      item.classList.toggle('here', node.here);
      const words = [node.here && 'you', state === 'silent' ? 'no answer' : state !== 'up' && state].filter(Boolean).join(', ');
      item.textContent = words ? `${node.name}: ${words}` : node.name;
      return item;
    }));
  }

  function drawSilence() {
    clearTimeout(timer);
    draw((node) => (node.here ? 'silent' : 'unknown'));
  }

  function ask() {
    timer = window.setTimeout(drawSilence, SILENCE_MAX_MS);
    connection.emit('nodes', (answer) => {
      clearTimeout(timer);
      if (!answer?.nodes) return;
      const now = performance.now();
      shown = followNodes(shown, answer.nodes, now);
      draw(({ state, backAt = -Infinity }) => {
        if (state !== 'up' || now > backAt + CHANGE_SHOWN_MS) return state;
        return now < backAt ? 'left' : 'back';
      });
      list.hidden = shown.length === 0;
      timer = window.setTimeout(ask, ASK_INTERVAL_MS);
    });
  }

  connection.on('connect', ask);
  connection.on('disconnect', drawSilence);
}
