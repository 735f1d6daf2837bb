// Changes the cookies of a handshake as a browser would after its response (RFC 6265). Pure.
'use strict';

/** @type {(pair: string) => [name: string, value: string]} */
function split(pair) {
  const [name, ...parts] = pair.split('=');
  return [name.trim(), parts.join('=').trim()];
}

/** @type {(attributes: Map<string, string>, url: string) => boolean} A proxy may have changed the host, so only paths count. */
function isInScope(attributes, url) {
  const path = attributes.get('path') ?? '';
  return path[0] !== '/' || `${url.split('?')[0]}/`.startsWith(path.endsWith('/') ? path : `${path}/`);
}

/** @type {(attributes: Map<string, string>, setAtMs: number) => boolean} */
function isDeletion(attributes, setAtMs) {
  const maxAge = attributes.get('max-age') ?? '';
  return /^-?\d+$/.test(maxAge) ? Number(maxAge) <= 0 : Date.parse(attributes.get('expires') ?? '') <= setAtMs;
}

/**
 * @param {{ url: string, rawHeaders: string[] }} request
 * @param {import('../../base/internals.cjs').Request['cookiesSet']} cookiesSet
 * @returns {string[]} the request's new raw headers
 */
function withCookies({ url, rawHeaders }, cookiesSet) {
  if (!cookiesSet) return rawHeaders;
  const isCookie = (/** @type {number} */ index) => rawHeaders[index - index % 2].toLowerCase() === 'cookie';
  let pairs = rawHeaders.flatMap((text, index) => (index % 2 && isCookie(index) ? text.split(/; */) : [])).filter(Boolean);
  for (const line of cookiesSet.lines) {
    const [[name, value], ...rest] = line.split(';').map(split);
    const attributes = new Map(rest.map(([attribute, text]) => [attribute.toLowerCase(), text]));
    if (!name || !isInScope(attributes, url)) continue;
    pairs = pairs.filter((pair) => split(pair)[0] !== name);
    if (!isDeletion(attributes, cookiesSet.atMs)) pairs.push(`${name}=${value}`);
  }
  return [...rawHeaders.filter((_, index) => !isCookie(index)), ...pairs.length > 0 ? ['Cookie', pairs.join('; ')] : []];
}

module.exports = { withCookies };
