// The search takes a leading hyphen to mean "without this word", so a flag such as --hook-url would find nothing.
const query = globalThis.document.querySelector('input[name=query]');
if (query instanceof globalThis.HTMLInputElement) {
  query.addEventListener('input', () => {
    if (query.value.includes('--')) query.value = query.value.replaceAll('--', '');
  });
}

// hooks.py lists the new places of a page's anchors. The empty anchor has a place only if the whole page has moved.
function followMove() {
  const { document, location } = globalThis;
  const moves = JSON.parse(document.getElementById('moved-places')?.dataset.moves ?? '{}');
  const anchor = decodeURIComponent(location.hash);
  if (anchor && document.getElementById(anchor.slice(1))) return;
  if (moves[anchor]) location.replace(moves[anchor]);
  else if (moves['']) location.replace(moves[''].includes('#') ? moves[''] : moves[''] + location.hash);
}
globalThis.addEventListener('hashchange', followMove);
followMove();
