"""Starts nodes of backend mode, calls their API, and asks them to admit users."""
import base64
import hmac
import json
import re
import time

from ports import free_ports
from program import Case, Running, get, open_session, wait_until

SECRET = 'the-secret-of-the-tokens-in-these-tests'
API_KEY = 'the-key-of-the-api-in-these-test-files'
FLAGS = ('--app=backend', f'--auth-secret={SECRET}', f'--api-key={API_KEY}', '--lanes=1')


def token_of(user):
    def text(content):
        return base64.urlsafe_b64encode(content).decode().rstrip('=')

    signed = '.'.join(text(json.dumps(part).encode()) for part in ({'alg': 'HS256'}, {'sub': user, 'exp': time.time() + 3600}))
    return f'{signed}.{text(hmac.digest(SECRET.encode(), signed.encode(), "sha256"))}'


class Node(Running):
    def __init__(self, *arguments, port=0, **variables):
        self.ops_port = free_ports(1)
        super().__init__(*FLAGS, f'--listen=127.0.0.1:{port}', f'--ops-listen=127.0.0.1:{self.ops_port}', *arguments, **variables)

    def api(self, route, **fields):
        """Returns the fields of the answer, and its `status`."""
        answer, content = self.ask(f'/api/v1/{route}', 'POST', json.dumps(fields), Authorization=f'Bearer {API_KEY}')
        return json.loads(content) | {'status': answer.status}

    def bar_many(self, count):
        """Sets so many bars, 10,000 with each call."""
        for call in range(count // 10_000):
            answer = self.api('leave', to=[f'user:{call}-{i}' for i in range(100)], rooms=[f'team:{i}' for i in range(100)])
            assert answer['status'] == 200, answer
            assert 'barred' not in answer, answer

    def knock(self, user):
        """Sends a CONNECT packet, and returns a function that waits for the answer."""
        session = open_session(self)
        self.ask(session, 'POST', '40' + json.dumps({'token': token_of(user)}))

        def answer():
            while (text := self.ask(session)[1].decode()) == '2':
                self.ask(session, 'POST', '3')
            return 'admitted' if text.startswith('40') else 'revoked' if 'token_revoked' in text else text
        return answer

    def admission(self, user):
        return self.knock(user)()

    def bar_count(self):
        return int(float(re.search(r'(?m)^gossamer_revoked_rooms (\S+)$', get(self.ops_port, '/metrics')[1])[1]))

    def await_ready(self):
        wait_until(lambda: get(self.ops_port, '/readyz')[0] == 200)
        return self


class BackendCase(Case):
    seed = None

    def node(self, *arguments, **options):
        return self.enterContext(Node(*arguments, XDG_RUNTIME_DIR=str(self.folder), **options))

    def member(self, *arguments):
        """Starts a node that joins the first one."""
        address = f'127.0.0.1:{free_ports(1)}'
        joining = [f'--cluster-join={self.seed}'] if self.seed else []
        self.seed = self.seed or address
        return self.node(f'--cluster-listen={address}', f'--cluster-secret={SECRET}', *joining, *arguments)
