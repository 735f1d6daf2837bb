// The driver of all benchmarks: their command line, their exit codes, and the order of their runs.
import fs from 'node:fs';
import os from 'node:os';
import { parseArgs } from 'node:util';

/** @typedef {import('./options.mjs').Option} Option */

/** @param {string} reason */
export function cannotRun(reason) {
  console.error(reason);
  process.exit(2);
}

/** Returns the result of a step without which the benchmark cannot run. @type {<T>(step: () => T, prefix?: string) => T} */
export function required(step, prefix = '') {
  try {
    return step();
  } catch (error) {
    return cannotRun(prefix + error.message);
  }
}

/** @param {string[]} files @param {string} [advice] It says how to name another program. */
export function requirePrograms(files, advice = 'see --help') {
  if (files.length === 0 || !files.every(Boolean)) cannotRun(`name a program: ${advice}`);
  for (const file of files) required(() => fs.accessSync(file, fs.constants.X_OK), `build the preset release, or ${advice}: `);
}

/** Reads an environment variable. @param {string} name @param {Option} option */
export const readVariable = (name, { initial, read }) => required(() => read(process.env[name] ?? initial), `${name} `);

/** @param {string} title @param {string[][]} entries Each has a name and its explanation. */
export const helpList = (title, entries) =>
  [`${title}:`, ...entries.map(([name, text = '']) => `  ${name.padEnd(24)}${text}`.trimEnd())].join('\n');

/**
 * Reads the command line, and answers `--help`. Returns the `operands`, and each option under its name with `_` for `-`.
 * @param {Record<string, Option>} options
 * @param {{operands?: string, help?: (settings: object) => string, programVariable?: string}} [command]
 */
export function startBenchmark(options, { operands = '', help, programVariable } = {}) {
  const entries = Object.entries(options);
  const types = Object.fromEntries(entries.map(([name, { initial }]) => [name, { type: typeof initial, default: initial }]));
  const { values, positionals } = required(() => parseArgs({
    allowPositionals: operands !== '', options: { ...types, help: { type: 'boolean', short: 'h' } },
  }));
  const settings = { operands: positionals };
  for (const [name, { read }] of entries) settings[name.replaceAll('-', '_')] = required(() => read(values[name]), `--${name} `);
  if (values.help) {
    const lines = entries.map(([name, { form, meaning = '', initial }]) => (
      [`--${name} ${form}`, `${meaning}${initial ? ` (${initial})` : ''}`.trim()]));
    console.log([
      `Arguments: [OPTIONS] ${operands}`, helpList('Options', [...lines, ['--help']]), help?.(settings),
      'Exit codes: 0 complete, 1 a run failed or a compared server is missing, 2 could not run.',
    ].filter(Boolean).join('\n\n'));
    process.exit();
  }
  if (programVariable) requirePrograms([process.env[programVariable]], `set ${programVariable}`);
  // Leaving by `exit` ends the servers and the generator.
  for (const name of ['SIGINT', 'SIGTERM', 'SIGHUP']) process.on(name, () => process.exit(128 + os.constants.signals[name]));
  return settings;
}

/**
 * Returns the items with these keys. Without keys, it returns all.
 * @type {<T extends {key: string}>(items: T[], keys: string[], noun: string) => T[]}
 */
export function choose(items, keys, noun) {
  const unknown = keys.find((key) => !items.some((item) => item.key === key));
  if (unknown !== undefined) cannotRun(`there is no ${noun} "${unknown}": see --help`);
  return items.filter((item) => keys.length === 0 || keys.includes(item.key));
}

/**
 * Measures each side once in each repetition, so that a slow minute of the machine affects all sides alike. Returns the results
 * of each side. With `rotates`, each repetition begins with the next side. `progress` is a text such as "run 1 of 3".
 * @type {<S, R>(sides: S[], order: {repetitions: number, rotates?: boolean}, measure: (side: S, progress: string) => Promise<R>)
 *   => Promise<R[][]>}
 */
export async function interleave(sides, { repetitions, rotates }, measure) {
  const results = sides.map(() => []);
  for (let repetition = 0; repetition < repetitions; repetition++) {
    for (const step of sides.keys()) {
      const i = rotates ? (repetition + step) % sides.length : step;
      results[i].push(await measure(sides[i], `run ${repetition + 1} of ${repetitions}`));
    }
  }
  return results;
}

/** Returns the `runs`, and `record(run)`, which adds one and writes it to the file of `--raw`. @param {string} file */
export function runLog(file) {
  if (file) required(() => fs.writeFileSync(file, ''));
  const runs = [];
  function record(run) {
    runs.push(run);
    if (file) fs.appendFileSync(file, `${JSON.stringify(run)}\n`);
  }
  return { runs, record };
}
