"""Starts nodes of a cluster as real programs on 127.0.0.x, asks them, and ends them.

Everything has a deadline. `Cluster` ends the processes that it started, and no others.
"""
import http.client
import json
import os
import pathlib
import signal
import socket
import sys
import tempfile

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[2] / 'program'))
from ports import free_ports, release  # noqa: E402 (after its folder is known)
from program import PATIENCE_S, Process, formed, path, run  # noqa: E402
from waiting import poll  # noqa: E402

SECRET = 'a secret that all the nodes of a test share'
# By default jemalloc keeps freed pages for 10 s. How many pile up depends on the scheduler, and not on what a node holds.
RETURNS_FREED_MEMORY = {'MALLOC_CONF': 'dirty_decay_ms:0'}
STATES = ('up', 'suspect', 'down', 'left')


def joined(host, port):
    return f'[{host}]:{port}' if ':' in host else f'{host}:{port}'


def until(what, saying, patience=PATIENCE_S):
    """Waits until `what()` is true, and returns how long that took."""
    return poll(what, lambda: f'not within {patience} s: {saying()}', patience, 0.02)


class Node(Process):
    """One process. `options` are flags of the gossamer program without `--cluster-`."""

    def __init__(self, folder, name, at, join, before=(), variables=None, **options):
        self.name = name
        self.at = at
        self.folder = folder
        values = {'name': name, 'listen': at, 'join': ','.join(join), 'secret': SECRET, 'profile': 'fast',
                  'control-dir': str(folder), 'join-time': 500} | options
        flags = [f'--cluster-{key.replace("_", "-")}={value}' for key, value in values.items()]
        self.ops_port = free_ports()
        # In a session of its own: the kernel wakes stopped processes of this one when its shell ends.
        super().__init__([*before, path(), '--host=127.0.0.1', '--port=0', '--lanes=1', f'--ops-listen=127.0.0.1:{self.ops_port}',
                          *flags], variables, start_new_session=True)

    def ask(self, *arguments, given=None):
        """A command such as `members` for this node."""
        return run(*arguments, '--node', self.name, '--dir', str(self.folder), given=given)

    def peek(self):
        """The members, or none if the node does not answer. Asks the control socket: waits repeat this too often to start programs."""
        try:
            with socket.socket(socket.AF_UNIX) as control:
                control.settimeout(PATIENCE_S)
                control.connect(str(self.folder / f'{self.name}.sock'))
                control.sendall(b'GET /members?json=1 HTTP/1.1\r\nHost: x\r\n\r\n')
                with http.client.HTTPResponse(control) as answer:
                    answer.begin()
                    return json.load(answer)['members']
        except OSError:
            return []

    def view(self):
        """{name: state} of all members, or nothing if the node does not answer."""
        return {member['name']: member['state'] for member in self.peek()}

    def members(self):
        return json.loads(self.ask('members', '--json').stdout)['members']

    def linked(self):
        """The names of the living members with a link, with this node."""
        return {member['name'] for member in self.peek() if member['link'] and member['state'] == 'up'}

    def status(self, field):
        """A size in /proc/PID/status, in bytes."""
        text = pathlib.Path(f'/proc/{self.process.pid}/status').read_text()
        return int(next(line for line in text.splitlines() if line.startswith(field + ':')).split()[1]) << 10

    def peak_memory(self):
        """The most resident memory since `forget_peak_memory`. Start the node with RETURNS_FREED_MEMORY."""
        return self.status('VmHWM')

    def forget_peak_memory(self):
        pathlib.Path(f'/proc/{self.process.pid}/clear_refs').write_text('5')

    def memory_growth_max(self):
        """What strangers may cost. Sanitizers, which map terabytes, delay the reuse of freed memory."""
        return (512 if self.status('VmSize') > 1 << 40 else 8) << 20


class Cluster:
    """Nodes of one test, each on its own address."""

    def __init__(self, hosts=None):
        self.folder = pathlib.Path(tempfile.mkdtemp(prefix='gossamer-cluster-'))
        self.folder.chmod(0o700)
        self.hosts = hosts or [f'127.0.{os.getpid() % 200 + 1}.{number}' for number in range(1, 100)]
        self.nodes = []
        self.places = {}

    def place(self, name):
        """The address of a node, also before it starts."""
        if name not in self.places:
            host = self.hosts[len(self.places) % len(self.hosts)]
            self.places[name] = joined(host, free_ports(host=host))
        return self.places[name]

    def start(self, name, join=(), **options):
        node = Node(self.folder, name, self.place(name), [self.place(seed) for seed in join], **options)
        self.nodes.append(node)
        return node

    def start_all(self, names, **options):
        """Each joins through the first one."""
        return [self.start(name, names[:1] if name != names[0] else names[1:2], **options) for name in names]

    def formed(self, nodes=None):
        formed({node.name: node.ops_port for node in nodes or self.nodes}, self.describe)

    def everyone_sees(self, nodes, name, *states):
        return until(lambda: all(node.view().get(name) in states for node in nodes),
                     lambda: f'{name} should be {" or ".join(states)}\n{self.describe()}')

    def describe(self):
        texts = []
        for node in self.nodes:
            if node.process.poll() is None:
                texts.append(f'{node.name} sees\n{node.ask("members").stdout}')
            texts.append(f'log of {node.name}:\n{node.output()[-3000:]}')
        return '\n'.join(texts)

    def __enter__(self):
        return self

    def __exit__(self, *_):
        for node in self.nodes:
            node.stop(signal.SIGKILL)
            release(node.ops_port)
        for file in self.folder.iterdir():
            file.unlink()
        self.folder.rmdir()
        for at in self.places.values():
            release(int(at.rsplit(':', 1)[1]))
