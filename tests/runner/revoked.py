"""Revokes a user in backend mode and counts the revoked ones, for the tests of deployments. `run` executes curl."""
import json
import re
import time

from commands import sh

API_KEY = 'k' * 32
BACKEND = {'GOSSAMER_APP': 'backend', 'GOSSAMER_AUTH_ANONYMOUS': 'true', 'GOSSAMER_API_KEY': API_KEY}
CURL = ('curl', '-sS', '--fail', '--noproxy', '*', '--max-time', '60')


def revoke(address='127.0.0.1:3000', run=sh):
    run(*CURL, f'http://{address}/api/v1/revoke', '-H', f'Authorization: Bearer {API_KEY}',
        '-d', json.dumps({'user': '42', 'until': int(time.time()) + 3600}))


def revoked_users(ops_address='127.0.0.1:9464', run=sh):
    return int(re.search(r'(?m)^gossamer_revoked_users (\d+)', run(*CURL, f'http://{ops_address}/metrics'))[1])
