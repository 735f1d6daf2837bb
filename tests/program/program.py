"""The launcher of the Python tests: `Process` runs one server, and `formed` waits until nodes know each other.

GOSSAMER_PROGRAM is the path of the gossamer program. A crash prints a line with "crash: " and fails the suite.
tests/lib/launcher.mjs does the same for JavaScript.
"""
import atexit
import contextlib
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
import uuid
from urllib.parse import urlsplit

from waiting import poll

PATIENCE_S = 60 * int(os.environ.get('TEST_SLOWNESS', '1'))
TIMEOUT_FACTOR = 'GOSSAMER_INTERNAL_TIMEOUT_FACTOR'
# No test sends these signals.
CRASH_SIGNALS = (signal.SIGSEGV, signal.SIGABRT, signal.SIGBUS, signal.SIGILL, signal.SIGFPE)
# The last alternative is the line in which a supervisor reports the crash of a node.
CRASH_LINE = re.compile(r'(ERROR|WARNING|FATAL): \w+Sanitizer.*|: runtime error: .*|'
                        rf'\(signal ({"|".join(str(one.value) for one in CRASH_SIGNALS)}), .*')

running = set()
crashes = []
state_homes = tempfile.TemporaryDirectory(ignore_cleanup_errors=True)


def check_for_crash(who, code, output):
    """Reports a crash if the exit code or the output shows one."""
    if found := CRASH_LINE.search(output):
        report = f'{found[0]}\n{output[max(0, found.start() - 2000):found.end() + 20_000]}'
    elif -code in CRASH_SIGNALS:
        report = f'{signal.Signals(-code).name}\n{output[-5000:]}'
    else:
        return
    crashes.append(who)
    print(f'\ncrash: {who}: {report}', file=sys.stderr, flush=True)


@atexit.register
def end_suite():
    for one in list(running):
        one.stop(signal.SIGKILL)
    state_homes.cleanup()
    if crashes:
        sys.stdout.flush()
        os._exit(1)  # An exit handler has no other way to change the exit code.


def environment(**changes):
    """The environment of this process, without options of the gossamer program except these."""
    kept = {name: value for name, value in os.environ.items() if name == TIMEOUT_FACTOR or not name.startswith('GOSSAMER_')}
    # A node of backend mode saves its bans in the user's state folder, so each process gets a new one.
    return kept | {'XDG_STATE_HOME': f'{state_homes.name}/{uuid.uuid4()}'} | changes


def path():
    return os.environ['GOSSAMER_PROGRAM']


def use_own_network():
    """Restarts this suite in a network namespace, where no other test can take the program's default ports."""
    if os.environ.pop('TEST_OWN_NETWORK', None) is None:
        user = [] if os.geteuid() == 0 else ['--user', '--map-root-user']
        os.execvpe('unshare', ['unshare', '--net', *user, sys.executable, '-B', *sys.argv], os.environ | {'TEST_OWN_NETWORK': '1'})
    with socket.socket() as one:
        fcntl.ioctl(one, 0x8914, struct.pack('16sh14x', b'lo', 1))  # SIOCSIFFLAGS with IFF_UP


def run(*arguments, given=None, **variables):
    """Runs the program to its end. `given` is its standard input."""
    ended = subprocess.run([path(), *arguments], env=environment(**variables), input=given, capture_output=True,
                           text=True, timeout=PATIENCE_S, check=False)
    check_for_crash(path(), ended.returncode, ended.stdout + ended.stderr)
    return ended


def utf16_refusal(file):
    """Returns what the program and the scripts say about a file with a UTF-16 mark."""
    return f"{file}: begins with a UTF-16 mark: run iconv -f UTF-16 -t UTF-8 '{file}' > COPY, and replace its content"


def get(port, target, host='127.0.0.1'):
    """Returns the status and the body of a GET. The status is 0 if no server answers."""
    connection = http.client.HTTPConnection(host, port, timeout=PATIENCE_S)
    with contextlib.suppress(ConnectionError), contextlib.closing(connection):
        connection.request('GET', target)
        answer = connection.getresponse()
        return answer.status, answer.read().decode()
    return 0, ''


def formed(nodes, saying=str):
    """Waits until each node is ready, sees only these nodes up and none suspect, and has a working link to each other one.

    `nodes` maps the name of each node to its operators' port. `saying()` adds to the text of a timeout.
    """
    def agrees(name, port):
        if get(port, '/readyz')[0] != 200:
            return False
        text = get(port, '/metrics')[1]
        members = dict(re.findall(r'(?m)^gossamer_cluster_members\{state="(up|suspect)"\} (\d+)$', text))
        links = set(re.findall(r'(?m)^gossamer_link_open\{peer="(.*)"\} 1$', text))
        return members == {'up': str(len(nodes)), 'suspect': '0'} and links == set(nodes) - {name}

    poll(lambda: all(agrees(*node) for node in nodes.items()),
         lambda: f'{list(nodes)} have formed no cluster\n{saying()}', PATIENCE_S, 0.1)


class Process:
    """A server that runs until the end of the with block, or at most until the end of the suite.

    `printed` has the lines of its standard output, and `lines` those of its standard error. `options` are those of Popen.
    """

    def __init__(self, command, variables=None, **options):
        self.printed, self.lines = [], []
        streams = {'stdin': subprocess.DEVNULL, 'stdout': subprocess.PIPE, 'stderr': subprocess.PIPE}
        self.process = subprocess.Popen(command, env=environment(**variables or {}), errors='replace', **streams | options)
        self.readers = [threading.Thread(target=self.read, args=pair, daemon=True)
                        for pair in ((self.process.stdout, self.printed), (self.process.stderr, self.lines)) if pair[0]]
        for reader in self.readers:
            reader.start()
        running.add(self)

    @staticmethod
    def read(stream, lines):
        with stream:
            for line in stream:
                lines.append(line)

    def output(self):
        return ''.join(self.printed + self.lines)

    def wait_for(self, probe, what):
        """Returns the result of `probe()` once it is true. Fails at once if the process ends before that."""
        found = None

        def attempt():
            nonlocal found
            code = None if self.process.poll() is None else self.end()
            found = probe()
            assert found or code is None, f'an exit with {code}, and no {what}:\n{self.output()}'
            return found

        poll(attempt, lambda: f'no {what}:\n{self.output()}', PATIENCE_S, 0.01)
        return found

    def line(self, pattern):
        """Waits for a matching line of the standard error, and returns the first one."""
        return self.wait_for(lambda: next(filter(re.compile(pattern).search, self.lines), None), f'line with {pattern}')

    def prints(self, text):
        """Waits for a text in the standard output, where `gossamer cluster` writes its log."""
        self.wait_for(lambda: any(text in line for line in self.printed), text)

    def send(self, how):
        self.process.send_signal(how)

    def stop(self, how=signal.SIGTERM):
        self.send(how)
        return self.end()

    def end(self):
        """Waits for the exit and for the rest of the output. Returns the exit code."""
        try:
            code = self.process.wait(PATIENCE_S)
        except subprocess.TimeoutExpired:
            self.process.kill()
            raise
        if self in running:
            running.remove(self)
            for reader in self.readers:
                reader.join(PATIENCE_S)
            check_for_crash(self.process.args[0], code, self.output())
        return code

    def __enter__(self):
        return self

    def __exit__(self, *_):
        self.stop(signal.SIGKILL)


class Running(Process):
    """The gossamer program, once it listens on so many addresses. `urls` has them."""

    def __init__(self, *arguments, addresses=1, user=None, **variables):
        with open(path(), 'rb') as program:
            # Another user may have no access to the folders above the program.
            as_user = {'user': user, 'executable': f'/proc/self/fd/{program.fileno()}', 'pass_fds': [program.fileno()]}
            super().__init__([path(), *arguments], variables, **(as_user if user else {}))

        def urls():
            return re.findall(r'(?m)^listening (\S+)$', ''.join(self.printed))[:addresses]

        self.wait_for(lambda: len(urls()) == addresses, 'address')
        self.urls = urls()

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
