// Refuses a Node.js that is too old for this package.
//
// Each entry calls this before it loads any other file. So this file and the entries keep to the syntax of Node.js 12.
'use strict';

const majorMin = 26;

/** @returns {string} the name of the runtime, or an empty string for Node */
function foreignRuntime() {
  if (process.versions.bun) return 'Bun';
  return 'Deno' in globalThis ? 'Deno' : '';
}

/** @returns {string} one line, or an empty string if Node fits. Another runtime only imitates a version, and gets a warning. */
function nodeProblem() {
  if (foreignRuntime() || parseInt(process.versions.node, 10) >= majorMin) return '';
  return `socket.io-gossamer needs Node.js ${majorMin} or later, but ${process.execPath} is ${process.versions.node}`;
}

/** @param {string} problem ends the process, unless it is empty */
function exitIf(problem) {
  if (!problem) return;
  process.stderr.write(`${problem}\n`);
  process.exit(1);
}

module.exports = { exitIf, foreignRuntime, nodeProblem };
