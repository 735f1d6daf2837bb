"""Debian's python-socketio client over every transport, against the conformance server (profile matrix).

SERVER_BIN is the program. SERVER_CMD may give a whole command line instead.
"""
import os
import pathlib
import queue
import shlex
import signal
import sys
import threading
import unittest

try:
    import requests
    import socketio
    import websocket  # noqa: F401 (the client's WebSocket)
except ImportError as missing:
    sys.exit(f'{missing}: install it with: apt-get install python3-socketio python3-requests python3-websocket')

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[1] / 'program'))
from ports import free_ports  # noqa: E402 (after its folder is known)
from program import Process  # noqa: E402

PATIENCE_S = 30


class Server(Process):
    """A running conformance server. `finish` ends it."""

    def __init__(self, port=None):
        self.port = port or free_ports(3)
        self.url = f'http://127.0.0.1:{self.port}'
        settings = {'PORT': str(self.port), 'HOST': '127.0.0.1', 'PROFILE': 'matrix', 'CONNECT_TIMEOUT': '300000'}
        # The client answers no ping while it validates a large text, which takes seconds on a busy machine.
        settings['PING_TIMEOUT'] = str(1000 * PATIENCE_S)
        command = shlex.split(os.environ.get('SERVER_CMD', '')) or [os.environ['SERVER_BIN']]
        super().__init__(command, settings)
        self.prints('READY')

    def finish(self, how=signal.SIGTERM, expected=0):
        if (code := self.stop(how)) != expected:
            raise RuntimeError(f'the server ended with {code}\n{self.output()}')


def handle_in_order(engine):
    """Lets an Engine.IO client call its handlers in the thread that reads.

    By default it starts a thread for each packet. socketio.Client joins the packets of a binary event in those threads without a
    lock, so it can corrupt such an event with any server.
    """
    trigger = engine._trigger_event
    engine._trigger_event = lambda *args, **_: trigger(*args)


class Client:
    """One connection and the events that it received."""

    def __init__(self, url, transports, namespaces=('/',), auth=None, headers=None, **options):
        self.heard = queue.Queue()
        self.connected = threading.Semaphore(0)
        self.sio = socketio.Client(reconnection_delay=0.05, reconnection_delay_max=0.2, randomization_factor=0, **options)
        for nsp in namespaces:
            self.sio.on('connect', self.connected.release, namespace=nsp)
            for event in ('message-back', 'binary-back', 'note', 'mw-error', 'emit-with-ack', 'flood-item'):
                self.sio.on(event, self.listener(event, nsp), namespace=nsp)
            self.sio.on('question', lambda i: i, namespace=nsp)
            self.sio.on('sum', lambda a, b: (a + b, b'\x05'), namespace=nsp)
        self.sio.connect(url, headers or {}, transports=transports, namespaces=list(namespaces), auth=auth, wait_timeout=PATIENCE_S)
        for _ in namespaces:
            self.wait_connected()

    def listener(self, event, nsp):
        return lambda *args: self.heard.put((event, nsp, list(args)))

    def wait_connected(self):
        if not self.connected.acquire(timeout=PATIENCE_S):
            raise AssertionError('not connected in time')

    def next(self):
        return self.heard.get(timeout=PATIENCE_S)

    def take(self, count):
        """Returns the arguments of the next events. They are sorted, because the client handles each event in its own thread."""
        return sorted(self.next()[2] for _ in range(count))

    def ask(self, event, *args, namespace='/'):
        return self.sio.call(event, args, namespace=namespace, timeout=PATIENCE_S)

    def close(self):
        self.sio.disconnect()


class Transport:
    """The same tests for every way to connect."""

    transports = []

    @classmethod
    def setUpClass(cls):
        cls.server = Server()
        cls.addClassCleanup(cls.server.finish)

    def client(self, *args, **options):
        made = Client(self.server.url, self.transports, *args, **options)
        self.addCleanup(made.close)
        return made

    def binary_client(self):
        made = self.client()
        handle_in_order(made.sio.eio)
        return made

    def test_knows_who_it_is(self):
        client = self.client(auth={'token': 'abc'})
        me = client.ask('whoami')
        self.assertEqual(me['id'], client.sio.get_sid())
        self.assertEqual((me['nsp'], me['eio'], me['transport']), ('/', 4, self.transports[-1]))
        self.assertEqual(client.ask('handshake', [])['auth'], {'token': 'abc'})

    def test_exchanges_events_and_acks(self):
        client = self.client()
        values = [None, True, 1, -1.5, 'aäß€\U0001F600\u2028"\\\n', [], {'a': {'b': [1, None]}}]
        client.sio.emit('message', tuple(values))
        self.assertEqual(client.next(), ('message-back', '/', values))
        self.assertEqual(client.ask('message-with-ack', *values), tuple(values))
        self.assertEqual(client.ask('size', 'a\U0001F600'), {'type': 'string', 'length': 3})
        answers = queue.Queue()
        for i in range(100):
            client.sio.emit('message-with-ack', i, callback=answers.put)
        # This client starts a thread for each message, so its callbacks have no order.
        self.assertEqual(sorted(answers.get(timeout=PATIENCE_S) for _ in range(100)), list(range(100)))

    def test_exchanges_binary(self):
        client = self.binary_client()
        data = bytes([0, 1, 30, 128, 255])
        client.sio.emit('message', (data, {'deep': [b'', data]}, 'text'))
        self.assertEqual(client.next(), ('message-back', '/', [data, {'deep': [b'', data]}, 'text']))
        client.sio.emit('make-binary', 300)
        _, _, [tree, last] = client.next()
        self.assertEqual(tree, {'a': [bytes(i & 255 for i in range(300)), 'text'], 'b': {'c': b'', 'd': None}})
        self.assertEqual(last, b'\x01\x02\x03')
        self.assertEqual(client.ask('message-with-ack', data), data)

    def test_receives_a_burst(self):
        """The client closes its connection if the answer to a poll has more than 16 packets."""
        session = self.enterContext(requests.Session())
        session.headers['User-Agent'] = 'Mozilla/5.0'
        for options in ({}, {'headers': {'User-Agent': 'shop/1.0'}}, {'http_session': session}):
            client = self.client(**options)
            client.sio.emit('flood', 100)
            self.assertEqual(client.take(100), [[i] for i in range(100)], options)

    def test_receives_a_burst_of_binary_events(self):
        """Each event has three packets, so an answer of 16 packets ends within an event."""
        client = self.binary_client()
        expected = [[i, bytes([i]), bytes([30, i])] for i in range(100)]
        for args in expected:
            client.sio.emit('message', tuple(args))
        self.assertEqual([client.next()[2] for _ in expected], expected)

    def test_acks_events_of_the_server(self):
        client = self.binary_client()
        self.assertEqual(client.ask('ask', 2000, 'sum', [2, 3]), {'ok': True, 'args': [5, b'\x05']})
        self.assertEqual(client.ask('ask-many', 50), 1225)
        self.assertEqual(client.ask('ask', 2000, 'nobody', []), {'ok': True, 'args': []}, 'it answers what nobody hears')

    def test_receives_events_for_its_rooms(self):
        one, other = self.binary_client(), self.binary_client()
        self.assertEqual(one.ask('join', ['red', 'blue']), ['blue', 'red'])
        other.ask('join', ['blue'])
        one.ask('op-emit', {'to': ['red', 'blue']}, 'note', ['both', b'\x00'])
        one.ask('op-emit', {'from': 'socket', 'to': ['blue']}, 'note', ['other'])
        one.ask('op-emit', {'to': ['blue'], 'except': ['red']}, 'note', ['again'])
        self.assertEqual(one.next(), ('note', '/', ['both', b'\x00']))
        self.assertEqual([other.next()[2][0] for _ in range(3)], ['both', 'other', 'again'])
        self.assertEqual(one.ask('leave', ['red']), ['blue'])
        self.assertTrue(one.heard.empty())

    def test_uses_several_namespaces(self):
        client = self.client(('/', '/custom', '/dyn-5'))
        ids = {client.ask('whoami', namespace=nsp)['id'] for nsp in ('/', '/custom', '/dyn-5')}
        self.assertEqual(ids, {client.sio.get_sid(nsp) for nsp in ('/', '/custom', '/dyn-5')})
        self.assertEqual(len(ids), 3)
        client.sio.emit('message', 'here', namespace='/custom')
        self.assertEqual(client.next(), ('message-back', '/custom', ['here']))

    def test_receives_the_reason_of_a_refusal(self):
        refusals = queue.Queue()
        sio = socketio.Client(reconnection=False)
        self.addCleanup(sio.disconnect)
        sio.on('connect_error', refusals.put, namespace='/auth')
        with self.assertRaises(socketio.exceptions.ConnectionError):
            sio.connect(self.server.url, transports=self.transports, namespaces=['/auth'], auth={'token': 'x'}, wait_timeout=2)
        refusal = refusals.get(timeout=PATIENCE_S)
        self.assertEqual(refusal, {'message': 'not authorized', 'data': {'code': 'E_AUTH', 'retry': False, 'token': 'x'}})
        admitted = self.client(('/auth',), auth={'token': 'secret'})
        self.assertEqual(admitted.ask('whoami', namespace='/auth')['nsp'], '/auth')

    def test_exchanges_large_messages(self):
        client = self.binary_client()
        self.assertEqual(client.ask('message-with-ack', 'ä' * 100_000), 'ä' * 100_000)
        self.assertEqual(client.ask('message-with-ack', bytes(300_000)), bytes(300_000))

    @unittest.skipIf('SERVER_CMD' in os.environ, 'the end of that program does not end its servers')
    def test_reconnects_after_a_crash_of_the_server(self):
        server = Server()
        client = Client(server.url, self.transports)
        server.finish(signal.SIGKILL, -signal.SIGKILL)
        server = Server(server.port)
        self.addCleanup(server.finish)
        self.addCleanup(client.close)  # before the server stops, or the client would try to reconnect forever
        client.wait_connected()
        self.assertEqual(client.ask('message-with-ack', 'again'), 'again')

    def test_reconnects_after_a_drop(self):
        client = self.client()
        before = client.sio.get_sid()
        client.sio.emit('drop')
        client.wait_connected()
        self.assertEqual(client.ask('message-with-ack', 'again'), 'again')
        self.assertNotEqual(client.sio.get_sid(), before)

    def test_receives_the_events_that_precede_a_drop(self):
        client = self.client()
        client.sio.emit('flood', 100)
        client.sio.emit('drop')
        self.assertEqual(client.take(100), [[i] for i in range(100)])
        client.wait_connected()


class Polling(Transport, unittest.TestCase):
    transports = ['polling']


class WebSocket(Transport, unittest.TestCase):
    transports = ['websocket']


class Upgrade(Transport, unittest.TestCase):
    transports = ['polling', 'websocket']


def main():
    outcome = unittest.main(exit=False, verbosity=2, warnings='ignore').result
    sys.stderr.flush()
    os._exit(not outcome.wasSuccessful())  # the client of a failed test may have a thread that tries to reconnect forever


if __name__ == '__main__':
    main()
