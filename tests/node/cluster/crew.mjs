// Workers of app.cjs with the additions of tasks.cjs, each of which has one role.
import { patience_ms, waitFor } from '../../lib/wait.mjs';
import { Client, each, websocket } from './lib.mjs';

export class Crew {
  /** `home` has the clients, and `emitter` emits to them. With three workers, `commander` changes their rooms. */
  static async start(stage, settings) {
    const app = await stage.app(settings);
    await each(app.workers, async (worker) => {
      const countServers = () => worker.run(({ io }) => io.sockets.adapter.serverCount());
      await waitFor(async () => await countServers() === settings.workers, 'all servers');
      Object.assign(worker, await worker.run((scope) => process.mainModule.require('./tasks.cjs').equip(scope)));
    });
    const [home, emitter, commander] = app.workers;
    const crew = Object.assign(new Crew(), { stage, app, home, emitter, commander, homePort: await home.openPort() });
    // A node that may filter by room does so for a minute after a request for a room.
    await each(app.workers, (worker) =>
      worker.run(({ io }, timeout_ms) => io.to('nobody').timeout(timeout_ms).emitWithAck('report'), patience_ms));
    return crew;
  }

  /** A client of `home` that answers each report with its round. This does not wait for the connect. */
  dial(auth = {}, nsp = '/') {
    const client = new Client(this.app, `http://127.0.0.1:${this.homePort}${nsp}`, { ...websocket, auth, reconnection: false });
    // With recovery, an event without an ack has its offset in that place.
    client.socket.on('report', (round, ack) => typeof ack === 'function' && ack(round));
    this.stage.after(() => client.socket.close());
    return client;
  }

  /** Returns a client whose rooms all workers know. */
  async member(rooms = []) {
    const client = await this.dial({ rooms }).connected();
    await this.home.synced();
    return client;
  }

  /** Waits until the emitter has performed its next task, and returns the acks. */
  nextOutcome() { return this.emitter.run(({ nextOutcome }) => nextOutcome()); }

  /** The rounds of all reports that these clients get of those that the emitter has sent so far. */
  async reportsOf(...clients) {
    await waitFor(() => clients.every(({ socket }) => socket.connected), 'the connects');
    await this.home.synced();
    await each(clients, async (client) => {
      const fenceCount = client.got('fence').length;
      await this.emitter.run(({ io }, nsp, id) => void io.of(nsp).to(id).emit('fence', true), client.socket.nsp, client.id);
      await client.gets('fence', Array(fenceCount + 1).fill(true));
    });
    return clients.flatMap((client) => client.got('report'));
  }
}
