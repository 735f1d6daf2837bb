// The help of the package's command, and the command lines that it leaves to the program.
import assert from 'node:assert/strict';
import fs from 'node:fs';
import { it } from 'node:test';
import { timeout_factor } from '../../lib/launcher.mjs';
import { Site, exitCodeOf } from './lib.mjs';

const launcher = ['python3', '-c', 'import os, pty, sys; sys.exit(os.waitstatus_to_exitcode(pty.spawn(sys.argv[1:])))'];

async function outputOf(site, args, options, code = 0) {
  const command = site.command(args, options);
  assert.equal(await exitCodeOf(command), code, command.output);
  return command.output.replaceAll('\r', '');
}

/** A site whose program only prints its arguments, so that no chat listens. It has no setting apart from `env`. */
function siteWithEcho(t, env) {
  const site = new Site(t, { members: '' }, { [timeout_factor]: undefined, ...env });
  const addon = 'gossamer-descriptors.node';
  fs.symlinkSync(site.env.GOSSAMER_PROGRAM.replace(/[^/]*$/, addon), `${site.folder}/${addon}`);
  site.env.GOSSAMER_PROGRAM = `${site.folder}/program`;
  fs.writeFileSync(site.env.GOSSAMER_PROGRAM, '#!/bin/sh\necho "program [$*]"\n', { mode: 0o755 });
  return site;
}

it('the help begins with run and reload, fits a screen, and needs no program', async (t) => {
  const site = new Site(t, {}, { GOSSAMER_PROGRAM: 'absent' });
  for (const flag of ['--help', '-h', 'help']) {
    const lines = (await outputOf(site, [flag])).trimEnd().split('\n');
    assert.match(lines.join('\n'), /^Usage: .*\n\n {2}run .*\n {2}reload /);
    assert.ok(lines.length < 24 && lines.every((line) => line.length < 80));
  }
});

it('the help leads to the help of the program, which has each of its other commands', async (t) => {
  const site = new Site(t);
  const [overview, all] = [await outputOf(site, ['--help']), await outputOf(site, ['--help-all'])];
  assert.match(overview, /gossamer --help-all/);
  assert.match(all, /--cluster-listen/);
  const [, , ...commands] = overview.match(/(?<=^ {2})(?!gossamer)\S+/gm);
  assert.ok(commands.length > 0);
  for (const command of commands) assert.ok(all.includes(`\n  gossamer ${command} `), command);
});

it('only a call in a terminal, without arguments or settings, prints the help in place of the chat', async (t) => {
  const site = siteWithEcho(t);
  assert.match(await outputOf(site, [], { launcher }), /^Usage: gossamer COMMAND/);
  assert.match(await outputOf(site, []), /^program \[\]/);
  assert.match(await outputOf(site, ['--port', '0'], { launcher }), /^program \[--port 0\]/);
  assert.match(await outputOf(siteWithEcho(t, { GOSSAMER_PORT: '0' }), [], { launcher }), /^program \[\]/);
});

it('the name of a script suggests run, and all other words go to the program', async (t) => {
  const site = siteWithEcho(t);
  for (const script of ['app.cjs', 'absent.ts', './members']) {
    assert.ok((await outputOf(site, [script], {}, 2)).includes(`\`gossamer run ${script}\``), script);
  }
  for (const line of ['members', 'members --help', '--web-dir=a.js', 'compat-check app.cjs', './g.toml', '--app backend -h']) {
    assert.equal((await outputOf(site, line.split(' '))).trim(), `program [${line}]`);
  }
});

it('compat-check gives a project that has the package no table for a port, and the exit code of its advice', async (t) => {
  const dependencies = { 'socket.io': '^4.8.0', 'socket.io-gossamer': 'file:a.tgz', '@socket.io/mongo-adapter': '^0.4.0' };
  const files = { 'package.json': JSON.stringify({ dependencies }), 'options.json': '{"transports": ["webtransport"]}' };
  const site = new Site(t, files);
  const output = await outputOf(site, ['compat-check', 'package.json']);
  assert.match(output, /^This project can run unchanged[^]*mongo-adapter: your adapter is kept/);
  assert.doesNotMatch(output, /^(same|differs|missing|unknown) |table/m);
  assert.match(await outputOf(site, ['compat-check', ...Object.keys(files)], {}, 1), /needs a change/);
});
