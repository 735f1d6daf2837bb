// One iframe. Its parent sends `start`, `stop` and `report`; it answers `report` with the figures since the last one.
import { Clients } from './clients.mjs';
import { empty, merge } from './figures.mjs';

/** @type {import('./clients.mjs').Io} */
const io = /** @type {any} */ (window).io;
/** @type {Clients | undefined} */
let clients;
let done = false;
let total = empty();

window.addEventListener('message', ({ origin, source, data }) => {
  if (origin !== location.origin || source !== parent) return;
  if (data?.type === 'start' && !clients) {
    clients = new Clients(io, data.settings);
    clients.done.then(() => { done = true; });
  } else if (data?.type === 'stop') {
    clients?.stop();
  } else if (data?.type === 'report' && clients) {
    const figures = clients.take();
    parent.postMessage({ type: 'figures', figures, done }, location.origin);
    total = merge(total, figures);
    document.body.textContent = `${done ? 0 : total.connected - total.closed} clients\n${total.received} echoes`;
    document.body.classList.toggle('bad', total.problem !== '');
  }
});
document.body.toggleAttribute('data-ready', typeof io === 'function');
