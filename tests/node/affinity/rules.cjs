// The rules of game.cjs. A game's name is its key, except for the names by which a case makes a rule slow or faulty.
'use strict';

const gates = new Map();

/** Returns the gate of this name, whose promise `opened` waits for `open()`. */
function gate(name) {
  if (!gates.has(name)) {
    const entry = {};
    entry.opened = new Promise((resolve) => { entry.open = resolve; });
    gates.set(name, entry);
  }
  return gates.get(name);
}

function keyOf(name) {
  const [, prefix, key] = (typeof name === 'string' && /^(\w+):(.*)/.exec(name)) || [];
  if (prefix === 'throw') throw new Error('the rule cannot read this name');
  if (prefix === 'reject') return Promise.reject(new Error('the database is away'));
  if (prefix === 'alias') return new Promise((resolve) => setImmediate(resolve, key));
  if (prefix === 'gate') return gate(key).opened.then(() => key);
  return name;
}

// A module of rules may export nothing else, so game.cjs finds these in a global variable.
const probes = globalThis.ruleProbes = { gate, gates, urls: [], connects: [] };

exports.request = (url, request) => {
  probes.urls.push(url.pathname + url.search);
  return keyOf(url.searchParams.get('game') ?? request.headers['x-game']);
};
exports.connect = (namespace, auth) => {
  probes.connects.push(auth.game);
  return /^\/game-(.*)/.exec(namespace)?.[1] ?? keyOf(auth.game);
};
exports.event = (name, game) => ['join', 'play', 'late', 'unheard', 'quit'].includes(name) && keyOf(game);
exports.sent = (name, first) => ['create', 'created'].includes(name) && keyOf(first.code);
exports.response = (url, json) => /^\/(new|slow)/.test(url.pathname) && json.code;
exports.repeat = ['login', 'colour'];
