// A queue outside the cluster, through which one process of an application hands a task to another.
//
// A task is one datagram on loopback. The kernel has it when `send` returns, so the receiver may act while the sender's handler
// still runs. A task for a process that has ended is lost.
'use strict';
const { createSocket } = require('node:dgram');
const { once } = require('node:events');

/** Resolves to the channel's `port`, `send(port, task)` and `close()`. */
async function openSideChannel(onTask, port = 0) {
  // Node's own lookup would put off each datagram until the next tick.
  const socket = createSocket({ type: 'udp4', lookup: (address, _, resolved) => resolved(null, address, 4) });
  socket.on('message', (datagram) => onTask(JSON.parse(datagram)));
  const listening = once(socket, 'listening');
  socket.bind({ address: '127.0.0.1', port, exclusive: true });
  await listening;
  return {
    port: socket.address().port,
    send: (targetPort, task) => socket.send(JSON.stringify(task), targetPort, '127.0.0.1'),
    close: () => socket.close(),
  };
}

/** Keeps the event loop from turning, as a handler does that has further work. It leaves the CPU to the other processes. */
function compute(time_ms) { Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, time_ms); }

module.exports = { compute, openSideChannel };
