// The rules that find the keys of games.cjs.
'use strict';

async function gameOfLink(link) {
  if (!link.startsWith('link-')) throw new Error('the link is unknown');
  return link.slice('link-'.length);
}

exports.request = ({ searchParams: query }, request) =>
  (query.has('link') ? gameOfLink(query.get('link')) : query.get('game') ?? request.headers['x-game']);
exports.connect = (namespace, auth) => namespace === '/' && (auth.link ? gameOfLink(auth.link) : auth.game);
exports.event = function (name, key) {
  return name === 'home' ? this.handshake.auth.home : name === 'play' && key;
};
exports.sent = (name, value) => (name === 'created' ? value : name === 'create' && value.key);
exports.response = (url, json) => url.pathname === '/create' && json.key;
exports.repeat = ['login'];
