"""The units of the Debian package and of deploy/cluster under a real systemd, on hosts that systemd-nspawn boots.

    units.py [TEST...]     needs root, and installs systemd-nspawn if there is none

A host is a minimal Debian (debian-root.sh) with the package and what that depends on. The package is built here, unless
GOSSAMER_PACKAGE names one. The hosts run in new network, mount and process namespaces, which end with this program.
"""
import contextlib
import json
import os
import pathlib
import re
import shutil
import signal
import subprocess
import sys
import tempfile
import time
import unittest

TREE = pathlib.Path(__file__).resolve().parents[2]
sys.path += [str(TREE / 'tests/runner'), str(TREE / 'tests/deploy')]
from commands import PATIENCE_S, sh, until  # noqa: E402
from revoked import API_KEY, BACKEND, revoke, revoked_users  # noqa: E402
from stored import WITH_HISTORY, publish_and_count, start_postgres  # noqa: E402

SERVICE, SOCKET = 'gossamer@3000.service', 'gossamer@3000.socket'
SETTINGS = '/etc/gossamer/3000.env'
DROP_IN = f'/etc/systemd/system/{SERVICE}.d/override.conf'  # what `systemctl edit` writes
REVOCATIONS = '/var/lib/gossamer-3000/revocations'
CLEAN = {'PATH': '/usr/sbin:/usr/bin:/sbin:/bin', 'LANG': 'C.UTF-8'}
hosts = []


def documented(words):
    """The one block of code with these words in the section on systemd."""
    section = (TREE / 'docs/operations.md').read_text(encoding='utf-8').split('\n## systemd\n')[1].split('\n## ')[0]
    [block] = [one for one in re.findall(r'(?ms)^```\w+\n(.*?)^```', section) if words in one]
    return block


def own_cgroups():
    """The folders of this process in the hierarchies that systemd manages."""
    places = {'': ('/sys/fs/cgroup', '/sys/fs/cgroup/unified'), 'name=systemd': ('/sys/fs/cgroup/systemd',)}
    lines = [line.split(':', 2) for line in pathlib.Path('/proc/self/cgroup').read_text().splitlines()]
    return [pathlib.Path(mount + path) for _, name, path in lines for mount in places.get(name, ())
            if os.path.exists(f'{mount}/cgroup.procs')]


class Host:
    """A booted system. It has a cgroup of its own, in which its systemd sees no other process."""

    def __init__(self, root, address):
        self.root, self.address, self.cursor = root, address, None
        cgroups = [one / root.parent.name / root.name for one in own_cgroups()]
        for one in cgroups:
            one.mkdir(parents=True, exist_ok=True)

        def enter_cgroups():
            for one in cgroups:
                (one / 'cgroup.procs').write_text('0')

        console = root.with_suffix('.log')
        with console.open('w') as output:
            self.nspawn = subprocess.Popen(
                ['systemd-nspawn', '--directory', root, '--private-network', '--register=no', '--keep-unit', '--link-journal=no',
                 '--console=read-only', '--boot'],
                stdin=subprocess.DEVNULL, stdout=output, stderr=output, preexec_fn=enter_cgroups)
        self.pid = until(self.find_systemd, console.read_text)
        until(lambda: self.run('systemctl', 'is-system-running', check=False) in ('running', 'degraded'), console.read_text)

    def find_systemd(self):
        assert self.nspawn.poll() is None, self.root.with_suffix('.log').read_text()
        return sh('pgrep', '--parent', str(self.nspawn.pid), '--exact', 'systemd', check=False)

    def power_off(self):
        self.nspawn.send_signal(signal.SIGTERM)
        self.nspawn.wait(PATIENCE_S)

    def run(self, *command, **more):
        return sh('nsenter', '--target', self.pid, '--all', *command, env=CLEAN, **more)

    def in_network(self, *command, **more):
        """Runs a program of this machine, which the host lacks, in the host's network."""
        return sh('nsenter', '--target', self.pid, '--net', *command, env=CLEAN, **more)

    def write(self, name, text, mode=0o644):
        file = self.root / name.lstrip('/')
        file.parent.mkdir(parents=True, exist_ok=True)
        file.write_bytes(text.encode())
        file.chmod(mode)
        if name == DROP_IN:
            self.run('systemctl', 'daemon-reload')

    def reset(self):
        self.run('systemctl', 'disable', '--now', SOCKET, SERVICE)
        self.run('rm', '-f', SETTINGS, DROP_IN, REVOCATIONS)
        self.run('systemctl', 'daemon-reload')
        self.run('systemctl', 'reset-failed')
        self.run('journalctl', '--sync')
        self.cursor = self.run('journalctl', '--lines=1', '--show-cursor').rsplit('cursor: ', 1)[1]

    def start(self):
        self.run('sh', '-ec', documented('enable --now').splitlines()[0])

    def show(self, name, unit=SERVICE):
        return self.run('systemctl', 'show', '--value', '--property', name, unit)

    def log(self):
        self.run('journalctl', '--sync')
        return self.run('journalctl', '--output=cat', '--after-cursor', self.cursor)

    def wait_for(self, words):
        until(lambda: words in self.log(), lambda: f'no "{words}" in\n{self.log()}')

    def nodes(self):
        return set(self.run('pgrep', '--parent', self.show('MainPID')).split())

    def members(self, *arguments):
        """The names of those that are up and linked to the node that answers."""
        seen = json.loads(self.run('gossamer', 'members', '--dir', '/run/gossamer-3000', '--json', *arguments))
        return sorted(one['name'] for one in seen['members']
                      if one['state'] == 'up' and (one['link'] or one['name'] == seen['self']['name']))

    def curl(self, target, *arguments, port=3000, **more):
        return self.in_network('curl', '-sS', '--max-time', '60', *arguments, f'http://127.0.0.1:{port}{target}', **more)

    def handshake(self):
        """Connects a client to the main namespace, and returns what Engine.IO has told it."""
        polling = '/socket.io/?EIO=4&transport=polling'
        opened = json.loads(self.curl(polling, '--fail')[1:])
        session = f'{polling}&sid={opened["sid"]}'
        assert self.curl(session, '--data-binary', '40', '--header', 'Content-Type: text/plain') == 'ok'
        assert (answer := self.curl(session)).startswith('40{"sid":'), answer
        self.curl(session, '--data-binary', '1', '--header', 'Content-Type: text/plain')
        return opened


def setUpModule():
    for name, address in (('web1', '10.0.0.1'), ('web2', '10.0.0.2')):
        hosts.append(Host(pathlib.Path(os.environ['TEST_HOSTS']) / name, address))
        unittest.addModuleCleanup(hosts[-1].power_off)
    sh('ip', 'link', 'add', 'eth0', 'netns', hosts[0].pid, 'type', 'veth', 'peer', 'name', 'eth0', 'netns', hosts[1].pid)
    for host in hosts:
        host.in_network('ip', 'address', 'add', f'{host.address}/24', 'dev', 'eth0')
        host.in_network('ip', 'link', 'set', 'eth0', 'up')


class Units(unittest.TestCase):
    def setUp(self):
        self.host = hosts[0]
        for host in hosts:
            host.reset()

    def run(self, result=None):
        before = len(result.failures + result.errors)
        super().run(result)
        if len(result.failures + result.errors) > before:
            print(*(f'\nthe journal of {host.address}:\n{host.log()}' for host in hosts), file=sys.stderr)

    def assert_stopped_cleanly(self, host):
        self.assertEqual([host.show(name) for name in ('ActiveState', 'Result')], ['inactive', 'success'])
        self.assertEqual(host.run('pgrep', '--exact', 'gossamer', check=False), '')
        self.assertIn(f'{SERVICE}: Deactivated successfully', host.log())
        self.assertNotRegex(host.log(), r'(?i)killing|killed|timed out')

    def test_start_for_the_first_client_and_log_no_complaint(self):
        self.host.run('systemctl', 'start', SOCKET)
        self.assertEqual(self.host.show('ActiveState'), 'inactive')
        self.host.handshake()
        self.host.wait_for('all 2 nodes are up')
        until(lambda: self.host.show('ActiveState') == 'active', self.host.log)
        self.assertNotEqual(self.host.run('stat', '-c', '%u', f'/proc/{self.host.show("MainPID")}'), '0')
        self.assertNotRegex(self.host.log(), r'is no option|\b(warn|warning|error)\b|not permitted')

    def test_show_root_the_members(self):
        self.host.start()
        self.assertRegex(self.host.run('sh', '-ec', documented('gossamer members')), r'(?m)^node2 .* up ')

    def test_replace_the_nodes_on_reload(self):
        self.host.start()
        supervisor, before = self.host.show('MainPID'), self.host.nodes()
        self.host.write(SETTINGS, 'GOSSAMER_PING_INTERVAL=12345\n')  # only a restart reads it
        self.host.run('systemctl', 'reload', SERVICE)
        self.host.wait_for('all nodes were replaced')
        after = self.host.nodes()
        self.assertEqual((len(before), len(after), before & after), (2, 2, set()))
        self.assertEqual(self.host.show('MainPID'), supervisor)
        self.assertEqual(self.host.handshake()['pingInterval'], 25000)

    def test_keep_the_port_during_a_restart(self):
        self.host.start()
        opened, supervisor = self.host.show('InvocationID', SOCKET), self.host.show('MainPID')
        self.host.run('systemctl', 'restart', SERVICE)
        self.assertNotEqual(self.host.show('MainPID'), supervisor)
        self.assertEqual(self.host.show('InvocationID', SOCKET), opened)
        self.host.handshake()

    def test_keep_revoked_users_through_a_stop(self):
        self.host.write(SETTINGS, ''.join(f'{name}={value}\n' for name, value in BACKEND.items()))
        self.host.start()
        self.assertEqual(revoked_users(run=self.host.in_network), 0)
        revoke(run=self.host.in_network)
        self.host.run('systemctl', 'stop', SOCKET, SERVICE)
        self.host.run('test', '-s', REVOCATIONS)
        self.host.start()
        self.assertEqual(revoked_users(run=self.host.in_network), 1)

    def assert_keeps_the_history(self, more_settings=''):
        self.host.write(SETTINGS, ''.join(f'{name}={value}\n' for name, value in WITH_HISTORY.items()) + more_settings)
        for count in (1, 2):
            self.host.start()
            self.assertEqual(publish_and_count(run=self.host.in_network), count)
            self.host.run('systemctl', 'stop', SOCKET, SERVICE)
            self.assert_stopped_cleanly(self.host)

    def test_keep_a_history_in_sqlite(self):
        self.assert_keeps_the_history('GOSSAMER_STORE=sqlite:/var/lib/gossamer-3000/store.db\n')

    def test_keep_a_history_in_postgresql(self):
        url = start_postgres(self, within=('nsenter', '--target', self.host.pid, '--net'))
        self.host.write('/etc/gossamer.store', url + '\n', 0o600)
        self.host.write(DROP_IN, documented('LoadCredential=store'))
        self.assert_keeps_the_history()

    def test_stop_for_good_only_with_the_socket(self):
        self.host.start()
        self.host.run('systemctl', 'stop', SERVICE)
        self.assert_stopped_cleanly(self.host)
        self.host.handshake()
        until(lambda: self.host.show('ActiveState') == 'active', self.host.log)
        self.host.run('sh', '-ec', next(line for line in documented('enable --now').splitlines() if ' stop ' in line))
        self.assert_stopped_cleanly(self.host)
        self.assertEqual(self.host.in_network('ss', '--no-header', '--listening', '--tcp', '--udp'), '')
        self.assertEqual(self.host.run('find', '/run', '-maxdepth', '1', '-name', 'gossamer*'), '')

    def test_serve_but_be_unready_during_the_drain_delay(self):
        delay_s = 50  # longer than the watchdogs
        self.host.write(SETTINGS, f'GOSSAMER_DRAIN_DELAY={delay_s * 1000}\n')
        self.host.start()
        begun = time.monotonic()
        self.host.run('systemctl', 'stop', '--no-block', SOCKET)
        until(lambda: self.host.curl('/readyz', '-o', os.devnull, '-w', '%{http_code}', port=9464) == '503', self.host.log)
        self.host.handshake()
        until(lambda: self.host.show('ActiveState', SOCKET) == 'inactive', self.host.log)
        self.assertGreaterEqual(time.monotonic() - begun, delay_s)
        self.assert_stopped_cleanly(self.host)

    def test_pin_lanes(self):
        cpus = sorted(os.sched_getaffinity(0))[:2]
        self.assertEqual(len(cpus), 2, 'with one CPU, a pinned thread looks like any other')

        def pinned(node):
            lists = self.host.run('sh', '-c', f'cat /proc/{node}/task/*/status')
            return {int(one) for one in re.findall(r'(?m)^Cpus_allowed_list:\s+(\d+)$', lists)}

        for value, wanted in (('false', set()), ('true', set(cpus))):
            self.host.write(SETTINGS, f'GOSSAMER_LANES=2\nGOSSAMER_PIN_CPUS={value}\n')
            self.host.run('systemctl', 'restart', SERVICE)
            until(lambda wanted=wanted: [pinned(node) for node in self.host.nodes()] == [wanted] * 2,
                  lambda: [pinned(node) for node in self.host.nodes()])

    def test_let_nodes_raise_their_limit_of_open_files(self):
        self.host.write(DROP_IN, '[Service]\nLimitNOFILE=1024:4096\n')
        self.host.start()
        for node in self.host.nodes():
            self.assertRegex(self.host.run('cat', f'/proc/{node}/limits'), r'Max open files +4096 +4096 ')

    def test_read_settings_from_windows_if_the_first_line_is_a_comment(self):
        lines = 'GOSSAMER_PING_INTERVAL=12345\r\n\r\nGOSSAMER_FLAGS=--nodes=1\r\n'
        for text, interval in ((lines, 12345), ('\ufeff# port 3000\r\n' + lines, 12345), ('\ufeff' + lines, 25000)):
            with self.subTest(text):
                self.host.write(SETTINGS, text)
                self.host.run('systemctl', 'restart', SERVICE)
                self.assertEqual((self.host.handshake()['pingInterval'], len(self.host.nodes())), (interval, 1))

    def test_lower_no_setting_of_the_kernel(self):
        file = '/usr/share/gossamer/90-gossamer.conf'
        wanted = dict(re.findall(r'(?m)^([^#\s]+) = (.*)$', self.host.run('cat', file)))
        self.assertTrue(wanted)
        for key in wanted:  # before anything is written
            self.assertRegex(key, r'^net\.(ipv4\.|core\.somaxconn$)', 'a container shares this setting with the machine')

        def values():
            return {key: [int(one) for one in self.host.run('sysctl', '-n', key).split()] for key in wanted}

        before = values()
        self.host.run('sysctl', '--load', file)
        for key, after in values().items():
            self.assertEqual(after, [int(one) for one in wanted[key].split()], key)
            self.assertGreaterEqual(after[-1], before[key][-1], key)
            if len(after) == 2:  # a range
                self.assertLessEqual(after[0], before[key][0], key)

    def start_both_hosts(self, more_settings=''):
        """Returns the number of nodes on each."""
        settings, secret = documented('--cluster-join') + more_settings, os.urandom(32).hex() + '\n'
        swapped = re.sub(r'10\.0\.0\.([12])', lambda found: f'10.0.0.{3 - int(found[1])}', settings)
        for host, text in zip(hosts, (settings, swapped), strict=True):
            host.write(SETTINGS, text)
            host.write('/etc/gossamer.secret', secret, 0o600)
            host.write(DROP_IN, documented('LoadCredential=secret'))
            host.start()
        return int(re.search(r'--nodes=(\d+)', settings)[1])

    def test_show_a_stop_that_loses_last_copies_as_failed_and_start_again(self):
        options = BACKEND | {'GOSSAMER_HISTORY_ROOMS': 'chat:*', 'GOSSAMER_HISTORY_COPIES': '1'}
        count = self.start_both_hosts(''.join(f'{name}={value}\n' for name, value in options.items()))
        until(lambda: len(self.host.members()) == 2 * count, self.host.members)
        for room in range(40):
            self.host.curl('/api/v1/publish', '--fail', '--oauth2-bearer', API_KEY,
                           '--json', json.dumps({'room': f'chat:{room}', 'event': 'said'}))
        self.addCleanup(hosts[1].in_network, 'ip', 'link', 'set', 'eth0', 'up')
        hosts[1].in_network('ip', 'link', 'set', 'eth0', 'down')
        self.host.run('systemctl', 'stop', SOCKET, SERVICE)
        self.assertEqual([self.host.show(name) for name in ('ActiveState', 'ExecMainStatus', 'NRestarts')], ['failed', '3', '0'])
        self.assertIn('this stop loses the last copies', self.host.log())
        self.host.start()
        self.host.handshake()

    def test_form_one_cluster_on_several_hosts(self):
        count = self.start_both_hosts()

        def views():
            return [host.members('--node', f'node{i + 1}') for host in hosts for i in range(count)]

        def wait_for_one_cluster():
            until(lambda: all(len(set(view)) == 2 * count for view in views()), views)

        wait_for_one_cluster()
        for host in hosts:
            self.assertEqual(sum(f'@{host.address}:' in name for name in self.host.members()), count)
            host.handshake()
        self.host.run('systemctl', 'reload', SERVICE)
        self.host.wait_for('all nodes were replaced')
        wait_for_one_cluster()
        self.host.run('systemctl', 'stop', SOCKET)
        self.assert_stopped_cleanly(self.host)
        until(lambda: len(hosts[1].members()) == count, hosts[1].members)
        for host in hosts:
            self.assertNotIn('is no option', host.log())


class Reboots(unittest.TestCase):
    """The host has logind, and a user without privileges."""

    def boot(self):
        self.host = Host(pathlib.Path(os.environ['TEST_HOSTS']) / 'web3', '127.0.0.1')

    def reboot(self):
        self.host.power_off()
        self.boot()
        until(lambda: self.as_user('systemctl --user is-system-running', check=False) == 'running',
              lambda: 'the manager of the user')

    def as_user(self, command, **more):
        return self.host.run('setpriv', '--reuid=ann', '--regid=ann', '--clear-groups', '--reset-env', 'sh', '-c',
                             f'cd; export XDG_RUNTIME_DIR=/run/user/$(id -u); {command} 2>&1', **more)

    def script(self, name, **more):
        return self.as_user(f'GOSSAMER_INTERNAL_UP_TIME=0 /srv/cluster/{name}.sh --inventory hosts', **more)

    def test_bring_back_the_nodes_of_the_scripts_until_their_host_is_ended(self):
        self.boot()
        self.addCleanup(lambda: self.host.power_off())
        shutil.copytree(TREE / 'deploy/cluster', self.host.root / 'srv/cluster')
        self.host.run('useradd', '--create-home', 'ann')
        self.host.write('/home/ann/gossamer.toml', 'ping_interval = 12345\nlanes = 1\n')
        self.host.write('/home/ann/hosts', 'host=local nodes=2 flags="--config gossamer.toml"\n')
        # Without polkit, only root may allow lingering.
        command = re.search(r'do not survive a reboot until you run this there: sudo (.*)', self.script('up'))[1]
        self.host.run(*command.split())
        self.assertRegex(self.script('up'), '(?s)was up already.*its nodes start again after a reboot')

        self.reboot()
        until(lambda: 'ready and linked: 2' in self.script('status', check=False), lambda: self.script('status', check=False))
        self.assertEqual(self.as_user('systemctl --user is-active gossamer-cluster'), 'active')
        self.assertEqual(self.host.handshake()['pingInterval'], 12345)
        self.assertIn('all nodes were replaced', self.script('roll'))

        self.script('down')
        self.reboot()
        until(lambda: self.as_user('systemctl --user is-active gossamer-cluster', check=False) == 'inactive',
              lambda: 'an inactive unit')
        self.assertIn('local: down', self.script('status', check=False))


def package():
    if given := os.environ.get('GOSSAMER_PACKAGE'):
        return pathlib.Path(given)
    return pathlib.Path(subprocess.check_output([TREE / 'deploy/package.sh'], text=True).strip())


def make_hosts(folder, deb):
    base = subprocess.run([TREE / 'tests/long/debian-root.sh'], stdout=subprocess.PIPE, text=True, check=True).stdout.strip()
    root = folder / 'web1'
    sh('cp', '-a', '--reflink=auto', base, root)
    assert not (root / 'bin/kill').exists(), f'{base} is not minimal'
    shutil.copy(deb, root / 'srv/gossamer.deb')
    for name in ('etc/resolv.conf', 'etc/hosts', 'etc/ssl/certs/ca-certificates.crt'):  # to reach the package sources
        shutil.copy(f'/{name}', root / name)
    proxies = {name: value for name, value in os.environ.items() if name in ('http_proxy', 'https_proxy')}

    def install(host, packages):
        sh('chroot', host, 'sh', '-ec', f'apt-get -qq update || true; apt-get -qq install -y --no-install-recommends {packages}',
           env=CLEAN | proxies | {'DEBIAN_FRONTEND': 'noninteractive'}, timeout=1200)

    install(root, '/srv/gossamer.deb')
    for name in ('web2', 'web3'):
        sh('cp', '-a', '--reflink=auto', root, folder / name)
    install(folder / 'web3', 'dbus libpam-systemd')


def remove_cgroups(name):
    """They are empty soon after the namespace of the processes has ended."""
    def removed(top):
        with contextlib.suppress(OSError):
            for folder, _, _ in os.walk(top, topdown=False):
                os.rmdir(folder)
        return not top.exists()

    until(lambda: all(removed(one / name) for one in own_cgroups()), lambda: f'the cgroup {name} is in use')


def main(prepare=make_hosts):
    """Calls `prepare` with a new folder and the package, then runs the tests of the main module in new namespaces."""
    name = pathlib.Path(sys.argv[0]).name
    if 'TEST_HOSTS' in os.environ:
        sh('mount', '-t', 'tmpfs', 'tmpfs', '/run')  # for the locks and mounts of systemd-nspawn
        return unittest.main(verbosity=2)
    if os.geteuid() != 0:
        sys.exit(f'{name}: needs root, for containers')
    if not all(map(shutil.which, ('systemd-nspawn', 'ip', 'curl', 'pgrep'))):
        sh('apt-get', '-qq', 'install', '-y', '--no-install-recommends', 'systemd-container', 'iproute2', 'curl', 'procps',
           timeout=1200)
    signal.signal(signal.SIGTERM, lambda *_: sys.exit(f'{name}: terminated'))
    # Not in /tmp, which may be in memory, or allow no devices.
    with tempfile.TemporaryDirectory(prefix='gossamer-units-', dir='/var/tmp') as made:
        folder = pathlib.Path(made)
        prepare(folder, package())
        try:
            unshare = ['unshare', '--net', '--mount', '--pid', '--fork', '--kill-child', '--mount-proc']
            return subprocess.run([*unshare, sys.executable, '-B', *sys.argv],
                                  env=os.environ | {'TEST_HOSTS': made}, check=False).returncode
        finally:
            remove_cgroups(folder.name)


if __name__ == '__main__':
    sys.exit(main())
