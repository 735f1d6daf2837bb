// Puts back the files of the Unix sockets at which the primary listens for its workers. Most applications remove a stale file
// before they listen, or at their exit, but all workers share the one that the primary has made.
//
// A socket can be reached by any link to its file. So each file has a hidden second link, which also keeps its mode and owner.
//
// Limits: a client that connects between the removal and the repair finds no file.
'use strict';
const fs = require('node:fs');
const { Server } = require('node:net');
const path = require('node:path');
const { wrap } = require('../base/internals.cjs');

/** @type {Set<() => void>} one for each open socket */
const repairs = new Set();

/** @type {(file: string, handle: object, log: (text: string) => void) => void} */
function keepFile(file, handle, log) {
  const spareFile = path.join(path.dirname(file), `.${path.basename(file)}.gossamer`);
  const attempt = (/** @type {() => void} */ action) => {
    try {
      action();
    } catch (/** @type {any} */ failure) {
      if (failure.code !== 'EEXIST') log(`cannot protect the socket ${file} against its removal: ${failure.message}`);
    }
  };
  const repair = () => attempt(() => fs.linkSync(spareFile, file));
  attempt(() => {
    fs.rmSync(spareFile, { force: true });
    fs.linkSync(file, spareFile);
    const watcher = fs.watch(path.dirname(file), (_, name) => name === path.basename(file) && repair());
    repairs.add(repair);
    wrap(handle, 'close', (_, close, args) => {
      repairs.delete(repair);
      watcher.close();
      attempt(() => fs.rmSync(spareFile, { force: true }));
      return close.apply(handle, args);
    });
  });
}

/** @param {(text: string) => void} log Call it before `Ports` is made, which replaces the ports' handles. */
function keepSocketFiles(log) {
  wrap(Server.prototype, 'listen', (server, listen, args) => {
    const file = args[0]?.path;
    const hasFile = file && !file.startsWith('\0') && process.platform !== 'win32';
    if (hasFile) server.prependOnceListener('listening', () => keepFile(path.resolve(file), server._handle, log));
    return listen.apply(server, args);
  });
}

const restoreSocketFiles = () => repairs.forEach((repair) => repair());

module.exports = { keepSocketFiles, restoreSocketFiles };
