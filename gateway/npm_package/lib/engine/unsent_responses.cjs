// Keeps the responses to polls that are too large for the kernel's buffer, until their clients have read them.
//
// Limits: one response for each session. After the server has closed, the clients have a limited time.
'use strict';
const { setTimeout } = require('node:timers');
const { warn } = require('../base/warnings.cjs');

/** @typedef {import('node:http').ServerResponse} Response */

class UnsentResponses {
  /** @type {Map<string, Response>} by session id */
  #responses = new Map();

  /**
   * A client polls again only when it has read the last response. Otherwise it would escape the limits for slow clients.
   * @type {(sid: string, response: Response) => void}
   */
  replace(sid, response) {
    this.#responses.get(sid)?.req.socket.destroy();
    this.#responses.set(sid, response);
    response.on('close', () => {
      if (this.#responses.get(sid) === response) this.#responses.delete(sid);
    });
  }

  /** @param {number} timeMs how long the clients may go on reading, although the HTTP server is about to close */
  spareFor(timeMs) {
    for (const response of this.#responses.values()) {
      // Node's `server.close()` destroys the connection of a response that is `finished`, even if most of it is unsent.
      if (response.writableFinished || response.req.httpVersionMajor !== 1) continue;
      response.finished = false;
      response.prependListener('finish', () => {
        response.finished = true;
        response.req.socket.end();
      });
    }
    setTimeout(() => this.#cutOff(timeMs), timeMs).unref();
  }

  /** @param {number} timeMs */
  #cutOff(timeMs) {
    const { size } = this.#responses;
    if (size > 0) {
      warn('output_cut', `the server closed ${timeMs / 1000} s ago, so the unread responses to ${size} polls are cut off`);
    }
    for (const response of this.#responses.values()) response.req.socket.destroy();
  }
}

exports.UnsentResponses = UnsentResponses;
