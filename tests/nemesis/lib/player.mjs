// A client of games_app.cjs, which writes its plays and connections into the history. A play appends one line to a game.
import { releases } from '../../clients/lib/deps.mjs';
import { slowness } from '../../lib/wait.mjs';
import { timeoutsAt } from '../checker/timeouts.mjs';
import { urlOf } from './client.mjs';
import { request } from './http.mjs';

const { play_ms } = timeoutsAt(slowness);
const origin_ms = Number(process.hrtime.bigint()) / 1e6 - performance.now();

/** Converts a time of an application to the clock of the test. */
export const testTimeOf = (time_ms) => time_ms - origin_ms;

export class Player {
  #history;
  #boot;
  #entrance;
  #transport;
  #socket;
  #seat;

  /** `entrance` says where the player names its key: http, query, auth or event. Only the first and the last may change it. */
  constructor(history, boot, entrance, transport) {
    this.#history = history;
    this.#boot = boot;
    this.#entrance = entrance;
    this.#transport = transport;
  }

  #connect(key) {
    const seat = { id: this.#history.seats.length, boot: this.#boot.id, from: performance.now() };
    this.#history.seats.push(seat);
    this.#seat = seat;
    this.#socket = releases[0].io(urlOf(this.#boot), {
      transports: [this.#transport], forceNew: true, reconnection: false,
      ...this.#entrance !== 'event' && { [this.#entrance]: { key } },
    });
    const { io: manager } = this.#socket;
    if (this.#transport === 'polling') manager.once('open', () => { seat.pollingId = manager.engine.id; });
    const onEnd = (reason) => seat.to ?? Object.assign(seat, { to: performance.now(), reason });
    this.#socket.on('disconnect', onEnd).on('connect_error', ({ message }) => onEnd(message));
  }

  #emit(play) {
    if (!this.#seat || this.#seat.to) this.#connect(play.key);
    const [socket, seat] = [this.#socket, this.#seat];
    const namesKey = this.#entrance === 'event' && seat.key !== play.key;
    if (namesKey) seat.previousKey = seat.key;
    seat.key = play.key;
    Object.assign(play, { seat: seat.id, previousKey: seat.previousKey });
    return new Promise((resolve) => {
      const onRefusal = ({ message }) => resolve({ error: message });
      socket.on('connect_error', onRefusal);
      socket.timeout(play_ms).emit(namesKey ? 'append at' : 'append', play.key, play.line, (error, answer) => {
        socket.off('connect_error', onRefusal);
        if (!error) Object.assign(seat, { game: answer.game, worker: answer.worker, previousKey: undefined });
        resolve(error ? { error: seat.reason ?? 'timeout' } : answer);
      });
    });
  }

  async #post({ key, line }) {
    const options = { method: 'POST', timeout: play_ms };
    const { status, body } = await request(this.#boot.backend.port, `/append?key=${key}&line=${line}`, options);
    return status === 200 ? JSON.parse(body) : { error: `status ${status}` };
  }

  async #playOnce(key) {
    const { plays } = this.#history;
    const play = { key, line: plays.length, boot: this.#boot.id, entrance: this.#entrance, sentAt: performance.now() };
    plays.push(play);
    const answer = await (this.#entrance === 'http' ? this.#post(play) : this.#emit(play));
    Object.assign(play, answer, { answeredAt: performance.now() }, !answer.error && { appliedAt: testTimeOf(answer.appliedAt) });
    return !answer.error;
  }

  /** Sends `count` plays at once, and says whether all were answered. After a failure, the next play has a new connection. */
  async play(key, count = 1) {
    const isAnswered = (await Promise.all(Array.from({ length: count }, () => this.#playOnce(key)))).every(Boolean);
    if (!isAnswered) this.close();
    return isAnswered;
  }

  /** Asks the server to make a key, by an event or, with the entrance `claim` or `make`, by that route. */
  async create(code) {
    const creation = { code, entrance: this.#entrance, sentAt: performance.now() };
    this.#history.creations.push(creation);
    let answer;
    if (this.#entrance === 'event') {
      this.#connect();
      answer = await this.#socket.timeout(play_ms).emitWithAck('make', code).catch(() => ({}));
      this.close();
    } else {
      const options = { method: 'POST', timeout: play_ms };
      const { status, body } = await request(this.#boot.backend.port, `/${this.#entrance}?code=${code}`, options);
      answer = status === 200 ? JSON.parse(body) : {};
    }
    Object.assign(creation, { worker: answer.worker, answeredAt: performance.now() });
  }

  close() {
    if (this.#seat && !this.#seat.to) Object.assign(this.#seat, { to: performance.now(), closedByClient: true });
    this.#socket?.disconnect();
  }
}
