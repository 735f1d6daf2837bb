// Runs pm2 with a home folder of its own, and without any traffic to other hosts.
import assert from 'node:assert/strict';
import fs from 'node:fs';
import { within } from '../../clients/lib/poll.mjs';
import { patience_ms } from '../../lib/wait.mjs';
import { fromRoot } from '../project.mjs';
import { preload } from './stage.mjs';

// The first two variables turn off pm2's update checks, and the third one its monitoring agent.
const offline = { PM2_DISCRETE_MODE: 'true', PM2_DISABLE_VERSION_CHECK: 'true', PM2_NO_INTERACTION: 'true' };

/** Starts pm2's daemon as a child of the test, so that it cannot outlive the test. */
export async function startPm2(stage) {
  const home = `${stage.folder}/pm2`;
  const options = { name: 'pm2', cwd: stage.folder, env: { ...offline, PM2_HOME: home } };
  fs.mkdirSync(home);
  fs.writeFileSync(`${home}/module_conf.json`, '{}');
  const daemon = stage.spawn([process.execPath, fromRoot('tests/node/node_modules/pm2/lib/Daemon.js')], options, 'SIGTERM');
  await daemon.waitFor(() => fs.existsSync(`${home}/rpc.sock`) && fs.existsSync(`${home}/pub.sock`), 'the sockets');

  async function command(...args) {
    const cli = stage.spawn([process.execPath, fromRoot('tests/node/node_modules/pm2/bin/pm2'), ...args], options);
    assert.equal((await within(patience_ms, cli.ended, `pm2 ${args[0]}`)).code, 0, cli.output);
  }

  /** Starts `settings.workers` instances of a script in cluster mode. `entry` has further keys of pm2's configuration. */
  async function start(name, script, settings, entry = {}) {
    const app = Object.assign(await stage.prepare(settings), { process: daemon });
    const [file, log] = [`${home}/${name}.json`, `${home}/${name}.log`];
    const common = { name, script, env: app.env, node_args: preload, exec_mode: 'cluster', instances: settings.workers };
    fs.writeFileSync(file, JSON.stringify({ apps: [{ ...common, error_file: log, merge_logs: true, vizion: false, ...entry }] }));
    // The launcher looks for crashes in the output of its processes.
    stage.spawn(['tail', '-n', '+1', '-F', log], { name });
    await command('start', file);
    await app.listening();
    return app;
  }

  return { command, daemon, start };
}
