// Starts and watches one child: the gossamer process that has a server's connections. The sessions, sockets and open requests in
// this class end with that process.
'use strict';
const { spawn } = require('node:child_process');
const { createInterface } = require('node:readline');
const { setImmediate } = require('node:timers');
const { adopt } = require('../engine/accepted.cjs');
const { Board } = require('../child/board.cjs');
const { Commands } = require('../adapter/commands.cjs');
const { CommandWaits } = require('../child/command_waits.cjs');
const { Connection } = require('../engine/connection.cjs');
const { captureContext, withoutContext } = require('../base/context.cjs');
const { guard } = require('../base/faults.cjs');
const { checkClasses, classFilterListeners } = require('../base/filters.cjs');
const { applicationName } = require('../process/groups.cjs');
const { Inbox } = require('./inbox.cjs');
const { Link } = require('../child/link.cjs');
const { linkVersion, queryKinds, reasons } = require('../child/messages.cjs');
const { LinkedPipes } = require('../engine/piped.cjs');
const { isAlive, programEnvironment, socketPair } = require('../child/program.cjs');
const { inUsersWords, messageIn } = require('../child/refusal.cjs');
const { isEnding, updateListeners } = require('../process/shutdown.cjs');
const { UnsentResponses } = require('../engine/unsent_responses.cjs');
const { Upgrades } = require('../engine/upgrades.cjs');
const { WaitingRequests } = require('../engine/waiting_requests.cjs');
const { pack } = require('../base/values.cjs');
const { adapterListeners } = require('../adapter/wrapped_adapter.cjs');
const { warnOnce } = require('../base/warnings.cjs');
const { childExitMs, readersMs } = require('../base/timeouts.cjs');

/**
 * @typedef {{ isComplete: boolean, items: Buffer[], missing: string[] }} Outcome
 * @typedef {{ id: string, rooms: string[], data: Buffer }} Claim
 * @typedef {{ status: number, headers: string[], body: Buffer }} Response
 * @typedef {Outcome | Claim | Response | import('../affinity/keys/keys.cjs').Location | string} Answer
 * @typedef {import('../base/filters.cjs').Discovery} Discovery
 * @typedef {object} Listener
 * @property {(isFirstWorker: boolean) => void} ready
 * @property {(gap: import('../../index.d.cts').Gap) => void} gap
 * @property {(payload: Buffer, answer?: (payload: Buffer | string) => void) => void} peerMessage
 * @property {(message: import('../adapter/emitters.cjs').EmitterMessage) => void} translate
 * @property {(number: number, request: string) => void} operatorEvent
 * @property {(kind: number, fields: import('../child/fields.cjs').Reader) => () => void} readAffinity
 * @property {() => void} exiting is called before the link closes, when the process ends
 * @property {(discovery: Discovery) => void} checkAdapters is called when the application may have wrapped an adapter
 * @property {() => void} second is called once a second while the child runs
 * @property {(cause: string, hasRefusedToStart: boolean) => void} ended
 * @typedef {object} Plan
 * @property {import('../child/program.cjs').Program} program
 * @property {import('../process/groups.cjs').Group} group
 * @property {string} serverName
 * @property {string} identity tells an operator which application this is
 * @property {'emit' | 'serve' | 'serve-json'} role
 * @property {string[]} flags
 * @property {boolean} hasRecovery
 * @property {boolean} hasAffinity
 * @property {boolean} [expectsRefusal] True if the child will probably refuse to start, so that this process reads the reason.
 */

/** Keeps a silent node from delaying the next child, which waits until the earlier events have arrived. */
const deliveryWaitMs = 2000;
/** Keeps a busy child from delaying the exit, which waits for the last events of polls and piped WebSockets. */
const lastOutputWaitMs = 500;
/** A job may emit to the workers of a pm2 application to which it does not belong. */
const anyApplication = '*';
const sleeper = new Int32Array(new SharedArrayBuffer(4));
let lastNumber = 0;

const credentialsText = () => `${process.getuid?.()}:${process.getgid?.()}`;

/**
 * Blocks the thread until a condition holds. This polls, because before Linux 5.3, a wait for a process has no time limit.
 * @param {() => boolean} isDone
 * @param {number} timeoutMs
 * @returns {boolean} false if the time ran out
 */
function blockUntil(isDone, timeoutMs) {
  for (let remainingMs = timeoutMs; !isDone(); remainingMs--) {
    if (remainingMs === 0) return false;
    Atomics.wait(sleeper, 0, 0, 1);
  }
  return true;
}

class Child {
  /** @type {Map<number, Connection>} */
  sessions = new Map();
  /** @type {Map<number, string>} the causes of the latest transport errors, for which the guests of those sessions ask */
  faults = new Map();
  /** @type {Map<number, import('../adapter/mirror.cjs').Mirror>} */
  sockets = new Map();
  /** @type {Map<string, number>} the number of sockets in each namespace, by the child's name for the namespace */
  socketCounts = new Map();
  /** The sockets that the child has, and that Socket.IO has not yet put into the rooms of their ids. */
  connectingCount = 0;
  /** @type {WeakSet<object>} the namespaces that have had a socket */
  namespaces = new WeakSet();
  /** @type {Connection | undefined} the last session that has got a socket in this tick */
  newestSession;
  commands = new Commands(this.sockets);
  unsentResponses = new UnsentResponses();
  waitingRequests = new WaitingRequests(this);
  isRunning = true;
  isReady = false;
  /** True once its server has closed. It then serves only the last polls, also those of other workers' sessions. */
  hasServerClosed = false;
  /** True if the child is ready, and subscribes to Redis. */
  hasRedis = false;
  /** True if the application has set a filter late, and has not called `synced` since. */
  hasUnsyncedFilter = false;
  /** Why the process has refused to start, if the plan has expected that. */
  refusal = '';
  /** @type {Map<number, (answer: any) => void>} */
  #waiting = new Map();
  #plan;
  #commandWaits;
  #inbox = new Inbox(this);
  /** @type {number | undefined} the number of the `retire` request, once the child has been told to retire */
  #retireNumber;
  /** @type {Child | undefined} */
  #predecessor;
  /** @type {number[]} the child's ends of the link and of the upgrades, and the board, until the child starts */
  #descriptors;
  /** @type {import('node:child_process').ChildProcess | undefined} */
  #process;
  #credentials = '';
  #sparedMs = 0;
  /** @type {(status: string) => void} */
  #onExit = () => {};
  /** @type {Promise<string>} */
  exited = new Promise((resolve) => { this.#onExit = resolve; });

  /**
   * @param {Plan} plan
   * @param {Listener} listener
   * @param {Child} [predecessor] The process starts when the predecessor's events have arrived, so that events keep their order.
   */
  constructor(plan, listener, predecessor) {
    const { addon } = plan.program;
    this.#plan = plan;
    this.listener = listener;
    this.hasCluster = plan.group.folder !== '';
    this.hasRecovery = plan.hasRecovery;
    const [link, upgrades] = [socketPair(addon, 'stream'), socketPair(addon, 'packet')];
    const board = new Board(addon, link[0]);
    this.#descriptors = [link[1], upgrades[1], board.fd];
    this.link = new Link(link[0], {
      receive: this.#inbox.receive,
      endRead: this.#inbox.endRead,
      beforeBlocking: () => this.#spawn(),
      ended: (failure) => this.#onLinkEnd(failure),
      firstBacklog: () => process.nextTick(updateListeners),
    });
    this.link.board = board;
    this.#commandWaits = new CommandWaits(addon, upgrades[0], this.link);
    this.pipes = new LinkedPipes(this.link);
    this.upgrades = new Upgrades(addon, upgrades[0], plan.group.folder, plan.serverName, this.pipes);
    classFilterListeners.add(this.#tapAll);
    adapterListeners.add(listener.checkAdapters);
    this.#predecessor = predecessor;
    if (predecessor) predecessor.#whenDelivered().then(() => this.#spawn(true));
    else this.#spawn();
  }

  /** @returns {Promise<unknown>} resolves when the other nodes have the events of a child that gets no further events */
  #whenDelivered() {
    if (this.hasOpenRequests) {
      return new Promise((resolve) => {
        this.requestReceipts(deliveryWaitMs, resolve);
        this.link.flushEarly();
      });
    }
    this.#process?.ref();
    return this.exited;
  }

  /** @param {boolean} [hasWaited] */
  #spawn(hasWaited) {
    if (this.#process) return;
    if (!hasWaited && this.#predecessor?.hasOpenRequests === false) {
      this.#predecessor.link.close();
      this.#predecessor.waitForExit();
    }
    this.#predecessor = undefined;
    const { program, group, serverName, identity, role, flags, hasAffinity, expectsRefusal } = this.#plan;
    const application = role === 'emit' ? anyApplication : applicationName();
    const hostOps = process.env.GOSSAMER_HOST_OPS_LISTEN?.trim() ?? '';
    const args = ['bridge', linkVersion, group.folder, application, serverName, group.description, identity, hostOps,
      hasAffinity ? `${role}+keys` : role, ...flags];
    const env = { GOSSAMER_LOG_LEVEL: 'warn', GOSSAMER_OPS_LISTEN: '', ...programEnvironment() };
    // pm2 collects only what passes through process.stderr. A detached child does not get the terminal's signals.
    const stderr = expectsRefusal || applicationName() ? 'pipe' : 'inherit';
    const childProcess = (this.#process = spawn(program.path, args,
      { env, detached: true, stdio: ['ignore', 'ignore', stderr, ...this.#descriptors] }));
    this.#descriptors.forEach((fd) => program.addon.close(fd));
    this.#credentials = credentialsText();
    childProcess.unref();
    const output = /** @type {import('node:net').Socket | null} */ (childProcess.stderr)?.unref();
    if (output && expectsRefusal) this.#readRefusal(output);
    else output?.on('data', (lines) => process.stderr.write(lines));
    childProcess.on('error', (failure) => this.#onExit(failure.message));
    childProcess.on('exit', (code, signal) => {
      const finish = () => this.#onExit(signal ?? `exit code ${code}`);
      // The reason may still be in the pipe.
      if (expectsRefusal && !this.isReady && output && !output.closed) output.ref().once('close', finish);
      else finish();
    });
  }

  /**
   * Passes the log on. The program's messages of its start stay here, because the child before this one has printed them.
   * @param {NodeJS.ReadableStream} input
   */
  #readRefusal(input) {
    createInterface({ input }).on('line', (line) => {
      const message = this.isReady ? undefined : messageIn(line);
      if (message === undefined) process.stderr.write(`${line}\n`);
      else this.refusal = message.endsWith('; ignored') ? '' : inUsersWords(message, this.flags, process.env);
    });
  }

  /** @param {Error} [failure] */
  async #onLinkEnd(failure) {
    this.pipes.onLinkEnd();
    this.#process?.ref();
    if (failure) this.#process?.kill('SIGKILL');
    const status = await this.exited;
    setImmediate(() => this.#end(failure?.message ?? status, !this.isReady && !this.#process?.signalCode));
  }

  /**
   * The listener comes first, so that what the `disconnect` handlers emit goes to the next child.
   * @param {string} cause
   * @param {boolean} hasRefusedToStart
   */
  #end(cause, hasRefusedToStart) {
    this.isRunning = false;
    this.upgrades.close();
    classFilterListeners.delete(this.#tapAll);
    adapterListeners.delete(this.listener.checkAdapters);
    if (isEnding()) return; // Without gossamer, no handler would run after a fatal signal.
    for (const number of this.#waiting.keys()) setImmediate(() => this.settle(number));
    for (const session of this.sessions.values()) setImmediate(() => guard(session, () => session.onLost('transport error')));
    this.listener.ended(cause, hasRefusedToStart);
  }

  /** Call this after a command for other nodes. It blocks until the command has left the child; see command_waits.cjs. */
  sendCommand() {
    if (this.isRunning && this.isReady && !this.isAlone) this.#commandWaits.flushAndWait();
    else this.link.flushNow();
  }

  /** True if a request would find no other node now. */
  get isAlone() {
    return !this.hasCluster || (this.isReady && this.isRunning && !this.hasRedis && Boolean(this.link.board?.isAlone));
  }

  /** Forgets the changes of rooms so far, once no command that precedes them can come. */
  confirmChanges() {
    const { changeCount } = this.commands;
    this.afterRoundTrip(() => this.commands.forgetUpTo(changeCount));
  }

  /** True if events and commands can reach the sockets without this process. */
  get hasOtherSenders() {
    return this.hasCluster || this.hasRedis;
  }

  /** True if the sessions can move only while this process translates the messages of Redis for them. */
  get #needsTranslations() {
    return this.hasRedis && this.hasRecovery && this.hasCluster;
  }

  /** Only a server that closes in order waits for readers, because the wait would delay the restart of a crashed process. */
  spareReaders() {
    this.unsentResponses.spareFor(readersMs);
    this.#spareFor(readersMs);
  }

  /** Ends the wait for readers, because the next child starts only after this one. */
  cutOffReaders() {
    if (this.#sparedMs > 0) this.#spareFor(0);
  }

  /** @param {number} timeMs */
  #spareFor(timeMs) {
    this.#sparedMs = timeMs;
    this.link.toChild.spareReaders(timeMs);
  }

  /** Lets the child close its clients and hand their sessions over. Further calls do nothing. */
  retire() {
    if (this.#retireNumber !== undefined) return;
    this.#retireNumber = this.#needsTranslations ? this.expect(() => {}) : 0;
    this.link.toChild.retire(this.#retireNumber);
  }

  /** Blocks until the child needs this process no more, and closes the link. */
  closeAtExit() {
    this.listener.exiting();
    if (this.pipes.count + this.waitingRequests.count > 0) this.#awaitLastOutput();
    if (this.#needsTranslations) {
      this.retire();
      this.awaitAtExit(Number(this.#retireNumber), childExitMs);
    }
    this.link.close();
  }

  /** The last events that pass through this process come back at the end of the child's turn, behind the first round trip. */
  #awaitLastOutput() {
    for (let round = 0; round < 2; round++) this.awaitAtExit(this.afterRoundTrip(() => {}), lastOutputWaitMs);
    this.pipes.readAtExit();
  }

  /**
   * Blocks until the outcome of a request has come, and settles the request. No other message is executed afterwards.
   * @type {(number: number, timeoutMs: number) => void}
   */
  awaitAtExit(number, timeoutMs) {
    if (!this.#waiting.has(number)) return;
    this.#inbox.isExiting = true;
    this.settle(number, this.peek(number, timeoutMs));
  }

  /**
   * Blocks until the outcome of a request has come, and returns it. The request is still settled in its turn.
   * @type {(number: number, timeoutMs: number) => Answer | undefined}
   */
  peek(number, timeoutMs) {
    const { unsettledOutcomes } = this.#inbox;
    withoutContext(() => this.link.readUntil(() => unsettledOutcomes.has(number), timeoutMs));
    return unsettledOutcomes.get(number);
  }

  /** Blocks until the process has ended, or for `childExitMs`. */
  waitForExit() {
    const { pid, exitCode, signalCode } = this.#process ?? {};
    if (exitCode !== null || signalCode !== null) return;
    blockUntil(() => !isAlive(Number(pid)), childExitMs);
  }

  /**
   * Waits for the child and reaps it, while this process exits. The zombie would otherwise go to PID 1, and Node reaps only its
   * own children.
   */
  reapAtExit() {
    const { pid, exitCode, signalCode } = this.#process ?? {};
    if (!pid || exitCode !== null || signalCode !== null) return;
    blockUntil(() => this.#plan.program.addon.reap(pid) !== 0, childExitMs + this.#sparedMs);
  }

  /** @param {Discovery} discovery */
  #tapAll = (discovery) => {
    for (const session of this.sessions.values()) session.noteFilter(discovery);
  };

  /** A handler of `connection` may set a filter by `Object.defineProperty`, and emit at once. */
  checkNewestSession() {
    this.newestSession?.checkFilters();
  }

  /**
   * Warns of a filter for a session to which the child has been sending events by itself.
   * @param {Discovery} discovery
   */
  noteLateFilter(discovery) {
    if (discovery === 'search') {
      return warnOnce('filter_late',
        'a filter that Object.defineProperty has set was noticed late, so events may have bypassed it. '
        + 'Assign the method, or set it before the client connects');
    }
    if (!this.hasOtherSenders || this.hasUnsyncedFilter) return;
    this.hasUnsyncedFilter = true;
    this.afterRoundTrip(() => {
      if (!this.hasUnsyncedFilter) return;
      warnOnce('filter_late', 'a filter was set after its socket had connected, so events of '
        + 'other workers can bypass it for a moment. Set it in the connection handler, or await gossamer.synced() after it');
    });
  }

  /** Passes a change of user or group to the child, which must not stay root after the application has dropped that right. */
  followCredentials() {
    if (!this.#process || this.#credentials === credentialsText()) return;
    this.#credentials = credentialsText();
    this.link.toChild.credentials(Number(process.getuid?.()), Number(process.getgid?.()), process.getgroups?.() ?? []);
    this.link.flush();
  }

  /**
   * Answers the child's `alive` message. The answer tells the child that the earlier messages have been executed.
   * @param {boolean} isPeriodic false if many messages of clients have caused the `alive`
   * @param {number} changeCount
   * @param {number} relayedCount
   */
  onAlive(isPeriodic, changeCount, relayedCount) {
    this.link.toChild.alive();
    if (!isPeriodic) return;
    this.commands.forgetUpTo(changeCount);
    this.upgrades.onRelayedCount(relayedCount);
    this.followCredentials();
    checkClasses();
    this.listener.checkAdapters('search');
    this.listener.second();
  }

  /** @param {Connection} conn */
  onUpgrade(conn) {
    if (!conn.accepted) adopt(conn);
    conn.onUpgrade();
  }

  /** The flags with which the process has started. */
  get flags() {
    return this.#plan.flags;
  }

  nextNumber() {
    return ++lastNumber;
  }

  get hasOpenRequests() {
    return this.#waiting.size > 0;
  }

  /**
   * @template Expected
   * @param {(answer?: Expected) => void} done gets nothing if no answer will come
   * @returns {number} the number that the request must carry
   */
  expect(done) {
    const number = this.nextNumber();
    this.#waiting.set(number, done);
    this.updateKeepAlive();
    if (!this.isRunning) setImmediate(() => this.settle(number));
    return number;
  }

  /**
   * @param {number} number
   * @param {Answer} [answer]
   * @returns {boolean} false if nobody waits for the answer
   */
  settle(number, answer) {
    const done = this.#waiting.get(number);
    this.#waiting.delete(number);
    this.updateKeepAlive();
    done?.(answer);
    return done !== undefined;
  }

  updateKeepAlive() {
    this.link.keepAlive(this.#waiting.size + this.sessions.size > 0);
  }

  /**
   * @param {(number: number) => void} send writes a request with this number
   * @returns {Promise<Outcome>}
   */
  ask(send) {
    return new Promise((resolve) => {
      const number = this.expect((outcome) => resolve(outcome ?? { isComplete: false, items: [], missing: ['its own child'] }));
      send(number);
      this.link.flushEarly();
    });
  }

  /**
   * Sends the other nodes an empty request. A node gets messages in order, so its answer confirms all earlier events.
   * @param {number} timeoutMs
   * @param {(outcome?: Outcome) => void} done gets nothing if the child has ended
   * @returns {number} the number of the request
   */
  requestReceipts(timeoutMs, done) {
    const number = this.expect(done);
    this.link.toChild.tellPeers(number, timeoutMs, pack({}), true);
    return number;
  }

  /**
   * Runs an action once the child has executed the earlier messages, and its resulting messages have been executed here. For
   * example, with recovery, an event for a tapped session comes back from the child with its offset. A `close` that did not wait
   * for it would cut that event off.
   * @param {() => void} action
   * @returns {number} the number of the request
   */
  afterRoundTrip(action) {
    const context = captureContext();
    const number = this.expect(() => context.runInAsyncScope(action));
    this.link.toChild.query(number, queryKinds.roundTrip);
    return number;
  }

  /**
   * Waits for the session of a handshake. The application gets it in the async context of that request.
   * @param {import('../engine/connection.cjs').Handshake} handshake
   * @param {(opened: Connection, id: string) => void} prepare runs before Socket.IO gets the session
   * @param {() => void} onRefusal
   * @returns {number}
   */
  expectSession(handshake, prepare, onRefusal) {
    const context = captureContext();
    const number = this.expect((/** @type {string | undefined} */ id) => context.runInAsyncScope(() => {
      if (!id) return onRefusal();
      /** @type {Connection | undefined} */
      let conn;
      const destroy = () => {
        if (conn) conn.end('transport error');
        else this.link.toChild.close(number, reasons.indexOf('transport error'));
        onRefusal();
      };
      guard({ remoteAddress: handshake.address, destroy }, () => {
        conn = new Connection(this, number, id, handshake);
        prepare(conn, id);
        conn.announce();
      });
    }));
    return number;
  }
}

exports.Child = Child;
