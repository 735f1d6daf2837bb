// Counts the cores that this process may use. Node misses the quotas of control groups of version 1.
'use strict';
const fs = require('node:fs');
const os = require('node:os');

/** @param {string} file */
function readOrEmpty(file) {
  try {
    return fs.readFileSync(file, 'utf8');
  } catch {
    return '';
  }
}

/**
 * Yields the folders of this process's control groups for the CPU, and of their ancestors as far as they are mounted.
 * @param {typeof readOrEmpty} read
 */
function* groupFolders(read) {
  for (const [, controllers, group] of read('/proc/self/cgroup').matchAll(/^\d+:(|[^:]*\bcpu\b[^:]*):(.*)$/gm)) {
    for (const mount of read('/proc/self/mountinfo').split('\n')) {
      if (!(controllers ? / - cgroup .*\bcpu\b/ : / - cgroup2 /).test(mount)) continue;
      const [root, folder] = mount.split(' ').slice(3);
      if (root !== '/' && !`${group}/`.startsWith(`${root}/`)) continue;
      const names = group.slice(root.length).split('/').filter(Boolean);
      for (let depth = 0; depth <= names.length; depth++) yield [folder, ...names.slice(0, depth)].join('/');
    }
  }
}

function usableCores(read = readOrEmpty, coreCount = os.availableParallelism()) {
  const quotas = [...groupFolders(read)].map((folder) => {
    const text = read(`${folder}/cpu.max`) || `${read(`${folder}/cpu.cfs_quota_us`)} ${read(`${folder}/cpu.cfs_period_us`)}`;
    const [quota, period] = text.split(' ').map(Number);
    return quota > 0 ? Math.ceil(quota / period) : Infinity;
  });
  return Math.max(1, Math.min(coreCount, ...quotas));
}

module.exports = { usableCores };
