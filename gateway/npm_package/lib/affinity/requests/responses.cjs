// Finds the keys that the application makes in the JSON of its HTTP responses. The last bytes of such a response wait until
// the key is held, so no client can use the key earlier.
//
// Limits: the rule sees only bodies of up to `bodyBytesMax`, before and after decompression.
'use strict';
const { STATUS_CODES } = require('node:http');
const zlib = require('node:zlib');
const { onFault } = require('../../base/faults.cjs');
const { wrap } = require('../../base/internals.cjs');
const { holdOutput } = require('./held_output.cjs');
const { claimantOf } = require('../keys/keys.cjs');
const { keyOf } = require('../keys/rules.cjs');
const { warnOnce } = require('../../base/warnings.cjs');

/** @typedef {import('node:http').ServerResponse} Response */

const bodyBytesMax = 64 << 10;

/** @type {(refusal: import('../keys/rules.cjs').Refusal) => number} */
const statusOf = ({ reason }) => (reason === 'limit' ? 429 : 503);

/** @type {(response: Response, refusal: import('../keys/rules.cjs').Refusal) => void} */
function refuseRequest(response, refusal) {
  if (response.headersSent) return void response.destroy();
  response.writeHead(statusOf(refusal), { 'Content-Type': 'text/plain', 'Content-Length': refusal.message.length });
  response.end(refusal.message);
}

/** @type {(connection: import('node:stream').Duplex, refusal: import('../keys/rules.cjs').Refusal) => void} */
function refuseConnection(connection, refusal) {
  const [status, { message }] = [statusOf(refusal), refusal];
  const head = `HTTP/1.1 ${status} ${STATUS_CODES[status]}\r\nConnection: close\r\nContent-Type: text/plain\r\n`;
  connection.end(`${head}Content-Length: ${message.length}\r\n\r\n${message}`, () => connection.destroy());
}

/** @param {Response} response Only JSON causes the warning, because large pages and files are usual, and have no key. */
function warnOfSize(response) {
  const type = response.getHeader('content-type') ?? /^content-type:.*/im.exec(Reflect.get(response, '_header'));
  if (response.statusCode >= 400 || !/json/i.test(String(type))) return;
  warnOnce('limit_reached', `limit reached: the rule response does not see a JSON body of over ${bodyBytesMax >> 10} KiB`);
}

/** @type {(body: Buffer, encoding: unknown, onOversize?: () => void) => unknown} returns nothing unless the body is JSON */
function parseBody(body, encoding, onOversize) {
  // `getHeader` does not know the headers that were given to `writeHead`, so gzip is also recognised by its first byte.
  const isZipped = encoding === 'gzip' || encoding === 'deflate' || body[0] === 0x1f;
  const decompress = isZipped ? zlib.unzipSync : encoding === 'br' && zlib.brotliDecompressSync;
  try {
    return JSON.parse((decompress ? decompress(body, { maxOutputLength: bodyBytesMax }) : body).toString());
  } catch (failure) {
    if (/** @type {NodeJS.ErrnoException} */ (failure).code === 'ERR_BUFFER_TOO_LARGE') onOversize?.();
    return undefined;
  }
}

/**
 * Calls the listener just before the `write` or `end` that completes a JSON body. The rule cannot see the status, so it is not
 * shown errors, whose `code` or `id` it would take for a key.
 * @type {(response: Response, listener: (json: unknown) => void, onOversize?: () => void) => void}
 */
function watchJson(response, listener, onOversize) {
  /** @type {Buffer[]} */
  const chunks = [];
  let sizeBytes = 0;
  /** @type {(args: any[], isEnd: boolean) => void} */
  function collect([data, encodingOrCallback], isEnd) {
    if (typeof data === 'string' || data instanceof Uint8Array) {
      const encoding = Buffer.isEncoding(encodingOrCallback) ? encodingOrCallback : undefined;
      sizeBytes += data.length > bodyBytesMax ? data.length : Buffer.byteLength(data, encoding);
      if (sizeBytes > bodyBytesMax) {
        chunks.length = 0;
        return onOversize?.();
      }
      chunks.push(Buffer.from(/** @type {string} */ (data), encoding));
    }
    const declaredBytes = () => Number(response.getHeader('content-length') ?? Reflect.get(response, '_contentLength') ?? NaN);
    if (!isEnd && sizeBytes !== declaredBytes()) return;
    sizeBytes = Infinity;
    if (chunks.length === 0 || response.statusCode >= 400) return;
    const json = parseBody(Buffer.concat(chunks.splice(0)), response.getHeader('content-encoding'), onOversize);
    if (json !== undefined) listener(json);
  }
  for (const name of ['write', 'end']) {
    wrap(response, name, (_, send, args) => {
      if (sizeBytes <= bodyBytesMax) collect(args, name === 'end');
      return send.apply(response, args);
    });
  }
}

/** @type {(affinity: import('../affinity.cjs').Affinity, url: URL, response: Response) => void} */
function watchResponse({ rules, keys }, url, response) {
  const { socket } = response.req;
  watchJson(response, (json) => {
    const result = keyOf(rules, 'response', [url, json]);
    if (!result) return;
    const release = holdOutput(response);
    const make = (/** @type {string} */ key) => (key ? keys.make(key, claimantOf(response.req)) : undefined);
    // The vote must begin before the handler goes on, because it may broadcast to the room of that name.
    const vote = typeof result === 'string' ? make(result) : result.then(make, (failure) => keys.noteRefusal(failure, ''));
    Promise.resolve(vote).then(
      (refusal) => release(refusal && { status: statusOf(refusal), text: refusal.message }),
      (failure) => {
        release('abort');
        throw failure;
      }).catch((failure) => onFault(socket, failure));
  }, () => warnOfSize(response));
}

module.exports = { refuseConnection, refuseRequest, watchJson, watchResponse };
