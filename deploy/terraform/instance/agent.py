#!/usr/bin/python3 -B
"""Stops the node when its instance is about to end, completes the termination hook, and publishes the number of clients.

Only an answer of AWS stops the node, never the lack of one.
"""
from __future__ import annotations

import math
import re
import subprocess
import time
from pathlib import Path
from typing import Callable, TypeVar

from aws import Aws, Failure, fetch, metadata, optional_metadata

RETIRED = Path('/var/lib/gossamer-agent/retired')  # the node's units do not start while it exists
POLL_S = 5
PUBLISH_S = 60
DRAINING, TERMINATING = 'the target is draining', 'the group terminates the instance'
T = TypeVar('T')


def say(text: str) -> None:
    print(text, flush=True)


def tried(attempt: Callable[[], T]) -> T | None:
    try:
        return attempt()
    except (Failure, OSError) as failure:
        say(str(failure))
        return None


def is_terminated() -> bool:
    return tried(lambda: optional_metadata('autoscaling/target-lifecycle-state')) == 'Terminated'


def target_states(aws: Aws) -> set[str | None]:
    states: set[str | None] = set()
    for group in aws.settings['TARGET_GROUP_ARNS'].split():
        answer = aws.query('elasticloadbalancing', 'DescribeTargetHealth',
                           {'TargetGroupArn': group, 'Targets.member.1.Id': metadata('instance-id')})
        states |= {state.text for state in answer.iterfind('.//{*}TargetHealth/{*}State')}
    return states


def publish(aws: Aws) -> None:
    metrics = fetch(f'http://127.0.0.1:{aws.settings["OPS_PORT"]}/metrics') or ''
    counts = re.findall(r'(?m)^gossamer_sessions(?:\{.*\})? (\S+)$', metrics)
    if not counts:
        raise Failure('the node has no metric gossamer_sessions')
    datum = {'MetricName': 'Connections', 'Unit': 'Count', 'Value': str(round(sum(map(float, counts)))),
             'Dimensions.member.1.Name': 'AutoScalingGroupName', 'Dimensions.member.1.Value': aws.settings['GROUP_NAME']}
    aws.query('monitoring', 'PutMetricData',
              {'Namespace': 'Gossamer', **{f'MetricData.member.1.{name}': value for name, value in datum.items()}})


def wait_for_the_end(aws: Aws) -> str:
    """Returns why the node has to stop now. Only a spot notice skips the wait for late arrivals."""
    late_s = aws.settings['LATE_ARRIVALS_S']
    began: dict[str, float] = {}  # when each reason to stop was first seen

    def note(reason: str) -> None:
        if reason not in began:
            say(f'{reason}: serving late arrivals for {late_s} s')
            began[reason] = time.monotonic()

    publish_at = time.monotonic()
    while True:
        poll_at = time.monotonic() + POLL_S
        if is_terminated():
            note(TERMINATING)
        if tried(lambda: optional_metadata('spot/instance-action')):
            return 'the spot instance is interrupted'
        states = tried(lambda: target_states(aws)) or set()
        if states - {'draining', 'unused'}:  # some balancer still has it as a target
            if began.pop(DRAINING, None) is not None:
                say('the target is registered again')
        elif 'draining' in states:
            note(DRAINING)
        # The lifecycle state may change before or after the deregistration begins. Late arrivals count from the deregistration.
        reason = DRAINING if DRAINING in began else TERMINATING
        stop_at = began[reason] + float(late_s) if began else math.inf
        if time.monotonic() >= stop_at:
            return reason
        if aws.settings['PUBLISH_CONNECTIONS'] == 'true' and time.monotonic() >= publish_at:
            publish_at += PUBLISH_S * (1 + (time.monotonic() - publish_at) // PUBLISH_S)
            tried(lambda: publish(aws))
        time.sleep(max(0, min(poll_at, stop_at) - time.monotonic()))


def complete_hook(aws: Aws) -> bool:
    aws.complete('TERMINATE_HOOK', 'CONTINUE')
    return True


def main() -> None:
    aws = Aws(timeout_s=3)
    reason = 'it was stopped before' if RETIRED.exists() else wait_for_the_end(aws)
    say(f'stopping the node: {reason}')
    tried(RETIRED.touch)  # a full disk must not prevent the drain
    # The socket first: while systemd holds the port, clients would wait in its backlog instead of being refused.
    for unit in ('gossamer-node.socket', 'gossamer-node.service'):
        subprocess.run(['systemctl', 'stop', unit], check=True)
    status = subprocess.run(['systemctl', 'show', '--property=ExecMainStatus', 'gossamer-node.service'],
                            capture_output=True, check=False).stdout
    say('the node has stopped' + (', and has lost last copies' if status == b'ExecMainStatus=3\n' else ''))
    # The state may change before the hook begins, which is only after the deregistration. The instance's end bounds this loop.
    while not (is_terminated() and tried(lambda: complete_hook(aws))):
        time.sleep(POLL_S)
    say('completed the termination hook')


if __name__ == '__main__':
    main()
