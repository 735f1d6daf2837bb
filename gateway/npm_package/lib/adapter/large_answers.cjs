// A message between nodes has at most 16 MiB. So a large answer stays with its process, and is fetched in parts.
//
// Limits: the answers wait for `keptMs` after each request, and take at most `keptBytesMax`. Beyond that their requests fail.
'use strict';
const { randomUUID } = require('node:crypto');
const { clearTimeout, setTimeout } = require('node:timers');
const { withCode } = require('../base/warnings.cjs');

const partBytes = 2 << 20;
const keptBytesMax = 512 << 20;
/** Frees an answer whose receiver has ended or given up. */
const keptMs = 10_000;
const referenceStart = '{'.charCodeAt(0); // No packed value begins with this byte.

/** @type {Map<string, { rest: Buffer, size: number, timer: NodeJS.Timeout }>} */
const keptAnswers = new Map();

/**
 * @param {Buffer} answer
 * @returns {Buffer | string} the answer, or a reference to it
 */
function offer(answer) {
  if (answer.length <= partBytes) return answer;
  const key = randomUUID();
  if (keptAnswers.values().reduce((sum, { size }) => sum + size, answer.length) <= keptBytesMax) {
    keptAnswers.set(key, { rest: answer, size: answer.length, timer: setTimeout(() => keptAnswers.delete(key), keptMs).unref() });
  }
  return JSON.stringify({ key, count: Math.ceil(answer.length / partBytes) });
}

/**
 * @param {string} key
 * @returns {Buffer | string} the answer's next part, or an empty string if the answer is not in this process
 */
function nextPart(key) {
  const answer = keptAnswers.get(key);
  if (!answer) return '';
  const { rest, timer } = answer;
  answer.rest = rest.subarray(partBytes);
  timer.refresh();
  if (answer.rest.length === 0) {
    clearTimeout(timer);
    keptAnswers.delete(key);
  }
  return rest.subarray(0, partBytes);
}

/**
 * @param {Buffer} answerOrReference
 * @param {(key: string) => Promise<Buffer | undefined>} fetchPart
 * @returns {Promise<Buffer>}
 */
async function wholeAnswer(answerOrReference, fetchPart) {
  if (answerOrReference[0] !== referenceStart) return answerOrReference;
  const { key, count } = JSON.parse(answerOrReference.toString());
  const parts = [];
  while (parts.length < count) {
    const part = await fetchPart(key);
    if (!part) {
      throw withCode('limit_reached',
        new Error('limit reached: a server keeps large answers only up to 512 MiB, for 10 s, and until it ends'));
    }
    parts.push(part);
  }
  return Buffer.concat(parts);
}

module.exports = { nextPart, offer, wholeAnswer };
