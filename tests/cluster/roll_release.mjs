// The programs of the last release, from which a roll starts.
import { spawnSync } from 'node:child_process';
import { fileURLToPath } from 'node:url';
import { commit } from '../compat/release.mjs';

/** These variables name a program that is already built. */
const variables = { conformance: 'OLD_SERVER_BIN', gossamer: 'OLD_PROGRAM', documents: 'OLD_DOCUMENTS_BIN' };

/**
 * Returns the path of the program, which the first call builds. A failed build ends this process with its exit code.
 * @param {keyof typeof variables} name
 */
export function releasedProgram(name) {
  if (process.env[variables[name]]) return process.env[variables[name]];
  const script = fileURLToPath(new URL('build-release.sh', import.meta.url));
  const { status, stdout } = spawnSync(script, [commit, name], { stdio: ['ignore', 'pipe', 'inherit'], encoding: 'utf8' });
  if (status !== 0) process.exit(status ?? 1);
  return stdout.trim();
}
