"""deploy/quickstart.sh: its options, the order of its steps, its output.

The script runs in a temporary folder, with its tools replaced by ones that record their calls. The program that they
"build" only listens on its port. All other tests depend on the real build, so it is not tested here.
"""
import contextlib
import itertools
import os
import pathlib
import re
import shutil
import socket
import stat
import subprocess
import unittest
from unittest import mock

from ports import free_ports
from program import PATIENCE_S, Case

SCRIPT = pathlib.Path(__file__).resolve().parents[2] / 'deploy' / 'quickstart.sh'

CMAKE = '''#!/usr/bin/env bash
echo "cmake $*" >> steps
case "$*" in
  *"--build"*)
    if [[ -e fails ]]; then echo "x.cpp:1: error: no"; exit 1; fi
    mkdir -p build/quickstart/gateway && cp program build/quickstart/gateway/gossamer ;;
esac
'''
PROGRAM = '''#!/usr/bin/env python3
import os, signal, socket, sys
signal.pthread_sigmask(signal.SIG_BLOCK, {signal.SIGTERM})  # A handler would miss a signal just before a blocking call.
with open('steps', 'a') as steps: steps.write('gossamer ' + ' '.join(sys.argv[1:]) + '\\n')
with open('admin', 'w') as admin: print(os.getenv('GOSSAMER_OPS_LISTEN'), os.getenv('GOSSAMER_ADMIN_UI_PASSWORD'), file=admin)
with open('store', 'w') as store: store.write(os.getenv('GOSSAMER_STORE', 'unset'))
with socket.socket() as held:
    held.setsockopt(socket.SOL_SOCKET, socket.SO_REUSEADDR, 1)
    held.bind(('127.0.0.1', int(sys.argv[sys.argv.index('--port') + 1])))
    held.listen()
    print('all nodes are up', flush=True)
    signal.sigwait({signal.SIGTERM})
'''


class Quickstart(Case):
    def setUp(self):
        super().setUp()
        for folder in ('deploy/client', 'examples/chat/web', 'tools'):
            (self.folder / folder).mkdir(parents=True)
        for script in (SCRIPT, SCRIPT.with_name('watch-build.sh'), SCRIPT.with_name('build-jobs.sh')):
            shutil.copy(script, self.folder / 'deploy')
        self.tool('deploy/install-deps.sh', '#!/bin/sh\necho "install-deps $*" >> steps\n')
        self.tool('deploy/client/fetch.sh', '#!/bin/sh\necho "fetch $*" >> steps\n')
        self.tool('tools/cmake', CMAKE)
        self.tool('program', PROGRAM)

    def tool(self, name, text):
        made = self.folder / name
        made.write_text(text, encoding='utf-8')
        made.chmod(made.stat().st_mode | stat.S_IXUSR)

    def start(self, *arguments):
        path = f"{self.folder / 'tools'}:{os.environ['PATH']}"
        return subprocess.Popen([self.folder / 'deploy' / 'quickstart.sh', *arguments], cwd='/', text=True,
                                env=os.environ | {'PATH': path}, stdout=subprocess.PIPE, stderr=subprocess.PIPE,
                                start_new_session=True)

    def run_to_end(self, *arguments):
        started = self.start(*arguments)
        output, errors = started.communicate(timeout=PATIENCE_S)
        return started.returncode, output, errors

    def steps(self):
        return (self.folder / 'steps').read_text(encoding='utf-8').splitlines()

    def test_installs_fetches_builds_starts_and_prints_the_address(self):
        port = free_ports(4)
        said = self.until_it_serves('--port', str(port))
        self.assertIn(f'http://localhost:{port} ', said)
        steps = self.steps()
        self.assertEqual([line.split()[0] for line in steps], ['install-deps', 'fetch', 'cmake', 'cmake', 'gossamer'])
        self.assertEqual(steps[-1], f'gossamer cluster --nodes 3 --port {port} --node-ports {port + 1} -- '
                                    '--client-dir build/client --web-dir examples/chat/web --log-level warn '
                                    '--connection-state-recovery=true')

    def until_it_serves(self, *arguments):
        started = self.start(*arguments)
        try:
            return ''.join(itertools.takewhile(lambda line: 'all nodes are up' not in line, started.stdout))
        finally:
            started.terminate()
            started.communicate(timeout=PATIENCE_S)
            self.assertEqual(started.returncode, 0)

    def admin_ui(self, **variables):
        """Returns the output, and the address and password that the program gets."""
        with mock.patch.dict(os.environ, variables):
            said = self.until_it_serves('--port', str(free_ports(4)))
        return said, *(self.folder / 'admin').read_text(encoding='utf-8').rstrip().split(' ')

    def test_prints_a_free_address_and_a_new_password_for_the_admin_ui(self):
        said, address, password = self.admin_ui()
        self.assertIn(f'http://{address}/admin/\n', said)
        self.assertIn(f'password {password}\n', said)
        self.assertRegex(password, '^[0-9a-f]{24}$')
        self.assertNotIn(password, self.steps()[-1])
        with socket.socket() as held:
            with contextlib.suppress(OSError):  # Another suite has taken the port since.
                held.bind(('127.0.0.1', int(address.split(':')[1])))
                held.listen()
            _, other_address, other_password = self.admin_ui()
            self.assertNotEqual(other_address, f'127.0.0.1:{held.getsockname()[1]}')
        self.assertNotEqual(other_password, password)

    def test_keeps_the_users_own_settings_for_the_admin_ui(self):
        said, *got = self.admin_ui(GOSSAMER_OPS_LISTEN='127.0.0.1:9000', GOSSAMER_ADMIN_UI_PASSWORD='my-own-password')
        self.assertEqual(got, ['127.0.0.1:9000', 'my-own-password'])
        self.assertNotIn('my-own-password', said)
        self.assertEqual(self.admin_ui(GOSSAMER_ADMIN_UI_PASSWORD_FILE='file')[2], 'None')
        self.assertEqual(self.admin_ui(GOSSAMER_OPS_LISTEN='')[1:], ('', 'None'))

    def store(self, **variables):
        """Returns the output, and the store that the program gets."""
        others = {name: value for name, value in os.environ.items() if not name.startswith('GOSSAMER_STORE')}
        with mock.patch.dict(os.environ, others | variables, clear=True):
            said = self.until_it_serves('--port', str(free_ports(4)))
        return said, (self.folder / 'store').read_text(encoding='utf-8')

    def test_keeps_the_chat_in_a_private_folder_of_its_own_tree(self):
        file = self.folder / 'build/chat/chat.db'
        said, store = self.store()
        self.assertEqual(store, f'sqlite:{file}')
        self.assertIn(f' {file};', said)
        self.assertEqual(stat.S_IMODE(file.parent.stat().st_mode), 0o700)
        file.write_text('messages', encoding='utf-8')
        self.assertEqual((self.store()[1], file.read_text(encoding='utf-8')), (store, 'messages'))

    def test_keeps_the_users_own_store_and_does_not_print_it(self):
        url = 'postgresql://chat:my-own-password@127.0.0.1/chat'
        said, store = self.store(GOSSAMER_STORE=url)
        self.assertEqual(store, url)
        self.assertNotIn('my-own-password', said)
        self.assertEqual(self.store(GOSSAMER_STORE='')[1], '')
        self.assertEqual(self.store(GOSSAMER_STORE_FILE='url')[1], 'unset')
        self.assertFalse((self.folder / 'build/chat').exists())

    def test_starts_as_many_nodes_as_asked(self):
        self.until_it_serves('--port', str(free_ports(2)), '--nodes', '1')
        self.assertIn(' cluster --nodes 1 ', self.steps()[-1])

    def test_a_flag_or_the_environment_decides_about_recovery(self):
        flag = '--connection-state-recovery'
        for variable, arguments, value in (('false', [], 'false'), ('false', [flag], 'true'), ('', [f'{flag}=true'], 'true'),
                                           ('true', [f'{flag}=false'], 'false')):
            with mock.patch.dict(os.environ, GOSSAMER_CONNECTION_STATE_RECOVERY=variable):
                self.until_it_serves('--port', str(free_ports(4)), *arguments)
            self.assertEqual([word for word in self.steps()[-1].split() if flag in word], [f'{flag}={value}'])

    def test_builds_without_starting_if_asked(self):
        code, output, _ = self.run_to_end('--build-only')
        self.assertEqual(code, 0)
        self.assertIn('built build/quickstart/gateway/gossamer', output)
        self.assertNotIn('gossamer', [line.split()[0] for line in self.steps()])

    def test_serves_without_pages_if_npm_fails(self):
        self.tool('deploy/client/fetch.sh', '#!/bin/sh\nexit 1\n')
        said = self.until_it_serves('--port', str(free_ports(4)))
        self.assertIn('going on without the chat page', said)
        self.assertNotIn('/admin/', said)
        self.assertRegex(self.steps()[-1], '^gossamer cluster .* -- --log-level')

    def test_builds_with_make_if_ninja_is_missing_and_stays_with_it(self):
        for name in ('bash', 'cp', 'dirname', 'find', 'mkdir', 'rm', 'sed'):
            (self.folder / 'tools' / name).symlink_to(shutil.which(name))

        def build():
            with mock.patch.dict(os.environ, PATH='/none', CMAKE_BUILD_PARALLEL_LEVEL='7'):
                self.assertEqual(self.run_to_end('--build-only')[0], 0)
            return ' '.join(self.steps()[-2:])

        self.assertRegex(build(), '-G Unix Makefiles .* -j 7 ')
        self.tool('tools/ninja', '')
        self.assertIn('-G Ninja', build())
        self.file('build/quickstart/Makefile', '')
        self.file('build/quickstart/CMakeCache.txt', 'CMAKE_GENERATOR:INTERNAL=Unix Makefiles\n')
        self.assertIn('-G Unix Makefiles', build())

    def test_shows_what_cmake_misses(self):
        self.tool('tools/cmake', '#!/bin/sh\necho "CMake Error: no CAF"; seq 30; exit 1\n')
        code, _, errors = self.run_to_end('--build-only')
        self.assertEqual(code, 1)
        self.assertIn('no CAF', errors)

    def test_shows_why_the_build_failed(self):
        (self.folder / 'fails').touch()
        code, _, errors = self.run_to_end('--build-only')
        self.assertEqual(code, 1)
        self.assertIn('x.cpp:1: error: no', errors)
        self.assertIn('quickstart: the build failed', errors)

    def test_refuses_wrong_options_before_any_step(self):
        for arguments in (['--prot', '1'], ['--port'], ['--port', '0'], ['--port', '65536'], ['--port=x'], ['--nodes', '0'], ['--nodes=ten'],
                          ['--connection-state-recovery=maybe']):
            code, _, errors = self.run_to_end(*arguments)
            self.assertEqual(code, 1, arguments)
            self.assertTrue(re.search(r'^quickstart: ', errors, re.M), errors)
        self.assertFalse((self.folder / 'steps').exists())
        code, output, _ = self.run_to_end('--help')
        self.assertEqual(code, 0)
        self.assertIn('--build-only', output)


if __name__ == '__main__':
    unittest.main(verbosity=2)
