"""Two operators take a cluster from bare hosts through rolls and changes with deploy/cluster, while clients listen.

GOSSAMER_ARCHIVE names the archive; without it, the archive is made from GOSSAMER_PACKAGE. FRONT_PROGRAM and WORKER_PROGRAM
are those of examples/custom_actor. Needs root, and installs sshd if there is none. Each test has its own network, mount and
process namespaces. One test builds the last release from the git history, once.
"""
import json
import os
import pathlib
import re
import shutil
import signal
import subprocess
import sys
import tempfile
import unittest
import unittest.mock

HERE = pathlib.Path(__file__).resolve().parent
sys.path += [str(HERE.parent / 'program'), str(HERE.parent / 'runner')]
from archive_test import make_archive  # noqa: E402
from commands import attempt, sh, until  # noqa: E402
from program import environment  # noqa: E402
from revoked import API_KEY  # noqa: E402
from ssh_hosts import Hosts  # noqa: E402

LONG_NAME = 'web4-' + 'with-a-very-long-name-' * 3 + 'example'
ADDRESSES = {'web1': '10.99.0.1', 'web2': '10.99.0.2', 'web3': '10.99.0.3', LONG_NAME: '10.99.0.4'}
DEFAULT_CONFIG = f'app = "backend"\nauth_anonymous = true\napi_key = "{API_KEY}"\nlanes = 1\n'
CONFIG = DEFAULT_CONFIG + 'connection_state_recovery = true\n'
SCRIPT_TIME_S = 600
BUILD_TIME_S = 1800
LAST_RELEASE = re.search(r"const commit = '(\w+)'", (HERE.parent / 'compat/release.mjs').read_text())[1]


class Deployment(unittest.TestCase):
    script_variables = {'GOSSAMER_INTERNAL_UP_TIME': '0'}

    def run(self, result=None):
        if os.getpid() == 1:
            return super().run(result)
        command = ['unshare', '--net', '--mount', '--pid', '--fork', '--kill-child', '--mount-proc', sys.executable, '-B',
                   __file__, self.id().removeprefix('__main__.')]
        return unittest.FunctionTestCase(lambda: subprocess.run(command, check=True), description=self.id()).run(result)

    def setUp(self):
        self.folder = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory(ignore_cleanup_errors=True)))
        self.hosts = Hosts(self.folder, ADDRESSES)
        self.scripts = shutil.copytree(HERE.parents[1] / 'deploy/cluster', self.folder / 'clone/deploy/cluster')
        self.executable('clone/deploy/package.sh', f'echo {os.environ["GOSSAMER_ARCHIVE"]}')  # The real one needs the network.
        self.configure(CONFIG)

    def executable(self, name, text):
        path = self.folder / name
        path.unlink(missing_ok=True)
        path.write_text(f'#!/bin/bash\n{text}\n')
        path.chmod(0o755)
        return path

    def configure(self, text, names=ADDRESSES):
        for name in names:
            (self.folder / name / 'gossamer.toml').write_text(text)

    def list_hosts(self, keys):
        (self.folder / 'hosts').write_text(''.join(f'host={name} {text}\n' for name, text in keys.items()))

    def begin(self, operator, script, *arguments):
        (self.folder / operator).mkdir(exist_ok=True)
        return subprocess.Popen(
            [self.scripts / f'{script}.sh', '--inventory', self.folder / 'hosts', *arguments], stdout=subprocess.PIPE,
            stderr=subprocess.STDOUT, text=True, start_new_session=True,
            env=environment(HOME=str(self.folder / operator), XDG_CONFIG_HOME='', PATH=f'{self.folder}/bin:/usr/bin:/bin',
                            **self.script_variables))

    def finish(self, process, code):
        output = process.communicate(timeout=SCRIPT_TIME_S)[0]
        print(output, end='', flush=True)
        self.assertEqual(process.returncode, code, output)
        self.assertNotIn('Welcome', output)
        return output

    def call(self, operator, script, *arguments, code=0):
        return self.finish(self.begin(operator, script, *arguments), code)

    def pids(self, names):
        return {name: self.hosts.node_pids(name) for name in names}

    def listen(self, kind, names):
        places = (ADDRESSES.get(name, name) for name in names)
        audience = subprocess.Popen(['node', HERE / 'ssh_audience.mjs', kind, API_KEY, *places],
                                    stdin=subprocess.PIPE, stdout=subprocess.PIPE, text=True)
        self.assertEqual(audience.stdout.readline(), 'ready\n')
        return audience

    def assert_missed_nothing(self, audience):
        result = json.loads(audience.communicate(timeout=SCRIPT_TIME_S)[0])
        print(result)
        self.assertEqual((result['missed'], result['problems']), (0, []))
        self.assertGreater(result['confirmed'], 100)
        self.assertGreater(result['recoveries'], 12)
        return result

    def assert_rolls(self, operator, names, *arguments):
        before = self.pids(names)
        self.assertIn('all listed nodes are ready and linked', self.call(operator, 'roll', *arguments))
        for name, pids in self.pids(names).items():
            self.assertFalse(pids & before[name], name)

    def begin_roll_at(self, name, operator):
        """Returns a roll.sh that has begun to replace the nodes of this host."""
        before = self.hosts.node_pids(name)
        roll = self.begin(operator, 'roll')
        until(lambda: self.hosts.node_pids(name) != before or roll.poll() is not None, lambda: f'a new node on {name}')
        return roll

    def interrupt_two_rolls(self, names):
        roll = self.begin_roll_at(names[0], 'ann')
        self.assertRegex(self.call('ben', 'roll', code=1), r'is locked by .* roll.sh has pid \d+.*nothing was changed')
        os.killpg(roll.pid, signal.SIGINT)
        self.assertRegex(self.finish(roll, 1), r'interrupted: \S+ finishes its step by itself')
        # The next script waits for that step. Then all its connections end.
        (self.folder / 'ssh_pids').unlink()
        roll = self.begin_roll_at(names[-1], 'ben')
        for pid in (self.folder / 'ssh_pids').read_text().split():
            if pathlib.Path(f'/proc/{pid}').exists():
                os.kill(int(pid), signal.SIGKILL)
        self.assertIn('because the connection was lost', self.finish(roll, 1))
        self.assert_rolls('ann', names)

    def variant_of_archive(self, name, is_broken=False, program=None):
        """A broken release passes all checks, but its nodes end at once."""
        top = self.folder / name / 'gossamer'
        top.mkdir(parents=True)
        sh('tar', '-xzf', os.environ['GOSSAMER_ARCHIVE'], '-C', top, '--strip-components=1')
        (top / 'README').write_text(name)
        if program:
            shutil.copy(program, top / 'libexec/gossamer')
            sh('patchelf', '--force-rpath', '--set-rpath', '$ORIGIN/../lib', top / 'libexec/gossamer')
        if is_broken:
            self.executable(top / 'bin/gossamer',
                            '[[ $1 != -* || $* == *--print-config* ]] && exec "${0%/*}/../libexec/gossamer" "$@"')
        sh('tar', '-czf', self.folder / f'{name}.tar.gz', '-C', top.parent, 'gossamer')
        return self.folder / f'{name}.tar.gz'

    def release_of(self, name, folder='release'):
        return (self.hosts.state(name) / folder / 'gossamer/README').read_text()

    def test_the_program(self):
        flags = 'flags="--config gossamer.toml"'
        keys = {'web1': f'address=10.99.0.1 {flags}', 'web2': f'address=web2.test spare-port=7950 {flags}',
                'web3': f'address=10.99.0.3 nodes=1 {flags}'}
        self.list_hosts(keys)
        self.assertRegex(self.call('ann', 'up'),
                         r'(?s)made the secret.*ready and linked: 5\n.*web3: its nodes do not survive a reboot')
        audience = self.listen('backend', ADDRESSES)

        secret = (self.hosts.state('web1') / 'secret').read_text()
        second = self.variant_of_archive('second')
        login_count = self.hosts.login_count('web1')
        self.assert_rolls('ben', keys, '--install', second)
        self.assertEqual(self.hosts.login_count('web1'), login_count + 1)
        self.assertEqual({(self.hosts.state(name) / 'secret').read_text() for name in keys}, {secret})
        self.assertEqual({self.release_of(name) for name in keys}, {'second'})
        self.assertIn('a Socket.IO server', self.release_of('web3', 'release.previous'))

        before = self.pids(keys)
        self.configure(CONFIG + 'ping_intervall = 5000\n', ['web3'])
        self.assertRegex(self.call('ben', 'roll', code=1),
                         r'(?s)ping_intervall.*web3 could not start its nodes again; nothing was changed')
        self.assertEqual(self.pids(keys), before)
        self.configure(CONFIG)

        output = self.call('ann', 'roll', '--install', self.variant_of_archive('third', is_broken=True), code=1)
        self.assertRegex(output, r'(?s)web1: restored the previous release.*ready and linked: 5.*As before: web2, web3')
        self.assertEqual({self.release_of(name) for name in keys}, {'second'})

        keys[LONG_NAME] = f'address={LONG_NAME[:4]}.test nodes=1 {flags}'
        self.list_hosts(keys)
        self.assertIn('no host knows an address for web4.test', self.call('ben', 'up', code=1))
        keys[LONG_NAME] = f'address=10.99.0.4 nodes=1 {flags}'
        self.list_hosts(keys)
        self.assertRegex(self.call('ben', 'up', '--install', second),
                         r"(?s)using the hosts' secret.*ready and linked: 6\n")

        self.list_hosts({'web1': keys['web1']})
        self.assertRegex(self.call('ben', 'status'), r'linked: 2\. Further members: web2-1 web2-2 web3-1 web4-\S+\n')
        self.list_hosts(keys)
        self.call('ann', 'down', '--host', 'web3')
        self.assertIn('web3 is down', self.call('ann', 'status', code=1))
        del keys['web3']
        self.list_hosts(keys)
        self.interrupt_two_rolls(list(keys))
        self.assert_missed_nothing(audience)
        self.assertEqual(self.call('ben', 'down').count(': down'), 3)

    def test_a_host_that_has_missed_a_deploy_and_the_way_back(self):
        keys = {name: f'address={ADDRESSES[name]} nodes=1 flags="--lanes=1 --drain-time=0"' for name in ('web1', 'web2')}
        first, second = self.variant_of_archive('first'), self.variant_of_archive('second')
        self.list_hosts(keys)
        self.call('ann', 'up', '--install', first)
        self.call('ann', 'down', '--host', 'web1')
        self.list_hosts({'web2': keys['web2']})
        self.call('ann', 'roll', '--install', second)
        self.list_hosts(keys)
        for script in ('up', 'status'):
            output = self.call('ben', script, code=1)
            self.assertRegex(output, rf'(?s)web1: [^\n]*runs the archive {first} .*web2: [^\n]*runs the archive {second} ')
            self.assertRegex(output, rf'web1 has missed the latest archive.*run roll.sh --inventory \S+ --install {second}\n')
        self.call('ben', 'roll', '--install', second)
        self.call('ben', 'status')

        self.assert_rolls('ann', keys, '--back')
        self.assertEqual({self.release_of(name) for name in keys}, {'first'})
        self.assertIn('web1, web2 cannot go back; nothing was changed', self.call('ann', 'roll', '--back', code=1))

        # Only the hosts that have got a release go back from it.
        self.list_hosts({'web2': keys['web2']})
        self.call('ann', 'roll', '--install', second)
        self.list_hosts(keys)
        before = self.pids(['web1'])
        self.call('ann', 'roll', '--back')
        self.assertEqual(({self.release_of(name) for name in keys}, self.pids(['web1'])), ({'first'}, before))

    def test_a_cluster_of_the_last_release_and_its_scripts(self):
        program = sh(HERE.parent / 'cluster/build-release.sh', LAST_RELEASE, 'gossamer', timeout=BUILD_TIME_S)
        old = self.variant_of_archive('last', program=program)
        keys = {name: f'address={ADDRESSES[name]} nodes=1 flags="--config gossamer.toml"' for name in ('web1', 'web2', 'web3')}
        self.list_hosts(keys)
        (self.folder / 'old').mkdir()
        sh('git', '-C', HERE.parents[1], 'archive', '-o', self.folder / 'old.tar', LAST_RELEASE, 'deploy/cluster')
        sh('tar', '-xf', self.folder / 'old.tar', '-C', self.folder / 'old')
        with unittest.mock.patch.object(self, 'scripts', self.folder / 'old/deploy/cluster'):
            self.call('ann', 'up', '--install', old)
        audience = self.listen('backend', keys)
        # Only the new nodes vote.
        for arguments, has_votes in ((('--install', os.environ['GOSSAMER_ARCHIVE']), True), (('--back',), False)):
            self.assert_rolls('ben', keys, *arguments)
            until(lambda wanted=has_votes: ('side: majority' in self.call('ben', 'status')) == wanted, lambda: 'the votes')
        self.assertEqual({self.release_of(name) for name in keys}, {'last'})
        self.assert_missed_nothing(audience)
        self.assertEqual(self.call('ben', 'down').count(': down'), 3)

    def start_nginx(self):
        """Runs the shipped file, and returns its URL."""
        text = (HERE.parents[1] / 'deploy/nginx/by-session.conf').read_text().replace('10.0.0.', '10.99.0.')
        paths = ''.join(f'{name}_temp_path /run/{name}; ' for name in ('client_body', 'proxy', 'fastcgi', 'uwsgi', 'scgi'))
        text = re.sub(r'(?m)^error_log .*', 'error_log stderr crit;', text).replace('\nhttp {', f'\nhttp {{ {paths}')
        (self.folder / 'nginx.conf').write_text(text)
        subprocess.Popen(['/usr/sbin/nginx', '-e', 'stderr', '-g', 'daemon off;', '-c', self.folder / 'nginx.conf'])
        until(lambda: attempt('curl', 'http://127.0.0.1/').returncode == 0, lambda: 'the start of nginx')
        return 'http://127.0.0.1'

    def test_backend_mode_behind_nginx_with_default_options(self):
        self.script_variables = {}
        self.configure(DEFAULT_CONFIG)
        keys = {name: f'address={ADDRESSES[name]} {more} flags="--config gossamer.toml"'
                for name, more in (('web1', 'nodes=1'), ('web2', 'nodes=1 spare-port=7950'), ('web3', ''))}
        self.list_hosts(keys)

        def program(name, before=''):
            return self.executable(name, f'{before}\nexec "${{0%/*}}/gossamer/bin/gossamer" "$@"')

        self.call('ann', 'up', '--install', program('first'))
        url = self.start_nginx()
        audience = self.listen('backend', [url])
        second = program('second', '# the second release')
        self.assert_rolls('ann', keys, '--install', second)
        self.call('ann', 'down', '--host', 'web2')
        self.call('ann', 'up')
        self.assertEqual(self.assert_missed_nothing(audience)['failed'], [])

        # This release crashes on web2 only, so web1 has it by then. Only the clients of the crashed node lose their sessions.
        audience = self.listen('backend', [url])
        crash = ('[[ -z $LISTEN_PID || $HOME != */web2 || -e /run/crashed ]] || '
                 f'(exec 3>&-; {self.await_roll_of("web2")}; sleep 4; echo $$ > /run/crash) &')
        output = self.call('ann', 'roll', '--install', program('third', crash), code=1)
        self.assertRegex(output, r'(?s)ready and linked: 4.*Restored: web2, web1. As before: web3')
        self.assertEqual({(self.hosts.state(name) / 'release/app').read_text() for name in keys}, {second.read_text()})
        result = json.loads(audience.communicate(timeout=SCRIPT_TIME_S)[0])
        print(result)
        self.assertEqual((result['failed'], result['missed']), ([], 0))
        self.assertLessEqual(len(result['problems']), result['clientsOfCrashed'])

    def await_roll_of(self, name):
        """Returns a command that waits for the end of this host's next roll."""
        log = self.hosts.state(name) / 'log'
        return f'until (($(grep -c "were replaced" {log}) > {log.read_text().count("were replaced")})); do sleep 0.2; done'

    def test_front_nodes_and_workers(self):
        front, worker = (shutil.copy(os.environ[f'{job}_PROGRAM'], self.folder / job.lower()) for job in ('FRONT', 'WORKER'))
        sh('strip', front, worker)
        keys = {'web1': f'address=10.99.0.1 install={front}', 'web2': f'address=10.99.0.2 install={worker}',
                'web3': f'address=10.99.0.3 nodes=1 install={worker}'}
        self.list_hosts(keys)
        self.call('ann', 'up')
        audience = self.listen('lobby', ['web1', LONG_NAME])
        with open(worker, 'ab') as file:
            file.write(b'the second release')
        self.assert_rolls('ben', keys)
        self.assertTrue((self.hosts.state('web3') / 'release/app').read_bytes().endswith(b'the second release'))

        self.list_hosts(keys | {'web2': f'address=10.99.0.2 install={self.executable("broken", "exit 1")}'})
        self.assertRegex(self.call('ben', 'roll', code=1),
                         r'(?s)web2: restored the previous release.*Rolled: web1. Restored: web2. As before: web3')

        keys[LONG_NAME] = f'address=10.99.0.4 nodes=1 install={front}'
        self.list_hosts(keys)
        self.assertIn('ready and linked: 6', self.call('ben', 'up'))
        self.call('ann', 'down', '--host', 'web3')
        del keys['web3']
        self.list_hosts(keys)
        self.interrupt_two_rolls(list(keys))
        self.assert_missed_nothing(audience)

    def test_hosts_that_do_not_reach_each_other(self):
        self.list_hosts({'web1': 'address=10.99.0.1', 'web2': ''})
        self.assertIn('web2: the other hosts cannot reach a loopback address', self.call('ann', 'up', code=1))
        self.list_hosts({'web1': 'address=10.99.0.1 nodes=1', 'web2': 'address=10.99.0.2 nodes=1 cluster-port=8000'})
        self.hosts.ip('web2', 'route', 'add', 'blackhole', '10.99.0.1')
        self.assertRegex(self.call('ann', 'up', code=1), r'(?s)web1 does not reach web2 at 10.99.0.2:8000.*are down again')
        self.assertEqual(self.call('ann', 'status', code=1).count(': down'), 2)
        self.hosts.ip('web2', 'route', 'del', 'blackhole', '10.99.0.1')
        self.call('ann', 'up')
        self.hosts.ip('web2', 'route', 'add', 'blackhole', '10.99.0.1')
        until(lambda: self.begin('ann', 'status').wait() == 1, lambda: 'a failing status')
        before = self.pids(['web1', 'web2'])
        self.assertRegex(self.call('ann', 'roll', code=1), r'(?s)web2 does not reach web1 at 10.99.0.1:7946.*nothing was changed')
        self.assertEqual(self.pids(['web1', 'web2']), before)

    def test_secrets(self):
        keys = {name: f'address={ADDRESSES[name]} nodes=1 flags=--lanes=1' for name in ('web1', 'web2')}
        self.list_hosts(keys | {'gone': 'address=10.99.0.9'})
        self.assertIn('gone cannot be used; nothing was changed', self.call('ann', 'up', code=1))
        own = self.folder / 'ann/.config/gossamer/secret'
        self.assertFalse(own.exists())
        self.list_hosts(keys)
        self.call('ann', 'up')
        first = own.read_text()

        def stored():
            return {(self.hosts.state(name) / 'secret').read_text() for name in keys}

        def keyring(name, action):
            state = self.hosts.state(name)
            sh(state / 'release/gossamer/bin/gossamer', 'keyring', action, '--dir', state / 'run', '--file', own)

        own.write_text(os.urandom(32).hex() + '\n')
        keyring('web1', 'install')
        self.assertIn("using the hosts' secret, which differs", self.call('ann', 'roll'))
        self.assertEqual(stored(), {first})
        for name in keys:
            keyring(name, 'install')
        self.assert_rolls('ann', keys)
        self.assertEqual(stored(), {own.read_text()})

        own.write_text(os.urandom(32).hex() + '\n')
        self.assert_rolls('ann', keys, '--new-secret')
        self.assertEqual(stored(), {own.read_text()})

        # A colleague with another secret restarts one host by an inventory of only that host.
        second = own.read_text()
        own.write_text(first)
        self.list_hosts({'web2': keys['web2']})
        self.call('ann', 'down')
        self.call('ann', 'up')
        self.assertEqual(stored(), {second})
        self.list_hosts(keys)
        self.call('ann', 'up')
        for name in keys:
            (self.hosts.state(name) / 'secret').write_text(first)
        self.assertRegex(self.call('ann', 'roll', code=1),
                         r'(?s)web1: \S+ has the keys.*web2: .*accept neither.*nothing was changed')
        self.call('ann', 'down')
        own.write_text(second)
        self.call('ann', 'up')
        self.assertEqual(stored(), {second})


def main():
    if os.getpid() != 1 and not os.path.exists('/usr/sbin/sshd'):
        sh('apt-get', '-qq', 'install', '-y', '--no-install-recommends', 'openssh-server', 'openssh-client', 'iproute2',
           timeout=SCRIPT_TIME_S)
    with tempfile.TemporaryDirectory() as folder:
        if 'GOSSAMER_ARCHIVE' not in os.environ:
            os.environ['GOSSAMER_ARCHIVE'] = make_archive(folder)
        unittest.main(verbosity=2, warnings='ignore')


if __name__ == '__main__':
    main()
