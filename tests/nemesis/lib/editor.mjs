// An official client of one node of tests/cluster/documents, which writes its calls into the history.
import { releases } from '../../clients/lib/deps.mjs';
import { patience_ms } from '../../lib/wait.mjs';

export class Editor {
  constructor(history, boot, app) {
    Object.assign(this, { history, boot, app });
    this.socket = releases[0].io(`http://127.0.0.1:${boot[app].port}`, {
      transports: ['websocket'], forceNew: true, reconnectionDelay: 50, reconnectionDelayMax: 200,
    });
  }

  async #call(op, key, ...args) {
    if (!this.socket.connected) return {};
    const call = { app: this.app, boot: this.boot.id, sender: this.socket.id, op, key, line: args[0], sentAt: performance.now() };
    this.history.calls.push(call);
    const answer = await this.socket.timeout(2 * patience_ms).emitWithAck(op, key, ...args)
      .catch(() => ({ error: { code: 'no_answer' } }));
    const outcome = typeof answer === 'number' ? { position: answer } : { lines: answer.lines, error: answer.error?.code };
    return Object.assign(call, outcome, answer === true && { isSet: true }, { answeredAt: performance.now() });
  }

  /** Returns the document's lines, or undefined if the call has failed. */
  async read(key) { return (await this.#call('open', key)).lines; }

  /** Appends a line that no other call has. Returns its position from 1, or undefined if the call has failed. */
  async append(key) { return (await this.#call('append', key, String(this.history.calls.length))).position; }

  /** Sets a timer that appends such a line. Returns true, or undefined if the call has failed. */
  async schedule(key, delay_ms) { return (await this.#call('schedule', key, String(this.history.calls.length), delay_ms)).isSet; }

  close() { this.socket.disconnect(); }
}
