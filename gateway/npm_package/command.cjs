// The package's command. It has `run`, `reload` and a help, and leaves all else to the program, such as `gossamer members`.
'use strict';
const { spawn } = require('node:child_process');
const { constants } = require('node:os');
const { isatty } = require('node:tty');
const { commandEnvironment, findProgram } = require('./lib/child/program.cjs');
const { lossCode } = require('./lib/process/exit_code.cjs');
const { parseReload, parseRun, usages } = require('./lib/run/arguments.cjs');
const { reload } = require('./lib/run/control.cjs');
const { isScript, overview, wantsOverview } = require('./lib/run/help.cjs');
const { Primary } = require('./lib/run/primary.cjs');

/** The program has this exit code for a wrong command line. */
const usageCode = 2;

/**
 * @param {string} text
 * @returns {never}
 */
function fail(text, code = 1) {
  process.stderr.write(`${text}\n`);
  process.exit(code);
}

function programPath() {
  if (process.platform !== 'linux') fail('socket.io-gossamer: the gossamer program runs only on Linux');
  try {
    return findProgram().path;
  } catch (failure) {
    return fail(/** @type {Error} */ (failure).message);
  }
}

/** @param {string[]} args */
function runProgram(args) {
  const program = spawn(programPath(), args, { stdio: 'inherit', env: commandEnvironment() });
  program.on('error', (failure) => fail(`socket.io-gossamer: cannot run the program: ${failure.message}`));
  process.on('SIGTERM', () => program.kill());
  program.on('exit', (code, signal) => process.exit(signal ? 128 + constants.signals[signal] : code ?? 1));
}

/** @param {import('./lib/run/control.cjs').Answer} answer */
function report({ text, hasCutWork }) {
  process.stdout.write(`${text}\n`);
  if (hasCutWork) process.exitCode = lossCode;
}

/** @type {(name: 'run' | 'reload', args: string[]) => Promise<void>} */
async function runCommand(name, args) {
  if (args[0] === '--help' || args[0] === '-h') process.stdout.write(`${usages[name]}\n`);
  else if (name === 'run') new Primary(parseRun(args)).start();
  else report(await reload(parseReload(args)));
}

const commandLine = process.argv.slice(2);
const [command = '', ...rest] = commandLine;
if (command === 'run' || command === 'reload') {
  runCommand(command, rest).catch(({ message }) => fail(`gossamer ${command}: ${message}`));
} else if (wantsOverview(commandLine, commandEnvironment(), isatty(0) && isatty(1))) {
  process.stdout.write(`${overview}\n`);
} else if (isScript(command)) {
  fail(`gossamer: ${command} is not a command. Did you mean \`gossamer run ${command}\`?`, usageCode);
} else {
  runProgram(command === '--help-all' ? ['--help', ...rest] : commandLine);
}
