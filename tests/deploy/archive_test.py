"""A user without privileges unpacks and runs the relocatable archive, in roots that have only glibc, the C++ runtime and BusyBox.

GOSSAMER_ARCHIVE names the archive. Without it, the archive is made from GOSSAMER_PACKAGE, as deploy/package.sh does.
Needs root. The network namespace has only loopback.
"""
import base64
import contextlib
import http.server
import json
import os
import pathlib
import re
import shutil
import signal
import ssl
import subprocess
import sys
import tempfile
import threading
import unittest

from admin_ui import assert_serves_admin_ui
from http_client import ask, get
from stored import WITH_HISTORY, publish_and_count, start_postgres

HERE = pathlib.Path(__file__).resolve().parent
DEPLOY = HERE.parents[1] / 'deploy'
sys.path += [str(HERE.parent / 'program'), str(HERE.parent / 'runner')]
from commands import PATIENCE_S, attempt, sh, until  # noqa: E402
from program import Case, use_own_network  # noqa: E402

USER = 4321
HOME = '/home/a user'
PROGRAM = f'{HOME}/link'
ENTER = f'''mount -t proc proc "$0/proc"
for device in null urandom; do touch "$0/dev/$device"; mount --bind "/dev/$device" "$0/dev/$device"; done
exec chroot --userspec={USER}:{USER} --groups= "$0" /bin/busybox env -i PATH=/usr/local/bin:/bin "HOME={HOME}" "$@"'''
AUTHORITIES = ('etc/ssl/certs/ca-certificates.crt', 'etc/pki/ca-trust/extracted/pem/tls-ca-bundle.pem', 'etc/ssl/ca-bundle.pem',
               'etc/ssl/cert.pem')
RUNTIME = {'libstdc++.so.6', 'libgcc_s.so.1'}
BACKEND = ('--app=backend', '--auth-anonymous')
# It stands in for `apt-get download`, with which make-archive.sh gets a licence that this machine lacks.
DOWNLOAD_OF_A_LICENCE = r'''#!/bin/bash -e
package=${*: -1} && package=${package%:*}
mkdir -p "$package/DEBIAN" "$package/usr/share/doc/$package" && touch "$package/usr/share/doc/$package/copyright"
printf 'Package: %s\nVersion: 1\nArchitecture: all\nMaintainer: test\nDescription: test\n' "$package" > "$package/DEBIAN/control"
dpkg-deb --build "$package" "${package}_1.deb"
'''


def archive():
    return pathlib.Path(os.environ['GOSSAMER_ARCHIVE'])


def minimal_root(release, *further_packages):
    architecture = sh('dpkg', '--print-architecture')
    return sh(HERE / 'unpacked-root.sh', release, architecture, 'libstdc++6', 'busybox', *further_packages, timeout=1800)


def children_of(pid):
    return pathlib.Path(f'/proc/{pid}/task/{pid}/children').read_text().split()


class Hook(http.server.BaseHTTPRequestHandler):
    def do_POST(self):
        event = json.loads(self.rfile.read(int(self.headers['Content-Length'])))['event']
        body = json.dumps({'ack': [f'the hook got {event}']}).encode()
        self.wfile.write(b'HTTP/1.0 200 OK\r\nContent-Length: %d\r\n\r\n%s' % (len(body), body))


class Root:
    """Gives each case a copy of the root of `release`, with a user."""

    needs_bundled_glibc = False

    @classmethod
    def original_root(cls):
        return minimal_root(cls.release)

    def setUp(self):
        super().setUp()
        self.root = self.folder / 'root'
        sh('cp', '-a', self.original_root(), self.root)
        self.home = self.root / HOME[1:]
        for folder in (self.home, self.root / 'proc', self.root / 'dev', self.root / 'tmp'):
            folder.mkdir(parents=True, exist_ok=True)
        (self.root / 'tmp').chmod(0o1777)
        sh('ln', '-sf', 'busybox', self.root / 'bin/sh')
        (self.root / 'etc/hosts').write_text('127.0.0.1 backend.test\n')
        os.chown(self.home, USER, USER)

    def inside(self, *command):
        return ['unshare', '--mount', 'sh', '-ec', ENTER, self.root, *command]

    @contextlib.contextmanager
    def running(self, command, ready='listening http'):
        self.log = self.folder / 'log'
        with self.log.open('w') as log, subprocess.Popen(command, stdout=log, stderr=log) as process:
            try:
                self.wait_for(process, ready)
                yield process
            finally:
                process.terminate()
                with contextlib.suppress(subprocess.TimeoutExpired):
                    process.wait(PATIENCE_S)
                process.kill()
        self.assertEqual(process.returncode, 0, self.log.read_text())

    def assert_glibc(self, pid, is_bundled):
        """A process has either all or none of the bundled glibc, and in both cases the bundled C++ runtime and the same name."""
        maps = pathlib.Path(f'/proc/{pid}/maps').read_text()
        files = re.findall(r'(?m)/.*/lib[cm][-.][^/\n]*$', maps)
        self.assertEqual({'/glibc/' in file for file in files}, {is_bundled}, files)
        self.assertEqual({name for name in RUNTIME if f'/lib/{name}\n' in maps}, RUNTIME)
        self.assertNotRegex(maps, r'-linux-gnu/lib(gcc_s|stdc\+\+)')
        self.assertEqual(pathlib.Path(f'/proc/{pid}/comm').read_text(), 'gossamer\n')

    def wait_for(self, process, words):
        until(lambda: words in self.log.read_text() or process.poll() is not None, self.log.read_text)
        self.assertIn(words, self.log.read_text())


class Unpacked(Root):
    """The user has unpacked the archive, and has a link to its program."""

    def setUp(self):
        super().setUp()
        shutil.copyfile(archive(), self.home / 'download.tar.gz')
        self.unpack()
        (self.home / 'link').symlink_to('any folder/bin/gossamer')

    def unpack(self):
        sh(*self.inside('sh', '-ec', 'cd; busybox tar -xzf download.tar.gz; busybox mv gossamer-* "any folder"'))

    def certificate(self, name):
        """Returns the files of a new self-signed certificate and of its key."""
        certificate, key = self.folder / f'{name}.pem', self.folder / f'{name}.key'
        sh('openssl', 'req', '-x509', '-newkey', 'ec', '-pkeyopt', 'ec_paramgen_curve:P-256', '-nodes', '-subj', f'/CN={name}',
           '-addext', 'subjectAltName=DNS:backend.test,IP:127.0.0.1', '-out', certificate, '-keyout', key)
        return certificate, key

    @contextlib.contextmanager
    def trusting(self, certificate, place):
        file = self.root / place
        file.parent.mkdir(parents=True, exist_ok=True)
        shutil.copyfile(certificate, file)
        try:
            yield
        finally:
            file.unlink()


class InRoot(Unpacked):
    """The cases for each release."""

    def test_serves_the_chat_on_three_nodes_and_rolls_to_a_new_download(self):
        bundled = {one.name for one in (self.home / 'any folder/lib').iterdir()}
        self.assertEqual(bundled & {one.name for one in (self.root / 'usr/lib').rglob('*.so*')} - RUNTIME, set())
        urls = [f'http://127.0.0.1:{port}' for port in (3001, 3002, 3003)]
        with self.running(self.inside(PROGRAM, 'cluster', '--nodes=3', '--node-ports=3001'), 'nodes are up') as supervisor:
            self.assertEqual(os.stat(f'/proc/{supervisor.pid}').st_uid, USER)
            self.assertEqual(sh('node', HERE / 'chat.mjs', *urls), '9')
            (self.home / 'any folder').rename(self.home / 'old')
            self.unpack()
            supervisor.send_signal(signal.SIGHUP)
            self.wait_for(supervisor, 'all nodes were replaced')
            nodes = children_of(supervisor.pid)
            self.assertEqual(len(nodes), 3)
            for pid in nodes:
                self.assert_glibc(pid, self.needs_bundled_glibc)
                self.assertNotIn(f'{HOME}/old/', pathlib.Path(f'/proc/{pid}/maps').read_text())
            shutil.rmtree(self.home / 'old')
            self.assertEqual(sh('node', HERE / 'chat.mjs', *urls), '9')
            self.assertIn('<title>', ask('127.0.0.1:3000', '/')[1])

    def statuses(self, *options):
        """Returns the statuses of the chat page and of the browser client."""
        with self.running(self.inside(PROGRAM, *options)):
            return [get('127.0.0.1', 3000, target)[0] for target in ('/', '/socket.io/socket.io.js')]

    def test_serves_its_own_web_files_unless_options_say_otherwise(self):
        self.assertEqual(self.statuses(), [200, 200])
        self.assertEqual(self.statuses(*BACKEND), [404, 200])
        self.assertEqual(self.statuses('--web-dir=', '--client-dir='), [404, 404])
        with self.running(self.inside('GOSSAMER_ADMIN_UI_PASSWORD=a-long-password', PROGRAM)):
            assert_serves_admin_ui(self, '127.0.0.1:9464', 'a-long-password')
        (self.home / 'any folder/share/gossamer/relocatable').unlink()  # The layout is now that of the Debian package.
        self.assertEqual(self.statuses(), [404, 404])

    def test_posts_hooks_over_https_to_a_backend_that_the_system_trusts(self):
        certificate, key = self.certificate('backend')
        context = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
        context.load_cert_chain(certificate, key)
        backend = self.enterContext(http.server.ThreadingHTTPServer(('127.0.0.1', 0), Hook))
        backend.socket = context.wrap_socket(backend.socket, server_side=True)
        threading.Thread(target=backend.serve_forever, daemon=True).start()
        self.addCleanup(backend.shutdown)

        def ack(*variables):
            secret = 'GOSSAMER_HOOK_SECRET=whsec_' + base64.b64encode(os.urandom(32)).decode()
            url = f'--hook-url=https://backend.test:{backend.server_port}/'
            with self.running(self.inside(*variables, secret, PROGRAM, *BACKEND, '--hooks=event', url)):
                return sh('node', HERE / 'ask.mjs', 'http://127.0.0.1:3000', 'order')

        for place in AUTHORITIES:
            with self.subTest(place), self.trusting(certificate, place):
                self.assertEqual(ack(), '"the hook got order"')
        self.assertIn('backend_unavailable', ack())
        with self.trusting(certificate, AUTHORITIES[1]), self.trusting(self.certificate('other')[0], 'other.pem'):
            self.assertIn('backend_unavailable', ack('SSL_CERT_FILE=/other.pem'))

    def test_reaches_a_redis_that_the_system_trusts(self):
        certificate, key = self.certificate('redis')
        redis = ['redis-server', '--port', '0', '--tls-port', '6380', '--tls-cert-file', certificate, '--tls-key-file', key,
                 '--tls-auth-clients', 'no', '--save', '', '--dir', self.folder]
        emit = (PROGRAM, 'emit', '--redis=rediss://127.0.0.1:6380', 'news')
        with self.running(redis, 'Ready to accept connections'):
            for place in AUTHORITIES:
                with self.subTest(place), self.trusting(certificate, place):
                    # The program learns from Redis's reply that nobody has subscribed.
                    self.assertIn('no server with the key', attempt(*self.inside(*emit)).stderr)
                    self.assertIn('certificate', attempt(*self.inside('SSL_CERT_DIR=/tmp', *emit)).stderr)
            self.assertIn('certificate', attempt(*self.inside(*emit)).stderr)

    def test_keeps_a_history_in_either_store(self):
        for url in (f'sqlite:{HOME}/store.db', start_postgres(self)):
            variables = [f'{name}={value}' for name, value in (WITH_HISTORY | {'GOSSAMER_STORE': url}).items()]
            for count in (1, 2):
                with self.running(self.inside(*variables, PROGRAM)):
                    self.assertEqual(publish_and_count(), count, url)

    def test_passes_no_library_path_to_a_seed_command(self):
        command, seen = self.root / 'seeds', self.root / 'tmp/seen'
        command.write_text('#!/bin/sh\nbusybox env > /tmp/partial && busybox mv /tmp/partial /tmp/seen\n')
        command.chmod(0o755)
        with self.running(self.inside(f'GOSSAMER_CLUSTER_SECRET={os.urandom(32).hex()}', PROGRAM, '--cluster-listen=127.0.0.1:0',
                                      '--cluster-join=exec:/seeds', '--cluster-join-time=100')):
            until(seen.exists, self.log.read_text)
        self.assertIn('PATH=', seen.read_text())
        self.assertNotRegex(seen.read_text(), '(?m)^(LD_|SSL_)|any folder')


class Debian12(InRoot, Case):
    release = 'bookworm'


class Debian13(InRoot, Case):
    release = 'trixie'


def assert_has_licences(case, top, *further):
    licenses = top / 'licenses'
    rows = [line.split() for line in (licenses / 'INDEX').read_text().splitlines()]
    bundled = [f'{folder}/{file.name}' for folder in ('lib', 'glibc') for file in (top / folder).iterdir()]
    case.assertEqual({row[0] for row in rows}, {'headers', *bundled})
    case.assertEqual((licenses / 'launcher.cpp').read_text(), (DEPLOY / 'launcher.cpp').read_text())
    case.assertIn('GCC RUNTIME LIBRARY EXCEPTION', (licenses / 'gcc-runtime.txt').read_text())
    for name in ('cereal', 'cli11', 'msgpack', 'boost', 'toml', 'fmt', 'actor-framework', 'openssl', 'postgresql', 'sqlite',
                 'glibc', 'gcc'):
        case.assertIn(name, ' '.join(row[2] for row in rows))
    for file in ('../LICENSE', *further, *(row[1] for row in rows)):
        text = (licenses / file).read_text(errors='replace')
        case.assertIn('copyright', text.lower(), file)
        for common in re.findall(r'common-licenses/[\w.-]*\w', text):
            case.assertTrue((licenses / common).is_file(), f'{file} refers to {common}')


class Contents(Case):
    def test_each_library_has_its_licence(self):
        sh('tar', '-xf', archive(), '-C', self.folder, '--strip-components=1')
        assert_has_licences(self, self.folder, 'npm.txt')

    def test_the_addon_needs_no_later_glibc_than_any_node_does(self):
        sh('tar', '-xf', archive(), '-C', self.folder, '--strip-components=1')
        headers = sh('objdump', '-p', self.folder / 'bin/gossamer-descriptors.node')
        self.assertEqual(re.findall(r'NEEDED +(\S+)', headers), ['libc.so.6'])
        self.assertLessEqual(max(map(int, re.findall(r'GLIBC_2\.(\d+)', headers))), 17)

    def test_no_file_looks_for_libraries_in_a_folder_of_the_builder(self):
        sh('tar', '-xf', archive(), '-C', self.folder, '--strip-components=1')
        files = ('libexec/gossamer', 'bin/gossamer', 'bin/gossamer-descriptors.node', *(f'lib/{name}' for name in RUNTIME))
        self.assertEqual(re.findall(r'R(?:UN)?PATH +(\S+)', sh('objdump', '-p', *files, cwd=self.folder)), ['$ORIGIN/../lib'])

    def test_the_checksum_matches(self):
        self.assertEqual(sh('sha256sum', '-c', f'{archive().name}.sha256', cwd=archive().parent), f'{archive().name}: OK')

    def test_a_pending_update_of_a_bundled_library_is_named(self):
        sh('tar', '-xf', archive(), '-C', self.folder, '--strip-components=1')
        for source, target in (('share', 'share'), ('libexec', 'bin'), ('bin', 'lib/gossamer'),
                               *((f'lib/{name}', f'lib/gossamer/{name}') for name in RUNTIME),
                               ('licenses/gcc-runtime.txt', 'share/doc/gossamer/gcc-runtime.txt'),
                               ('LICENSE', 'share/doc/gossamer/LICENSE')):
            os.renames(self.folder / source, self.folder / 'usr' / target)
        sh('patchelf', '--set-rpath', '$ORIGIN/../lib/gossamer', self.folder / 'usr/bin/gossamer')
        openssl, architecture = sh('dpkg-query', '-S', '*/libssl.so.3').split(':')[0], sh('dpkg', '--print-architecture')
        os.chmod(self.file('apt-get', DOWNLOAD_OF_A_LICENCE), 0o755)
        self.file('sources', 'deb [trusted=yes] file:/updates ./\n')
        self.file('apt.conf', f'Dir::State::lists "{self.folder}"; Dir::Etc::sourcelist "{self.folder}/sources";\n'
                              'Dir::Etc::sourceparts "/none"; Dir::Cache::pkgcache ""; Dir::Cache::srcpkgcache "";\n')
        variables = os.environ | {'APT_CONFIG': str(self.folder / 'apt.conf'), 'PATH': f'{self.folder}:{os.environ["PATH"]}'}

        def commands_in_warnings():
            ended = attempt(DEPLOY / 'make-archive.sh', self.folder / 'usr', self.folder, timeout=600, env=variables)
            self.assertEqual((ended.returncode, ended.stdout), (0, f'{self.folder / archive().name}\n'), ended.stderr)
            return re.findall('build again: (.*)', ended.stderr)

        self.assertEqual(commands_in_warnings(), ['apt-get update'])
        self.file('_updates_._Release', 'Origin: test\n')
        self.file('_updates_._Packages', ''.join(
            f'Package: {name}\nVersion: 9:99\nArchitecture: {architecture}\nFilename: none.deb\n\n' for name in (openssl, 'sed')))
        self.assertEqual(commands_in_warnings(), [f'apt-get install --only-upgrade {openssl}'])

    def test_an_incomplete_installation_is_refused(self):
        ended = attempt(DEPLOY / 'make-archive.sh', self.folder, self.folder)
        self.assertEqual((ended.returncode, list(self.folder.iterdir())), (1, []))
        self.assertIn('lacks bin/gossamer', ended.stderr)


def make_archive(folder):
    sh('dpkg-deb', '-x', os.environ['GOSSAMER_PACKAGE'], folder)
    return sh(DEPLOY / 'make-archive.sh', f'{folder}/usr', folder, timeout=600)


def run_without_network(cases):
    for case in cases:
        case.original_root()
    use_own_network()
    unittest.main(verbosity=2)


def main(*cases):
    os.umask(0o022)
    # The archive and the roots need the package mirror, so they are made before the network is left.
    if 'GOSSAMER_ARCHIVE' not in os.environ:
        with tempfile.TemporaryDirectory() as folder:
            made = make_archive(folder)
            sys.exit(subprocess.call([sys.executable, '-B', *sys.argv], env=os.environ | {'GOSSAMER_ARCHIVE': made}))
    run_without_network(cases)


if __name__ == '__main__':
    main(Debian12, Debian13)
