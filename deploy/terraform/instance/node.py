#!/usr/bin/python3 -B
"""Becomes the node. Its command and variables come as JSON, so that neither systemd nor a shell interprets them."""
import json
import os
from pathlib import Path


def main() -> None:
    credentials = Path(os.environ['CREDENTIALS_DIRECTORY'])
    node = json.loads((credentials / 'node.json').read_bytes())
    environment = {**os.environ, **node['environment'], 'GOSSAMER_CLUSTER_SECRET_FILE': str(credentials / 'secret')}
    for name in ('auth_secret', 'hook_secret', 'api_key', 'hook_static_headers'):
        if (credentials / name).exists():
            environment[f'GOSSAMER_{name.upper()}_FILE'] = str(credentials / name)
    config = credentials / 'config.toml'
    if config.stat().st_size:
        environment['GOSSAMER_CONFIG'] = str(config)
    os.execvpe(node['command'][0], node['command'], environment)


if __name__ == '__main__':
    main()
