"""The queries in deploy/monitoring."""
import json
import pathlib
import re

FOLDER = pathlib.Path(__file__).resolve().parents[2] / 'deploy/monitoring'


def alerts():
    """The expression of each alert, by its name."""
    return dict(re.findall(r'- alert: (\w+)\n +expr: (.*(?:\n {10}.*)*)', (FOLDER / 'alerts.yml').read_text()))


def dashboard_targets():
    dashboard = json.loads((FOLDER / 'dashboard.json').read_text())
    return [target for panel in dashboard['panels'] for target in panel.get('targets', [])]
