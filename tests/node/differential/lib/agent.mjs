// An HTTP agent that chooses the worker of each connection, although the workers share a port.
import http from 'node:http';
import net from 'node:net';

const attemptsMax = 200;

/** Asks a new connection which worker has accepted it. The answer of host.cjs ends with one digit. */
const workerOf = (socket) => new Promise((resolve, reject) => {
  let response = '';
  const onData = (data) => {
    response += data;
    if (!/\r\n\r\n\d$/.test(response)) return;
    socket.off('data', onData);
    resolve(Number(response.at(-1)));
  };
  socket.on('data', onData).on('error', reject).on('close', () => reject(new Error('the worker has closed the connection')));
  socket.write('GET /worker HTTP/1.1\r\nHost: localhost\r\n\r\n');
});

export class WorkerAgent extends http.Agent {
  #deployment;
  #worker;
  #roams;
  #connectionCount = 0;

  /** The first connection goes to `worker`. If the agent roams, the later ones go to each worker in turn. */
  constructor(deployment, worker, roams) {
    super({ keepAlive: true });
    this.#deployment = deployment;
    this.#worker = worker;
    this.#roams = roams;
  }

  createConnection(_, callback) {
    const worker = (this.#worker + (this.#roams ? this.#connectionCount++ : 0)) % this.#deployment.workerCount;
    this.#connectTo(worker).then((socket) => callback(null, socket), callback);
  }

  async #connectTo(worker) {
    const { port, workerCount } = this.#deployment;
    for (let attempt = 0; attempt < attemptsMax; attempt++) {
      const socket = net.connect({ port, host: '127.0.0.1', noDelay: true });
      if (workerCount === 1 || await workerOf(socket) === worker) return socket;
      socket.destroy();
    }
    throw new Error(`worker ${worker} gets no connection`);
  }
}
