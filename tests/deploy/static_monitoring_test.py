"""A running node exports each metric, label and label value that the alerts and the dashboard use."""
import pathlib
import re
import sys
import unittest
import urllib.request

from monitoring import alerts, dashboard_targets

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[1] / 'program'))
from program import PATIENCE_S, Case, Running, use_own_network, wait_until

ADDED_BY_PROMETHEUS = {'job', 'instance'}
NAMES_A_CLUSTER = 'by (job, cluster, namespace, service)'  # labels of the target, not of the node


def scrape():
    """The label sets of each metric."""
    direct = urllib.request.build_opener(urllib.request.ProxyHandler({}))
    with direct.open('http://127.0.0.1:9464/metrics', timeout=PATIENCE_S) as got:
        text = got.read().decode()
    found = {'up': [{}]}
    for name, labels in re.findall(r'^(\w+)(\{.*\})? ', text, re.MULTILINE):
        found.setdefault(name, []).append(dict(re.findall(r'(\w+)="([^"]*)"', labels)))
    return found


class Queries(Case):
    def check(self, query, legend, exported):
        selectors = re.findall(r'\b(up|(?:gossamer|process)_\w+)(\{[^}]*\})?', query)
        self.assertTrue(selectors)
        groups = re.findall(r'by \(([^)]*)\)', query.replace(NAMES_A_CLUSTER, ''))
        grouped = {label for group in groups for label in group.split(', ')}
        for name, matchers in selectors:
            self.assertIn(name, exported)
            wanted = {key: value for key, value in re.findall(r'(\w+)="([^"]*)"', matchers) if key != 'job'}
            used = (grouped | set(re.findall(r'\{\{(\w+)\}\}', legend))) - ADDED_BY_PROMETHEUS
            self.assertTrue(any(wanted.items() <= one.items() and used <= one.keys() for one in exported[name]), exported[name])
            for key, choices in re.findall(r'(\w+)=~"([\w|]+)"', matchers):
                self.assertLessEqual(set(choices.split('|')), {one.get(key) for one in exported[name]})

    def test_use_only_what_a_node_exports(self):
        common = ('--port=0', '--lanes=1', '--cluster-secret=the secret of this test', f'--cluster-control-dir={self.folder}',
                  '--app=backend', '--auth-anonymous', f'--api-key={"k" * 32}',  # which add the metrics of hooks and entities
                  '--history-rooms=chat:*')
        with Running(*common, '--cluster-listen=127.0.0.1:7946', '--redis=redis://127.0.0.1:1'), \
                Running(*common, '--cluster-listen=127.0.0.1:7947', '--cluster-join=127.0.0.1:7946', '--ops-listen='):
            wait_until(lambda: 'gossamer_link_open' in scrape())
            exported = scrape()
        with Running(*common, '--cluster-listen=127.0.0.1:7946', f'--store=sqlite:{self.folder}/store.db'):
            exported = scrape() | exported
        queries = [(query, '') for query in alerts().values()]
        queries += [(target['expr'], target['legendFormat']) for target in dashboard_targets()]
        self.assertGreater(len(queries), 20)
        for query, legend in queries:
            with self.subTest(query):
                self.check(query, legend, exported)


if __name__ == '__main__':
    use_own_network()
    unittest.main(verbosity=2)
