"""deploy/cluster, deploy/systemd and `gossamer doctor`, with the real program.

Their files are in a temporary folder. tests/deploy/ssh_test.py starts hosts and uses ssh.
CMakeLists.txt divides the classes between two suites, so name a new class there.
"""
import contextlib
import json
import os
import pathlib
import re
import shutil
import signal
import socket
import subprocess
import sys
import time
import unittest

from ports import free_ports
from program import PATIENCE_S, POLLING, Case, Running, environment, get, path, run, use_own_network, utf16_refusal, wait_until

sys.path.append(str(pathlib.Path(__file__).resolve().parents[1] / 'runner'))
from revoked import API_KEY, BACKEND, revoke, revoked_users  # noqa: E402

DEPLOY = pathlib.Path(__file__).resolve().parents[2] / 'deploy'


class Scripts(Case):
    scripts = DEPLOY / 'cluster'

    def call(self, name, *arguments, code=0, **variables):
        ended = subprocess.run(
            [self.scripts / f'{name}.sh', *arguments], capture_output=True, text=True, timeout=4 * PATIENCE_S, check=False,
            env=environment(HOME=str(self.folder), XDG_STATE_HOME='', XDG_CONFIG_HOME='', XDG_RUNTIME_DIR=str(self.folder),
                            **{'GOSSAMER_PROGRAM': path(), 'GOSSAMER_INTERNAL_UP_TIME': '0', **variables}))
        self.assertEqual(ended.returncode, code, ended.stdout + ended.stderr)
        return ended.stdout + ended.stderr

    def secret(self, content, mode):
        made = self.folder / '.config/gossamer/secret'
        made.parent.mkdir(parents=True, exist_ok=True)
        made.write_bytes(content)
        made.chmod(mode)
        return made


class Hosts(Scripts):
    def test_start_show_replace_and_end_nodes_of_this_machine(self):
        self.addCleanup(self.call, 'down')
        started = self.call('up', '--nodes', '2', '--port', str(free_ports()))
        pid = re.search(r'local: up, pid (\d+)', started)[1]
        self.assertRegex(self.call('up', '--nodes', '2', '--port', '3000'), f'was up already, pid {pid}\n.*runs with other settings')
        shown = self.call('status')
        self.assertRegex(shown, r'(?m)^node1 .* up ')
        self.assertIn('all nodes were replaced', self.call('roll'))
        self.assertIn('local: down', self.call('down'))
        self.assertIn('local: down', self.call('status', code=1))
        self.assertIn('nothing to replace', self.call('roll', code=1))
        process = pathlib.Path(f'/proc/{pid}/cmdline')  # empty if nobody has asked for its exit code
        self.assertFalse(process.exists() and process.read_bytes())
        secret = self.folder / '.config/gossamer/secret'
        self.assertEqual(secret.stat().st_mode & 0o777, 0o600)
        secret.chmod(0o644)
        self.assertIn('others may read it: chmod 600', self.call('up', code=1))

    def test_wait_for_a_process_that_becomes_the_program_late(self):
        self.addCleanup(self.call, 'down')
        # For a second, the arguments of this process do not show what it will be.
        late = self.file('late', f'#!/bin/bash\nLINE=$(printf "%q " {path()!r} "$@") exec bash -c \'sleep 1; eval "exec $LINE"\'\n')
        os.chmod(late, 0o700)
        self.assertRegex(self.call('up', '--nodes', '1', '--port', str(free_ports()), GOSSAMER_PROGRAM=late), r'local: up, pid \d+')

    def test_notice_a_program_that_ends_without_a_word(self):
        self.assertIn('local cannot start', self.call('up', '--port', str(free_ports()), code=1, GOSSAMER_PROGRAM=shutil.which('false'),
                                                      PATH=f'{pathlib.Path(path()).parent}:{os.environ["PATH"]}'))

    def test_keep_revoked_users_while_all_nodes_are_down(self):
        self.addCleanup(self.call, 'down')
        own = self.folder / 'own'
        own.mkdir()
        for folder, option in (('.local/state/gossamer/backends/*', ''), ('own', f'cluster_state_dir = "{own}"')):
            config = self.file('gossamer.toml', f'app = "backend"\nauth_anonymous = true\napi_key = "{API_KEY}"\n{option}\n')
            port = free_ports(8)
            hosts = self.file('hosts', f'host=local nodes=2 port={port} cluster-port={port + 1} ops-port={port + 3} '
                                       f'flags="--config {config}"\n')
            for count in (0, 1):
                self.call('up', '--inventory', hosts)
                self.assertEqual(revoked_users(f'127.0.0.1:{port + 3}'), count)
                revoke(f'127.0.0.1:{port}')
                self.call('down')
                self.assertTrue(any(self.folder.glob(f'{folder}/revocations')))
        # The scripts of 0.8 have saved the list beside their other files.
        (own / 'revocations').rename(self.folder / '.local/state/gossamer/revocations')
        self.file('gossamer.toml', 'app = "backend"\nauth_anonymous = true\n')
        self.call('up', '--inventory', hosts)
        self.assertEqual(revoked_users(f'127.0.0.1:{port + 3}'), 1)

    def test_open_the_chat_only_with_an_inventory_whose_nodes_have_no_host(self):
        self.addCleanup(self.call, 'down')
        port = free_ports(8)
        line = f'host=local nodes=1 port={port} cluster-port={port + 1} ops-port={port + 3}'
        config = self.file('gossamer.toml', 'host = "127.0.0.1"\n')
        for arguments, is_open in ((('--nodes', '1', '--port', str(port)), False), (('--inventory', self.file('open', line)), True),
                                   (('--inventory', self.file('closed', f'{line} flags="--config {config}"')), False)):
            self.call('up', *arguments)
            self.assertEqual([get(port, POLLING, host)[0] for host in ('127.0.0.1', '127.0.0.2')], [200, 200 if is_open else 0])
            self.assertNotIn('other settings', self.call('up', *arguments))
            self.call('down')

    def agent(self, command, on_start, on_roll=':'):
        """Runs a command of agent.sh with short deadlines, and with a stand-in for the supervisor, which runs the given commands."""
        supervisor = self.file('supervisor', f'#!/bin/bash\nroll() {{ {on_roll}; }}\ntrap roll HUP\n{on_start}\n'
                                             f'while ((SECONDS < {PATIENCE_S})); do sleep 0.1; done\n')
        os.chmod(supervisor, 0o700)
        self.addCleanup(self.call, 'down')
        script = ''.join((self.scripts / f'{name}.sh').read_text() for name in ('needs', 'agent_survey', 'agent_release', 'agent_boot', 'agent'))
        script += f'secret=none token=test start_time=3 roll_time=3; mkdir -p "$state"; up() {{ do_up {supervisor} --nodes=0 --; }}; {command}'
        return subprocess.run(['bash'], input=script, capture_output=True, text=True, timeout=PATIENCE_S, check=False,
                              env=environment(HOME=str(self.folder), XDG_STATE_HOME=''))

    def test_wait_beyond_their_deadlines_only_for_a_supervisor_that_waits_for_a_node(self):
        words = 'has not said yet that it is ready'
        self.assertTrue(words.encode() in pathlib.Path(path()).read_bytes(), 'the program logs other words')
        slow = f'echo node1 {words}; sleep 4'
        ended = self.agent('up; (do_roll yes); do_roll yes', f'{slow}; echo all 3 nodes are up',
                           f'{slow}; trap : HUP; echo all nodes were replaced in 4 s')
        self.assertEqual((ended.returncode, ended.stdout.count('note all nodes were replaced')), (1, 1))

    def test_believe_only_the_supervisor(self):
        ended = self.agent('up; do_roll yes', 'echo all 3 nodes are up', 'echo "node1 | a client says: all nodes were replaced"')
        self.assertEqual(ended.returncode, 1)

    def test_end_a_roll_at_a_loss_that_only_a_node_has_logged(self):
        loss = 'this stop loses the last copies of 87 rooms'
        ended = self.agent('up; do_roll yes', 'echo all 3 nodes are up', f'echo {loss}; echo all nodes were replaced')
        self.assertEqual(ended.returncode, 3)
        self.assertIn(loss, ended.stdout)

    def test_restore_no_release_after_a_migration_or_a_loss(self):
        migration = 'this node has migrated the store'
        self.assertTrue(migration.encode() in pathlib.Path(path()).read_bytes(), 'the program logs other words')
        install = 'install() { token=$1; echo $1 | do_receive app "$(echo $1 | sha256sum | cut -c -64)" app; }'
        for line, may_restore, code, release in (('nothing', 'yes', 1, 'old'), ('nothing', 'no', 1, 'new'), (migration, 'yes', 1, 'new'),
                                                 ('this stop loses the last copies', 'yes', 3, 'new')):
            with self.subTest(line, may_restore=may_restore):
                ended = self.agent(f'{install}; install old; up; install new; do_roll {may_restore}', 'echo all 3 nodes are up',
                                   f'echo "node1 | {line}"; echo the roll stops')
                self.assertEqual(ended.returncode, code, ended.stdout + ended.stderr)
                self.assertEqual((self.folder / '.local/state/gossamer/release/app').read_text(), f'{release}\n')
                self.call('down')

    def test_check_their_needs_first(self):
        old_bash = self.file('old-bash', 'BASH_VERSION=3.2.57\n')
        self.assertEqual(self.call('up', code=1, BASH_ENV=old_bash), 'up.sh: this machine lacks bash 4.4 or later instead of 3.2.57\n')
        tools = self.folder / 'tools'
        tools.mkdir()
        for tool in pathlib.Path('/usr/bin').iterdir():
            if tool.name not in ('flock', 'ssh'):
                (tools / tool.name).symlink_to(tool)
        self.assertRegex(self.call('up', code=1, PATH=str(tools)), '(?s)local: it lacks flock\n.*nothing was changed')
        hosts = self.file('hosts', 'host=nobody@gossamer.invalid\n')
        self.assertIn('this machine lacks ssh', self.call('status', '--inventory', hosts, code=1, PATH=str(tools)))
        self.assertFalse((self.folder / '.local').exists())

    def test_leave_a_script_for_the_next_boot_until_the_host_is_ended(self):
        self.addCleanup(self.call, 'down')
        port = free_ports(8)
        hosts = self.file('hosts', f'host=local nodes=1 port={port} cluster-port={port + 1} ops-port={port + 3}\n')
        state = self.folder / '.local/state/gossamer'
        self.assertIn(f'Let the boot run {state}/start', self.call('up', '--inventory', hosts, GOSSAMER_PING_INTERVAL='12345'))
        pid = int((state / 'pid').read_text())
        self.assertEqual(subprocess.check_output([state / 'start'], text=True, timeout=PATIENCE_S), f'{pid}\n')
        os.kill(pid, signal.SIGKILL)
        wait_until(lambda: get(port, POLLING)[0] == 0)
        with subprocess.Popen([state / 'start'], env={}, cwd='/'):
            try:
                wait_until(lambda: '"pingInterval":12345' in str(get(port, POLLING)[1]))
                self.call('roll', '--inventory', hosts)
            finally:
                self.call('down')
        self.assertFalse((state / 'start').exists())

    def test_keep_the_votes_of_a_host_until_it_is_ended(self):
        self.addCleanup(self.call, 'down')
        port = free_ports(8)
        hosts = self.file('hosts', f'host=local nodes=1 port={port} cluster-port={port + 1} ops-port={port + 3}\n')
        self.call('up', '--inventory', hosts, **BACKEND)
        saved = self.folder / '.local/state/gossamer/hosts'
        wait_until(saved.exists)
        self.assertRegex(saved.read_text(), r'^gossamer hosts 1\nself ')
        self.call('down')
        self.assertFalse(saved.exists())

    def test_end_no_host_that_the_others_need_for_their_minimum(self):
        self.addCleanup(self.call, 'down')
        port = free_ports(12)
        hosts = self.file('hosts', f'host=local nodes=1 port={port} cluster-port={port + 1} ops-port={port + 2} flags=--lanes=1\n')
        self.secret(os.urandom(32).hex().encode(), 0o600)
        others = [self.enterContext(Running(
            '--listen=127.0.0.1:0', '--lanes=1', f'--cluster-listen=127.0.0.1:{port + i}', f'--ops-listen=127.0.0.1:{port + i + 1}',
            f'--cluster-join=127.0.0.1:{port + 1},127.0.0.1:{port + 3}', '--cluster-members-min=2', f'--cluster-name=other{i}',
            f'--cluster-secret-file={self.folder}/.config/gossamer/secret', f'--cluster-control-dir={self.folder}')) for i in (3, 5)]

        def start():
            self.call('up', '--inventory', hosts, GOSSAMER_CLUSTER_MEMBERS_MIN='2')
            wait_until(lambda: 'Further members: other3 other5' in self.call('status'))

        start()
        self.assertIn('local: down', self.call('down', '--inventory', hosts, '--host', 'local'))
        start()
        others[1].send(signal.SIGKILL)
        wait_until(lambda: 'Further members: other3\n' in self.call('status'))
        self.assertRegex(self.call('down', '--inventory', hosts, '--host', 'local', code=1),
                         'would reach 1 of the 2 members.*--force; nothing was changed')
        self.assertEqual(get(port + 4, '/readyz')[0], 200)
        self.assertIn('local: down', self.call('down', '--inventory', hosts, '--host', 'local', '--force'))

    def test_end_no_host_that_the_others_need_for_their_majority(self):
        script = '''source "$1/lib.sh"; add_host test host=a; work=$2
            begin_reach() { (source "$here/agent_survey.sh"; source "$here/agent.sh"
              read_supervisor() { :; }; node_names() { echo a1; }; ask_node() { echo "$JSON"; }; do_reach; tell exit 0) > "$work/reach.0" & }
            require_enough_others 0'''
        for voters, missing, is_refused in (('', '', False), ('a', '', False), ('ab', '', False), ('abc', '', False), ('abc', 'c', True),
                                            ('abcd', 'd', False), ('abcd', 'cd', True), ('abcde', 'de', True), ('abcde', 'cde', False),
                                            ('bcd', 'd', False)):
            with self.subTest(voters=voters, missing=missing):
                own = {'name': 'a1', 'state': 'up', 'leaving': False, 'link': True, 'host': 'a@10.0.0.1'}
                hosts = {key: [f'{name}@10.0.0.1' for name in names] for key, names in (('voters', voters), ('missing', missing))}
                answer = json.dumps({'self': own, 'members': [own], **({'hosts': hosts} if voters else {})}, separators=(',', ':'))
                ended = subprocess.run(['bash', '-c', script, 'test', self.scripts, self.folder], capture_output=True, text=True,
                                       timeout=PATIENCE_S, check=False, env=environment(JSON=answer))
                self.assertEqual((ended.returncode, 'would have no majority' in ended.stderr), (is_refused, is_refused), ended.stderr)

    def test_refuse_files_that_are_no_release(self):
        damaged = self.file('app', '#!/bin/sh\n')
        self.file('app.sha256', '0' * 64 + '  app\n')
        for file, words in ((damaged, 'is damaged'), (self.file('notes', 'text'), 'is neither a program nor the archive'),
                            (path(), 'is gossamer without its libraries'), (self.folder, 'cannot be read')):
            self.assertIn(words, self.call('up', '--install', file, code=1))

    def test_find_a_stopped_supervisor_without_its_pid_file_and_with_a_renamed_log(self):
        self.addCleanup(self.call, 'down')
        pid = int(re.search(r'up, pid (\d+)', self.call('up', '--nodes', '1', '--port', str(free_ports())))[1])
        state = self.folder / '.local/state/gossamer'
        (state / 'pid').unlink()
        (state / 'log').rename(state / 'rotated')
        self.call('roll')
        os.kill(pid, signal.SIGSTOP)
        self.assertIn('its supervisor is stopped', self.call('roll', code=1))
        self.assertIn('local: down', self.call('down'))

    def test_show_replace_and_end_nodes_whose_control_folder_was_removed(self):
        self.addCleanup(self.call, 'down')
        self.call('up', '--nodes', '1', '--port', str(free_ports()))
        state = self.folder / '.local/state/gossamer'
        (state / 'pid').unlink()
        (state / 'run').rename(state / 'removed')
        wait_until(lambda: any(state.glob('run/*.sock')))
        self.assertRegex(self.call('status'), r'(?m)^node1 .* up ')
        self.assertIn('all nodes were replaced', self.call('roll'))
        self.assertIn('local: down', self.call('down'))

    def test_kill_no_supervisor_within_the_time_that_it_names_for_its_stop(self):
        words = 'the nodes stop, within'
        self.assertTrue(words.encode() in pathlib.Path(path()).read_bytes(), 'the program logs other words')
        for speaker, code in (('', 0), ('node1 | ', 1)):
            ended = self.agent('up; end_time=2; do_down',
                               f'trap \'echo "{speaker}{words} 60 s"; sleep 4; exit\' TERM; echo all 3 nodes are up')
            self.assertEqual(ended.returncode, code, ended.stdout + ended.stderr)

    def test_keep_a_file_that_they_cannot_write_whole(self):
        ended = self.agent('do_store_peers old; trap "" XFSZ; ulimit -f 0; do_store_peers new', ':')
        self.assertIn('problem cannot write', ended.stdout)
        state = self.folder / '.local/state/gossamer'
        self.assertEqual([file.read_text() for file in state.glob('peers*')], ['old\n'])

    def test_start_nothing_if_a_host_does_not_answer(self):
        hosts = self.file('hosts', 'host=local address=10.0.0.1\nhost=nobody@gossamer.invalid address=10.0.0.2\n')
        self.assertIn('nobody@gossamer.invalid cannot be used; nothing was changed', self.call('up', '--inventory', hosts, code=1))
        self.assertIn('down', self.call('status', code=1))

    def test_end_what_they_started_if_a_host_cannot_start(self):
        with socket.create_server(('127.0.0.1', 0)) as taken:
            output = self.call('up', '--port', str(taken.getsockname()[1]), code=1)
        self.assertRegex(output, r'(?s)Address already in use.*local cannot start; the hosts that were down are down again')

    def test_name_the_line_of_a_bad_inventory(self):
        for text, words in (
                ('host=a\n\nhots=b\n', ":3: unknown key 'hots': known are host address port nodes"),
                ('address=10.0.0.1\n', ':1: host= is missing'),
                ('host=a port=0\n', ':1: port=0: must be a number from 1 to 65535'),
                ('host=a nodes=65\n', ':1: nodes=65: must be a number from 1 to 64'),
                ('host=a port=1 port=2\n', ':1: port is there twice'),
                ('host = a\n', ":1: 'host': must be key=value, without blanks"),
                ('host=a # here\nhots=b\n', ":2: unknown key 'hots'"),
                ('host=a nodes=many\n', ':1: nodes=many: must be a number'),
                ('host=a role=master\n', ':1: role=master: must be seed or node'),
                ('# two\nhost=a address=10.0.0.1\nhost=b address=10.0.0.1\n', ':3: a has the address 10.0.0.1 too'),
                ('host=a\nhost=a address=10.0.0.2\n', ':2: a is there twice'),
                ('host=a flags="--lanes 2\n', ':1: a quote is not closed'),
                ('host=a flags="--lanes 2 # it is open\n', ':1: a quote is not closed'),
                ('\ufeff# one\r\n\r\nhost=a nodes=many\r\n', ':3: nodes=many: must be a number'),
                ('\ufeff\r\n', ': no host is in it'),
                ('', ': no host is in it'),
                ('# nothing\n', ': no host is in it')):
            said = self.call('up', '--inventory', self.file('hosts', text), code=1)
            self.assertIn(words, said)
        self.assertIn('cannot be read', self.call('up', '--inventory', '/none', code=1))
        self.assertIn('cannot be read', self.call('up', '--inventory', self.folder, code=1))
        self.assertIn('unknown option --fast', self.call('up', '--fast', code=1))

    def hosts_in(self, content, locale='C.UTF-8'):
        """The host, the address and the flags of each line of an inventory, which comes through a pipe."""
        script = 'source "$1"; read_inventory /dev/stdin; for i in "${!host[@]}"; do echo "${host[i]}|${address[i]}|${flags[i]}"; done'
        ended = subprocess.run(['bash', '-c', script, 'test', DEPLOY / 'cluster/lib.sh'], input=content, capture_output=True,
                               timeout=PATIENCE_S, check=False, env=environment(LC_ALL=locale))
        self.assertEqual((ended.returncode, ended.stderr), (0, b''))
        return ended.stdout.decode().split('\n')[:-1]

    def test_read_an_inventory_however_it_was_saved(self):
        text = 'host=a flags="--web-dir page"\n\n \t\n# café\nhost=b address=10.0.0.2 # café\nhost=c address=10.0.0.3 flags=page\n'
        windows = text.replace('\n', '\r\n')
        for name, content in {
                'plain': text.encode(),
                'BOM': text.encode('utf-8-sig'),
                'BOM before a comment': ('# hosts\n' + text).encode('utf-8-sig'),
                'two files in one': text.replace('host=', '\ufeffhost=').encode(),
                'CRLF': windows.encode(),
                'CR': text.replace('\n', '\r').encode(),
                'no final newline': text.rstrip().encode(),
                'Latin-1': text.encode('latin-1')}.items():
            for locale in ('C', 'C.UTF-8'):
                with self.subTest(name, locale=locale):
                    self.assertEqual(self.hosts_in(content, locale), ['a|127.0.0.1|--web-dir page', 'b|10.0.0.2|', 'c|10.0.0.3|page'])

    def test_tell_comments_from_values(self):
        for written, flags in (
                ("flags=x # Ann's host", 'x'),
                ("flags=x\t#Ann's 19\" rack # \\", 'x'),
                ('flags=x # nodes=0', 'x'),
                ('flags=x#y', 'x#y'),
                ('flags="x #y" # it\'s', 'x #y'),
                ("flags='x \" #y' # \"", 'x " #y'),
                ('flags="it\'s"#y', "it's#y"),
                ('flags=x\\ #y', 'x #y'),
                ("flags=x\\' # it's", "x'"),
                ('flags="x\\" # it\'s', 'x\\'),
                ('flags="$HOME *"', '$HOME *')):
            with self.subTest(written):
                self.assertEqual(self.hosts_in(f'host=a {written}\n'.encode()), [f'a|127.0.0.1|{flags}'])

    def test_refuse_utf16_before_they_touch_a_host(self):
        hosts, sums, app = self.folder / 'hosts', self.folder / 'app.sha256', self.file('app', '#!/bin/sh\n')
        for file, arguments in ((self.secret(b'', 0o600), ()), (hosts, ('--inventory', hosts)), (sums, ('--install', app))):
            for script, encoding, locale in (('up', 'utf-16-le', 'C'), ('roll', 'utf-16-be', 'C.UTF-8')):
                file.write_bytes('\ufeffhost=local nodes=1\r\n'.encode(encoding))
                self.assertEqual(self.call(script, *arguments, code=1, LC_ALL=locale),
                                 f'{script}.sh: {utf16_refusal(file)} with that of COPY\n')
            file.unlink()
        self.assertFalse((self.folder / '.local').exists())

    def test_start_no_node_with_a_stored_secret_in_utf16(self):
        stored = self.folder / '.local/state/gossamer/secret'
        stored.parent.mkdir(parents=True)
        stored.write_bytes(b'\xff\xfe' + os.urandom(32).hex().encode())
        arguments = ('--nodes', '1', '--port', str(free_ports()))
        self.addCleanup(self.call, 'down')
        self.assertRegex(self.call('up', *arguments, code=1), "the hosts' secret begins with a UTF-16 mark.*nothing was changed")
        self.secret(os.urandom(32).hex().encode(), 0o600)
        self.call('up', *arguments)

    def test_refuse_a_release_before_0_8(self):
        old = self.file('old', '#!/bin/sh\necho "Usage: gossamer cluster [--nodes N]"\n')
        os.chmod(old, 0o700)
        self.assertRegex(self.call('up', code=1, GOSSAMER_PROGRAM=old), '(?s)upgrade through release 0.8.*nothing was changed')

    def test_refuse_a_secret_that_others_may_read_or_its_group_may_change(self):
        secret = self.secret(os.urandom(32).hex().encode(), 0o600)
        accepted = 'nothing to replace'  # the next thing that roll.sh finds
        for mode, words in ((0o400, accepted), (0o440, accepted), (0o640, accepted), (0o604, 'others may read it'),
                            (0o444, 'others may read it'), (0o660, 'its group may change it'), (0o620, 'its group may change it'),
                            (0o602, 'others may use it')):
            secret.chmod(mode)
            self.assertIn(words, self.call('roll', code=1), oct(mode))
        secret.symlink_to(secret.rename(self.folder / 'elsewhere'))
        for mode, words in ((0o640, accepted), (0o644, 'others may read it')):
            secret.chmod(mode)
            self.assertIn(words, self.call('roll', code=1), f'a link to {mode:o}')

    def test_make_certificates_that_clients_trust_before_and_after_a_new_authority(self):
        folder = self.folder / 'certs'

        def trusted(authorities):
            return subprocess.run(['openssl', 'verify', '-CAfile', authorities, '-verify_ip', '127.0.0.1', folder / 'web1.pem'],
                                  capture_output=True, check=False).returncode == 0

        self.call('make-certs', str(folder), 'web1,localhost,127.0.0.1', 'web2')
        first = shutil.copy(folder / 'authorities.pem', self.folder / 'first.pem')
        self.assertTrue(trusted(first))
        self.call('make-certs', str(folder), 'web1,localhost,127.0.0.1')
        files = {file: file.read_bytes() for file in folder.iterdir()}
        for flags in ([], ['--new-authority']):
            without_space = ['bash', '-c', 'trap "" XFSZ; ulimit -f 0; "$@"', 'bash', self.scripts / 'make-certs.sh']
            ended = subprocess.run([*without_space, *flags, folder, 'web1'], capture_output=True, check=False)
            self.assertEqual(ended.returncode, 1)
            self.assertEqual({file: file.read_bytes() for file in folder.iterdir()}, files)
        self.assertTrue(trusted(first))
        old = shutil.copy(folder / 'web1.pem', self.folder / 'old.pem')
        self.call('make-certs', '--new-authority', str(folder), 'web1,localhost,127.0.0.1')
        self.assertTrue(trusted(folder / 'authorities.pem'))
        self.assertFalse(trusted(first))
        verified = subprocess.run(['openssl', 'verify', '-CAfile', folder / 'authorities.pem', old], capture_output=True, check=False)
        self.assertEqual(verified.returncode, 0, verified.stderr)
        with Running('--listen', '127.0.0.1:0', f'--tls-cert={folder}/web1.pem', f'--tls-key={folder}/web1.key') as server:
            seen = subprocess.run(['curl', '-sS', '--cacert', folder / 'authorities.pem', server.urls[0] + '/none'], capture_output=True,
                                  text=True, timeout=PATIENCE_S, check=False)
            self.assertEqual(seen.returncode, 0, seen.stderr)


class Rolls(Scripts):
    def test_start_and_replace_nodes_with_the_configuration_of_init(self):
        config = self.folder / 'gossamer.toml'
        self.assertEqual(run('init', str(config), '--nodes=2').returncode, 0)
        port = free_ports(8)
        hosts = self.file('hosts', f'host=local port={port} cluster-port={port + 1} ops-port={port + 3} '
                                   f'flags="--config {config} --drain-delay 0 --lanes 1"\n')
        self.addCleanup(self.call, 'down')
        self.assertRegex(self.call('up', '--inventory', hosts), r'local: up, pid \d+, with the cluster_secret of its configuration\n')
        self.assertIn('all nodes were replaced', self.call('roll', '--inventory', hosts))
        self.assertRegex(self.call('status', '--inventory', hosts), r'(?m)^node2\S* .* up ')
        self.assertFalse((self.folder / '.config/gossamer/secret').exists())
        self.assertNotIn('other settings', self.call('up', '--inventory', hosts))
        secret = os.urandom(32).hex()
        self.secret(f'{secret}\n'.encode(), 0o600)
        self.assertIn('secret is not used', self.call('roll', '--inventory', hosts))
        config.write_text(re.sub(r'(?m)^cluster_secret = .*', f'cluster_secret = "{secret}"', config.read_text()))
        self.assertRegex(self.call('roll', '--inventory', hosts, code=1), 'does not accept the cluster_secret.*nothing was changed')
        self.call('roll', '--inventory', hosts, '--new-secret')

    def install(self, script, number, *arguments, before='', **more):
        """Installs a program whose handshake shows its number, in the last digit of pingInterval."""
        program = self.file(f'program{number}', f'#!/bin/bash\n{before}\nexec {path()!r} --lanes 1 --ping-interval 2500{number} "$@"\n')
        return self.call(script, '--install', program, *arguments, **more)

    def test_undo_a_release_that_crashes_after_its_start_and_go_back_on_demand(self):
        self.addCleanup(self.call, 'down')
        port = free_ports()

        def release():
            return re.search(r'"pingInterval":2500(\d)', str(get(port, POLLING)[1]))[1]

        self.install('up', 1, '--nodes', '1', '--port', str(port))
        self.assertRegex(self.call('roll', '--back', code=1), '(?s)no earlier release.*nothing was changed')
        self.install('roll', 2)
        self.assertRegex(self.call('status'), r'local: up, pid \d+, runs its own gossamer and the app \S+/program2 \(SHA-256 \w{12}\)')
        self.call('roll', '--back')
        self.assertEqual(release(), '1')
        self.assertIn('no earlier release', self.call('roll', '--back', code=1))
        self.assertIn('not both', self.install('roll', 2, '--back', code=1))

        # It crashes while the script waits, which it does once the old node has gone.
        log = self.folder / '.local/state/gossamer/log'
        count = log.read_text().count('were replaced')
        crash = (f'[[ -z $LISTEN_PID ]] || {{ until (($(grep -c "were replaced" {log}) > {count})); do sleep 0.2; done; '
                 f'sleep 8; [[ -e {self.folder}/crashed ]] || {{ touch {self.folder}/crashed; kill -KILL $$; }}; }} &')
        output = self.install('roll', 3, before=crash, code=1, GOSSAMER_INTERNAL_UP_TIME='10')
        self.assertRegex(output, '(?s)stay up for 30 s.*local: a new node has ended.*Restored: local')
        self.assertEqual(release(), '1')

    def test_go_back_to_no_release_before_a_migration(self):
        self.addCleanup(self.call, 'down')
        self.install('up', 1, '--nodes', '1', '--port', str(free_ports()))
        self.call('down')
        self.install('up', 2, '--nodes', '1', '--port', str(free_ports()), before='[[ -z $LISTEN_PID ]] || echo this node has migrated the store')
        self.assertRegex(self.call('roll', '--back', code=1), 'has migrated the store, so it must stay.*nothing was changed')

    def test_stop_no_node_for_a_bad_configuration(self):
        self.addCleanup(self.call, 'down')
        port = free_ports(8)
        config = self.file('gossamer.toml', 'lanes = 1\n')
        hosts = self.file('hosts', f'host=local address=localhost nodes=1 port={port} cluster-port={port + 1} ops-port={port + 3} '
                                   f'flags="--config {config}"\n')
        self.call('up', '--inventory', hosts)
        state = self.folder / '.local/state/gossamer'
        for count, (text, words) in enumerate((('ping_intervall = 1', 'ping_intervall'), ('web_dir = "/none"', 'web_dir /none')), 1):
            self.file('gossamer.toml', text + '\n')
            self.assertRegex(self.call('roll', '--inventory', hosts, code=1), f'(?s){words}.*nothing was changed')
            os.kill(int((state / 'pid').read_text()), signal.SIGHUP)
            wait_until(lambda count=count: (state / 'log').read_text().count('no node is replaced, because the program cannot') == count)
            self.assertIn(words, (state / 'log').read_text())
        self.assertEqual((state / 'log').read_text().count('node1 is up'), 1)
        self.call('status', '--inventory', hosts)

    def test_roll_a_mended_configuration_onto_unready_nodes(self):
        self.addCleanup(self.call, 'down')
        port = free_ports(8)
        config = self.file('gossamer.toml', 'lanes = 1\n')
        hosts = self.file('hosts', f'host=local nodes=2 port={port} cluster-port={port + 1} ops-port={port + 3} flags="--config {config}"\n')
        self.call('up', '--inventory', hosts)
        for members_min, code in ((3, 1), (1, 0)):
            self.file('gossamer.toml', f'lanes = 1\ncluster_members_min = {members_min}\n')
            self.call('roll', '--inventory', hosts, code=code)

    def test_work_in_a_home_with_a_long_path(self):
        self.folder /= 'a long name ' * 10
        self.folder.mkdir()
        self.addCleanup(self.call, 'down')
        self.call('up', '--nodes', '2', '--port', str(free_ports()))
        self.call('roll')

    def hold_last_copies(self):
        """Starts a node that has the only copies of some rooms, and pauses the only other member."""
        self.addCleanup(self.call, 'down')
        port = free_ports(8)
        options = BACKEND | {'GOSSAMER_HISTORY_ROOMS': 'chat:*', 'GOSSAMER_HISTORY_COPIES': '1', 'GOSSAMER_LANES': '1',
                             'GOSSAMER_CLUSTER_HANDOVER_TIME': '1000'}
        # A replacement that starts beside the node would take the copies.
        program = self.file('in-place', f'#!/bin/bash\n[[ $1 != cluster ]] || set -- cluster --roll-in-place "${{@:2}}"\nexec {path()!r} "$@"\n')
        os.chmod(program, 0o700)
        hosts = self.file('hosts', f'host=local nodes=1 port={port} cluster-port={port + 1} ops-port={port + 2}\n')
        self.call('up', '--inventory', hosts, GOSSAMER_PROGRAM=program, **options)
        other = self.enterContext(Running(
            '--listen=127.0.0.1:0', f'--cluster-listen=127.0.0.1:{port + 3}', f'--cluster-join=127.0.0.1:{port + 1}',
            f'--ops-listen=127.0.0.1:{port + 4}', f'--cluster-secret-file={self.folder}/.config/gossamer/secret',
            f'--cluster-control-dir={self.folder}', **options))
        wait_until(lambda: get(port + 4, '/readyz')[0] == 200)
        for room in range(40):
            answer, content = other.ask('/api/v1/publish', 'POST', json.dumps({'room': f'chat:{room}', 'event': 'said'}),
                                        Authorization=f'Bearer {API_KEY}')
            self.assertEqual(answer.status, 200, content)
        other.send(signal.SIGSTOP)

    def test_end_a_roll_at_a_node_that_has_lost_last_copies(self):
        self.hold_last_copies()
        self.assertRegex(self.call('roll', code=3),
                         r'(?s)last copies of \d+ rooms.*local: the roll has stopped there, because a node has lost last copies')

    def test_report_a_stop_that_has_lost_last_copies(self):
        self.hold_last_copies()
        self.assertRegex(self.call('down', code=3), r'(?s)local: down, but a node has lost last copies.*last copies of \d+ rooms')
        self.assertIn('local: down', self.call('status', code=1))

    def test_start_and_replace_nodes_with_files_from_windows_and_leave_the_secret_as_it_is(self):
        content = b'\xef\xbb\xbf' + os.urandom(32).hex().encode() + b' # part of it\r\n'
        secret = self.secret(content, 0o440)
        copy = self.folder / '.local/state/gossamer/secret'
        page = self.folder / 'page'
        page.mkdir()
        (page / 'index.html').write_text('the page')
        port = free_ports(8)
        hosts = self.file('hosts', f"\ufeff# Ann's\r\n\r\nhost=local port={port} cluster-port={port + 1} ops-port={port + 3} "
                                   f'flags="--web-dir {page}"\r\n')
        self.addCleanup(self.call, 'down')
        self.call('up', '--inventory', hosts)
        self.assertEqual(copy.read_bytes(), content)
        secret.chmod(0o640)
        self.assertIn('all nodes were replaced', self.call('roll', '--inventory', hosts))
        self.assertEqual((copy.read_bytes(), copy.stat().st_mode & 0o777), (content, 0o600))
        seen = subprocess.run(['curl', '-sS', f'http://127.0.0.1:{port}/'], capture_output=True, text=True, timeout=PATIENCE_S, check=False)
        self.assertEqual(seen.stdout, 'the page')


class Units(Case):
    def test_are_valid_and_leave_little_to_an_intruder(self):
        units = DEPLOY / 'systemd'
        text = (units / 'gossamer@.service.in').read_text(encoding='utf-8')
        folder = pathlib.Path(path()).parent
        service = self.file('gossamer@3000.service', text.replace('@CMAKE_INSTALL_FULL_BINDIR@', str(folder)))
        shutil.copy(units / 'gossamer@.socket', self.folder / 'gossamer@3000.socket')
        checked = subprocess.run(['systemd-analyze', 'verify', service, self.folder / 'gossamer@3000.socket'],
                                 capture_output=True, text=True, timeout=PATIENCE_S, check=False)
        self.assertEqual((checked.returncode, checked.stdout + checked.stderr), (0, ''))
        judged = subprocess.run(['systemd-analyze', 'security', '--offline=true', '--no-pager', service], capture_output=True, text=True,
                                timeout=PATIENCE_S, check=False)
        self.assertLess(float(re.search(r'exposure level for \S+: ([\d.]+)', judged.stdout)[1]), 3)

    def test_hear_each_state_of_a_cluster_although_their_socket_was_full(self):
        address = str(self.folder / 'notify')
        with socket.socket(socket.AF_UNIX, socket.SOCK_DGRAM) as manager:
            manager.bind(address)
            with contextlib.suppress(BlockingIOError):
                for _ in range(100_000):
                    with socket.socket(socket.AF_UNIX, socket.SOCK_DGRAM) as other:
                        other.sendto(b'of another service', socket.MSG_DONTWAIT, address)
            port = free_ports(8)
            flags = ['--nodes=1', '--host=127.0.0.1', f'--port={port}', f'--cluster-port={port + 1}', f'--ops-port={port + 3}']
            with subprocess.Popen([path(), 'cluster', *flags], stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True,
                                  env=environment(NOTIFY_SOCKET=address, XDG_RUNTIME_DIR=str(self.folder))) as supervisor:
                try:
                    self.assertTrue(any('nodes are up' in line for line in supervisor.stdout))
                    self.hear(manager, b'READY=1')
                    supervisor.send_signal(signal.SIGHUP)
                    self.hear(manager, b'RELOADING=1')
                finally:
                    supervisor.terminate()
                    supervisor.communicate(timeout=PATIENCE_S)
            manager.setblocking(False)
            last = b''
            with contextlib.suppress(BlockingIOError):
                for _ in range(100_000):
                    last += manager.recv(4096)
            self.assertNotRegex(last, rb'(?s)STOPPING=1.*READY=1')

    def hear(self, manager, notice):
        manager.settimeout(PATIENCE_S)
        end = time.monotonic() + PATIENCE_S
        while not manager.recv(4096).startswith(notice):
            self.assertLess(time.monotonic(), end, f'no {notice}')

    def settings(self, name):
        text = (DEPLOY / 'systemd' / name).read_text(encoding='utf-8')
        return re.findall(r'(?m)^([^#\s=]+) *= *(.*)$', text)

    def test_find_the_program_of_a_reload_in_what_the_package_depends_on(self):
        self.assertEqual(dict(self.settings('gossamer@.service.in'))['ExecReload'].split()[0], '/bin/kill')
        packages = (DEPLOY.parent / 'cmake/gossamer_packages.cmake').read_text(encoding='utf-8')
        self.assertRegex(packages, r'(?m)^set\(CPACK_DEBIAN_PROGRAM_PACKAGE_DEPENDS [^)]*\bprocps\b')

    def test_give_each_port_a_lasting_folder(self):
        self.assertEqual(dict(self.settings('gossamer@.service.in'))['StateDirectory'], 'gossamer-%i')

    def test_let_lanes_be_pinned(self):
        filters = [value for key, value in self.settings('gossamer@.service.in') if key == 'SystemCallFilter']
        self.assertIn('sched_setaffinity', filters[-1].split())  # a later line wins
        self.assertFalse(filters[-1].startswith('~'))

    def test_wait_longer_than_a_stop_with_the_documented_delay_takes(self):
        timeouts = (DEPLOY.parent / 'runtime/base/timeouts.hpp').read_text(encoding='utf-8')
        handover_s, margin_s = (int(re.search(rf"{name}{{(\d+)'000}}", timeouts)[1]) for name in ('handover_max', 'leave_margin'))
        drain_s = hooks_s = 5
        leave_s = drain_s + handover_s + margin_s + hooks_s
        self.assertGreater(int(re.search(r'end_time=(\d+)', (DEPLOY / 'cluster/agent.sh').read_text())[1]), 120 + leave_s)
        self.assertGreater(int(dict(self.settings('gossamer@.service.in'))['TimeoutStopSec']), 120 + leave_s)

    def test_lower_no_default_of_the_kernel(self):
        # The highest defaults of Debian 12 and 13. That of tcp_max_syn_backlog grows with the memory, up to this.
        defaults = {'net.core.somaxconn': 4096, 'net.ipv4.tcp_max_syn_backlog': 4096, 'fs.file-max': 2**63 - 1}
        settings = dict(self.settings('90-gossamer.conf'))
        first, last = map(int, settings.pop('net.ipv4.ip_local_port_range').split())
        self.assertTrue(first <= 32768 and last >= 60999)
        for key, value in settings.items():
            self.assertGreaterEqual(int(value), defaults[key], key)


class Doctor(Case):
    def test_reads_the_limits_of_the_running_process(self):
        with Running('--listen', '127.0.0.1:0') as server:
            subprocess.run(['prlimit', f'--pid={server.process.pid}', '--nofile=700:700'], check=True)
            told = run('doctor', '--pid', str(server.process.pid), '--connections', '600')
            self.assertIn('BAD  700 open files at most. 600 connections need 800: LimitNOFILE=800', told.stdout)
            self.assertEqual(told.returncode, 1)
            padded = run('doctor', '--pid', f'0{server.process.pid}', '--connections', '0600')
            self.assertIn('600 connections need 800', padded.stdout)
            self.assertIn('ok   700 open files', run('doctor', '--pid', str(server.process.pid), '--connections', '300').stdout)
        self.assertIn('no process', run('doctor', '--pid', str(server.process.pid)).stderr)
        self.assertEqual(run('doctor', '--pids', '1').returncode, 2)
        for count in ('-1', '1844674407370956'):
            self.assertEqual(run('doctor', f'--connections={count}').returncode, 2)

    def test_judges_the_soft_limit_of_a_running_server_but_not_of_the_shell(self):
        with Running('--listen', '127.0.0.1:0') as server:
            subprocess.run(['prlimit', f'--pid={server.process.pid}', '--nofile=100:700'], check=True)
            told = run('doctor', '--pid', str(server.process.pid), '--connections', '300')
            self.assertIn('BAD  100 open files are the soft limit', told.stdout)
        told = subprocess.run(['prlimit', '--nofile=100:700', path(), 'doctor', '--connections', '300'], text=True, check=False,
                              capture_output=True, timeout=PATIENCE_S, env=environment(XDG_RUNTIME_DIR=str(self.folder)))
        self.assertIn('limits of this shell; for a single server, give --pid\nok   700 open files at most\n', told.stdout)
        self.assertNotIn('soft limit', told.stdout)

    def test_judges_a_secret(self):
        for text, word in (('a' * 40, 'BAD '), (os.urandom(32).hex(), 'ok  ')):
            told = run('doctor', '--secret-file', self.file('secret', text), XDG_RUNTIME_DIR=str(self.folder))
            self.assertRegex(told.stdout, f'(?m)^{word} the secret has about \\d+ bits')


if __name__ == '__main__':
    use_own_network()
    unittest.main(verbosity=2)
