// Bounds how long forwarded requests delay the close of their front's server. An application ends its own event streams, long
// polls and WebSockets when it stops, but it does not know those that it only passes on.
//
// Limits: an upload, and a response that has declared its length, end by themselves, so the server waits for them as usual.
'use strict';
const { clearInterval, setInterval } = require('node:timers');
const { warnOnce } = require('../../base/warnings.cjs');

/** This lets a chunked page finish, and still lets the worker exit within the 10 s that Docker gives it. */
const streamSeconds = 5;
/** This lets a slow handler answer. */
const answerSeconds = 30;

/** @type {(request: any, output: any) => number} The output is a response, or the socket of an upgrade. */
function secondsFor(request, output) {
  if (request.upgrade) return streamSeconds;
  if (output.headersSent) return output.writableEnded || output.hasHeader('content-length') ? Infinity : streamSeconds;
  return request.complete ? answerSeconds : Infinity;
}

class CloseLimits {
  /** @type {Set<{ request: any, output: any, seconds: number, secondsMax: number }>} */
  #forwards = new Set();
  /** @type {NodeJS.Timeout | undefined} */
  #timer;
  #isDue;

  /** @param {() => boolean} isDue is true while only its connections delay the server's close */
  constructor(isDue) {
    this.#isDue = isDue;
  }

  /** @type {(tunnel: import('./tunnels.cjs').Tunnel, request: unknown, output: unknown) => void} */
  add(tunnel, request, output) {
    const forward = { request, output, seconds: 0, secondsMax: Infinity };
    this.#forwards.add(forward);
    for (const event of ['checked', 'close']) tunnel.on(event, () => this.#forwards.delete(forward));
  }

  /** Counts the time until no forwarded request is left. */
  start() {
    this.#timer ??= setInterval(() => this.#onSecond(), 1000).unref();
  }

  #onSecond() {
    for (const forward of this.#forwards) {
      const secondsMax = this.#isDue() ? secondsFor(forward.request, forward.output) : Infinity;
      forward.seconds = secondsMax === forward.secondsMax ? forward.seconds + 1 : 1;
      forward.secondsMax = secondsMax;
      if (forward.seconds < secondsMax) continue;
      warnOnce('output_cut', `the server has closed, so forwarded requests that have not ended in ${secondsMax} s are cut off`);
      forward.output.destroy();
    }
    if (this.#forwards.size > 0) return;
    clearInterval(this.#timer);
    this.#timer = undefined;
  }
}

exports.CloseLimits = CloseLimits;
