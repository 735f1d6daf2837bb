"""Starts PostgreSQL, and checks that a deployed program keeps a history in its store."""
import json
import pathlib
import subprocess
import sys

HERE = pathlib.Path(__file__).resolve().parent
sys.path.append(str(HERE.parent / 'runner'))
from commands import sh  # noqa: E402
from revoked import API_KEY, BACKEND  # noqa: E402

WITH_HISTORY = BACKEND | {'GOSSAMER_HISTORY_ROOMS': 'news'}


def start_postgres(case, *port_and_password, within=()):
    """Returns the URL of a server that ends with the test case. `within` is a command that enters another network."""
    server = case.enterContext(subprocess.Popen([*within, 'node', HERE / 'postgres.mjs', *port_and_password],
                                                stdin=subprocess.PIPE, stdout=subprocess.PIPE, text=True))
    url = server.stdout.readline().strip()
    case.assertRegex(url, '^postgresql://')
    return url


def publish_and_count(address='127.0.0.1:3000', run=sh):
    """Publishes one entry, and returns how many the room then has."""
    def call(route, **body):
        return json.loads(run('curl', '-sS', '--fail-with-body', '--noproxy', '*', '--max-time', '60', '--oauth2-bearer', API_KEY,
                              '--json', json.dumps({'room': 'news', **body}), f'http://{address}/api/v1/{route}'))

    call('publish', event='said')
    return len(call('history')['entries'])
