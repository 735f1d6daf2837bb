// A job, which emits to the workers' clients without a port of its own.
import { Server } from 'socket.io';
import { attach } from 'socket.io-gossamer';

const io = new Server();
const gossamer = attach(io);
io.emit('news', 'from the job');
await gossamer.delivered();
console.log('the job has delivered');
