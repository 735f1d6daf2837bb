// The entry of the first preload in each worker of `gossamer run`.
//
// A reload upgrades the package under a running primary, which keeps its own release and its Node.js. So this file's path must
// stay, and a worker that cannot run there says why. The reload then fails with that line.
'use strict';
const { exitIf, nodeProblem } = require('../base/node_version.cjs');

/** Release 0.8 is the first whose primary gives each worker a slot. */
const primaryProblem = () => (process.env.GOSSAMER_WORKER_SLOT !== undefined ? ''
  : 'socket.io-gossamer: this `gossamer run` is older than release 0.8, and a reload does not replace it. Restart it');

if (require('worker_threads').isMainThread && require('cluster').isWorker) {
  const problem = nodeProblem() || primaryProblem();
  // This is the message `output` of messages.cjs, whose syntax may be too new here.
  if (problem && process.send) process.send({ cmd: 'NODE_GOSSAMER', type: 'output', text: problem }, () => {});
  exitIf(problem);
  const position = process.execArgv.indexOf(__filename);
  if (position > 0) process.execArgv.splice(position - 1, 2); // The application's own processes inherit these flags.
  require('./worker.cjs').followPrimary();
}
