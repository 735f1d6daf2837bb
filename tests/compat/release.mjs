// The frozen files of the last release, as a user has them after the steps of upgrade.json.
import assert from 'node:assert/strict';
import fs from 'node:fs';
import { fileURLToPath } from 'node:url';

export const commit = '90fb9a1';

/** @param {string} name a path in the release's folder */
export const frozen = (name) => fileURLToPath(new URL(`${commit}/${name}`, import.meta.url));

const upgrade = JSON.parse(fs.readFileSync(new URL('upgrade.json', import.meta.url), 'utf8'));

/**
 * Returns the text of a frozen file with its edits.
 * @param {string} name
 */
function upgraded(name) {
  let text = fs.readFileSync(frozen(name), 'utf8');
  for (const edit of upgrade.edits.filter(({ file }) => file === name)) {
    assert.equal(text.split(edit.old).length, 2, `${name} must have this text once: ${edit.old}`);
    text = text.replace(edit.old, () => edit.new);
  }
  return text;
}

/**
 * Returns the words of each line of a list, except for the lines that name something which the upgrade removes.
 * @param {string} name
 */
export const listed = (name) => fs.readFileSync(frozen(name), 'utf8').trim().split('\n').map((line) => line.split(' '))
  .filter((words) => !words.some((word) => upgrade.removed.includes(word)));

/**
 * Returns the name, the type and the labels of each metric that this kind of server adds.
 * @param {'backend' | 'store' | 'host'} kind
 */
export const metricsOf = (kind) => listed('metrics.txt').filter(([first]) => first === kind).map((words) => words.slice(1));

export const conversations = JSON.parse(upgraded('backend.json'));
