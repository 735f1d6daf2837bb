// The names that a generated application can use, and the record of what it sees.
'use strict';
const { AsyncLocalStorage } = require('node:async_hooks');
const { inspect } = require('node:util');
const { gzipSync } = require('node:zlib');
const { release } = require('../../variant.cjs');
const { compute } = require('../../workers/side_channel.cjs');

// An enabled storage is never freed, so all applications of a process share one.
const storage = new AsyncLocalStorage();
const never = 3_600_000;

const oneLine = (value) => inspect(value, { depth: null, breakLength: Infinity, compact: true });
const sortedBy = (list, keyOf) => [...list].sort((a, b) => keyOf(a).localeCompare(keyOf(b), 'en'));

class Scope {
  /** Pairs of a track and a text. The order counts only within a track. */
  entries = [];
  /** Pairs of a socket's id and the label that stands for it in the comparison. */
  labels = [];
  /** It grows whenever the application does something. */
  activityCount = 0;
  taskCount = 0;
  /** A stateful application's listener for HTTP requests. */
  route;
  /** The handle of a server that has rules of affinity. */
  gossamer;
  /** Hands a task to another worker through the side channel. */
  delegate;

  constructor(worker, usesRedis, serve) {
    this.worker = worker;
    const workerRoom = `worker ${worker}`;
    const origin = () => {
      this.activityCount++;
      return worker;
    };
    const seeAnswer = (...values) => this.record(`answers at worker ${worker}`, values);
    this.names = {
      storage, never, workerRoom, serve, origin, seeAnswer, gzipSync, compute,
      rules: {},
      actions: {},
      gossamer: () => this.gossamer,
      delegate: (task) => this.delegate(task),
      route: (listener) => { this.route = listener; },
      seeIn: (track, ...values) => this.record(track, values),
      see: (...values) => this.record(workerRoom, values),
      task: (listener) => (...args) => this.#track(listener, args),
      sorted: (list) => sortedBy(list, oneLine),
      byLabel: (sockets) => sortedBy(sockets, (socket) => socket.handshake.auth.label),
      mask: (data) => (typeof data === 'string' ? data.replaceAll('secret', 'masked') : data),
      identify: (socket) => this.labels.push([socket.id, socket.handshake.auth.label]),
      seeOutgoing: (socket, event, sender) => {
        const track = sender === worker ? workerRoom : `onAnyOutgoing of ${socket.handshake.auth.label} from worker ${sender}`;
        this.record(track, ['onAnyOutgoing', socket.id, event]);
      },
      wrap(object, method, wrapper) {
        const original = object[method].bind(object);
        object[method] = (...args) => wrapper(original, ...args);
      },
      // The Redis adapter passes on only the first argument of a remote ack, but gossamer promises all, as from a local socket.
      // A client's first argument repeats its further ones behind its name, so this adds what the adapter has dropped.
      askPeer(peer, event, ...values) {
        const droppedFrom = ([, first]) => (usesRedis && !peer.server && first ? first.slice(1) : []);
        // socket.io 4.6 replaces the answer of every remote socket by null, so only the error is compared there.
        const comparedCount = release === '4.6' && !peer.server ? 1 : Infinity;
        peer.timeout(never).emit(event, origin(), ...values,
          (...answer) => seeAnswer(event, peer.id, [...answer, ...droppedFrom(answer)].slice(0, comparedCount)));
      },
      askRoomOf(peer, event, ...values) {
        peer.timeout(never).emit(event, origin(), ...values, (error) => seeAnswer(event, peer.id, error));
      },
    };
  }

  record(track, values) {
    this.activityCount++;
    this.entries.push([track, values.map(oneLine).join(' ').replace(/\[Function[^\]]*\]/g, '[Function]')]);
  }

  async #track(listener, args) {
    this.activityCount++;
    this.taskCount++;
    try {
      await listener(...args);
    } catch (error) {
      this.record('exceptions', [error.stack]);
    } finally {
      this.taskCount--;
    }
  }

  run(source) { new Function(...Object.keys(this.names), source)(...Object.values(this.names)); }
}

module.exports = { Scope };
