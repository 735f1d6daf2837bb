#!/usr/bin/env node
// The entry of the command `gossamer`.
'use strict';
const { exitIf, nodeProblem } = require('./lib/base/node_version.cjs');

exitIf(nodeProblem());
require('./command.cjs');
