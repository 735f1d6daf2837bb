// A client for a fleet without a balancer: it asks which node to use before each connection. For browsers and Node.

/**
 * @template {{io: object, active: boolean, on: Function, connect: Function, disconnect: Function}} Socket
 * @param {(url: string, options: object) => Socket} io the function of socket.io-client
 * @param {string[]} entries URLs of `/assign`. With several, it does not matter which node is gone.
 * @param {object} options the options for `io`
 * @returns {{socket: Socket, close: () => void}}
 */
export function connectAssigned(io, entries, options = {}) {
  const socket = io(entries[0].replace(/\/[^/]*$/, ''), { ...options, autoConnect: false, reconnection: false, forceNew: true });
  let attempts = 0;
  let closed = false;

  async function connect() {
    const entry = entries[Math.floor(Math.random() * entries.length)];
    try {
      const answer = await fetch(entry, { signal: AbortSignal.timeout(5000) });
      if (!answer.ok) throw new Error(`${entry}: ${answer.status}`);
      Object.assign(socket.io, { uri: (await answer.json()).url });
      if (!closed) socket.connect();
    } catch {
      retry();
    }
  }
  function retry() {
    if (!closed) setTimeout(connect, Math.random() * Math.min(5000, 250 * 2 ** attempts++));
  }

  // `active` is false after the server has refused or disconnected the socket on purpose.
  socket.on('connect', () => { attempts = 0; });
  socket.on('connect_error', () => { if (socket.active) retry(); });
  socket.on('disconnect', () => { if (socket.active) retry(); });
  connect();
  return { socket, close() { closed = true; socket.disconnect(); } };
}
