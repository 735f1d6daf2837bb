"""A node of `gossamer --app backend` for one test, and its Socket.IO clients."""
import contextlib
import json
import pathlib
import queue
import re
import secrets
import threading
import time

import jwt
import websocket
from program import PATIENCE_S, Case, Running

DOCUMENT = pathlib.Path(__file__).resolve().parents[2] / 'docs/reference/openapi.json'
OPERATIONS = {(method.upper(), path) for path, item in json.loads(DOCUMENT.read_bytes())['paths'].items() for method in item}
API_KEY, AUTH_SECRET = secrets.token_hex(), secrets.token_hex()


class User:
    """A Socket.IO client that acks with its name and the event's arguments. python-socketio would lose the order of events."""

    def __init__(self, url, name, claims):
        self.name = name
        self.id = None
        self.events = queue.Queue()
        self.token = jwt.encode({'sub': name, 'exp': time.time() + 86400, **claims}, AUTH_SECRET)
        address = url.replace('http:', 'ws:') + '/socket.io/?EIO=4&transport=websocket'
        threading.Thread(target=self.read_until_closed, args=[websocket.create_connection(address)], daemon=True).start()

    def read_until_closed(self, socket):
        with contextlib.suppress(ConnectionError, websocket.WebSocketConnectionClosedException):
            while frame := socket.recv():
                self.receive(socket, frame)
        socket.shutdown()

    def receive(self, socket, frame):
        kind, ack, text = re.fullmatch(r'(4?\d)(\d*)(.*)', frame, re.DOTALL).groups()
        data = json.loads(text or 'null')
        if kind == '0':
            socket.send('40' + json.dumps({'token': self.token}))
        elif kind == '2':
            socket.send('3')
        elif kind == '40':
            self.id = data['sid']
            self.events.put(['connect'])
        elif kind == '41':
            self.events.put(['disconnect'])
        elif kind == '44':
            self.events.put(['connect_error', data['message']])
        elif kind == '42' and not data[0].startswith('gossamer:presence'):
            self.events.put(data)
            if ack:
                socket.send(f'43{ack}' + json.dumps([self.name, *data[1:]]))

    def next_event(self):
        return self.events.get(timeout=PATIENCE_S)


class NodeCase(Case):
    def start(self, *flags):
        self.node = self.enterContext(Running(
            '--app=backend', '--listen=127.0.0.1:0', f'--ops-listen=unix:{self.folder}/ops', '--lanes=2',
            '--drain-delay=0', '--drain-time=0', *flags, GOSSAMER_API_KEY=API_KEY, GOSSAMER_AUTH_SECRET=AUTH_SECRET))
        self.url = self.node.urls[0]
        self.addCleanup(lambda: self.assertEqual(self.node.stop(), 0, ''.join(self.node.lines)))

    def connect(self, name, refusal=None, **claims):
        user = User(self.url, name, claims)
        self.assertEqual(user.next_event(), ['connect_error', refusal] if refusal else ['connect'])
        return user
