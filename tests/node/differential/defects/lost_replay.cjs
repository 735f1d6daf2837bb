// A recovered client does not get the last event that it has missed.
'use strict';
const { SessionAwareAdapter, replace } = require('../lib/internals.cjs');

replace(SessionAwareAdapter, 'restoreSession', (_, restore, pid, offset) => restore(pid, offset)?.then((session) => (
  { ...session, missedPackets: session.missedPackets.slice(0, -1) })));
