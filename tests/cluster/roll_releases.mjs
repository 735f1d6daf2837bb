// The programs of the releases that a roll starts from.
import { spawnSync } from 'node:child_process';
import { fileURLToPath } from 'node:url';
import { releasedPrograms } from '../lib/launcher.mjs';

/** The commit of each release, and the variables that name its programs if they are already built. */
const releases = {
  '0.2': { commit: '994e7de', conformance: 'OLD_SERVER_BIN' },
  '0.3': { commit: 'be50522', conformance: 'OLD_SERVER_BIN_0_3', gossamer: 'OLD_PROGRAM_0_3' },
  '0.4': {
    commit: '355c749', conformance: 'OLD_SERVER_BIN_0_4', gossamer: 'OLD_PROGRAM_0_4', documents: 'OLD_DOCUMENTS_BIN_0_4',
  },
  '0.5': {
    commit: '2d59a98', conformance: 'OLD_SERVER_BIN_0_5', gossamer: 'OLD_PROGRAM_0_5', documents: 'OLD_DOCUMENTS_BIN_0_5',
  },
  '0.6': {
    commit: '527b02d', conformance: 'OLD_SERVER_BIN_0_6', gossamer: 'OLD_PROGRAM_0_6', documents: 'OLD_DOCUMENTS_BIN_0_6',
  },
  '0.7': {
    commit: '9f0c881', conformance: 'OLD_SERVER_BIN_0_7', gossamer: 'OLD_PROGRAM_0_7', documents: 'OLD_DOCUMENTS_BIN_0_7',
  },
};

export const commitOf = (release) => releases[release].commit;

/** The path of the release's `conformance`, `gossamer` or `documents`. A failed build ends this process with its exit code. */
export function programOf(release, name) {
  const program = findOrBuild(release, name);
  releasedPrograms.add(program);
  return program;
}

function findOrBuild(release, name) {
  const { commit, [name]: variable } = releases[release];
  if (process.env[variable]) return process.env[variable];
  const script = fileURLToPath(new URL('build-release.sh', import.meta.url));
  const { status, stdout } = spawnSync(script, [commit, name], { stdio: ['ignore', 'pipe', 'inherit'], encoding: 'utf8' });
  if (status !== 0) process.exit(status ?? 1);
  return stdout.trim();
}
