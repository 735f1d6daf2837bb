// hold.mjs URL COUNT: connects official clients and prints `connected`. When all are closed, prints why and when, as JSON.
import { releases } from '../clients/lib/deps.mjs';

const [url, count] = process.argv.slice(2);
setTimeout(() => { throw new Error('the clients were not closed within 150 s'); }, 150_000).unref();

const sockets = await Promise.all(Array.from({ length: Number(count) }, (_, i) => new Promise((resolve, reject) => {
  const socket = releases[i % releases.length].io(url, { forceNew: true, reconnection: false });
  socket.on('connect', () => resolve(socket)).on('connect_error', reject);
})));
const closed = sockets.map((socket) => new Promise((resolve) => {
  socket.on('disconnect', (reason) => resolve({ reason, time: Date.now() / 1000 }));
}));
console.log('connected');
console.log(JSON.stringify(await Promise.all(closed)));
