// Shows the nodes of the cluster, and the one that this tab is on.
// A server without the event `nodes` is asked only once for each connection.
/* global socket -- app.js defines it */
'use strict';

(() => {
  const ASK_INTERVAL_MS = 500;
  const list = /** @type {HTMLElement} */ (document.getElementById('nodes'));
  let timer = 0;

  /** @param {{name: string, state: string, here: boolean}} node */
  function itemOf({ name, state, here }) {
    const item = document.createElement('li');
    item.dataset.state = state;
    item.classList.toggle('here', here);
    item.textContent = here ? `${name}: you` : state === 'up' ? name : `${name}: ${state}`;
    return item;
  }

  function ask() {
    socket.emit('nodes', (/** @type {{nodes?: Parameters<typeof itemOf>[0][]}} */ answer) => {
      if (!answer?.nodes) return;
      list.replaceChildren(...answer.nodes.map(itemOf));
      list.hidden = false;
      list.classList.remove('stale');
      timer = setTimeout(ask, ASK_INTERVAL_MS);
    });
  }

  socket.on('connect', ask);
  socket.on('disconnect', () => {
    clearTimeout(timer);
    list.classList.add('stale');
  });
})();
