#!/usr/bin/python3 -B
"""The first boot: installs the package, starts the node and completes the launch hook. Reads the module's JSON from stdin."""
from __future__ import annotations

import hashlib
import json
import os
import re
import shutil
import subprocess
import sys
import tempfile
import time
from functools import partial
from pathlib import Path
from typing import Callable, NoReturn, TypeVar

from agent import tried
from aws import SETTINGS, Aws, Failure, fetch, metadata
from seeds import seeds

HERE = Path(__file__).resolve().parent
UNITS = Path('/etc/systemd/system')
ARCHIVE = Path('/opt/gossamer')
NODE, SOCKET, AGENT = 'gossamer-node.service', 'gossamer-node.socket', 'gossamer-agent.service'
RETRY_S = 90
READY_S = 120
MEMBERS_S = 420  # the other instances of a new group may launch late
COPIES_S = 1200
HEARTBEAT_S = 30
T = TypeVar('T')


def say(text: str) -> None:
    print(f'gossamer boot: {text}', file=sys.stderr, flush=True)


def retried(attempt: Callable[[], T]) -> T:
    end, pause = time.monotonic() + RETRY_S, 1
    while True:
        try:
            return attempt()
        except Failure as failure:
            if not failure.may_pass or time.monotonic() + pause > end:
                raise
            say(f'{failure}; trying again in {pause} s')
        time.sleep(pause)
        pause = min(2 * pause, 15)


def run(*command: str) -> str:
    ended = subprocess.run(command, stdin=subprocess.DEVNULL, stdout=subprocess.PIPE, stderr=subprocess.STDOUT, check=False,
                           env={**os.environ, 'DEBIAN_FRONTEND': 'noninteractive'}, errors='replace', timeout=300)
    if ended.returncode != 0:
        raise Failure(f'`{" ".join(command)}` exited with {ended.returncode}:\n{ended.stdout[-2000:]}')
    return ended.stdout.strip()


def write(file: Path, text: str, mode: int = 0o644) -> None:
    file.parent.mkdir(parents=True, exist_ok=True)
    file.unlink(missing_ok=True)
    with open(os.open(file, os.O_WRONLY | os.O_CREAT | os.O_EXCL, mode), 'wb') as output:
        output.write(text.encode())


def install(package: str) -> None:
    def attempt() -> None:
        try:
            run('apt-get', '-q', 'update')
        except Failure as failure:  # one retired source fails the update, while the other sources still work
            say(f'installing anyway, although {failure}')
        run('apt-get', '-qy', '-o', 'DPkg::Lock::Timeout=120', '--no-install-recommends', 'install', package)

    retried(attempt)  # the image's own updates may hold apt's locks


def unpack(archive: str) -> None:
    """Gives the relocatable archive the paths and the defaults of the Debian package."""
    ARCHIVE.mkdir(parents=True, exist_ok=True)
    run('tar', '--extract', '--gzip', '--no-same-owner', '--strip-components=1', '--file', archive, '--directory', str(ARCHIVE))
    # With this file, the program would serve the chat's page although serve_chat is false.
    (ARCHIVE / 'share/gossamer/relocatable').unlink()
    for path in ('bin/gossamer', 'share/gossamer'):
        run('ln', '--symbolic', '--force', '--no-target-directory', str(ARCHIVE / path), f'/usr/{path}')


def install_units(settings: dict[str, str]) -> None:
    for unit in (NODE, SOCKET, AGENT):
        shutil.copyfile(HERE / unit, UNITS / unit)
    names = json.loads(settings['BACKEND_PARAMETERS'])
    secrets = ''.join(f'LoadCredential={name}:{SETTINGS.with_name(name)}\n' for name in names)
    write(UNITS / f'{NODE}.d/module.conf', f'[Service]\nTimeoutStopSec={settings["STOP_TIMEOUT_S"]}\n{secrets}')
    write(UNITS / f'{SOCKET}.d/module.conf', f'[Socket]\nListenStream={settings["CLIENT_PORT"]}\n')
    run('systemctl', 'daemon-reload')


def tune_kernel(settings: dict[str, str]) -> None:
    file = Path('/etc/sysctl.d/90-gossamer-instance.conf')
    ports = ','.join(settings[name] for name in ('CLIENT_PORT', 'CLUSTER_PORT', 'OPS_PORT'))
    write(file, f'{(HERE / "sysctl.conf").read_text()}net.ipv4.ip_local_reserved_ports = {ports}\n')
    run('/lib/systemd/systemd-sysctl', str(file))


def install_package(aws: Aws) -> None:
    bucket, key, version, wanted = (aws.settings[f'PACKAGE_{name}'] for name in ('BUCKET', 'KEY', 'VERSION', 'SHA256'))
    content = retried(lambda: aws.download(bucket, key, version))
    found = hashlib.sha256(content).hexdigest()
    if found != wanted.lower():
        raise Failure(f's3://{bucket}/{key} has the SHA-256 {found}, not {wanted}')
    with tempfile.TemporaryDirectory() as folder:
        is_deb = content.startswith(b'!<arch>')
        package = Path(folder) / ('package.deb' if is_deb else 'package.tar.gz')
        package.write_bytes(content)
        (install if is_deb else unpack)(str(package))
    say(f'installed s3://{bucket}/{key}')


def configure_node(aws: Aws, command: list[str], config: str, given: dict[str, str]) -> None:
    settings = aws.settings
    defaults: dict[str, str] = {}
    if settings['SERVE_CHAT'] == 'true':
        defaults |= {'GOSSAMER_WEB_DIR': '/usr/share/gossamer/web', 'GOSSAMER_CLIENT_DIR': '/usr/share/gossamer/client'}
    if not re.search(r'(?m)^[^#\w]*cluster_zone\b', config):
        defaults['GOSSAMER_CLUSTER_ZONE'] = retried(lambda: metadata('placement/availability-zone'))
    fixed = {
        'GOSSAMER_PORT': settings['CLIENT_PORT'],
        'GOSSAMER_OPS_LISTEN': f'0.0.0.0:{settings["OPS_PORT"]}',
        'GOSSAMER_CLUSTER_LISTEN': f'0.0.0.0:{settings["CLUSTER_PORT"]}',
        'GOSSAMER_CLUSTER_ADVERTISE': retried(lambda: metadata('local-ipv4')),
        'GOSSAMER_CLUSTER_NAME': retried(lambda: metadata('instance-id')),
        'GOSSAMER_CLUSTER_LABEL': settings['CLUSTER'],
        'GOSSAMER_CLUSTER_JOIN': f'exec:{HERE}/seeds.py',
        'GOSSAMER_CLUSTER_CONTROL_DIR': '/run/gossamer',
        'GOSSAMER_CLUSTER_STATE_DIR': '/var/lib/gossamer',
    }
    if settings['REDIS_URL_PARAMETER']:
        fixed['GOSSAMER_REDIS'] = retried(lambda: aws.parameter(settings['REDIS_URL_PARAMETER']))
    for name in sorted(fixed.keys() & given.keys()):
        say(f'{name} is ignored: the instance sets it')
    for name, parameter in {'secret': settings['SECRET_PARAMETER'], **json.loads(settings['BACKEND_PARAMETERS'])}.items():
        write(SETTINGS.with_name(name), retried(partial(aws.parameter, parameter)), 0o600)
    write(SETTINGS.with_name('config.toml'), config, 0o600)
    write(SETTINGS.with_name('node.json'), json.dumps({'command': command, 'environment': defaults | given | fixed}), 0o600)


def give_up(reason: str) -> NoReturn:
    run('systemctl', 'disable', '--now', SOCKET, NODE)
    run('journalctl', '--sync')
    raise Failure(f'{reason}\n' + run('journalctl', '--unit', NODE, '--lines=20', '--output=cat'))


def start_node(aws: Aws) -> None:
    run('systemctl', 'enable', '--now', '--no-block', NODE)
    began, limit_s, reason = time.monotonic(), READY_S, 'it has no /readyz'
    heartbeat_at = began
    while time.monotonic() < began + limit_s:
        try:
            if fetch(f'http://127.0.0.1:{aws.settings["OPS_PORT"]}/readyz') is not None:
                return
        except Failure as failure:
            if 'cluster_members_min' in str(failure) or 'gossamer ended' in str(failure):
                limit_s = max(limit_s, MEMBERS_S)
            # The node gives this reason only while its copies make progress.
            if 'receives its copies' in str(failure) and time.monotonic() >= heartbeat_at:
                heartbeat_at = time.monotonic() + HEARTBEAT_S
                limit_s = min(max(limit_s, int(time.monotonic() - began) + READY_S), COPIES_S)
                tried(lambda: aws.extend('LAUNCH_HOOK'))
            reason = f'it is not ready after {limit_s} s: {failure}'
        state = run('systemctl', 'show', '--property=Result,NRestarts', NODE).split()
        if set(state) != {'Result=success', 'NRestarts=0'}:
            reason = 'it has exited'
            break
        time.sleep(0.5)
    give_up(f'the node does not start: {reason}')


def check_joined(aws: Aws) -> None:
    """A node may be ready alone. Only healthy targets count: others are dead, or still booting and perhaps as cut off."""
    serving = set()
    for group in aws.settings['TARGET_GROUP_ARNS'].split():
        answer = aws.query('elasticloadbalancing', 'DescribeTargetHealth', {'TargetGroupArn': group})
        serving |= {target.findtext('{*}Target/{*}Id', '') for target in answer.iterfind('.//{*}member')
                    if target.findtext('{*}TargetHealth/{*}State') == 'healthy'}
    serving.discard(metadata('instance-id'))
    metrics = fetch(f'http://127.0.0.1:{aws.settings["OPS_PORT"]}/metrics') or ''
    if serving and serving.isdisjoint(re.findall(r'(?m)^gossamer_link_open\{peer="(.*)"\} 1$', metrics)):
        raise Failure(f'it has no link to any of {", ".join(sorted(serving))}')


def await_cluster(aws: Aws) -> None:
    try:
        retried(lambda: check_joined(aws))
    except Failure as failure:
        give_up(f'the node does not join the cluster: {failure}')


def main() -> int:
    given = json.load(sys.stdin.buffer)
    write(SETTINGS, json.dumps(given['settings']))
    aws = Aws(timeout_s=10)
    result = 'CONTINUE'
    try:
        if not shutil.which('curl'):
            install('curl')
        install_units(aws.settings)
        run('systemctl', 'enable', '--now', AGENT)  # early, to complete the termination hook of a failed boot too
        tune_kernel(aws.settings)
        install_package(aws)
        configure_node(aws, given['command'], given['config'], given['environment'])
        retried(lambda: seeds(aws))  # the node would only log a failure, and serve alone
        start_node(aws)
        await_cluster(aws)
        say('the node is ready')
    except Exception as error:  # whatever it is, the group must hear of it
        say(f'FAILED: {error if isinstance(error, Failure) else repr(error)}')
        result = 'ABANDON'
    try:
        retried(lambda: aws.complete('LAUNCH_HOOK', result))
    except (Failure, OSError) as error:
        say(f'FAILED: cannot complete the launch hook with {result}: {error}')
        return 1
    say(f'completed the launch hook with {result}')
    return 0 if result == 'CONTINUE' else 1


if __name__ == '__main__':
    sys.exit(main())
