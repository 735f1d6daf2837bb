// The load on the side channel. A client's application changes its rooms, and hands the emit to the application of another slot.
import { slowness } from '../../lib/wait.mjs';

const ackTimeout_ms = 5000 * slowness;

/** Sends a task through a connected client of `boot`. The applications log how it goes on, and node_boot.mjs records that. */
export function delegate({ history, random, trial, clients }, boot) {
  const client = random.pick(clients.filter((one) => one.boot === boot && one.nextBoot && !one.isQuiet && one.socket.connected));
  const emitter = random.pick(trial.living.filter((other) => other.serves && other !== boot));
  if (!client || !emitter) return;
  const { session, socket } = client;
  const [id, sessionIndex] = [history.tasks.length, history.sessions.indexOf(session)];
  // A leave could overtake the event of its join, so it is only for a room whose event has arrived.
  const join = session.reports.map((report) => history.tasks[report.id])
    .find(({ change, isUndone }) => change === 'join' && !isUndone);
  const leaves = Boolean(join) && random.between(0, 2) > 0;
  if (leaves) join.isUndone = true;
  const task = {
    id, change: leaves ? 'leave' : 'join', room: leaves ? join.room : `task:${id}`,
    asks: random.between(0, 3) === 0, compute_ms: random.pick([0, 0, 2, 5]),
  };
  history.tasks.push({ ...task, sessionIndex, connectionIndex: session.connections.length - 1 });
  socket.emit('task', { ...task, socketId: socket.id, port: emitter.backend.port, timeout_ms: ackTimeout_ms });
}
