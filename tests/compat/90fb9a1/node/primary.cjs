// `node primary.cjs SCRIPT COUNT` runs so many workers, and starts one more for each SIGUSR2.
'use strict';
const cluster = require('node:cluster');

const [script, count] = process.argv.slice(2);
cluster.setupPrimary({ exec: script, args: [] });
process.on('SIGUSR2', () => cluster.fork());
for (let i = 0; i < Number(count); i++) cluster.fork();
