#!/usr/bin/env python3
"""Checks the package, applies, and waits until all nodes run the new release. If that fails, it restores the previous release.

    apply.py [-auto-approve] [OPTIONS OF terraform plan]

Run it in the folder where you would run `terraform apply`. It needs Terraform, and the AWS CLI with the same account.

Exit codes:
    0  All nodes run the new release, and are healthy.
    1  The script has changed nothing, or has restored the previous release.
    2  The nodes or other resources need your attention. The last lines say what state they are in.
"""
import json
import shutil
import signal
import subprocess
import sys
import tempfile
import traceback
from pathlib import Path
from types import FrameType

sys.dont_write_bytecode = True
from node_group import (  # noqa: E402
    ENDED, Json, NodeGroup, ReleaseFailed, Stopped, launch_of, outdated, release_of, say, with_serving_release)
from package_check import Unfit, check_package  # noqa: E402

DONE, NOT_DEPLOYED, NEEDS_ATTENTION = 0, 1, 2
# A saved plan does not hold these options, nor the values of ephemeral variables.
APPLY_OPTIONS = ('var', 'var-file', 'parallelism', 'lock-timeout', 'state', 'state-out', 'backup')
APPLY_FLAGS = ('lock', 'no-color', 'compact-warnings')


def interrupt(_number: int, _frame: FrameType | None) -> None:
    raise KeyboardInterrupt


def terraform(*arguments: str) -> bool:
    """Terraform has its own session, so that it gets each interrupt once. After the first, it saves its state and ends."""
    with subprocess.Popen(['terraform', *arguments], stdin=subprocess.DEVNULL, start_new_session=True) as process:
        is_interrupted = False
        while process.returncode is None:
            try:
                process.wait()
            except KeyboardInterrupt:
                is_interrupted = True
                process.send_signal(signal.SIGINT)
    if is_interrupted:
        raise KeyboardInterrupt
    return process.returncode == 0


def options_for_apply(options: list[str]) -> list[str]:
    kept, words = [], iter(options)
    for word in words:
        name, equals, _ = word.lstrip('-').partition('=')
        if name in APPLY_OPTIONS and not equals:
            kept += [word, next(words)]
        elif name in APPLY_OPTIONS + APPLY_FLAGS:
            kept.append(word)
    return kept


class Deployment:
    """One use of the module in a plan. The constructor makes all checks and changes nothing. It raises Stopped."""

    def __init__(self, changes: dict[str, Json]) -> None:
        group_change = changes.get('aws_autoscaling_group.nodes')
        if not group_change or not group_change['after'].get('name'):
            raise Stopped("the plan must include the module's group, with a name that is known before the apply")
        inputs = changes['terraform_data.gossamer_deployment']['after'].get('input', {})
        if not inputs.keys() >= {'package', 'architecture', 'program'}:
            raise Stopped('the package and the command must be known before the apply')
        try:
            check_package(Path(inputs['package']), inputs['architecture'], inputs['program'])
        except Unfit as reason:
            raise Stopped(f'the package {inputs["package"]} is unfit: {reason}') from None

        self.group = NodeGroup(group_change['after']['name'], group_change['after']['region'])
        account = self.group.aws('sts', 'get-caller-identity')['Account']
        if account != inputs.get('account', account):
            raise Stopped(f'Terraform uses the account {inputs["account"]}, but the AWS CLI uses {account}. Set AWS_PROFILE')
        self.role = (changes['aws_iam_role_policy.node']['before'] or {}).get('role', '')
        self.is_new = 'create' in group_change['actions']
        self.changes_group = group_change['actions'] != ['no-op']
        self.previous: Json | None = None
        self.ended_refresh_id = None
        self.note_state()

    def note_state(self) -> None:
        if self.is_new:
            return
        self.previous = with_serving_release(self.group.describe())
        refresh = self.group.last_refresh()
        if refresh and refresh['Status'] in ENDED:
            self.ended_refresh_id = refresh['InstanceRefreshId']
        elif refresh and self.changes_group:
            raise Stopped('a refresh is running, which this plan could cancel. Wait for it, or run\n  aws autoscaling '
                          f'cancel-instance-refresh --region {self.group.region} --auto-scaling-group-name {self.group.name}')

    def complete(self, is_applied: bool) -> int:
        """Follows the refresh that this apply or an earlier one has started. Starts one if instances are outdated without it."""
        group = self.group.describe()
        try:
            refresh = self.group.last_refresh()
            if refresh and refresh['InstanceRefreshId'] != self.ended_refresh_id:
                self.group.follow(refresh['InstanceRefreshId'])
            elif not is_applied:
                return NEEDS_ATTENTION
            elif outdated(group):
                self.group.follow(self.group.start_refresh())
            self.group.await_health()
            self.check_unchanged(group)
        except ReleaseFailed as failure:
            say(str(failure))
            self.roll_back(group)
            return NOT_DEPLOYED if is_applied else NEEDS_ATTENTION
        return DONE if is_applied else NEEDS_ATTENTION

    def check_unchanged(self, group: Json) -> None:
        if release_of(self.group.describe()) != release_of(group):
            raise Stopped("somebody else has changed the group's release meanwhile")

    def roll_back(self, failed: Json) -> None:
        self.check_unchanged(failed)
        if not self.previous or launch_of(self.previous) == launch_of(failed):
            raise Stopped('there is no previous release to return to')
        say(f'rolling back to version {release_of(self.previous)[1]} of the launch template')
        try:
            self.group.roll_back(self.previous, self.role)
        except (ReleaseFailed, Stopped) as failure:
            raise Stopped(f'the rollback has failed too: {failure}') from None
        say('the nodes are rolled back. Your inputs still describe the failed release, so correct them before the next apply')


def deployments_in(plan_file: str) -> list[Deployment]:
    # This output has the values of sensitive variables, so it is neither printed nor saved.
    shown = subprocess.run(['terraform', 'show', '-json', plan_file], stdout=subprocess.PIPE, check=False)
    if shown.returncode != 0:
        raise Stopped('Terraform cannot show its plan')
    modules: dict[str, dict[str, Json]] = {}
    for resource in json.loads(shown.stdout).get('resource_changes', []):
        if resource['change'].get('after') and 'deposed' not in resource:
            changes = modules.setdefault(resource.get('module_address', ''), {})
            changes[f'{resource["type"]}.{resource["name"]}'] = resource['change']
    deployments = [Deployment(changes) for changes in modules.values() if 'terraform_data.gossamer_deployment' in changes]
    if not deployments:
        raise Stopped("the plan does not deploy gossamer's module. For -destroy or -target, run Terraform itself")
    return deployments


def confirm() -> None:
    print('Apply this plan? Only "yes" is accepted: ', end='', flush=True)
    if sys.stdin.readline().strip() != 'yes':
        raise Stopped('the plan was not approved. Without a terminal, pass -auto-approve')


def checked_plan(plan_file: str, options: list[str], is_approved: bool) -> list[Deployment]:
    for tool in ('terraform', 'aws'):
        if not shutil.which(tool):
            raise Stopped(f'needs the program {tool}')
    if not terraform('plan', *options, '-input=false', f'-out={plan_file}'):
        raise Stopped('the plan has failed')
    deployments = deployments_in(plan_file)
    if not is_approved:
        confirm()
        for deployment in deployments:
            deployment.note_state()
    return deployments


def deploy(plan_file: str, options: list[str], deployments: list[Deployment]) -> int:
    codes = []
    try:
        is_applied = terraform('apply', *options_for_apply(options), '-input=false', plan_file)
        for deployment in deployments:
            try:
                codes.append(deployment.complete(is_applied))
            except Stopped as reason:
                say(str(reason))
                codes.append(NEEDS_ATTENTION)
        if not is_applied:
            say('Terraform has failed, and may have applied a part of the plan. Correct the error, and run this script again')
    except KeyboardInterrupt:
        say('interrupted. A refresh goes on, but nothing rolls it back until you run this script again')
        codes.append(NEEDS_ATTENTION)
    for deployment in deployments:
        try:
            say(deployment.group.state())
        except (Stopped, KeyboardInterrupt):
            say(f'the state of the group {deployment.group.name} is unknown. Run this script again')
    return max(codes)


def main(arguments: list[str]) -> int:
    if {'-h', '-help', '--help'} & set(arguments):
        print(__doc__)
        return DONE
    for number in (signal.SIGINT, signal.SIGTERM, signal.SIGHUP):
        if signal.getsignal(number) != signal.SIG_IGN:  # nohup has asked for that.
            signal.signal(number, interrupt)
    options = [word for word in arguments if word not in ('-auto-approve', '--auto-approve')]
    # The plan holds the values of sensitive variables. Only this user can read the folder.
    with tempfile.TemporaryDirectory(prefix='gossamer-plan-') as folder:
        plan_file = str(Path(folder) / 'plan')
        try:
            deployments = checked_plan(plan_file, options, is_approved=options != arguments)
        except (Stopped, KeyboardInterrupt) as reason:
            say(str(reason) or 'interrupted')
            say('nothing was changed')
            return NOT_DEPLOYED
        try:
            return deploy(plan_file, options, deployments)
        except Exception:  # Python's own exit code would be NOT_DEPLOYED.
            traceback.print_exc()
            return NEEDS_ATTENTION


if __name__ == '__main__':
    sys.exit(main(sys.argv[1:]))
