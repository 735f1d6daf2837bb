// The entry of the preload: `node -r socket.io-gossamer/register app.js` runs each Socket.IO server of the process on gossamer.
'use strict';
const { exitIf, nodeProblem } = require('./lib/base/node_version.cjs');

exitIf(nodeProblem());
require('./preload.cjs');
