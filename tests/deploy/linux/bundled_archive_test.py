"""The archive on systems where the program needs its bundled glibc. It takes the variables of archive_test.py."""
import contextlib
import os
import pathlib
import shutil
import signal
import socket
import subprocess
import sys

sys.path.append(str(pathlib.Path(__file__).resolve().parents[1]))
from archive_test import HERE, HOME, PATIENCE_S, PROGRAM, USER, Case, InRoot, Unpacked, attempt, children_of, main, sh, until
from fake_dns import Dns
from http_client import ask, get


def debian11_extras():
    packages = ('libnss-myhostname', 'openssl')
    return sh(HERE / 'unpacked-root.sh', 'bullseye', sh('dpkg', '--print-architecture'), *packages, timeout=1800)


class OtherLinux:
    needs_bundled_glibc = True

    @classmethod
    def original_root(cls):
        return sh(HERE / 'linux/make-root.sh', cls.release, timeout=1800)


class Checks(Unpacked):
    def assert_serves(self, *command):
        with self.running(self.inside(*command)) as node:
            self.assert_glibc(node.pid, True)
            self.assertEqual(get('127.0.0.1', 3000, '/')[0], 200)
        self.assertNotRegex(self.log.read_text(), r'\.so\b')

    def running_redis(self, *options):
        return self.running(['redis-server', '--save', '', '--dir', self.folder, *options], 'Ready to accept connections')

    def assert_reaches_redis(self, url):
        # The program learns from Redis's reply that nobody has subscribed.
        self.assertIn('no server with the key', attempt(*self.inside(PROGRAM, 'emit', f'--redis={url}', 'news')).stderr)


class WithBundledGlibc(OtherLinux, Checks, InRoot):
    @contextlib.contextmanager
    def resolving(self, name):
        (self.root / 'etc/resolv.conf').write_text('nameserver 127.0.0.1\nsearch cluster.test\n')
        with Dns() as dns:
            dns.names[f'{name}.cluster.test'] = ['127.0.0.1']
            yield

    def test_getaddrinfo_asks_dns_whichever_modules_are_configured(self):
        with self.resolving('redis'), self.running_redis():
            self.assert_reaches_redis('redis://redis')
            for modules in ('files dns', 'files mdns4_minimal [NOTFOUND=return] resolve [!UNAVAIL=return] dns'):
                (self.root / 'etc/nsswitch.conf').write_text(f'hosts: {modules}\n')
                self.assert_reaches_redis('redis://redis')

    def test_nodes_find_their_seed_in_dns(self):
        def node(number, *options):
            return self.inside(f'GOSSAMER_CLUSTER_SECRET={secret}', PROGRAM, f'--port={3000 + number}', '--cluster-join-time=100',
                               f'--cluster-listen=127.0.0.1:{7946 + number}', f'--ops-listen=127.0.0.1:{9464 + number}', *options)

        secret = os.urandom(32).hex()
        with self.resolving('seeds'), self.running(node(0)), self.running(node(1, '--cluster-join=seeds:7946')):
            until(lambda: 'gossamer_cluster_members{state="up"} 2' in ask('127.0.0.1:9464', '/metrics')[1], self.log.read_text)

    def test_postgresql_gets_the_name_of_the_user(self):
        (self.root / 'etc/passwd').write_text(f'alice:x:{USER}:{USER}::/:/bin/sh\n')
        for modules in ('files systemd', 'compat'):
            (self.root / 'etc/nsswitch.conf').write_text(f'passwd: {modules}\n')
            with self.subTest(modules), socket.create_server(('127.0.0.1', 0)) as database:
                database.settimeout(PATIENCE_S)
                url = f'postgresql://127.0.0.1:{database.getsockname()[1]}/chat?sslmode=disable'
                with subprocess.Popen(self.inside(f'GOSSAMER_STORE={url}', PROGRAM, '--log-level=error')) as node:
                    try:
                        with database.accept()[0] as connection:
                            self.assertIn(b'user\0alice\0', connection.recv(4096))
                    finally:
                        node.kill()


class Musl(WithBundledGlibc, Case):
    release = 'musl'

    def glibc_loader(self):
        return self.root / sh('patchelf', '--print-interpreter', self.home / 'any folder/libexec/gossamer')[1:]

    def test_musl_at_the_path_of_the_loader_is_not_taken_for_glibc(self):
        shutil.copy(next(self.root.glob('lib/ld-musl-*')), self.glibc_loader())
        self.assert_serves(PROGRAM)

    def test_a_loader_that_only_succeeds_is_not_taken_for_glibc(self):
        sh('g++', '-static-pie', '-xc++', '-', '-o', self.glibc_loader(), '-nostartfiles',
           input='#include <unistd.h>\nextern "C" void _start() { _exit(0); }')
        self.assertEqual(sh(*self.inside(f'{HOME}/any folder/libexec/gossamer', '--version')), '')
        self.assert_serves(PROGRAM)

    def test_libraries_for_musl_in_the_environment_are_not_loaded(self):
        (self.root / 'opt').mkdir()
        for name in ('libstdc++.so.6', 'libjemalloc.so.2'):
            shutil.copy(next(self.root.glob('usr/*.libs/libgcc_s*')), self.root / 'opt' / name)
        self.assert_serves('LD_PRELOAD=/opt/libjemalloc.so.2', 'LD_LIBRARY_PATH=/opt', PROGRAM)

    def test_runs_from_the_path_variable_and_from_a_folder_with_separators(self):
        (self.home / 'any folder').rename(self.home / 'a:b;c')
        (self.root / 'bin/gossamer').symlink_to(f'{HOME}/a:b;c/bin/gossamer')
        self.assert_serves('gossamer')

    def test_runs_in_a_root_without_a_shell_or_any_library(self):
        busybox = (self.root / 'bin/busybox').rename(self.folder / 'busybox')  # The test enters the root with it.
        for folder in ('usr', 'etc'):
            shutil.rmtree(self.root / folder)
        (self.root / 'usr/bin').mkdir(parents=True)
        busybox.rename(self.root / 'bin/busybox')
        self.assert_serves(PROGRAM)

    def test_the_launcher_names_what_is_missing(self):
        def assert_refuses(words, *command):
            ended = attempt(*command, '--version')
            self.assertEqual(ended.returncode, 1)
            self.assertIn(words, ended.stderr)

        assert_refuses('needs /proc', 'chroot', self.root, PROGRAM)
        shutil.copy(self.home / 'link', self.root / 'bin/gossamer')
        assert_refuses('/usr/libexec/gossamer: No such file or directory. Keep the whole folder', *self.inside('gossamer'))
        (self.home / 'any folder/glibc/gossamer').chmod(0o644)
        assert_refuses('glibc/gossamer: Permission denied', *self.inside(PROGRAM))


class Debian11(WithBundledGlibc, Case):
    release = 'debian11'

    def test_uses_the_name_services_of_the_system(self):
        sh('cp', '-a', '--remove-destination', f'{debian11_extras()}/.', self.root)
        (self.root / 'etc/nsswitch.conf').write_text('hosts: myhostname\n')
        with self.running_redis():
            self.assert_reaches_redis('redis://redis.localhost')

    def test_uses_the_configuration_and_the_authorities_of_an_older_openssl(self):
        sh('cp', '-a', '--remove-destination', f'{debian11_extras()}/.', self.root)
        self.assertTrue((self.root / 'usr/lib/ssl/openssl.cnf').is_file())
        certificate, key = self.certificate('redis')
        subject_hash = sh('openssl', 'x509', '-noout', '-hash', '-in', certificate)
        tls = ('--tls-port', '6380', '--tls-cert-file', certificate, '--tls-key-file', key, '--tls-auth-clients', 'no')
        with self.running_redis(*tls), self.trusting(certificate, f'etc/ssl/certs/{subject_hash}.0'):
            self.assert_reaches_redis('rediss://127.0.0.1:6380')


class NewGlibc(Checks, Case):
    release = 'bookworm'

    def test_the_glibc_of_the_system_is_used_without_its_cxx_runtime(self):
        for pattern in ('libstdc++*', 'libgcc_s*'):
            next(self.root.glob(f'usr/lib/*/{pattern}.so.[16]')).unlink()
        with self.running(self.inside(PROGRAM)) as node:
            self.assert_glibc(node.pid, False)

    def test_each_roll_chooses_again(self):
        with self.running(self.inside(PROGRAM, 'cluster', '--nodes=1'), 'nodes are up') as supervisor:
            self.assert_glibc(*children_of(supervisor.pid), False)
            next(self.root.glob('usr/lib/*/libm.so.6')).unlink()
            supervisor.send_signal(signal.SIGHUP)
            self.wait_for(supervisor, 'all nodes were replaced')
            self.assert_glibc(*children_of(supervisor.pid), True)

    def test_a_preload_applies_on_the_glibc_of_the_system(self):
        with self.running(self.inside('LD_PRELOAD=libBrokenLocale.so.1', PROGRAM)) as node:
            self.assertIn('libBrokenLocale', pathlib.Path(f'/proc/{node.pid}/maps').read_text())


if __name__ == '__main__':
    debian11_extras()  # It needs the package mirror, which the cases cannot reach.
    main(Musl, Debian11, NewGlibc)
