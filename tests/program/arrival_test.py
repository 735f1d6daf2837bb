"""A new node is ready only when it has what it needs to admit users, and its early clients wait for that."""
import http.server
import json
import signal
import threading
import time
import unittest

from backend import FLAGS, BackendCase
from ports import free_ports
from program import Process, get, path, wait_until

BAR_COUNT = 90_000
PUBLIC_KEY = {'kty': 'OKP', 'crv': 'Ed25519', 'x': '11qYAYKxCrfVS_7TyWQHOg7hcvPapiMlrwIaaPcHURo'}


class Lists(BackendCase):
    def source(self):
        node = self.member().await_ready()
        node.bar_many(BAR_COUNT)
        return node

    def receiver(self):
        """Returns a new node that has begun to receive the list."""
        node = self.member()
        wait_until(lambda: node.bar_count() != 0)
        return node

    def test_a_node_is_ready_with_the_whole_list_of_a_peer(self):
        self.source()
        self.assertEqual(self.member().await_ready().bar_count(), BAR_COUNT)

    def test_a_lone_node_is_ready_with_the_whole_list_of_its_store(self):
        store = f'--store=sqlite:{self.folder}/store.db'
        node = self.node(store)
        node.bar_many(20_000)
        self.assertEqual(node.stop(), 0)
        self.assertEqual(self.node(store).await_ready().bar_count(), 20_000)

    def test_a_client_waits_while_the_list_arrives(self):
        source = self.source()
        node = self.receiver()
        answer = node.knock('ada')
        # The source runs only for moments, so the list takes longer than the 5 s for which a client waits without progress.
        for _ in range(20):
            source.send(signal.SIGSTOP)
            time.sleep(0.4)
            source.send(signal.SIGCONT)
            time.sleep(0.002)
        self.assertEqual(answer(), 'admitted')

    def test_a_node_serves_after_its_source_has_died(self):
        source = self.source()
        node = self.receiver()
        source.stop(signal.SIGKILL)
        self.assertEqual(node.await_ready().admission('ada'), 'admitted')


class Issuer(http.server.BaseHTTPRequestHandler):
    def do_GET(self):
        self.send_response(self.server.status)
        self.end_headers()
        self.wfile.write(json.dumps({'keys': [PUBLIC_KEY]}).encode())

    def log_message(self, *_):
        pass


class Keys(BackendCase):
    def test_readiness_and_a_roll_wait_for_the_keys_of_the_issuer(self):
        issuer = self.enterContext(http.server.HTTPServer(('127.0.0.1', 0), Issuer))
        issuer.status = 503
        threading.Thread(target=issuer.serve_forever, daemon=True).start()
        self.addCleanup(issuer.shutdown)
        url, port = f'http://127.0.0.1:{issuer.server_port}/', free_ports(8)
        command = [path(), 'cluster', '--nodes=1', '--host=127.0.0.1', f'--port={port}', f'--ops-port={port + 1}',
                   f'--cluster-port={port + 4}', '--', *FLAGS, f'--auth-jwks={url}', f'--auth-issuer={url}', '--auth-audience=a']
        host = self.enterContext(Process(command, {'XDG_RUNTIME_DIR': str(self.folder)}))
        host.prints('is up')
        self.assertEqual(get(port + 1, '/readyz')[0], 503)
        issuer.status = 200
        wait_until(lambda: get(port + 1, '/readyz')[0] == 200)
        issuer.status = 503
        failure_count = host.output().count('auth_jwks not loaded')
        host.send(signal.SIGHUP)
        host.wait_for(lambda: host.output().count('auth_jwks not loaded') >= failure_count + 2, 'second attempt')
        self.assertNotIn('stopped clean', host.output())
        issuer.status = 200
        host.prints('stopped clean=true')
        self.assertEqual(host.stop(), 0)


if __name__ == '__main__':
    unittest.main(verbosity=2)
