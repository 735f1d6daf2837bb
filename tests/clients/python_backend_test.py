"""Debian's python-socketio client against `gossamer --app backend`: replayed history, and nodes that stop.

GOSSAMER_PROGRAM is the program.
"""
import json
import pathlib
import secrets
import signal
import sys
import time

import jwt
import requests
import websocket
from python_client_test import Client, main

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[1] / 'program'))
from ports import free_ports  # noqa: E402 (after its folder is known)
from program import Case, Running, formed, wait_until  # noqa: E402

SECRETS = {f'GOSSAMER_{name}': secrets.token_hex() for name in ('API_KEY', 'AUTH_SECRET', 'CLUSTER_SECRET')}
TRANSPORTS = (['polling'], ['websocket'], ['polling', 'websocket'])


class Balancer(requests.Session):
    """Sends the first handshake to `owner`, and leaves every other request to the node that its URL names."""

    def __init__(self, owner):
        super().__init__()
        self.owner = owner

    def request(self, method, url, **options):
        if self.owner:
            url, self.owner = self.owner.urls[0] + url[url.index('/socket.io'):], None
        return super().request(method, url, **options)


class Backend(Case):
    def run_program(self, *arguments, **options):
        running = Running(*arguments, **options, **SECRETS,
                          GOSSAMER_APP='backend', GOSSAMER_LANES='1', XDG_RUNTIME_DIR=str(self.folder))
        self.addCleanup(self.stop, running)
        return running

    def start(self, *flags, port=0, ops=''):
        return self.run_program(f'--listen=127.0.0.1:{port}', f'--ops-listen={ops}', *flags)

    def stop(self, node):
        self.assertEqual(node.stop(), 0, node.output())

    def api(self, node, route, **body):
        answer, content = node.ask(f'/api/v1/{route}', 'POST', json.dumps(body),
                                   authorization=f'Bearer {SECRETS["GOSSAMER_API_KEY"]}')
        self.assertEqual(answer.status, 200, content)
        return json.loads(content)

    def connect(self, node, transports, **options):
        token = jwt.encode({'sub': 'ada', 'exp': time.time() + 3600}, SECRETS['GOSSAMER_AUTH_SECRET'])
        client = Client(node.urls[0], transports, auth={'token': token}, **options)
        self.addCleanup(client.close)
        return client

    def expect_return(self, node, clients):
        for client in clients:
            self.addCleanup(client.close)  # The client must close before this node stops, or it would try to reconnect forever.
            client.wait_connected()
        wait_until(lambda: self.api(node, 'count', all=True)['count'] == len(clients))
        self.api(node, 'emit', all=True, event='note', args=['again'])
        for client in clients:
            self.assertEqual(client.next()[2][0], 'again')

    def test_receives_replayed_history(self):
        node = self.start('--history-rooms=chat', '--join-rooms=chat')
        positions = [self.api(node, 'publish', room='chat', event='note', args=[i])['position'] for i in range(20)]
        for transports in TRANSPORTS:
            client = self.connect(node, transports)
            self.assertEqual(client.ask('gossamer:join', 'chat', {'last': 20})['position'], positions[-1])
            self.assertEqual([args[0] for args in client.take(20)], list(range(20)))

    def restart(self, *flags):
        port = free_ports()
        node = self.start(*flags, port=port)
        clients = [self.connect(node, transports) for transports in TRANSPORTS]
        self.stop(node)
        self.expect_return(self.start(port=port), clients)

    def test_reconnects_after_a_stop(self):
        self.restart()

    def test_reconnects_after_a_drain(self):
        self.restart('--drain-time=300')

    def test_reconnects_after_a_roll(self):
        port = free_ports(3)
        fleet = self.run_program('cluster', '--nodes=1', '--host=127.0.0.1', f'--port={port}', f'--ops-port={port + 1}',
                                 f'--cluster-port={port + 2}', '--drain-time=300', addresses=0)
        fleet.urls = [f'http://127.0.0.1:{port}']
        fleet.prints('all 1 nodes are up')
        clients = [self.connect(fleet, transports) for transports in TRANSPORTS]
        fleet.process.send_signal(signal.SIGHUP)
        fleet.prints('all nodes were replaced')
        self.expect_return(fleet, clients)

    def test_only_other_clients_get_a_close_frame_for_their_probe(self):
        node = self.start()
        url = f'{node.urls[0]}/socket.io/?transport=polling&EIO=4'
        for stamp, agent, is_python in (('&t=1.5', 'own', True), ('', 'python-requests/2', True), ('', 'own', False)):
            sid = json.loads(requests.get(url + stamp, headers={'user-agent': agent}, timeout=30).text[1:])['sid']
            address = f'{url}&sid={sid}'.replace('http', 'ws').replace('polling', 'websocket')
            taken, refused = (websocket.create_connection(address, timeout=30) for _ in range(2))
            requests.post(f'{url}&sid={sid}', '1', timeout=30)
            for probe in (taken, refused):
                self.addCleanup(probe.shutdown)
                self.assertEqual(probe.sock.recv(1), b'' if is_python else b'\x88')

    def test_polls_through_a_node_that_does_not_hold_the_session(self):
        seed, second = (f'127.0.0.1:{free_ports()}' for _ in range(2))
        ops = free_ports(2)
        owner = self.start('--cluster-name=owner', f'--cluster-listen={seed}', ops=f'127.0.0.1:{ops}')
        other = self.start('--cluster-name=other', f'--cluster-listen={second}', f'--cluster-join={seed}',
                           ops=f'127.0.0.1:{ops + 1}')
        formed({'owner': ops, 'other': ops + 1})
        client = self.connect(other, ['polling'], http_session=Balancer(owner))
        self.api(owner, 'batch', commands=[{'op': 'emit', 'all': True, 'event': 'note', 'args': [i]} for i in range(100)])
        self.assertEqual([args[0] for args in client.take(100)], list(range(100)))
        self.stop(owner)
        self.expect_return(other, [client])


if __name__ == '__main__':
    main()
