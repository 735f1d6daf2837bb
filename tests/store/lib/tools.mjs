// Finds the database programs, which the system has installed or deploy/install-deps.sh has unpacked, and runs them.
import { execFile } from 'node:child_process';
import fs from 'node:fs';
import os from 'node:os';
import { temporaryFolder } from '../../lib/launcher.mjs';
import { patience_ms } from '../../lib/wait.mjs';

const dataHome = process.env.XDG_DATA_HOME || `${os.homedir()}/.local/share`;
const roots = [`${dataHome}/gossamer/databases`, '/opt/gossamer-test-databases', ''];
const foldersIn = (folder) =>
  (fs.existsSync(folder) ? fs.readdirSync(folder).sort().reverse().map((name) => `${folder}/${name}`) : []);

/** The path of a program such as `initdb`, `pgbouncer` or `sqlite3`. */
export function tool(name) {
  const folders = roots.flatMap((root) => [
    ...foldersIn(`${root}/usr/lib/postgresql`).map((version) => `${version}/bin`), `${root}/usr/sbin`, `${root}/usr/bin`,
  ]);
  const found = [...folders, ...process.env.PATH.split(':')].map((folder) => `${folder}/${name}`).find(fs.existsSync);
  if (!found) throw new Error(`${name} is missing: run deploy/install-deps.sh --tests`);
  return found;
}

/** The environment of these programs. It finds unpacked libraries, and hides the user's own settings for PostgreSQL. */
export const toolEnvironment = {
  ...Object.fromEntries(Object.keys(process.env).filter((name) => name.startsWith('PG')).map((name) => [name, undefined])),
  PATH: `${process.env.PATH}:/usr/sbin:/sbin`,
  LC_ALL: 'C.UTF-8',
  LD_LIBRARY_PATH: roots.filter(Boolean).flatMap((root) => [`${root}/usr/lib`, `${root}/lib`]).flatMap(foldersIn)
    .concat(process.env.LD_LIBRARY_PATH || []).join(':'),
};

/** The standard output of a command, without its last line break. It rejects if the command fails. */
export const run = ([file, ...args], input = '') => new Promise((resolve, reject) => {
  const options = { env: toolEnvironment, cwd: '/', timeout: patience_ms, maxBuffer: 2 ** 28 };
  const child = execFile(file, args, options, (error, output) => (error ? reject(error) : resolve(output.replace(/\n$/, ''))));
  child.stdin.on('error', () => {}).end(input); // The exit code tells why a command has not read its input.
});

const nobody = 65534;

/**
 * PostgreSQL and PgBouncer refuse to run as root. Returns `asOwner`, the beginning of a command line that runs as an ordinary
 * user and ends with this process, and a temporary `folder` of that user.
 */
export function serverAccount() {
  const folder = temporaryFolder();
  const tied = ['setpriv', '--pdeathsig=QUIT'];
  if (process.getuid() !== 0) return { folder, asOwner: tied };
  const isOnlyUser = /^\s*0\s+\d+\s+1\s*$/.test(fs.readFileSync('/proc/self/uid_map', 'utf8')); // as after `unshare -r`
  if (isOnlyUser) return { folder, asOwner: ['unshare', `--map-user=${nobody}`, `--map-group=${nobody}`, ...tied] };
  fs.chownSync(folder, nobody, nobody);
  return { folder, asOwner: [...tied, `--reuid=${nobody}`, `--regid=${nobody}`, '--clear-groups'] };
}

/** Resolves to the files `key` and `certificate`, which is self-signed for 127.0.0.1. The servers' user can read them. */
export async function createCertificate({ folder, asOwner } = serverAccount()) {
  const [key, certificate] = [`${folder}/key.pem`, `${folder}/certificate.pem`];
  await run([
    ...asOwner, 'openssl', 'req', '-x509', '-newkey', 'ec', '-pkeyopt', 'ec_paramgen_curve:P-256', '-nodes', '-days', '1',
    '-subj', '/CN=127.0.0.1', '-addext', 'subjectAltName=IP:127.0.0.1', '-keyout', key, '-out', certificate,
  ]);
  return { key, certificate };
}
