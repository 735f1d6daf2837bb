// `show(panes)` renders a paragraph for each `{room, last}`, with the guide's React hook.
import { createElement, StrictMode } from 'react';
import { createRoot } from 'react-dom/client';
import { client, textOf } from './client.mjs';
import { useRoom } from './guide.mjs';

function Pane({ room, last }) {
  const { entries, error } = useRoom(client, room, last);
  return createElement('p', null, textOf(entries, error));
}

const root = createRoot(document.querySelector('main'));
window.show = (panes) =>
  root.render(createElement(StrictMode, null, panes.map((one, key) => createElement(Pane, { ...one, key }))));
