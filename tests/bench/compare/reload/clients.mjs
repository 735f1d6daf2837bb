// Official clients that record their events and their disconnections.
import { releases } from '../../../clients/lib/deps.mjs';
import { until } from '../../../lib/launcher.mjs';

const batch_count = 200;

export class Client {
  /** The numbers of the events, in the order of their arrival. @type {number[]} */
  numbers = [];
  /** It has an entry for each disconnection that has ended. @type {{ms: number, has_recovered: boolean}[]} */
  absences = [];

  /** @param {number} port @param {number} user */
  constructor(port, user) {
    this.socket = releases[0].io(`http://127.0.0.1:${port}`, { transports: ['websocket'], forceNew: true, auth: { user } });
    this.socket.on('numbered', (number) => this.numbers.push(number));
    this.socket.on('disconnect', () => {
      const start = performance.now();
      this.socket.once('connect', () => {
        this.absences.push({ ms: performance.now() - start, has_recovered: this.socket.recovered });
      });
    });
  }
}

/** @param {Client[]} clients */
export const areConnected = (clients) => clients.every(({ socket }) => socket.connected);

/** Adds connected clients until there are `count`. @param {Client[]} clients @param {number} count @param {number} port */
export async function addClients(clients, count, port) {
  while (clients.length < count) {
    const length = Math.min(batch_count, count - clients.length);
    const batch = Array.from({ length }, (_, i) => new Client(port, clients.length + i));
    clients.push(...batch);
    await until(() => areConnected(batch), 'the first connections');
  }
}
