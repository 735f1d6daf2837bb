"""What the tests expect of a deployed Admin UI."""
import json
import re

from http_client import ask

POLLING = '/socket.io/?EIO=4&transport=polling'


def log_in(address, password):
    """Returns the first packets that answer a login."""
    session = f'{POLLING}&sid={json.loads(ask(address, POLLING)[1][1:])["sid"]}'
    ask(address, session, '40/admin,' + json.dumps({'username': 'admin', 'password': password}))
    return ask(address, session)[1]


def assert_serves_admin_ui(case, address, password):
    """The operators' address serves the page with its scripts, and admits only this password."""
    status, page = ask(address, '/admin/')
    case.assertEqual(status, 200, page)
    case.assertIn('Socket.IO Admin UI', page)
    scripts = re.findall(r'<script[^>]* src="([^"]+)"', page)
    case.assertEqual({ask(address, f'/admin/{script}')[0] for script in scripts}, {200}, scripts)
    case.assertRegex(log_in(address, password), '^40/admin,')
    case.assertRegex(log_in(address, f'not {password}'), '^44/admin,.*invalid credentials')
