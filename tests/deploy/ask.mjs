// ask.mjs URL EVENT: an official client emits the event, and prints its ack as JSON.
import { releases } from '../clients/lib/deps.mjs';

const [url, event] = process.argv.slice(2);
const socket = releases[0].io(url, { reconnection: false });
socket.on('connect_error', (error) => { throw error; });
console.log(JSON.stringify(await socket.timeout(60_000).emitWithAck(event)));
process.exit(0);
