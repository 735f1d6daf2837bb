// What the environment selects for a run: gossamer or the control, and the release of socket.io.
'use strict';

/** With CONTROL=1, the same tests run on plain socket.io. */
const isControl = process.env.CONTROL === '1';

const packages = { '4.6': 'server46', '4.7': 'server47', latest: 'socket.io' };
const release = process.env.SOCKET_IO_RELEASE || 'latest';
if (!Object.hasOwn(packages, release)) {
  throw new Error(`SOCKET_IO_RELEASE is '${release}', but must be one of ${Object.keys(packages).join(', ')}`);
}

/** The name under which this folder has installed the selected release. */
const socketIoPackage = packages[release];

module.exports = { isControl, release, socketIoPackage };
