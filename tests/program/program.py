"""Starts the gossamer program as an operator would, and reads its output.

GOSSAMER_PROGRAM is its path. The kernel selects the ports.
"""
import fcntl
import http.client
import os
import pathlib
import re
import signal
import socket
import struct
import subprocess
import sys
import tempfile
import threading
import unittest
from urllib.parse import urlsplit

from waiting import poll

PATIENCE_S = 60


def environment(**changes):
    """The environment of this process, without variables of the gossamer program except these."""
    kept = {name: value for name, value in os.environ.items() if not name.startswith('GOSSAMER_')}
    return kept | changes


def path():
    return os.environ['GOSSAMER_PROGRAM']


def use_own_network():
    """Restarts this suite in a network namespace, where no other test can take the program's default ports."""
    if os.environ.pop('TEST_OWN_NETWORK', None) is None:
        user = [] if os.geteuid() == 0 else ['--user', '--map-root-user']
        os.execvpe('unshare', ['unshare', '--net', *user, sys.executable, '-B', *sys.argv], os.environ | {'TEST_OWN_NETWORK': '1'})
    with socket.socket() as one:
        fcntl.ioctl(one, 0x8914, struct.pack('16sh14x', b'lo', 1))  # SIOCSIFFLAGS with IFF_UP


def run(*arguments, **variables):
    """Runs the program to its end."""
    return subprocess.run([path(), *arguments], env=environment(**variables), capture_output=True,
                          text=True, timeout=PATIENCE_S, check=False)


class Running:
    """A server that runs until the end of the with block. `lines` has its log."""

    def __init__(self, *arguments, addresses=1, user=None, **variables):
        self.lines = []
        self.changed = threading.Condition()
        with open(path(), 'rb') as program:
            # Another user may have no access to the folders above the program.
            as_user = {'user': user, 'executable': f'/proc/self/fd/{program.fileno()}', 'pass_fds': [program.fileno()]}
            self.process = subprocess.Popen([path(), *arguments], env=environment(**variables), text=True,
                                            stdout=subprocess.PIPE, stderr=subprocess.PIPE, **(as_user if user else {}))
        self.reader = threading.Thread(target=self.read_log, daemon=True)
        self.reader.start()
        self.urls = []
        for line in self.process.stdout:
            self.urls += re.findall(r'^listening (\S+)$', line)
            if len(self.urls) == addresses:
                break
        else:
            self.end()
            raise RuntimeError('it did not start:\n' + ''.join(self.lines))

    def read_log(self):
        for line in self.process.stderr:
            with self.changed:
                self.lines.append(line)
                self.changed.notify_all()

    def line(self, pattern):
        """Waits for a matching line of the log, and returns the first one."""
        def found():
            return next((line for line in self.lines if re.search(pattern, line)), None)
        with self.changed:
            if not self.changed.wait_for(lambda: found() is not None, PATIENCE_S):
                raise AssertionError(f'no line with {pattern}:\n' + ''.join(self.lines))
            return found()

    def stop(self, how=signal.SIGTERM):
        self.process.send_signal(how)
        return self.end()

    def end(self):
        try:
            code = self.process.wait(PATIENCE_S)
        except subprocess.TimeoutExpired:
            self.process.kill()
            raise
        self.reader.join(PATIENCE_S)
        self.process.stdout.close()
        self.process.stderr.close()
        return code

    def __enter__(self):
        return self

    def __exit__(self, *_):
        if self.process.poll() is None:
            self.process.kill()
            self.end()

    def connect(self, which=0):
        at = urlsplit(self.urls[which])
        return http.client.HTTPConnection(at.hostname, at.port, timeout=PATIENCE_S)

    def ask(self, target, method='GET', body=None, which=0, **headers):
        connection = self.connect(which)
        named = {name.replace('_', '-'): value for name, value in headers.items()}
        connection.request(method, target, body, named)
        answer = connection.getresponse()
        content = answer.read()
        connection.close()
        return answer, content


POLLING = '/socket.io/?EIO=4&transport=polling'


def open_session(server):
    """Opens a polling session and returns the target of its requests."""
    _, content = server.ask(POLLING)
    sid = re.search(rb'"sid":"([^"]+)"', content).group(1).decode()
    return f'{POLLING}&sid={sid}'


class Case(unittest.TestCase):
    """A test with its own temporary folder."""

    def setUp(self):
        holder = tempfile.TemporaryDirectory()
        self.addCleanup(holder.cleanup)
        self.folder = pathlib.Path(holder.name)

    def file(self, name, text):
        made = self.folder / name
        made.write_text(text, encoding='utf-8')
        return str(made)

    def refused(self, *arguments, code=2, **variables):
        """Returns the error of a refused start. Its standard output must be empty."""
        ended = run(*arguments, **variables)
        self.assertEqual(ended.returncode, code, ended.stderr)
        self.assertEqual(ended.stdout, '')
        return ended.stderr


def wait_until(holds):
    """Repeats a check of a condition for which there is no event."""
    poll(holds, lambda: 'it did not come true', PATIENCE_S, 0.01)
