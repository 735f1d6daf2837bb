// One process of an application, as the test sees it. control.cjs is the other end of its connection.
import assert from 'node:assert/strict';
import fs from 'node:fs';
import v8 from 'node:v8';
import { within } from '../../clients/lib/poll.mjs';
import { unique } from '../../clients/lib/server.mjs';
import { patience_ms, waitFor } from '../../lib/wait.mjs';
import { isControl } from '../variant.cjs';

export class Worker {
  #control;
  #answers = new Map();
  #callCount = 0;

  constructor(app, control, pid) {
    this.#control = control;
    Object.assign(this, { app, pid });
    control.on('message', (message) => {
      const answer = v8.deserialize(message);
      this.#answers.get(answer.number)(answer);
      this.#answers.delete(answer.number);
    });
    control.on('close', () => this.#answers.forEach((resolve) => resolve({ failure: `the worker ${pid} has ended` })));
  }

  /** Runs `action(scope, ...args)` in the worker. It cannot use the test's variables. control.cjs makes the scope. */
  async run(action, ...args) {
    const number = this.#callCount++;
    const answered = new Promise((resolve) => { this.#answers.set(number, resolve); });
    this.#control.send(v8.serialize({ number, source: String(action), args }));
    const { value, failure } = await within(patience_ms, answered, String(action));
    assert.ok(!failure, failure);
    return value;
  }

  emit(rooms, ...event) { return this.run(({ io }, rooms, event) => io.to(rooms).emit(...event), rooms, event); }

  fetchIds(rooms = []) {
    return this.run(async ({ io }, rooms) => (await io.in(rooms).fetchSockets()).map(({ id }) => id).sort(), rooms);
  }

  synced() { return this.run(({ synced }) => synced()); }

  members() { return this.run(({ handles }) => handles[0].members()); }

  metrics() { return this.run(({ handles }) => Promise.all(handles.map((handle) => handle.metrics()))); }

  gaps() { return this.run(({ gaps }) => gaps); }

  /** Waits until the scope has so many notes, and takes all. */
  takeNotes(count) {
    return waitFor(() => this.run(({ notes }, count) => notes.length >= count && notes.splice(0), count), `${count} notes`);
  }

  /** The code and the signal with which it ends. It must be a single process, or come from `app.fork`. */
  ended() {
    const { app, pid } = this;
    const readExit = () => (pid === app.process.pid ? app.process.exit : app.primary.run(({ exits }, pid) => exits[pid], pid));
    return waitFor(readExit, `the end of the worker ${pid}`);
  }

  /** Blocks its event loop until the result is called, or for `ms`. That begins as soon as `after(scope, ...args)` resolves. */
  async block({ ms = 2 * patience_ms, after = () => {}, args = [] } = {}) {
    const file = `${this.app.stage.folder}/${unique('unblock')}`;
    await this.run(({ block, evaluate }, file, ms, source, args) => void setImmediate(async () => {
      await evaluate(source, args);
      block(file, ms);
    }), file, ms, String(after), args);
    await this.app.process.says(`until ${file} exists`);
    const unblock = () => fs.writeFileSync(file, '');
    this.app.stage.after(unblock);
    return unblock;
  }

  /** Opens a further port that leads only to its HTTP server, and returns the number. The options are those of net.Server. */
  openPort(options = { allowHalfOpen: true }) {
    return this.run(({ io }, options) => new Promise((resolve) => {
      const { createServer } = process.mainModule.require('node:net');
      const server = createServer(options, (socket) => io.httpServer.emit('connection', socket));
      server.listen({ host: '127.0.0.1', port: 0, exclusive: true }, () => resolve(server.address().port));
    }), options);
  }

  /** The pid of its gossamer process. In a control, it checks that there is none. */
  child() {
    const pids = fs.readFileSync(`/proc/${this.pid}/task/${this.pid}/children`, 'utf8').match(/\d+/g);
    assert.equal(pids?.length ?? 0, isControl ? 0 : 1);
    return pids ? Number(pids[0]) : undefined;
  }
}
