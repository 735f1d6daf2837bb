"""deploy/cluster over ssh: three hosts, each with an sshd and an address of its own in a network namespace.

    ssh.py [--repeat N]     needs root, and installs sshd if there is none

All runs in new network, mount and process namespaces, which end with it.
"""
import argparse
import os
import pathlib
import subprocess
import sys
import tempfile
import time

sys.path.insert(0, os.path.join(os.path.dirname(os.path.abspath(__file__)), 'lib'))
from nodes import until  # noqa: E402
from program import PATIENCE_S, environment  # noqa: E402
from program import path as program  # noqa: E402

SCRIPTS = pathlib.Path(__file__).resolve().parents[2] / 'deploy' / 'cluster'
HOSTS = {'web1': '10.99.0.1', 'web2': '10.99.0.2', 'web3': '10.99.0.3'}
# Each host has its own home, though all have the same files.
SSHD = '''ListenAddress {address}
HostKey {folder}/key
AuthorizedKeysFile {folder}/key.pub
SetEnv XDG_STATE_HOME={folder}/{host}
PidFile none
StrictModes no
PermitRootLogin yes
'''
SSH = '''Host *
  IdentityFile {folder}/key
  StrictHostKeyChecking no
  UserKnownHostsFile /dev/null
  LogLevel ERROR
'''


def sh(*command):
    subprocess.run(command, check=True)


def start_hosts(folder):
    sh('ip', 'link', 'set', 'lo', 'up')
    sh('ip', 'link', 'add', 'bridge', 'type', 'bridge')
    sh('ip', 'address', 'add', '10.99.0.254/24', 'dev', 'bridge')
    sh('ip', 'link', 'set', 'bridge', 'up')
    sh('ssh-keygen', '-q', '-t', 'ed25519', '-N', '', '-f', folder / 'key')
    pathlib.Path('/run/sshd').mkdir(exist_ok=True)
    sh('mount', '-t', 'tmpfs', 'tmpfs', '/run/netns') if pathlib.Path('/run/netns').exists() else None
    names = []
    for host, address in HOSTS.items():
        sh('ip', 'netns', 'add', host)
        sh('ip', 'link', 'add', f'to-{host}', 'type', 'veth', 'peer', 'name', 'eth0', 'netns', host)
        sh('ip', 'link', 'set', f'to-{host}', 'master', 'bridge', 'up')
        sh('ip', '-n', host, 'address', 'add', f'{address}/24', 'dev', 'eth0')
        for device in ('lo', 'eth0'):
            sh('ip', '-n', host, 'link', 'set', device, 'up')
        config = folder / f'{host}.sshd'
        config.write_text(SSHD.format(address=address, folder=folder, host=host))
        subprocess.Popen(['ip', 'netns', 'exec', host, '/usr/sbin/sshd', '-D', '-e', '-f', config], stderr=subprocess.DEVNULL)
        names.append(f'Host {host}\n  HostName {address}\n')
    (folder / 'ssh_config').write_text(''.join(names) + SSH.format(folder=folder))
    wrapper = folder / 'bin' / 'ssh'
    wrapper.parent.mkdir()
    wrapper.write_text(f'#!/bin/sh\nexec /usr/bin/ssh -F {folder}/ssh_config "$@"\n')
    wrapper.chmod(0o755)


class Fleet:
    def __init__(self, folder):
        self.folder = folder
        # What `gossamer cluster` starts for each node. It can be replaced, as by a new version.
        self.server = folder / 'server'
        self.replace_server(f'exec {program()} "$@"')
        self.inventory = folder / 'hosts'
        self.write_inventory()

    def replace_server(self, line):
        new = self.folder / 'new'
        new.write_text(f'#!/bin/sh\n{line}\n')
        new.chmod(0o755)
        new.rename(self.server)

    def write_inventory(self, **more):
        self.inventory.write_text(''.join(
            f'host={host} address={address} nodes=2 flags="{self.server} --lanes=1 --log-level=warn {more.get(host, "")}"\n'
            for host, address in HOSTS.items()))

    def call(self, name, code=0):
        ended = subprocess.run(
            [SCRIPTS / f'{name}.sh', '--inventory', self.inventory, '--program', program()], capture_output=True, text=True,
            timeout=10 * PATIENCE_S, check=False,
            env=environment(HOME=str(self.folder), PATH=f'{self.folder}/bin:{os.environ["PATH"]}'))
        said = ended.stdout + ended.stderr
        assert ended.returncode == code, f'{name} gave {ended.returncode}:\n{said}'
        return said


def check(folder):
    fleet = Fleet(folder)
    for host in HOSTS:
        assert f'{host}: up, pid' in (said := fleet.call('up')) or 'was up already' in said, said

    def members():
        return fleet.call('status').count(' up ')

    until(lambda: members() == 3 * 6, lambda: fleet.call('status'))
    said = fleet.call('roll')
    assert said.count('all nodes were replaced') == 3, said
    until(lambda: members() == 3 * 6, lambda: fleet.call('status'))

    fleet.replace_server('exit 3')  # a new version that does not start
    said = fleet.call('roll', code=1)
    assert 'web1: the roll has stopped there' in said and 'web1/gossamer/log' in said, said
    fleet.replace_server(f'exec {program()} "$@"')
    until(lambda: members() == 3 * 6, lambda: fleet.call('status'))  # it is tried again and again

    assert fleet.call('down').count(': down') == 3
    fleet.write_inventory(web3='--ping-interval=never')
    said = fleet.call('up', code=1)
    assert 'must be 1 to' in said and 'web3 cannot start' in said and said.count(': down') == 2, said
    assert fleet.call('status', code=1).count(': down') == 3


def inside(repeat):
    for _ in range(repeat):
        with tempfile.TemporaryDirectory(prefix='gossamer-ssh-') as name:
            folder = pathlib.Path(name)
            start = time.monotonic()
            start_hosts(folder)
            check(folder)
            print(f'ok   ssh with 3 hosts ({time.monotonic() - start:.1f} s)', flush=True)


def main():
    options = argparse.ArgumentParser()
    options.add_argument('--repeat', type=int, default=1)
    options.add_argument('--inside', action='store_true', help='used by the program itself')
    given = options.parse_args()
    if given.inside:
        return inside(given.repeat)
    if os.geteuid() != 0:
        sys.exit('ssh.py: needs root, for network namespaces')
    if not os.path.exists('/usr/sbin/sshd'):
        sh('apt-get', '-qq', 'install', '-y', '--no-install-recommends', 'openssh-server', 'iproute2')
    for _ in range(given.repeat):
        subprocess.run(['unshare', '--net', '--mount', '--pid', '--fork', '--kill-child', '--mount-proc', sys.executable, '-B', __file__,
                        '--inside'], check=True)
    return None


if __name__ == '__main__':
    main()
