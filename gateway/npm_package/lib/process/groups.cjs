// Which processes act as one server: the group of a server that has clients, and the group that a process joins only to emit.
//
// A group is a private folder. gateway/program/npm_child/worker_group.hpp lists its files.
'use strict';
const { createHash } = require('node:crypto');
const fs = require('node:fs');
const os = require('node:os');
const path = require('node:path');
const { isAlive } = require('../child/program.cjs');
const { refuseSetting, withCode } = require('../base/warnings.cjs');

const cluster = /** @type {import('node:cluster').Cluster} */ (/** @type {unknown} */ (require('node:cluster')));

/**
 * @typedef {{ folder: string, description: string }} Group Both fields are empty without a cluster.
 * @typedef {{ family: string, ordinal: number, address: string }} Description
 */

const { isWorker } = cluster;
/** An upper bound for the files and folders that the start of a worker makes. A failed start frees some of them again. */
const inodesPerWorker = 16;
let hasAgent = false;
const noteRun = () => { hasAgent = true; };
/** True in a worker of `gossamer run`. */
const isUnderRun = () => hasAgent;
const configuredAddress = () => process.env.GOSSAMER_CLUSTER_LISTEN?.trim() ?? '';
const hasCluster = () => isWorker || configuredAddress() !== '';
/** The name of this application in pm2, or an empty string. */
const applicationName = () => (process.env.pm_id === undefined ? '' : `${process.env.namespace}/${process.env.name}`);

/** @type {Map<string, Set<number>>[]} the ordinals of this process's open servers by their path, without and with an engine */
const ordinals = [new Map(), new Map()];

/** Tells the servers of one process apart, by their paths and their order. */
class ServerName {
  /** @type {Set<number>} */
  #usedOrdinals;

  /**
   * @param {string} socketIoPath
   * @param {boolean} hasEngine Servers without an engine are counted separately, so the first of them emits to the first server
   *   with clients.
   */
  constructor(socketIoPath, hasEngine) {
    this.path = socketIoPath;
    this.key = socketIoPath.replace(/\/$/, '');
    const byPath = ordinals[Number(hasEngine)];
    this.#usedOrdinals = byPath.getOrInsert(this.key, new Set());
    for (this.ordinal = 1; this.#usedOrdinals.has(this.ordinal);) this.ordinal++;
    this.#usedOrdinals.add(this.ordinal);
    const isUsual = !configuredAddress() || (this.key === '/socket.io' && this.ordinal === 1);
    /** All servers of a process join a configured cluster, so there this text is part of their namespaces. */
    this.text = isUsual ? '' : `${this.key}#${this.ordinal}`;
    this.isReleased = false;
  }

  /** Frees the name for a later server. */
  release() {
    if (!this.isReleased) this.#usedOrdinals.delete(this.ordinal);
    this.isReleased = true;
  }

  get hasNamesakes() {
    return this.ordinal > 1 || this.#usedOrdinals.size > 1;
  }
}

/** Returns this user's folder of groups. A container may have no other writable folder than /dev/shm. */
function privateFolder() {
  const uid = process.geteuid?.();
  const problems = [];
  for (const parent of [os.tmpdir(), '/dev/shm']) {
    const folder = path.resolve(parent, `gossamer-workers-${uid}`);
    try {
      if (Buffer.byteLength(folder) > 80) throw new Error(`${folder} is too long for a Unix socket`);
      fs.mkdirSync(folder, { mode: 0o700, recursive: true });
      const stats = fs.lstatSync(folder);
      if (stats.isDirectory() && stats.uid === uid && (stats.mode & 0o077) === 0) return folder;
      throw new Error(`${folder} is not private to this user`);
    } catch (error) {
      problems.push(/** @type {Error} */ (error).message);
    }
  }
  throw withCode('no_common_folder',
    new Error(`socket.io-gossamer: the workers need a common folder; set TMPDIR: ${problems.join('; ')}`));
}

/** True if the disk of the groups has no free block or no free inode. Some file systems count neither. */
function isDiskFull() {
  try {
    const { blocks, bavail, files, ffree } = fs.statfsSync(privateFolder());
    return (blocks > 0 && bavail === 0) || (files > 0 && ffree < inodesPerWorker);
  } catch {
    return false;
  }
}

/** @param {unknown} identity */
function keyOf(identity) {
  const namespaces = ['net', 'pid'].map((kind) => fs.readlinkSync(`/proc/self/ns/${kind}`));
  return createHash('sha256').update(JSON.stringify([namespaces, identity])).digest('hex').slice(0, 20);
}

/** @type {(name: ServerName) => string} Returns the key that all groups with this primary and path share. */
const familyOf = (name) => keyOf([isWorker ? process.ppid : process.pid, applicationName(), name.key]);

/** @type {(address: import('node:net').AddressInfo | string) => string} */
const textOfAddress = (address) => (typeof address === 'string' ? address
  : `${address.family === 'IPv6' ? `[${address.address}]` : address.address}:${address.port}`);

/**
 * Workers belong together if they share a listening socket. A folder ends with its members, so a reused pid does no harm.
 * @param {ServerName} name
 * @param {import('node:net').AddressInfo | string | null} [address] is missing if the connections come from another server
 * @returns {Group}
 */
function groupToServe(name, address) {
  if (!hasCluster()) return { folder: '', description: '' };
  if (configuredAddress()) return { folder: path.join(privateFolder(), keyOf(configuredAddress())), description: '' };
  // `run` has only one script, whose path may change in a deploy.
  const identity = [process.ppid, applicationName(), address ?? (isUnderRun() ? '' : process.argv[1]), name.path];
  if (!address && name.ordinal > 1) identity.push(name.ordinal);
  const description = { family: familyOf(name), ordinal: name.ordinal, address: address ? textOfAddress(address) : '' };
  return { folder: path.join(privateFolder(), keyOf(identity)), description: JSON.stringify(description) };
}

/**
 * @param {string} folder
 * @returns {boolean} true if a child in this group runs
 */
function hasMembers(folder) {
  try {
    return fs.readdirSync(folder).some((file) => isAlive(Number(/^member-(\d+)$/.exec(file)?.[1])));
  } catch {
    return false;
  }
}

/** @returns {(Group & Description)[]} */
function readGroups() {
  const parent = privateFolder();
  return fs.readdirSync(parent).flatMap((key) => {
    const folder = path.join(parent, key);
    try {
      const description = fs.readFileSync(path.join(folder, 'about'), 'utf8');
      return [{ ...JSON.parse(description), folder, description }];
    } catch {
      return []; // The folder is no group of workers, or has just ended.
    }
  });
}

/**
 * @param {ServerName} name
 * @param {string} place where the server listens
 * @returns {string} a text for operators, which is the same for the workers of a host that act as one server
 */
function identityOf(name, place) {
  if (configuredAddress()) return `${name.text || name.key} in the cluster at ${configuredAddress()}`;
  return `${place} of the process ${isWorker ? process.ppid : process.pid} ${applicationName()}`.trim();
}

/** True if this process could emit to other processes. */
const mayHavePeers = () => hasCluster() || Object.keys(cluster.workers ?? {}).length > 0;

/**
 * The group for the events of a server that has no clients. Throws if it is not clear which group is meant.
 * @param {ServerName} name
 * @returns {Group | undefined} nothing if no worker serves this path
 */
function groupToEmit(name) {
  if (configuredAddress()) return groupToServe(name);
  const family = familyOf(name);
  const groups = readGroups().filter((group) => group.family === family && hasMembers(group.folder));
  const choice = process.env.GOSSAMER_GROUP?.trim();
  const isChosen = (/** @type {Description} */ { address }) => address === choice || address.endsWith(`:${choice}`);
  const matches = groups.filter((group) => (choice ? isChosen(group) : !name.hasNamesakes || group.ordinal === name.ordinal));
  // A worker's second server may be the only one that runs so far.
  const isClear = matches.length === 1 && (choice || matches[0].ordinal === name.ordinal);
  if (isClear) return matches[0];
  if (matches.length === 0 && (!choice || groups.length === 0)) return undefined;
  const addresses = groups.map(({ address }) => address || 'no port').sort().join(', ');
  if (matches.length === 0) {
    refuseSetting('group_unclear', new Error(`GOSSAMER_GROUP is ${choice}, but the workers listen at ${addresses}`));
  }
  throw withCode('group_unclear',
    new Error(`a server that does not listen cannot tell which workers of ${name.key} it belongs to (${addresses}), `
    + 'so it reaches none. Name the port of one group in GOSSAMER_GROUP, or give each its own path'));
}

exports.ServerName = ServerName;
exports.applicationName = applicationName;
exports.cluster = cluster;
exports.groupToEmit = groupToEmit;
exports.groupToServe = groupToServe;
exports.hasCluster = hasCluster;
exports.hasMembers = hasMembers;
exports.identityOf = identityOf;
exports.isDiskFull = isDiskFull;
exports.isUnderRun = isUnderRun;
exports.isWorker = isWorker;
exports.mayHavePeers = mayHavePeers;
exports.noteRun = noteRun;
exports.privateFolder = privateFolder;
exports.textOfAddress = textOfAddress;
