// Passes descriptors to the children of this host's other workers. The output of piped WebSockets comes back over one link for
// each such child; see pipe_links.hpp.
//
// Limits: a connection without pipes is closed within `keptMs`.
'use strict';
const { constants } = require('node:os');
const { setTimeout } = require('node:timers');
const { withoutContext } = require('../base/context.cjs');
const { Link } = require('../child/link.cjs');
const { fromChild } = require('../child/messages.cjs');
const { encodeUpgrade } = require('../child/to_child.cjs');
const { LinkedPipes } = require('./piped.cjs');
const { sendPair } = require('../child/program.cjs');

/** Lets a burst of WebSockets share one connection, and frees the descriptors of workers that have ended. */
const keptMs = 60_000;

class Sibling {
  pipes = new LinkedPipes();
  /** @type {Link | undefined} */
  #link;
  #addon;
  #fd;
  #onClose;

  /**
   * @param {import('../child/program.cjs').Addon} addon
   * @param {number} fd
   * @param {() => void} onClose is called when the connection takes no more descriptors
   */
  constructor(addon, fd, onClose) {
    this.#addon = addon;
    this.#fd = fd;
    this.#onClose = onClose;
    const timer = withoutContext(() => setTimeout(() => {
      if (this.pipes.count > 0) return;
      this.#close();
      this.#link?.abort();
    }, keptMs).unref());
    this.pipes.onEmpty = () => timer.refresh();
  }

  /** @type {(fd: number, packet: Buffer, isPipe?: boolean) => number | undefined} 0, -EAGAIN, or nothing after another error */
  send(fd, packet, isPipe) {
    const linkResult = isPipe && !this.#link ? this.#openLink() : 0;
    const result = linkResult || this.#addon.send(this.#fd, fd, packet);
    if (result === 0 || result === -constants.errno.EAGAIN) return result;
    this.#close();
    return undefined;
  }

  #openLink() {
    const listener = { receive: this.#receive, beforeBlocking: () => {}, ended: () => this.#onLinkEnd() };
    return sendPair(this.#addon, (fd) => this.#addon.send(this.#fd, fd, encodeUpgrade({ isPipeLink: true })), (fd) => {
      this.#link = withoutContext(() => new Link(fd, listener, true));
    });
  }

  /** If the child still runs, the next WebSocket opens a new connection with a new link. */
  #onLinkEnd() {
    this.#close();
    this.pipes.onLinkEnd();
  }

  /** @param {import('../child/fields.cjs').Reader} batch */
  #receive = (batch) => {
    while (batch.offset < batch.end) {
      const kind = batch.number();
      if (kind === fromChild.pipeOutput) this.pipes.onOutput(batch);
      else if (kind === fromChild.pipeResumes) this.pipes.onResume(batch);
      else if (kind === fromChild.pipeLinkReady && this.#link) this.pipes.setLink(this.#link);
      else throw new RangeError(`a message has the unknown kind ${kind}`);
    }
  };

  #close() {
    if (this.#fd < 0) return;
    this.#addon.close(this.#fd);
    this.#fd = -1;
    this.#onClose();
  }
}

class Siblings {
  /** @type {Map<string, Sibling>} */
  #connections = new Map();
  #addon;
  #folder;

  /**
   * @param {import('../child/program.cjs').Addon} addon
   * @param {string} folder is empty if there are no other workers
   */
  constructor(addon, folder) {
    this.#addon = addon;
    this.#folder = folder;
  }

  /** @param {string} [sid] */
  ofSession(sid) {
    return this.named(/^[\w-]{16}([\w-]{4})$/.exec(sid ?? '')?.[1]);
  }

  /** @type {(socketName: string | undefined) => Sibling | undefined} nothing unless a child of this host has that socket */
  named(socketName) {
    if (!this.#folder || !socketName) return undefined;
    if (!this.#connections.has(socketName)) {
      const fd = this.#addon.connect(Buffer.from(`${this.#folder}/${socketName}`));
      if (fd >= 0) this.#connections.set(socketName, new Sibling(this.#addon, fd, () => this.#connections.delete(socketName)));
    }
    return this.#connections.get(socketName);
  }
}

exports.Sibling = Sibling;
exports.Siblings = Siblings;
