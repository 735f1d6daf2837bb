// Every server loads this before app.mjs, so that the application is the same for all of them.
//
// ENGINE=uws gives the port to uWebSockets.js, and REDIS_URL turns the Redis adapter on. SIGUSR2 collects garbage.
import { Server } from 'socket.io';
import { listenWithUws, redisAdapter } from '../peer_parts.mjs';

const { ENGINE: engine, TLS_CERT: certificate, REDIS_URL: redis_url } = process.env;

if (engine === 'uws') {
  Server.prototype.attach = function (server) {
    server.listen = (port, host, onListening) => listenWithUws(this, { host, port, certificate }, onListening);
    return this;
  };
}
if (redis_url) {
  const adapter = await redisAdapter(redis_url);
  const { attach } = Server.prototype;
  Server.prototype.attach = function (...args) { return attach.apply(this.adapter(adapter), args); };
}
process.on('SIGUSR2', () => globalThis.gc());
process.on('SIGTERM', () => process.exit()); // Node writes the file of --cpu-prof only at an orderly exit.
