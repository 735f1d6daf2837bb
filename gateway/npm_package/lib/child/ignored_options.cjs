// The program's options that have no effect in a Node application, and what takes their place there.
// tests/node/options.test.mjs requires a decision for each option of the program.
'use strict';
const { readFileSync, statSync } = require('node:fs');
const { warnOnce } = require('../base/warnings.cjs');

/** @type {Record<string, string>} */
const socketIoOptions = {
  add_trailing_slash: 'addTrailingSlash',
  allow_eio3: 'allowEIO3',
  allow_upgrades: 'allowUpgrades',
  cleanup_empty_child_namespaces: 'cleanupEmptyChildNamespaces',
  connect_timeout: 'connectTimeout',
  connection_state_recovery: 'connectionStateRecovery',
  connection_state_recovery_max_disconnection_duration: 'connectionStateRecovery.maxDisconnectionDuration',
  cookie: 'cookie',
  cookie_name: 'cookie.name',
  cors_credentials: 'cors.credentials',
  cors_origins: 'cors.origin',
  http_compression: 'httpCompression',
  http_compression_level: 'httpCompression.level',
  http_compression_threshold: 'httpCompression.threshold',
  max_http_buffer_size: 'maxHttpBufferSize',
  parser: 'parser',
  path: 'path',
  per_message_deflate: 'perMessageDeflate',
  per_message_deflate_level: 'perMessageDeflate.zlibDeflateOptions.level',
  per_message_deflate_threshold: 'perMessageDeflate.threshold',
  ping_interval: 'pingInterval',
  ping_timeout: 'pingTimeout',
  serve_client: 'serveClient',
  transports: 'transports',
  upgrade_timeout: 'upgradeTimeout',
};

const optionsByAdvice = {
  'Give the address to your server\'s listen()': ['host', 'listen', 'port'],
  'Call fs.chmod() when your server listens': ['unix_mode'],
  'End TLS at a load balancer, or use https.createServer()': ['tls_cert', 'tls_key'],
  'Set headersTimeout of your HTTP server': ['headers_timeout'],
  'Set requestTimeout of your HTTP server': ['http_request_body_timeout'],
  'Set keepAliveTimeout of your HTTP server': ['keep_alive_timeout'],
  'Serve the files from your HTTP server': ['client_dir', 'web_dir'],
  'Set GOSSAMER_HOST_OPS_LISTEN, or call isReady() in a route': ['public_probes'],
  'Let a load balancer choose the host': ['assign_path', 'public_url'],
  'Start more workers to use more cores': ['blocking_threads', 'lanes'],
  'Your process decides when it stops, so wait in its listener of SIGTERM': ['drain_delay', 'drain_time'],
  'Refuse further names in the function that you give to io.of()': ['child_namespaces_max'],
  'Its value is fixed there': ['cluster_exit_when_unwell'],
  'Use the package @socket.io/admin-ui': ['admin_ui_dir', 'admin_ui_events_max', 'admin_ui_listen', 'admin_ui_password',
    'admin_ui_password_file', 'admin_ui_shown_fields', 'admin_ui_sockets_max', 'admin_ui_write'],
  'Check your clients in io.use()': ['auth_anonymous', 'auth_audience', 'auth_issuer', 'auth_jwks', 'auth_secret',
    'auth_secret_file', 'auth_user_claim'],
  'It is for the program\'s backend mode, whose work your handlers do': ['api_key', 'api_key_file', 'app', 'history_age',
    'history_bytes_max', 'history_copies', 'history_entry_bytes_max', 'history_rooms', 'history_rules', 'history_size',
    'hook_headers', 'hook_queue_bytes_max', 'hook_requests_max', 'hook_secret', 'hook_secret_file', 'hook_static_headers',
    'hook_static_headers_file', 'hook_timeout', 'hook_url', 'hooks', 'join_rooms', 'presence_linger', 'presence_rooms',
    'revocations_max', 'room_revocations_max', 'socket_rooms_max', 'store', 'store_file', 'user_events_max',
    'user_history_reads_max', 'user_joins_max', 'user_sockets_max', 'user_whispers_max', 'whisper_bytes_max', 'whisper_rooms'],
};

/** @type {Map<string, string>} */
const adviceByOption = new Map();
for (const [option, name] of Object.entries(socketIoOptions)) adviceByOption.set(option, `Set Socket.IO's option ${name}`);
for (const [advice, options] of Object.entries(optionsByAdvice)) for (const option of options) adviceByOption.set(option, advice);

/** @type {(option: string) => string | undefined} */
const adviceForOption = (option) => adviceByOption.get(option.replace(/^recovery_/, 'connection_state_recovery_'));

/** @type {(variable: string) => string | undefined} returns nothing unless the variable is ignored */
const adviceForVariable = (variable) => adviceForOption(/^GOSSAMER_([A-Z\d_]+)$/.exec(variable)?.[1].toLowerCase() ?? '');

/**
 * The program's TOML has no tables, so each option begins a line.
 * @param {string} file
 */
function optionsIn(file) {
  try {
    const text = statSync(file).isFile() ? readFileSync(file, 'utf8') : ''; // Reading a pipe would leave nothing for the child.
    return [...text.matchAll(/^\s*["']?(\w+)["']?\s*=/gm)].map(([, option]) => option);
  } catch {
    return []; // The child says why the file cannot be read.
  }
}

/** The warnings leave the values out, because some are secrets. */
function warnOfIgnoredOptions() {
  /** @type {(subject: string, advice?: string) => void} */
  const report = (subject, advice) => {
    if (advice) warnOnce('setting_ignored', `${subject} has no effect in a Node application. ${advice}`);
  };
  for (const [variable, value] of Object.entries(process.env)) if (value?.trim()) report(variable, adviceForVariable(variable));
  const file = process.env.GOSSAMER_CONFIG?.trim();
  if (file) for (const option of optionsIn(file)) report(`${option} in ${file}`, adviceForOption(option));
}

module.exports = { adviceByOption, adviceForVariable, optionsIn, socketIoOptions, warnOfIgnoredOptions };
