// Remembers that this process has lost something, so that its exit code says so.
'use strict';
const { isUnderRun } = require('./groups.cjs');

/** A stop has cut work, or a job's events have not arrived. The program has this code too, for a stop that loses data. */
const lossCode = 3;
/** `gossamer run` takes these codes of a worker for an orderly stop. A shell gives the last two to SIGINT and SIGTERM. */
const cleanCodes = [0, 130, 143];

let lossCount = 0;

/** @returns {() => void} takes the loss back; call it at most once */
function noteLoss() {
  lossCount++;
  return () => { lossCount--; };
}

const hasLoss = () => lossCount > 0;

/** Call it last at the exit. A code with which the application reports a failure stays. */
function setExitCode() {
  const code = Number(process.exitCode ?? 0);
  if (hasLoss() && (isUnderRun() ? cleanCodes.includes(code) : code === 0)) process.exitCode = lossCode;
}

module.exports = { cleanCodes, hasLoss, lossCode, noteLoss, setExitCode };
