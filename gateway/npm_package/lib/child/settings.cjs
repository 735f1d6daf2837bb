// Derives the options of the child from the server's options and from the environment.
'use strict';
const { refuseSetting } = require('../base/warnings.cjs');

/** @type {(value: unknown, min?: number, max?: number) => number} */
const clamp = (value, min = 1, max = 2 ** 31 - 1) => Math.min(Math.max(Math.ceil(Number(value)) || 0, min), max);

/**
 * @param {Record<string, any>} options the options of the engine
 * @param {number} [recoveryMs]
 * @returns {string[]}
 */
function flagsOf(options, recoveryMs) {
  const { perMessageDeflate: deflate, httpCompression: compression } = options;
  /** @type {(level: number) => number} */
  const levelOf = (level) => (level >= 0 ? clamp(level, 1, 9) : 6);
  const flags = {
    'ping-interval': clamp(options.pingInterval),
    'ping-timeout': clamp(options.pingTimeout),
    'upgrade-timeout': clamp(options.upgradeTimeout),
    'max-http-buffer-size': clamp(options.maxHttpBufferSize || Infinity, 1, 500e6), // Node has no longer strings.
    'transports': ['polling', 'websocket'].filter((name) => options.transports.includes(name)).join(),
    'allow-upgrades': Boolean(options.allowUpgrades),
    'allow-eio3': Boolean(options.allowEIO3),
    'per-message-deflate': Boolean(deflate),
    'per-message-deflate-threshold': clamp(deflate?.threshold, 0),
    'per-message-deflate-level': levelOf(deflate?.zlibDeflateOptions?.level),
    'http-compression': Boolean(compression),
    'http-compression-threshold': clamp(compression?.threshold, 0),
    'http-compression-level': levelOf(compression?.level),
    'connection-state-recovery': recoveryMs !== undefined,
    'connection-state-recovery-max-disconnection-duration': clamp(recoveryMs),
  };
  return Object.entries(flags).map(([name, value]) => `--${name}=${value}`);
}

function keepsBroadcastsLocal() {
  const value = process.env.GOSSAMER_BROADCASTS?.trim().toLowerCase() || 'cluster';
  if (value !== 'cluster' && value !== 'local') {
    refuseSetting('invalid_variable', new Error(`GOSSAMER_BROADCASTS = '${value}': must be cluster or local`));
  }
  return value === 'local';
}

const logsInfo = () => /^(info|debug|trace)$/i.test(process.env.GOSSAMER_LOG_LEVEL?.trim() ?? '');

module.exports = { clamp, flagsOf, keepsBroadcastsLocal, logsInfo };
