#!/usr/bin/env node
// Runs the gossamer program of this package, as in `npx --no -- gossamer members`.
'use strict';
const { spawn } = require('node:child_process');
const { constants } = require('node:os');
const { findProgram, programEnvironment } = require('./lib/program.cjs');

const program = spawn(findProgram().path, process.argv.slice(2), { stdio: 'inherit', env: programEnvironment() });
process.on('SIGTERM', () => program.kill());
program.on('exit', (code, signal) => process.exit(signal ? 128 + constants.signals[signal] : code ?? 1));
