// The Redis adapter and uWebSockets.js, for the Node servers of the comparisons.
import { createRequire } from 'node:module';

const require = createRequire(import.meta.url);

export async function redisAdapter(url) {
  const client = require('redis').createClient({ url });
  const clients = await Promise.all([client, client.duplicate()].map((one) => one.connect()));
  return require('@socket.io/redis-adapter').createAdapter(...clients);
}

export function listenWithUws(io, { host, port, certificate }, onListening) {
  // Not the package's entry point: where no binary fits, that falls back to ws, and we would measure ws twice.
  const binary = `uws_${process.platform}_${process.arch}_${process.versions.modules}.node`;
  const uws = require(`./node_modules/@trufflesuite/uws-js-unofficial/binaries/${binary}`);
  const app = certificate ? uws.SSLApp({ cert_file_name: certificate, key_file_name: certificate }) : uws.App();
  io.attachApp(app);
  app.listen(host, port, (socket) => {
    if (!socket) throw new Error(`cannot listen on port ${port}`);
    onListening();
  });
}
