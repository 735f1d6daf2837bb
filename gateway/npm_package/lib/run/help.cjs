// Decides which command lines the package's command answers by itself, because the program's help is about the demo chat.
'use strict';
const { statSync } = require('node:fs');

const overview = `Usage: gossamer COMMAND [ARGUMENTS]

  run SCRIPT      runs a Node.js application; --workers auto uses all cores
  reload          replaces its workers with the code that is now on disk

Before you begin:
  compat-check    says what to check in a project before it runs on gossamer
  doctor          checks the limits of this machine

While your application runs:
  members         lists the nodes of the cluster
  counts          counts the sockets of each namespace
  rooms           lists the largest rooms of a node
  trace           shows what happens to a user, a room, a socket or a key
  key             names the worker that holds a key of affinity
  ended           declares that missing hosts have ended
  emit            sends an event to clients
  bench           puts load on any Socket.IO server

Settings are environment variables, such as GOSSAMER_CLUSTER_LISTEN.

  gossamer COMMAND --help    explains one command
  gossamer --help-all        lists all commands and settings of the program`;

/** @param {string} word */
function isScript(word) {
  if (word.startsWith('-')) return false;
  if (/\.[cm]?[jt]sx?$/.test(word)) return true;
  // A script such as bin/www has no ending. A word without a slash may be a command, even if a file has its name.
  try {
    return word.includes('/') && !/\.\w+$/.test(word) && statSync(word).isFile();
  } catch {
    return false;
  }
}

/**
 * Without arguments, the program serves a chat that has no login. A service may rely on that, but a person wants the help.
 * @param {string[]} commandLine
 * @param {NodeJS.ProcessEnv} environment the one that the program would get
 * @param {boolean} isTerminal
 */
function wantsOverview(commandLine, environment, isTerminal) {
  if (commandLine.length > 0) return commandLine.length === 1 && ['--help', '-h', 'help'].includes(commandLine[0]);
  return isTerminal && !Object.keys(environment).some((name) => name.startsWith('GOSSAMER_'));
}

module.exports = { isScript, overview, wantsOverview };
