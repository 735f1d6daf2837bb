"""A user without privileges installs and runs the npm packages, in the roots of archive_test.py with this machine's Node and npm.

GOSSAMER_NPM_FOLDER has the two packages. Without it, they are made from GOSSAMER_PACKAGE, as deploy/package.sh does.
Needs root. The network namespace has only loopback.
"""
import http.server
import json
import os
import pathlib
import shutil
import signal
import subprocess
import sys
import tarfile
import tempfile
import threading

from archive_test import (DEPLOY, HERE, Case, Root, assert_has_licences, attempt, children_of, make_archive, minimal_root,
                          run_without_network, sh, until)

SOURCES = DEPLOY.parent / 'gateway/npm_package'
VERSION = json.loads((SOURCES / 'package.json').read_text())['version']
NAMES = ('socket.io-gossamer', 'socket.io-gossamer-linux-' + sh('node', '-p', 'process.arch'))
FILES = [f'{name}-{VERSION}.tgz' for name in NAMES]


def packages():
    return [pathlib.Path(os.environ['GOSSAMER_NPM_FOLDER'], file).resolve() for file in FILES]


def ask(event):
    return json.loads(sh('node', HERE / 'ask.mjs', 'http://127.0.0.1:3000', event))


class InRoot(Root):
    """The cases for each release."""

    @classmethod
    def original_root(cls):
        return minimal_root(cls.release, 'libatomic1')  # Node needs it.

    def add_node(self):
        sh(HERE / 'copy-node.sh', self.root)
        (self.root / 'bin/env').symlink_to('busybox')

    def setUp(self):
        super().setUp()
        self.add_node()
        for package in packages():
            shutil.copy(package, self.home)
        shutil.copytree(HERE / 'npm_project', self.home, dirs_exist_ok=True)
        sh(*self.in_project('sh', '-c', 'echo {} > package.json'))
        sh(*self.in_project('npm', 'install', '--offline', *(f'./{file}' for file in FILES)))
        # Node finds socket.io above the project, so npm needs no registry.
        shutil.copytree(HERE.parent / 'clients/node_modules', self.root / 'node_modules', symlinks=True)

    def in_project(self, *command):
        return self.inside('npm_config_update_notifier=false', 'sh', '-c', 'cd && exec "$@"', 'sh', *command)

    def test_two_workers_are_one_server_under_the_preload(self):
        def members():
            ended = attempt(*self.in_project('npx', '--no', 'gossamer', 'members'))
            return ended.stdout + ended.stderr

        with self.running(self.in_project('node', '-r', 'socket.io-gossamer/register', 'workers.cjs')):
            until(lambda: members().count(' up ') == 2, lambda: members() + self.log.read_text())
            self.assertEqual(ask('census'), [1, 2])

    def test_an_es_module_attaches(self):
        with self.running(self.in_project('node', 'explicit.mjs')) as application:
            self.assertIn('# TYPE gossamer_', ask('metrics'))
            (child,) = children_of(application.pid)
            self.assert_glibc(child, self.needs_bundled_glibc)

    def test_the_addon_ends_a_stuck_process_after_a_signal(self):
        ended = attempt(*self.in_project('node', 'stuck.cjs'))
        self.assertEqual((ended.returncode, ended.stdout), (-signal.SIGTERM, 'survived the first signal\n'), ended.stderr)


class Debian12(InRoot, Case):
    release = 'bookworm'


class Debian13(InRoot, Case):
    release = 'trixie'


class EmptyRegistry(http.server.BaseHTTPRequestHandler):
    def do_GET(self):
        self.server.asked.append(self.path)
        self.send_error(404)


class Installation(Case):
    def setUp(self):
        super().setUp()
        self.registry = self.enterContext(http.server.ThreadingHTTPServer(('127.0.0.1', 0), EmptyRegistry))
        self.registry.asked = []
        threading.Thread(target=self.registry.serve_forever, daemon=True).start()
        self.addCleanup(self.registry.shutdown)
        (self.folder / 'package.json').write_text('{}')

    def npm(self, *arguments, **variables):
        sh('npm', *arguments, f'--registry=http://127.0.0.1:{self.registry.server_port}', '--no-audit', '--no-update-notifier',
           cwd=self.folder, env={'PATH': os.environ['PATH'], 'HOME': self.folder} | variables)

    def test_asks_no_registry_and_has_no_install_script(self):
        for package in packages():
            self.npm('install', package)
        self.npm('update')
        self.assertEqual(self.registry.asked, [])
        lock = (self.folder / 'package-lock.json').read_text()
        self.assertEqual(list(json.loads(lock)['packages']), ['', *(f'node_modules/{name}' for name in NAMES)])
        self.assertNotIn('hasInstallScript', lock)

    def test_the_lock_file_works_on_other_systems(self):
        self.npm('install', *packages())
        for field, value in (('platform', 'darwin'), ('arch', 's390x')):
            # The options --os and --cpu of npm apply only to optional dependencies.
            (self.folder / 'other.cjs').write_text(f"Object.defineProperty(process, '{field}', {{ value: '{value}' }});")
            shutil.rmtree(self.folder / 'node_modules')
            self.npm('ci', NODE_OPTIONS='-r ./other.cjs')
            self.assertEqual(sh('node', '-p', 'typeof require("socket.io-gossamer").attach', cwd=self.folder), 'function')

    def refusal(self, **fields):
        """Returns the one line that the command prints if `process` has these fields."""
        descriptors = json.dumps({field: {'value': value} for field, value in fields.items()})
        (self.folder / 'other.cjs').write_text(f'Object.defineProperties(process, {descriptors});')
        ended = attempt('node', '-r', './other.cjs', 'node_modules/.bin/gossamer', '--version',
                        cwd=self.folder, env={'PATH': os.environ['PATH']})
        self.assertEqual((ended.returncode, ended.stderr.count('\n')), (1, 1), ended.stderr)
        return ended.stderr

    def test_a_missing_or_wrong_package_gets_the_name_of_the_right_one(self):
        self.npm('install', packages()[0])
        self.assertIn(f'the package {NAMES[1]}, which has the gossamer program, is not installed. Install', self.refusal())
        self.npm('install', packages()[1])
        other = 'arm64' if NAMES[1].endswith('x64') else 'x64'
        self.assertRegex(self.refusal(arch=other), f'linux-{other}, which .* {NAMES[1]} is for another architecture')
        self.assertIn('s390x. Use a Node for x64 or arm64', self.refusal(arch='s390x'))
        self.assertIn('only on Linux', self.refusal(platform='darwin'))
        (self.folder / 'node_modules' / NAMES[1] / 'bin/gossamer').chmod(0o644)
        self.assertIn('bin/gossamer EACCES', self.refusal())


class Contents(Case):
    def test_the_first_package_has_all_sources_and_the_licence(self):
        sources = {f'package/{file.relative_to(SOURCES)}' for file in SOURCES.rglob('*.c[jt]s')}
        with tarfile.open(packages()[0]) as package:
            missing = {'package/LICENSE', *sources} - set(package.getnames())
        self.assertEqual(missing, {name for name in sources if name.startswith('package/test/')})

    def test_the_program_has_its_licences_and_no_web_files(self):
        sh('tar', '-xf', packages()[1], '-C', self.folder, '--strip-components=1')
        self.assertEqual({one.name for one in self.folder.iterdir()},
                         {'bin', 'glibc', 'lib', 'libexec', 'licenses', 'LICENSE', 'README', 'index.cjs', 'package.json'})
        assert_has_licences(self, self.folder)
        self.assertRegex((self.folder / 'README').read_text(), r'(?s)glibc 2\.\d+.*LGPL.*licenses/INDEX')

    def test_an_archive_of_another_release_or_without_the_addon_is_refused(self):
        for version, words in (('0.4.0', f'needs gossamer {VERSION}'), (VERSION, 'lacks bin/gossamer-descriptors.node')):
            with tarfile.open(self.folder / 'archive', 'w:gz') as archive:
                archive.add(self.folder, f'gossamer-{version}-linux-amd64', recursive=False)
            ended = attempt(DEPLOY / 'make-npm.sh', self.folder / 'archive', self.folder)
            self.assertEqual((ended.returncode, list(self.folder.glob('*.tgz'))), (1, []))
            self.assertIn(words, ended.stderr)


def provide_packages():
    """Unless the packages are given, makes them and restarts this suite."""
    os.umask(0o022)
    if 'GOSSAMER_NPM_FOLDER' not in os.environ:
        with tempfile.TemporaryDirectory() as folder:
            printed = sh(DEPLOY / 'make-npm.sh', make_archive(folder), folder, timeout=600)
            os.environ['GOSSAMER_NPM_FOLDER'] = folder
            assert printed.splitlines() == [str(one) for one in packages()], printed
            sys.exit(subprocess.call([sys.executable, '-B', *sys.argv]))


def main(*cases):
    provide_packages()
    run_without_network(cases)


if __name__ == '__main__':
    main(Debian12, Debian13)
