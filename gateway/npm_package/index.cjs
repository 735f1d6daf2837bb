// The entry of `require` and `import`. index.d.cts describes the interface.
'use strict';
const problem = require('./lib/base/node_version.cjs').nodeProblem();

if (problem) {
  const failure = Object.assign(new Error(problem), { code: 'unsupported_release', stack: `Error: ${problem}` });
  throw failure; // With these words, Node.js does not print this line: node-do-not-add-exception-line
}
const { attach } = require('./attach.cjs');

module.exports = { attach };
