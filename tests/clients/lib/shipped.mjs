// Runs the files of deploy/nginx and deploy/haproxy, with the addresses, ports, paths and account of a test.
import assert from 'node:assert/strict';
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import net from 'node:net';
import { tmpdir } from 'node:os';
import path from 'node:path';
import { text } from 'node:stream/consumers';
import { accepts } from './nginx.mjs';
import { startNodes } from './nodes.mjs';
import { freePorts } from './ports.mjs';
import { patience_ms, until, within } from './server.mjs';

export const files = {
  bySession: 'nginx/by-session.conf',
  roundRobin: 'nginx/round-robin.conf',
  ipHash: 'nginx/ip-hash.conf',
  haproxyBySession: 'haproxy/haproxy-by-session.cfg',
  haproxy: 'haproxy/haproxy.cfg',
  haproxyTcp: 'haproxy/haproxy-tcp.cfg',
};

/** Three nodes as startNodes returns them. `ofFirst` is further environment for the first. */
export const startBalanced = (env = {}, ofFirst = {}) => startNodes(3, 'matrix', (i) => ({ ...env, ...i === 0 && ofFirst }));

export const readShipped = (file) => readFileSync(new URL(`../../../deploy/${file}`, import.meta.url), 'utf8');

/** Applies each [from, to]. `from` must occur exactly once. */
function substitute(file, changes) {
  return changes.reduce((before, [from, to]) => {
    const parts = before.split(from);
    assert.equal(parts.length - 1, 1, `how often deploy/${file} has "${from}"`);
    return parts.join(to);
  }, readShipped(file));
}

const temporary_paths = ['client_body', 'proxy', 'fastcgi', 'uwsgi', 'scgi'];

const nginx = {
  args: (configuration, folder) => ['-p', folder, '-c', configuration, '-e', 'stderr', '-g', 'daemon off;'],
  changes: ({ folder, port, nodes, pem }) => [
    ['user www-data;', 'user root;'], // ignored unless root starts it
    ['/run/nginx.pid', `${folder}/pid`],
    ['/var/log/nginx/error.log', 'stderr'],
    ['\nhttp {', `\nhttp { ${temporary_paths.map((name) => `${name}_temp_path ${folder}/${name};`).join(' ')}`],
    ...nodes.map((node, i) => [`10.0.0.${i + 1}:3000`, `127.0.0.1:${node.port}`]),
    ['listen 80;', `listen 127.0.0.1:${port};`],
    ...pem ? [
      ['# listen 443', `listen 127.0.0.1:${port + 1}`],
      ['# ssl_certificate /etc/ssl/gossamer/chain.pem', `ssl_certificate ${pem}`],
      ['# ssl_certificate_key /etc/ssl/gossamer/key.pem', `ssl_certificate_key ${pem}`],
    ] : [],
  ],
};

const haproxy = {
  args: (configuration) => ['-db', '-dW', '-f', configuration], // in the foreground; a warning is an error
  changes: ({ file, folder, port, nodes, pem }) => [
    ['  user haproxy\n  group haproxy\n', ''],
    ['/dev/log', 'stderr'],
    ['/run/haproxy/admin.sock', `${folder}/admin.sock`],
    ...nodes.map((node, i) => [`10.0.0.${i + 1}:3000 port 9464`, `127.0.0.1:${node.port} port ${node.opsPort}`]),
    [file === files.haproxyTcp ? 'bind :443' : 'bind :80', `bind 127.0.0.1:${port}`],
    ...pem ? [['# bind :443 ssl crt /etc/ssl/gossamer/chain-and-key.pem', `bind 127.0.0.1:${port + 1} ssl crt ${pem}`]] : [],
  ],
};

const programs = [];
const folders = [];
process.once('exit', () => {
  for (const program of programs) program.kill('SIGTERM'); // after SIGKILL the workers of nginx would stay
  for (const folder of folders) rmSync(folder, { recursive: true, force: true, maxRetries: 3 });
});

/** HAProxy's answer to a command at its admin socket. */
function answerTo(command, folder) {
  const socket = net.connect(path.join(folder, 'admin.sock'));
  socket.write(`${command}\n`);
  return within(patience_ms, text(socket), command);
}

/** The rows of HAProxy's `show stat` for the nodes, each by column name. */
async function serversOf(folder) {
  const [names, ...rows] = (await answerTo('show stat -1 4 -1', folder)).trim().split('\n').map((row) => row.split(','));
  return rows.map((row) => Object.fromEntries(names.map((name, i) => [name, row[i]])));
}

/**
 * Starts the balancer of `file` in front of three `nodes`, each { port, opsPort }. With `pem`, a certificate and its key, the
 * file's lines for TLS are in effect and serve `https`. `changes` are further substitutions, for variants that the docs name.
 */
export async function startShipped(file, nodes, { pem, changes = [] } = {}) {
  assert.equal(nodes.length, 3, 'the files name three nodes');
  const name = path.dirname(file);
  const kind = { nginx, haproxy }[name];
  const port = await freePorts(2);
  const folder = mkdtempSync(path.join(tmpdir(), `gossamer-${name}-`));
  folders.push(folder);
  const configuration = path.join(folder, path.basename(file));
  writeFileSync(configuration, substitute(file, [...kind.changes({ file, folder, port, nodes, pem }), ...changes]));
  const program = spawn(name, kind.args(configuration, folder), {
    env: { ...process.env, PATH: `${process.env.PATH}:/usr/sbin` }, stdio: ['ignore', 'ignore', 'pipe'],
  });
  programs.push(program);
  let log = '';
  program.stderr.on('data', (chunk) => { log = (log + chunk).slice(-20_000); });
  await once(program, 'spawn').catch((error) => assert.fail(`${error.message}: run deploy/install-deps.sh --tests`));
  const ended = once(program, 'exit');
  program.unref();
  program.stderr.unref();

  const servers = () => serversOf(folder);
  // HAProxy takes a node for up before its first check, and a single failure of that one takes it out.
  const checked = async () => (await servers()).every(({ status, check_status }) => status === 'UP' && check_status === 'L7OK');
  await until(async () => {
    assert.equal(program.exitCode, null, `${name} refuses deploy/${file}: ${log}`);
    if (kind === nginx) return accepts({ port, host: '127.0.0.1' });
    return await accepts({ path: path.join(folder, 'admin.sock') }) && checked();
  }, () => `the start of ${name}: ${log}`);

  return {
    port,
    http: `http://127.0.0.1:${port}`,
    https: `https://127.0.0.1:${port + 1}`,
    log: () => log,
    /** These two are only for HAProxy. */
    servers,
    command: (line) => answerTo(line, folder),
    async close() {
      program.kill('SIGTERM');
      await within(patience_ms, ended, `the end of ${name}`);
    },
  };
}
