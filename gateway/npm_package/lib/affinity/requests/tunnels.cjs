// Byte streams between two workers, each of which carries one forwarded request. They travel as notes; see workers.cjs.
//
// Limits: at most `windowBytes` of each direction are on their way, so a slow reader slows only its own writer.
'use strict';
const { setImmediate } = require('node:timers');
const { guard } = require('../../base/faults.cjs');
const { RemoteSocket } = require('./request_copy.cjs');

const windowBytes = 256 << 10;
const creditStepBytes = 64 << 10;

/** One end of a stream. It emits the other end's signals, apart from those that carry the bytes, as events. */
class Tunnel extends RemoteSocket {
  /** @type {((signal: string, value?: unknown) => void) | undefined} is missing once the other end has gone */
  #send;
  #onDetach;
  #creditBytes = windowBytes;
  #unreportedBytes = 0;
  #hasOutputEnded = false;
  /** True if the other end has ended or closed the stream, and false if it has aborted it or is lost. */
  hasInputEnded = false;
  /** True after the response, when the client's connection may already serve another request. */
  isAnswered = false;
  /** @type {(() => void) | undefined} goes on with a write that waits for credit */
  #resumeWrite;

  /**
   * @param {(signal: string, value?: unknown) => void} send
   * @param {() => void} onDetach
   * @param {Record<string, any>} [connection]
   */
  constructor(send, onDetach, connection) {
    super(connection);
    this.#send = send;
    this.#onDetach = onDetach;
  }

  /** @type {(signal: string, value?: unknown) => void} */
  signal(signal, value) {
    this.#send?.(signal, value);
  }

  /** @type {(timeoutMs: number, listener?: () => void) => this} The holder's timeout replaces that of the front's server. */
  setTimeout(timeoutMs, listener) {
    if (!this.isAnswered) this.signal('timeoutSet');
    return super.setTimeout(timeoutMs, listener);
  }

  /** @type {(isOn?: boolean, idleMs?: number) => this} */
  setKeepAlive(isOn, idleMs) {
    this.signal('keepAliveSet', [Boolean(isOn), Number(idleMs) || 0]);
    return this;
  }

  get isDetached() {
    return !this.#send;
  }

  /** Closes the stream like a reset of TCP. After `destroy`, the other end would still read all that has been sent. */
  abort() {
    this.signal('close');
    this.detach();
    this.destroy();
  }

  /** Ends the exchange with the other end without telling it. Later writes are dropped. */
  detach() {
    this.#send = undefined;
    this.#onDetach();
    this.#addCredit(Infinity);
  }

  /** @type {(signal: string, value?: any) => void} */
  onSignal(signal, value) {
    this.idleTimer?.refresh();
    if (signal === 'data') {
      this.bytesRead += value.length;
      this.#unreportedBytes += value.length;
      if (this.push(value)) this._read();
    } else if (signal === 'credit') {
      this.#addCredit(value);
    } else if (signal === 'end') {
      this.hasInputEnded = true;
      this.push(null);
    } else if (signal === 'close') {
      this.#onClose();
    } else {
      this.emit(signal, value);
    }
  }

  #onClose() {
    // After an orderly end, the reader still gets all bytes.
    if (this.hasInputEnded && this.readableLength > 0) return this.once('end', () => this.destroy()).detach();
    // The bytes of this turn are still on their way through streams. Meanwhile, no write may look successful.
    this.#send = undefined;
    this.#creditBytes = 0;
    setImmediate(() => this.destroy());
  }

  /** @param {number} sizeBytes */
  #addCredit(sizeBytes) {
    const resumeWrite = this.#resumeWrite;
    this.#creditBytes += sizeBytes;
    this.#resumeWrite = undefined;
    resumeWrite?.();
  }

  _read() {
    if (this.#unreportedBytes < creditStepBytes) return;
    this.signal('credit', this.#unreportedBytes);
    this.#unreportedBytes = 0;
  }

  /** @type {(chunk: Buffer, encoding: string, done: () => void) => void} */
  _write(chunk, encoding, done) {
    const part = chunk.subarray(0, this.#creditBytes);
    this.idleTimer?.refresh();
    this.#creditBytes -= part.length;
    this.bytesWritten += part.length;
    if (part.length > 0) this.signal('data', part);
    if (part.length === chunk.length) done();
    else this.#resumeWrite = () => this._write(chunk.subarray(part.length), encoding, done);
  }

  /** @type {(writes: { chunk: Buffer }[], done: () => void) => void} */
  _writev(writes, done) {
    this._write(Buffer.concat(writes.map(({ chunk }) => chunk)), 'buffer', done);
  }

  /** @param {() => void} done */
  _final(done) {
    this.#hasOutputEnded = true;
    this.signal('end');
    done();
  }

  /** @type {(failure: Error | null, done: (failure: Error | null) => void) => void} */
  _destroy(failure, done) {
    if (!this.#hasOutputEnded) this.signal('end');
    this.signal('close');
    this.detach();
    done(failure);
  }
}

class Tunnels {
  /** @type {Map<string, Tunnel>} by worker and number. The number is positive at the end that has opened the tunnel. */
  #ends = new Map();
  #lastNumber = 0;
  #workers;
  #onEnd;

  /**
   * @param {import('../keys/workers.cjs').Workers} workers
   * @param {(tunnel: Tunnel, copy: import('./request_copy.cjs').RequestCopy, front: string) => Promise<void>} serve
   * @param {() => void} onEnd runs when `count` has fallen
   */
  constructor(workers, serve, onEnd) {
    this.#onEnd = onEnd;
    this.#workers = workers;
    workers.handlers.set('open', ({ number, copy }, sender) => {
      const tunnel = this.#add(sender, -number, copy.connection);
      guard(tunnel, () => serve(tunnel, copy, sender));
    });
    workers.handlers.set('signal', ({ number, signal, value }, sender) =>
      this.#ends.get(`${sender} ${-number}`)?.onSignal(signal, value));
    workers.on('lost', (worker = '') => {
      for (const [name, tunnel] of this.#ends) if (name.startsWith(worker)) tunnel.onSignal('close');
    });
  }

  get count() {
    return this.#ends.size;
  }

  /** @type {(worker: string, copy: import('./request_copy.cjs').RequestCopy) => Tunnel} */
  open(worker, copy) {
    const number = ++this.#lastNumber;
    this.#workers.tell(worker, { kind: 'open', number, copy });
    return this.#add(worker, number);
  }

  /** @type {(worker: string, number: number, connection?: Record<string, any>) => Tunnel} */
  #add(worker, number, connection) {
    const name = `${worker} ${number}`;
    const tunnel = new Tunnel((signal, value) => this.#workers.tell(worker, { kind: 'signal', number, signal, value }),
      () => this.#ends.delete(name) && this.#onEnd(), connection);
    this.#ends.set(name, tunnel);
    return tunnel;
  }
}

exports.Tunnel = Tunnel;
exports.Tunnels = Tunnels;
