// Each option of the program either applies to a Node application, or causes a warning that says what to do instead.
// A wrong setting causes an error that names it as the user has typed it.
import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { it } from 'node:test';
import { adviceByOption } from '../../gateway/npm_package/lib/child/ignored_options.cjs';
import { flagsOf } from '../../gateway/npm_package/lib/child/settings.cjs';
import { program } from '../lib/launcher.mjs';
import { makeProject, preload, runNode } from './project.mjs';

const refusedOptions = ['proxy_protocol'];
const effectiveOptions = `buffer_bytes_max cluster_advertise cluster_all_sides_serve
  cluster_control_dir cluster_filter_by_room
  cluster_forward_bytes_max cluster_forward_requests_max cluster_handover_time cluster_hold_time cluster_join cluster_join_time
  cluster_key_files cluster_label cluster_lane_dead cluster_link_queue_bytes_max cluster_listen cluster_machine
  cluster_members_min cluster_name cluster_on_gap cluster_profile cluster_scope cluster_secret cluster_secret_file
  cluster_spare_listen cluster_state_dir cluster_write_interval cluster_zone
  connection_state_recovery_bytes_max
  connection_state_recovery_session_events_max connection_state_recovery_sessions_max connections_max connections_per_address_max
  events_per_second_max handshakes_per_second_max lane_hangs_after lane_inbox_bytes_max log_format log_level ops_listen
  per_message_deflate_client_max_window_bits per_message_deflate_memory_level per_message_deflate_server_max_window_bits pin_cpus
  redis redis_ca_file redis_key redis_namespace_as_socket_id redis_old_emitters redis_parser send_cap_bytes send_hard_bytes
  send_soft_bytes slow_handler trusted_proxies`.split(/\s+/);

it('each option of the program is listed once, either here or in ignored_options.cjs', () => {
  const options = execFileSync(program, ['--print-config'], { encoding: 'utf8', env: {} }).match(/^\w+/gm);
  assert.deepEqual([...adviceByOption.keys(), ...effectiveOptions, ...refusedOptions].sort(), options.sort());
});

it('each option that the package overrides names an option of Socket.IO', () => {
  for (const flag of flagsOf({ transports: [] })) {
    assert.match(adviceByOption.get(flag.slice(2).split('=')[0].replaceAll('-', '_')), /Socket\.IO's option/, flag);
  }
});

/** Returns the warnings of a process with two servers, one of which has started its child. */
async function warningsWith(t, env, files) {
  const source = `const { Server } = require('socket.io');
    const [io] = [new Server(http.createServer().listen(0, '127.0.0.1')), new Server()];
    io.httpServer.on('listening', () => require('socket.io-gossamer').attach(io).synced().then(() => io.close()));`;
  const app = runNode(t, makeProject(files), [...preload, '-e', source], env);
  assert.equal((await app.waitFor(() => app.exit, 'the exit')).code, 0, app.log);
  return app.log.match(/(?<=^socket\.io-gossamer: ).*/gm).map((line) => line.split(' has no effect in a Node application. '));
}

it('an ignored variable warns once, without its value, which may even be invalid', async (t) => {
  const env = {
    GOSSAMER_ALLOW_EIO3: 'true', GOSSAMER_AUTH_SECRET: 'short', GOSSAMER_CORS_ORIGINS: '*', GOSSAMER_PORT: 'tcp://127.0.0.1:80',
    GOSSAMER_RECOVERY_MAX_DISCONNECTION_DURATION: '5s', GOSSAMER_CONNECTIONS_MAX: '9', GOSSAMER_STORE: '',
    GOSSAMER_BROADCASTS: 'Local',
  };
  assert.deepEqual((await warningsWith(t, env)).sort(), [
    ['GOSSAMER_ALLOW_EIO3', 'Set Socket.IO\'s option allowEIO3'],
    ['GOSSAMER_AUTH_SECRET', 'Check your clients in io.use()'],
    ['GOSSAMER_CORS_ORIGINS', 'Set Socket.IO\'s option cors.origin'],
    ['GOSSAMER_PORT', 'Give the address to your server\'s listen()'],
    ['GOSSAMER_RECOVERY_MAX_DISCONNECTION_DURATION', 'Set Socket.IO\'s option connectionStateRecovery.maxDisconnectionDuration'],
  ]);
});

it('an ignored setting in the file of GOSSAMER_CONFIG warns', async (t) => {
  const files = { 'g.toml': 'allow_eio3=true\r\n# port = 1\nconnections_max = 9\n  "ping_timeout" = "5s"\n' };
  assert.deepEqual(await warningsWith(t, { GOSSAMER_CONFIG: 'g.toml' }, files), [
    ['allow_eio3 in g.toml', 'Set Socket.IO\'s option allowEIO3'],
    ['ping_timeout in g.toml', 'Set Socket.IO\'s option pingTimeout'],
  ]);
});

/** Starts a server with these arguments after its HTTP server, and returns the process when it has ended. */
async function endWith(t, env, { options = '{}', setUp = '', files } = {}) {
  const source = `const io = new (require('socket.io').Server)(http.createServer().listen(0, '127.0.0.1'), ${options}); ${setUp}`;
  const app = runNode(t, makeProject(files), [...preload, '-e', source], env);
  await app.waitFor(() => app.exit, 'the exit');
  return app;
}

for (const [env, expected, application] of [
  [{ GOSSAMER_CLUSTER_LISTEN: 'cluster_join' }, /\): GOSSAMER_CLUSTER_LISTEN = 'cluster_join': must be an IP address/],
  [{ GOSSAMER_CLUSTER_JOIN: '127.0.0.1:1' }, /\): GOSSAMER_CLUSTER_JOIN: needs GOSSAMER_CLUSTER_LISTEN, /],
  [{ GOSSAMER_CLUSTER_SECRET: 'short' }, /\): GOSSAMER_CLUSTER_SECRET: must be at least/],
  [{ GOSSAMER_CONFIG: 'g.toml' }, /cluster_join in g.toml: needs /, { files: { 'g.toml': 'cluster_join = ["127.0.0.1:1"]' } }],
  [{}, /\): the option transports = /, { options: '{ transports: [] }' }],
  [{}, /redisKey must be/, { setUp: 'require("socket.io-gossamer").attach(io, { redisKey: 1 })' }],
  [{ GOSSAMER_BROADCASTS: 'all' }, /GOSSAMER_BROADCASTS = 'all'/],
  [{ GOSSAMER_AFFINITY: 'absent' }, /GOSSAMER_AFFINITY = 'absent'/],
  [{ GOSSAMER_PROGRAM: 'absent' }, /GOSSAMER_PROGRAM names a file that does not exist/],
]) {
  it(`a wrong setting ends the application without a stack trace: ${expected.source}`, async (t) => {
    const app = await endWith(t, env, application);
    await app.says(expected);
    assert.equal(app.exit.code, 1);
    assert.doesNotMatch(app.log, /^ +at |\.cjs:\d/m);
  });
}

it('the application can catch the error about a setting, by its code', async (t) => {
  const setUp = 'process.on("uncaughtException", ({ code }) => { console.log("caught", code); process.exit(0); })';
  await (await endWith(t, { GOSSAMER_CLUSTER_LISTEN: 'x' }, { setUp })).says('caught child_failed');
});

it('an exception in the module of the rules keeps its stack trace', async (t) => {
  const app = await endWith(t, { GOSSAMER_AFFINITY: 'rules.cjs' }, { files: { 'rules.cjs': '\nmissing();' } });
  await app.says(/at .*rules\.cjs:2:/);
});
