"""Bare hosts for ssh_test.py. Each has an sshd, a home and a network namespace of its own, without an outside route."""
import pathlib
import subprocess

from commands import attempt, sh, until

SSHD = '''ListenAddress {address}
HostKey {folder}/key
AuthorizedKeysFile {folder}/key.pub
SetEnv HOME={folder}/{name} PATH=/usr/bin:/bin
ForceCommand cd && printf 'was up already\\nall nodes were replaced\\nWelcome' && eval "$SSH_ORIGINAL_COMMAND"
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


class Hosts:
    """Call it in new network, mount and process namespaces, whose end removes everything."""

    def __init__(self, folder, addresses):
        self.folder = folder
        sh('ip', 'link', 'set', 'lo', 'up')
        sh('ip', 'link', 'add', 'bridge', 'type', 'bridge')
        sh('ip', 'address', 'add', '10.99.0.254/24', 'dev', 'bridge')
        sh('ip', 'link', 'set', 'bridge', 'up')
        sh('ssh-keygen', '-q', '-t', 'ed25519', '-N', '', '-f', folder / 'key')
        sh('mount', '-t', 'tmpfs', 'tmpfs', '/run')
        pathlib.Path('/run/sshd').mkdir()
        (folder / 'ssh_config').write_text(''.join(f'Host {name}\n  HostName {address}\n' for name, address in addresses.items())
                                           + SSH.format(folder=folder))
        names = ''.join(f'{address} {name}.test\n' for name, address in addresses.items())
        (folder / 'etc_hosts').write_text(f'127.0.0.1 localhost\n{names}')
        sh('mount', '--bind', folder / 'etc_hosts', '/etc/hosts')
        (folder / 'bin').mkdir()
        (folder / 'bin/ssh').write_text(f'#!/bin/sh\necho $$ >> {folder}/ssh_pids\n'
                                        f'exec /usr/bin/ssh -F {folder}/ssh_config "$@"\n')
        (folder / 'bin/ssh').chmod(0o755)
        self.namespaces = {name: f'host{number}' for number, name in enumerate(addresses)}
        for name, address in addresses.items():
            self.start(name, address)

    def start(self, name, address):
        namespace = self.namespaces[name]
        sh('ip', 'netns', 'add', namespace)
        sh('ip', 'link', 'add', f'to-{namespace}', 'type', 'veth', 'peer', 'name', 'eth0', 'netns', namespace)
        sh('ip', 'link', 'set', f'to-{namespace}', 'master', 'bridge', 'up')
        self.ip(name, 'address', 'add', f'{address}/24', 'dev', 'eth0')
        for device in ('lo', 'eth0'):
            self.ip(name, 'link', 'set', device, 'up')
        (self.folder / name).mkdir()
        config = self.folder / f'{namespace}.sshd'
        config.write_text(SSHD.format(address=address, folder=self.folder, name=name))
        # Without the loader's cache, a host has only Debian's libstdc++, whichever compiler this machine has.
        subprocess.Popen(['ip', 'netns', 'exec', namespace, 'sh', '-c', 'mount --bind /dev/null /etc/ld.so.cache && exec "$@"',
                          'sh', '/usr/sbin/sshd', '-D', '-E', config.with_suffix('.log'), '-f', config],
                         stderr=subprocess.DEVNULL)
        until(lambda: attempt(self.folder / 'bin/ssh', name, 'true').returncode == 0, lambda: f'a login on {name}')

    def ip(self, name, *arguments):
        sh('ip', '-n', self.namespaces[name], *arguments)

    def login_count(self, name):
        return (self.folder / f'{self.namespaces[name]}.log').read_text().count('Accepted publickey')

    def state(self, name):
        return self.folder / name / '.local/state/gossamer'

    def node_pids(self, name):
        pid = (self.state(name) / 'pid').read_text().strip()
        return set(pathlib.Path(f'/proc/{pid}/task/{pid}/children').read_text().split())
