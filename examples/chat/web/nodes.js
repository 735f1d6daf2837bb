// Shows the nodes of the cluster, and the one that this tab is on.
// A server without the event `nodes` is asked only once for each connection.
'use strict';

/** @typedef {{name: string, state: string, here: boolean}} ListedNode */

/**
 * @param {{emit: (event: string, onAnswer: (answer?: {nodes?: ListedNode[]}) => void) => void,
 *   on: (event: string, listener: () => void) => void}} connection
 * @param {HTMLElement} list
 */
function showNodes(connection, list) { // eslint-disable-line no-unused-vars -- app.js calls it
  const ASK_INTERVAL_MS = 500;
  let timer = 0;

  /** @param {ListedNode} node */
  function itemOf({ name, state, here }) {
    const item = document.createElement('li');
    item.dataset.state = state;
    item.classList.toggle('here', here);
    item.textContent = here ? `${name}: you` : state === 'up' ? name : `${name}: ${state}`;
    return item;
  }

  function ask() {
    connection.emit('nodes', (answer) => {
      if (!answer?.nodes) return;
      list.replaceChildren(...answer.nodes.map(itemOf));
      list.hidden = false;
      list.classList.remove('stale');
      timer = window.setTimeout(ask, ASK_INTERVAL_MS);
    });
  }

  connection.on('connect', ask);
  connection.on('disconnect', () => {
    clearTimeout(timer);
    list.classList.add('stale');
  });
}
