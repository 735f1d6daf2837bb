// Holds back the last bytes of a response below its public methods. To the application, the response is sent over a slow network.
'use strict';
const { STATUS_CODES } = require('node:http');
const { withCode } = require('../../base/warnings.cjs');

/**
 * @typedef {{ status: number, text: string }} Replacement
 * @typedef {(replacement?: Replacement | 'abort') => void} Release Sends the bytes, or another answer in their place. If the
 *   head has already left, a replacement aborts the response.
 */

/** Matches the names and lines of the headers that describe a replaced body. Others, such as those of CORS, stay. */
const bodyHeader = /^(content-(type|length|encoding)|transfer-encoding|trailer|etag|location)(:|$)/i;

/**
 * Records the calls of some methods instead of running them.
 * @type {(owner: any, names: string[], result: unknown) => () => { name: string, args: any[] }[]}
 * @returns a function that restores the methods, and returns the calls
 */
function recordCalls(owner, names, result) {
  /** @type {{ name: string, args: any[] }[]} */
  const calls = [];
  const methods = Object.fromEntries(names.map((name) => [name, owner[name]]));
  for (const name of names) {
    owner[name] = (/** @type {any[]} */ ...args) => {
      calls.push({ name, args });
      return result;
    };
  }
  return () => {
    Object.assign(owner, methods);
    return calls;
  };
}

/** @type {(response: any, replacement: Replacement) => void} */
function sendInstead(response, { status, text }) {
  const lines = String(response._header).split('\r\n').slice(1).filter((line) => line && !bodyHeader.test(line));
  response.statusCode = status;
  response._header = [`HTTP/1.1 ${status} ${STATUS_CODES[status]}`, ...lines, 'Content-Type: text/plain',
    `Content-Length: ${text.length}`, '\r\n'].join('\r\n');
  response._send(response.req.method === 'HEAD' ? '' : text);
}

/** @type {(response: any) => Release} */
function holdHttp1(response) {
  const { socket } = response;
  const takeWrites = recordCalls(response, ['_send'], true);
  // Whoever closes the connection of an ended response, as `server.close()` does, expects that the kernel has its bytes.
  const takeCloses = socket && recordCalls(socket, ['end', 'destroy'], socket);
  response.outputSize++; // Node must not take the response for flushed.
  return (replacement) => {
    const [writes, closes] = [takeWrites(), takeCloses?.() ?? []];
    response.outputSize = Math.max(0, response.outputSize - 1);
    if (replacement === 'abort' || (replacement && response._headerSent)) {
      response.destroy();
    } else {
      socket?.cork();
      if (replacement) sendInstead(response, replacement);
      for (const { args: [data, encoding, done] } of writes) response._send(replacement ? '' : data, encoding, done);
      socket?.uncork();
    }
    for (const { name, args } of closes) socket[name](...args);
  };
}

/** @type {(response: any) => Release} */
function holdHttp2(response) {
  const { stream } = response;
  if (!stream.headersSent) {
    const takeHeads = recordCalls(stream, ['respond'], undefined);
    response.writeHead(response.statusCode);
    return holdStream(response, takeHeads()[0]?.args);
  }
  return holdStream(response);
}

/** @type {(response: any, head?: any[]) => Release} `head` has the arguments of `respond`, unless that has run. */
function holdStream(response, head) {
  const { stream } = response;
  const takeWrites = recordCalls(stream, ['write', 'end'], true);
  Object.defineProperties(stream, {
    headersSent: { value: true, configurable: true },
    writableEnded: { get: () => response.finished, configurable: true },
  });
  return (replacement) => {
    const writes = takeWrites();
    delete stream.headersSent;
    delete stream.writableEnded;
    if (stream.destroyed || stream.closed) return;
    if (!replacement) {
      if (head) stream.respond(...head);
      for (const { name, args } of writes) stream[name](...args);
    } else if (head && replacement !== 'abort') {
      const headers = Object.fromEntries(Object.entries(head[0]).filter(([name]) => !bodyHeader.test(name)));
      stream.respond({ ...headers, ':status': replacement.status, 'content-type': 'text/plain' });
      if (!stream.writableEnded) stream.end(replacement.text);
    } else {
      stream.destroy(withCode('key_unavailable', new Error('the key of this response is not held')));
    }
  };
}

/** @type {(response: import('node:http').ServerResponse) => Release} */
const holdOutput = (response) => (response.req.httpVersionMajor === 2 ? holdHttp2(response) : holdHttp1(response));

module.exports = { holdOutput };
