// What the child is started with: the options of the server, and the group of workers that it belongs to.
'use strict';
const { createHash } = require('node:crypto');
const fs = require('node:fs');
const os = require('node:os');
const path = require('node:path');

const { isWorker } = /** @type {import('node:cluster').Cluster} */ (/** @type {unknown} */ (require('node:cluster')));

/** @type {(value: unknown, min?: number, max?: number) => number} */
const within = (value, min = 1, max = 2 ** 31 - 1) => Math.min(Math.max(Math.ceil(Number(value)) || 0, min), max);

/**
 * @param {Record<string, any>} options those of the engine
 * @param {number} [recoveryMs]
 * @returns {string[]}
 */
function flagsOf(options, recoveryMs) {
  const { perMessageDeflate: deflate, httpCompression: compression } = options;
  /** @type {(level: number) => number} */
  const levelOf = (level) => (level >= 0 ? within(level, 1, 9) : 6);
  const flags = {
    'ping-interval': within(options.pingInterval),
    'ping-timeout': within(options.pingTimeout),
    'upgrade-timeout': within(options.upgradeTimeout),
    'max-http-buffer-size': within(options.maxHttpBufferSize || Infinity, 1, 500e6), // Node has no longer strings.
    'transports': ['polling', 'websocket'].filter((name) => options.transports.includes(name)).join(),
    'allow-upgrades': Boolean(options.allowUpgrades),
    'allow-eio3': Boolean(options.allowEIO3),
    'per-message-deflate': Boolean(deflate),
    'per-message-deflate-threshold': within(deflate?.threshold, 0),
    'per-message-deflate-level': levelOf(deflate?.zlibDeflateOptions?.level),
    'http-compression': Boolean(compression),
    'http-compression-threshold': within(compression?.threshold, 0),
    'http-compression-level': levelOf(compression?.level),
    'connection-state-recovery': recoveryMs !== undefined,
    'connection-state-recovery-max-disconnection-duration': within(recoveryMs),
  };
  return Object.entries(flags).map(([name, value]) => `--${name}=${value}`);
}

const hasCluster = () => isWorker || Boolean(process.env.GOSSAMER_CLUSTER_LISTEN?.trim());

function keepsBroadcastsLocal() {
  const value = process.env.GOSSAMER_BROADCASTS?.trim() || 'cluster';
  if (value !== 'cluster' && value !== 'local') throw new Error(`GOSSAMER_BROADCASTS = '${value}': must be cluster or local`);
  return value === 'local';
}

/** The name of this application in pm2, or an empty string. */
const applicationName = () => (process.env.pm_id === undefined ? '' : `${process.env.namespace}/${process.env.name}`);

/** A container may have no other writable folder than /dev/shm. */
function privateFolder() {
  const uid = process.geteuid?.();
  const problems = [];
  for (const parent of [os.tmpdir(), '/dev/shm']) {
    const folder = path.resolve(parent, `gossamer-workers-${uid}`);
    try {
      if (Buffer.byteLength(folder) > 80) throw new Error(`${folder} is too long for a Unix socket`);
      fs.mkdirSync(folder, { mode: 0o700, recursive: true });
      const found = fs.lstatSync(folder);
      if (found.isDirectory() && found.uid === uid && (found.mode & 0o077) === 0) return folder;
      throw new Error(`${folder} is not private to this user`);
    } catch (failed) {
      problems.push(/** @type {Error} */ (failed).message);
    }
  }
  throw new Error(`socket.io-gossamer: the workers need a common folder; set TMPDIR: ${problems.join('; ')}`);
}

/**
 * Workers belong together if they share a listening socket. A folder ends with its members, so a reused pid does no harm.
 * @param {import('node:net').Server} server
 * @param {string} socketIoPath
 * @returns {string} the folder of the group, or an empty string without a cluster
 */
function groupFolder(server, socketIoPath) {
  if (!hasCluster()) return '';
  const namespaces = ['net', 'pid'].map((kind) => fs.readlinkSync(`/proc/self/ns/${kind}`));
  // With @socket.io/sticky, only the primary listens.
  const group = process.env.GOSSAMER_CLUSTER_LISTEN?.trim()
    || [process.ppid, applicationName(), server.address() ?? process.argv[1], socketIoPath];
  return path.join(privateFolder(), createHash('sha256').update(JSON.stringify([namespaces, group])).digest('hex').slice(0, 20));
}

module.exports = { applicationName, flagsOf, groupFolder, hasCluster, isWorker, keepsBroadcastsLocal, within };
