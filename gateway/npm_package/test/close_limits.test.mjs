// How long each kind of forwarded request delays the close of its front, in virtual time.
import assert from 'node:assert/strict';
import { EventEmitter, once } from 'node:events';
import { createRequire } from 'node:module';
import { it, mock } from 'node:test';
import timers from 'node:timers';

const require = createRequire(import.meta.url);
const { mock: intervals } = mock.method(timers, 'setInterval', () => ({ unref() {} }));
const { CloseLimits } = require('../lib/affinity/requests/close_limits.cjs');
intervals.restore();
const handle = new EventEmitter();
require('../lib/base/warnings.cjs').emitWarningsOn(handle);

function secondsUntilCut(request, output) {
  const limits = new CloseLimits(() => true);
  let isCut = false;
  limits.add(new EventEmitter(), request, { ...output, destroy() { isCut = true; } });
  limits.start();
  for (let seconds = 1; seconds < 100; seconds++) {
    intervals.calls.at(-1).arguments[0]();
    if (isCut) return seconds;
  }
  return Infinity;
}

for (const [name, request, output, seconds] of [
  ['an event stream', {}, { headersSent: true, hasHeader: () => false }, 5],
  ['an unanswered request', { complete: true }, {}, 30],
]) {
  it(`cuts ${name} after ${seconds} s, with a warning`, async () => {
    assert.equal(secondsUntilCut(request, output), seconds);
    const [{ code }] = await once(handle, 'warning');
    assert.equal(code, 'output_cut');
  });
}

it('waits for an upload, and for a download of known length', () => {
  assert.equal(secondsUntilCut({ complete: false }, {}), Infinity);
  assert.equal(secondsUntilCut({}, { headersSent: true, hasHeader: () => true }), Infinity);
});
