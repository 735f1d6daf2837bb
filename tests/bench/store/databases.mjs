// A new, empty database of each kind, and what it can do without gossamer.
import assert from 'node:assert/strict';
import { execFile } from 'node:child_process';
import fs from 'node:fs';
import path from 'node:path';
import { fileURLToPath } from 'node:url';
import { promisify } from 'node:util';
import { patience_ms, temporaryFolder } from '../../lib/launcher.mjs';
import { startPostgres } from '../../store/lib/postgres.mjs';
import { tool, toolEnvironment } from '../../store/lib/tools.mjs';
import { entryOf } from '../history/lib.mjs';
import { median } from '../lib/figures.mjs';

const { event, args } = entryOf('chat:1', 1);
const body = JSON.stringify([event, ...args]);

export const sibling = (name) => fileURLToPath(new URL(name, import.meta.url));

/** The output of a program that runs for about so many seconds. */
export async function outputOf([file, ...words], seconds = 0) {
  const options = { env: { ...process.env, ...toolEnvironment }, timeout: 1000 * seconds + patience_ms };
  return (await promisify(execFile)(file, words, options)).stdout;
}

/** Counting costs the server time, so only a row that `countsQueries` has it. */
async function postgres(stage, { countsQueries }) {
  const server = await startPostgres({ settings: countsQueries ? { shared_preload_libraries: 'pg_stat_statements' } : {} });
  stage.after(server.stop);
  if (countsQueries) await server.sql('CREATE EXTENSION pg_stat_statements');
  await server.sql('SET ROLE gossamer; CREATE TABLE public.baseline (id bigserial PRIMARY KEY, room text, body text)');
  // pgbench takes a colon before a letter or a digit for a variable, also in a literal.
  const script = stage.file('insert.sql',
    `\\set room random(1, 1000)\nINSERT INTO public.baseline (room, body) VALUES (:room, '${body.replaceAll(':', ' ')}');\n`);
  const pgbench = (seconds, ...flags) =>
    outputOf([`${server.bin}/pgbench`, '--no-vacuum', `--file=${script}`, `--time=${seconds}`, ...flags, server.url], seconds);
  const rateWith = (protocol) => async (seconds, clients) => {
    // The connects use up a part of pgbench's time, although its rate leaves them out.
    const output = await pgbench(seconds + 2, `--client=${clients}`, `--protocol=${protocol}`);
    return Number(/^tps = ([\d.]+)/m.exec(output)?.[1] ?? assert.fail(`pgbench has no rate; raise --seconds\n${output}`));
  };
  return {
    url: server.url,
    commitRates: { pgbench: rateWith('simple'), 'pgbench -M prepared': rateWith('prepared') },
    async commitTime(seconds) {
      const folder = temporaryFolder();
      await pgbench(seconds, '--log', `--log-prefix=${folder}/times`);
      const lines = fs.readFileSync(path.join(folder, fs.readdirSync(folder)[0]), 'utf8').trim().split('\n');
      return median(lines.map((line) => Number(line.split(' ')[2])));
    },
    entryCount: async () => Number(await server.sql('SELECT count(*) FROM gossamer.entries')),
    queryCount: async () =>
      Number(await server.sql("SELECT sum(calls) FROM pg_stat_statements WHERE userid = 'gossamer'::regrole")),
  };
}

function sqlite({ folder }) {
  const file = path.join(folder, 'store.sqlite');
  const commits = async (seconds) =>
    JSON.parse(await outputOf(['python3', sibling('sqlite_commits.py'), `${folder}/baseline.sqlite`, seconds, body], seconds));
  return {
    url: `sqlite:${file}`,
    commitRates: { 'one writer': async (seconds) => (await commits(seconds)).rate },
    commitTime: async (seconds) => (await commits(seconds)).median_us,
    entryCount: async () =>
      Number(await outputOf([tool('sqlite3'), '-cmd', '.timeout 10000', file, 'SELECT count(*) FROM gossamer_entries'])),
  };
}

export const databases = { postgres, sqlite };
