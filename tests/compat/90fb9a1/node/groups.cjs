// A primary with one worker on PORT, and one with the variables in the JSON of OTHER_WORKER. It runs the job at SIGUSR2.
'use strict';
const cluster = require('node:cluster');

cluster.setupPrimary({ exec: 'games.cjs' });
process.on('SIGUSR2', () => import('./job.mjs'));
cluster.fork();
cluster.fork(JSON.parse(process.env.OTHER_WORKER));
