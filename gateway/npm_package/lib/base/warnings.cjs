// Gives warnings to the listeners of the handles, or else prints them. Each warning and error has a code, which applications
// rely on. docs/reference/warnings.md lists the codes.
//
// A warning is delivered in the next tick. So a listener that follows `attach` gets the warnings of that call, and no listener
// runs in the middle of this package's work.
'use strict';
const { setTimeout } = require('node:timers');

/** @typedef {import('../../index.d.cts').Warning} Warning */

/** Keeps the warnings that clients can cause from flooding the log. */
const windowMs = 10_000;
const causesMax = 32;

/** @type {Set<WeakRef<import('node:events').EventEmitter>>} */
const handles = new Set();
const endedHandles = new FinalizationRegistry((reference) => handles.delete(reference));
/** @type {Warning[]} the warnings of this tick */
const pendingWarnings = [];
/** @type {Set<string>} */
const givenTexts = new Set();
let isExiting = false;

/**
 * @template {Error} Failure
 * @param {string} code
 * @param {Failure} error
 */
const withCode = (code, error) => Object.assign(error, { code });

/**
 * Throws an error about a setting without a stack trace, which would only show the inside of this package.
 * @type {(code: string, error: Error) => never}
 */
function refuseSetting(code, error) {
  error.stack = String(error);
  throw withCode(code, error); // With these words, Node.js does not print this line: node-do-not-add-exception-line
}

/** @param {import('node:events').EventEmitter} handle gets the warnings of the whole process */
function emitWarningsOn(handle) {
  const reference = new WeakRef(handle);
  handles.add(reference);
  endedHandles.register(handle, reference);
}

/** Call this before the process ends without its `exit` event. */
function flushWarnings() {
  for (let warning; (warning = pendingWarnings.shift());) {
    let hasListener = false;
    for (const handle of handles) hasListener = handle.deref()?.emit('warning', warning) || hasListener;
    if (!hasListener) process.stderr.write(`socket.io-gossamer: ${warning.message}\n`);
  }
}

/** @type {(code: string, text: string) => void} */
function warn(code, text) {
  pendingWarnings.push(Object.assign(new Error(text), { name: 'GossamerWarning', code }));
  if (isExiting) flushWarnings();
  else process.nextTick(flushWarnings);
}

/** @type {(code: string, text: string) => void} The text must not vary with what clients send. */
function warnOnce(code, text) {
  if (givenTexts.has(text)) return;
  givenTexts.add(text);
  warn(code, text);
}

/**
 * Makes a function that warns of each cause once within `windowMs`, and of at most `causesMax`. One warning then counts the rest.
 * @param {string} code
 * @param {string} subject says what the warnings are about
 * @returns {(text: string, cause?: string) => void}
 */
function limitWarnings(code, subject) {
  /** @type {Set<string>} */
  const causes = new Set();
  let skippedCount = 0;
  const endWindow = () => {
    if (skippedCount > 0) warn(code, `${skippedCount} further warnings about ${subject} were left out`);
    skippedCount = 0;
    causes.clear();
  };
  return (text, cause = text) => {
    if (causes.size === 0) setTimeout(endWindow, windowMs).unref();
    if (causes.has(cause) || causes.size === causesMax) {
      skippedCount++;
    } else {
      causes.add(cause);
      warn(code, text);
    }
  };
}

process.once('exit', () => {
  isExiting = true;
  flushWarnings();
});

/** @type {(count: number, noun: string) => string} */
const counted = (count, noun) => `${count} ${noun}${count === 1 ? '' : 's'}`;

module.exports = { counted, emitWarningsOn, flushWarnings, limitWarnings, refuseSetting, warn, warnOnce, withCode };
