"""Prometheus' own tool judges the alert rules and the dashboard's queries."""
import json
import pathlib
import re
import subprocess
import tempfile
import unittest

from monitoring import FOLDER, alerts, dashboard_targets


class Promtool(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        tools = subprocess.check_output([pathlib.Path(__file__).resolve().with_name('tools.sh'), 'promtool'], text=True)
        cls.promtool = pathlib.Path(tools.strip()) / 'bin/promtool'

    def passes(self, *arguments):
        ended = subprocess.run([self.promtool, *arguments], cwd=FOLDER, capture_output=True, text=True, timeout=300, check=False)
        self.assertEqual(ended.returncode, 0, ended.stdout + ended.stderr)

    def test_each_alert_fires_for_a_bad_node_only(self):
        self.assertEqual(set(re.findall(r'alertname: (\w+)', (FOLDER / 'alerts_test.yml').read_text())), set(alerts()))
        self.passes('check', 'rules', 'alerts.yml')
        self.passes('test', 'rules', 'alerts_test.yml')

    def test_the_scrape_job_of_the_readme_is_valid(self):
        with tempfile.NamedTemporaryFile('w') as file:
            file.write(re.search(r'(?s)```yaml\n(.*?)```', (FOLDER / 'README.md').read_text())[1])
            file.flush()
            self.passes('check', 'config', '--syntax-only', file.name)

    def test_the_queries_of_the_dashboard_parse(self):
        rules = [{'record': f'query{i}', 'expr': target['expr'].replace('$__rate_interval', '1m')}
                 for i, target in enumerate(dashboard_targets())]
        self.assertGreater(len(rules), 10)
        with tempfile.NamedTemporaryFile('w') as file:
            json.dump({'groups': [{'name': 'dashboard', 'rules': rules}]}, file)
            file.flush()
            self.passes('check', 'rules', file.name)


if __name__ == '__main__':
    unittest.main(verbosity=2)
