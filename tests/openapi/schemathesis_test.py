"""Schemathesis makes valid and invalid requests from the document, and checks a node's answers with all of its checks."""
import os
import pathlib
import subprocess
import unittest

from backend_node import API_KEY, DOCUMENT, OPERATIONS, NodeCase
from commands import sh
from program import use_own_network

SETTINGS = pathlib.Path(__file__).resolve().with_name('schemathesis.toml')
SEED = os.environ.get('OPENAPI_SEED', '1')
EXAMPLES = os.environ.get('OPENAPI_EXAMPLES', '200')
RUN_S_MAX = 3600


class Schemathesis(NodeCase):
    def test_the_node_answers_as_the_document_says(self):
        self.start('--presence-rooms=*', '--history-rooms=*')
        ended = subprocess.run(
            ['schemathesis', '--no-color', '--config-file', SETTINGS, 'run', DOCUMENT, '--url', self.url, '--checks=all',
             '--seed', SEED, '--max-examples', EXAMPLES, '--header', f'Authorization: Bearer {API_KEY}'],
            cwd=self.folder, env=os.environ | {'PYTHONHASHSEED': '0', 'PYTHONDONTWRITEBYTECODE': '1'}, timeout=RUN_S_MAX)
        self.assertEqual(ended.returncode, 0)
        # A run that has left out a route, or was refused throughout, proves nothing.
        metrics = sh('curl', '--fail', '--unix-socket', self.folder / 'ops', 'http://localhost/metrics')
        for _, path in OPERATIONS:
            for status in (200, 400, 401):
                self.assertRegex(metrics, f'api_requests_total{{route="{path.split("/")[-1]}",status="{status}"}} [1-9]')


if __name__ == '__main__':
    use_own_network()
    unittest.main()
