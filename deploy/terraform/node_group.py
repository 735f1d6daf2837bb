"""The module's Auto Scaling group, through the AWS CLI.

A release is a version of the group's launch template. It has the image, the instance type and the user data, which names the
package and holds the configuration. AWS keeps these versions, so a rollback needs no local file and no variable's value.
"""
import base64
import copy
import gzip
import json
import os
import subprocess
import sys
import time
from collections.abc import Iterator
from typing import Any

POLL_S = 15
READ_ATTEMPTS_MAX = 8
ABANDONED_MAX = 3  # AWS itself goes on launching instances for an hour.
HEALTHY_S = 900
STALLED_S = 3 * 3600  # One instance may take two hours to stop.
ENDED = ('Successful', 'Failed', 'Cancelled', 'RollbackSuccessful', 'RollbackFailed')

Json = dict[str, Any]


class ReleaseFailed(Exception):
    """The group's release does not come into service."""


class Stopped(Exception):
    """The script cannot go on, and must not roll back."""


def say(text: str) -> None:
    print(f'apply.py: {text}', file=sys.stderr, flush=True)


def polls(limit_s: int) -> Iterator[None]:
    yield
    for _ in range(int(limit_s / POLL_S)):
        time.sleep(POLL_S)
        yield


def template_of(group: Json) -> Json:
    policy = group.get('MixedInstancesPolicy')
    template: Json = policy['LaunchTemplate']['LaunchTemplateSpecification'] if policy else group['LaunchTemplate']
    return template


def release_of(group_or_instance: Json) -> tuple[str, int]:
    """An instance that was attached by hand has no template, and so belongs to no release."""
    if not group_or_instance.keys() & {'LaunchTemplate', 'MixedInstancesPolicy'}:
        return '', 0
    template = template_of(group_or_instance)
    if not template['Version'].isdigit():
        raise Stopped(f'the group has the template version {template["Version"]}. Give it a number with `terraform apply`')
    return template['LaunchTemplateId'], int(template['Version'])


def launch_of(group: Json) -> Json:
    """Returns the fields that say what the group launches, as a request takes them."""
    launch: Json = copy.deepcopy({name: group[name] for name in ('LaunchTemplate', 'MixedInstancesPolicy') if name in group})
    template_of(launch).pop('LaunchTemplateName', None)  # AWS takes either the id or the name.
    return launch


def in_service(group: Json) -> list[Json]:
    return [instance for instance in group['Instances'] if instance['LifecycleState'] == 'InService']


def is_leaving(instance: Json) -> bool:
    return bool(instance['LifecycleState'].startswith(('Terminat', 'Detach')))


def is_set_aside(instance: Json) -> bool:
    """A refresh ignores the instances that an operator has put into Standby, or has protected from scale-in."""
    return instance['LifecycleState'].endswith('Standby') or bool(instance.get('ProtectedFromScaleIn'))


def outdated(group: Json, *, set_aside: bool = False) -> list[str]:
    """Returns the instances of other releases that a refresh replaces, or else those that it ignores."""
    return [instance['InstanceId'] for instance in group['Instances']
            if not is_leaving(instance) and is_set_aside(instance) == set_aside and release_of(instance) != release_of(group)]


def with_serving_release(group: Json) -> Json | None:
    """Returns the group with the oldest release in service, because a newer one has not completed its refresh."""
    template_id = release_of(group)[0]
    releases = [release_of(instance) for instance in in_service(group) if not is_set_aside(instance)]
    versions = [version for template, version in releases if template == template_id]
    if not versions:
        return None
    serving = copy.deepcopy(group)
    template_of(serving)['Version'] = str(min(versions))
    return serving


class NodeGroup:
    """Errors: each method raises Stopped if AWS does not answer or refuses."""

    def __init__(self, name: str, region: str) -> None:
        self.name, self.region = name, region

    def aws(self, service: str, action: str, **request: Any) -> Json:
        command = ['aws', service, action, '--region', self.region, '--output', 'json', '--no-paginate',
                   '--cli-input-json', json.dumps(request)]
        for attempt in range(READ_ATTEMPTS_MAX if action.startswith(('describe', 'get', 'head')) else 1):
            time.sleep(POLL_S if attempt else 0)
            ended = subprocess.run(command, stdin=subprocess.DEVNULL, capture_output=True, text=True, check=False,
                                   env={**os.environ, 'AWS_PAGER': '', 'AWS_CLI_AUTO_PROMPT': 'off'})
            if ended.returncode == 0:
                answer: Json = json.loads(ended.stdout.strip() or '{}')
                return answer
            say(f'`aws {service} {action}` failed: {ended.stderr.strip()}')
        raise Stopped(f'`aws {service} {action}` fails')

    def scaling(self, action: str, **request: Any) -> Json:
        return self.aws('autoscaling', action, AutoScalingGroupName=self.name, **request)

    def find(self) -> Json | None:
        groups = self.aws('autoscaling', 'describe-auto-scaling-groups', AutoScalingGroupNames=[self.name])['AutoScalingGroups']
        return groups[0] if groups else None

    def describe(self) -> Json:
        if group := self.find():
            return group
        raise Stopped(f'the AWS CLI finds no group {self.name} in {self.region}')

    def last_refresh(self) -> Json | None:
        refreshes = self.scaling('describe-instance-refreshes', MaxRecords=1)['InstanceRefreshes']
        return refreshes[0] if refreshes else None

    def is_refreshing(self) -> bool:
        refresh = self.last_refresh()
        return refresh is not None and refresh['Status'] not in ENDED

    def state(self) -> str:
        group = self.find()
        if not group:
            return f'There is no group {self.name} in {self.region}.'
        versions = [release_of(instance)[1] for instance in in_service(group)]
        counts = ', '.join(f'{versions.count(version)} with version {version}' for version in sorted(set(versions)))
        ignored = ', '.join(outdated(group, set_aside=True))
        return (f'The group {self.name} in {self.region} launches version {release_of(group)[1]} of its template. '
                f'Instances in service: {counts or "none"}. {"A" if self.is_refreshing() else "No"} refresh is running.'
                + (f' These are in Standby or protected, and keep another version: {ignored}.' if ignored else ''))

    def start_refresh(self) -> str:
        # The group's maintenance policy supplies the percentages, so new nodes start before old ones stop.
        preferences = {'SkipMatching': True, 'StandbyInstances': 'Ignore', 'ScaleInProtectedInstances': 'Ignore'}
        return str(self.scaling('start-instance-refresh', Preferences=preferences)['InstanceRefreshId'])

    def follow(self, refresh_id: str) -> None:
        """Returns when the refresh has succeeded. Raises ReleaseFailed."""
        booting: set[str] = set()  # These instances were seen booting since the last one came into service.
        progress = None
        while True:  # Each round has fewer instances to update, or more only if the group has grown.
            for _ in polls(STALLED_S):
                refreshes = self.scaling('describe-instance-refreshes', InstanceRefreshIds=[refresh_id])['InstanceRefreshes']
                refresh = refreshes[0] if refreshes else {'Status': 'Pending'}
                status = refresh['Status']
                if status == 'Successful':
                    return
                if status == 'Failed':
                    raise ReleaseFailed(f'the refresh has failed: {refresh.get("StatusReason", "AWS gives no reason")}')
                if status in ENDED or status == 'Cancelling':
                    raise Stopped('somebody else has cancelled the refresh')
                booting = self.check_boots(booting)
                if progress != refresh.get('InstancesToUpdate'):
                    progress = refresh.get('InstancesToUpdate')
                    say(f'the refresh is running; instances to update: {progress}')
                    break
            else:
                raise ReleaseFailed(f'the refresh has made no progress for {STALLED_S // 3600} hours')

    def check_boots(self, booting: set[str]) -> set[str]:
        """Returns the next value of `booting`. An instance that leaves before it is in service has failed to boot."""
        group = self.describe()
        if any(instance['InstanceId'] in booting for instance in in_service(group)):
            booting = set()
        pending = {instance['InstanceId'] for instance in group['Instances']
                   if instance['LifecycleState'].startswith('Pending') and release_of(instance) == release_of(group)}
        abandoned = sorted(booting - pending)
        if len(abandoned) >= ABANDONED_MAX:
            raise ReleaseFailed(f'the instances {", ".join(abandoned)} did not boot. For the reason, run\n'
                                f'  aws ec2 get-console-output --region {self.region} --output text --instance-id {abandoned[0]}')
        return booting | pending

    def await_health(self) -> None:
        """Returns when enough instances are healthy in the balancer, and none has another release. Raises ReleaseFailed."""
        for _ in polls(HEALTHY_S):
            group = self.describe()
            healthy = {instance['InstanceId'] for instance in in_service(group)}
            for arn in group['TargetGroupARNs']:
                targets = self.aws('elbv2', 'describe-target-health', TargetGroupArn=arn)['TargetHealthDescriptions']
                healthy &= {target['Target']['Id'] for target in targets if target['TargetHealth']['State'] == 'healthy'}
            if len(healthy) >= group['MinSize'] and not outdated(group):
                return
        raise ReleaseFailed(f'{len(healthy)} of at least {group["MinSize"]} instances are healthy, '
                            f'and {len(outdated(group))} have another version')

    def settings_of(self, group: Json) -> Json:
        """Returns the settings in the user data of the group's release."""
        template_id, version = release_of(group)
        [template] = self.aws('ec2', 'describe-launch-template-versions', LaunchTemplateId=template_id,
                              Versions=[str(version)])['LaunchTemplateVersions']
        lines = gzip.decompress(base64.b64decode(template['LaunchTemplateData']['UserData'])).decode().splitlines()
        settings: Json = next(json.loads(line)['settings'] for line in lines if line.startswith('{"command":'))
        return settings

    def prepare_boot_of(self, previous: Json, role: str) -> None:
        """Checks that the release still has what it needs, and lets the role read its parameters again."""
        settings = self.settings_of(previous)
        if not set(settings['TARGET_GROUP_ARNS'].split()) <= set(self.describe()['TargetGroupARNs']):
            raise Stopped('the previous release cannot boot, because the apply has replaced its balancer')
        bucket, key, version = (settings[f'PACKAGE_{name}'] for name in ('BUCKET', 'KEY', 'VERSION'))
        self.aws('s3api', 'head-object', Bucket=bucket, Key=key, **({'VersionId': version} if version else {}))
        names = {settings['SECRET_PARAMETER'], settings['REDIS_URL_PARAMETER'],
                 *json.loads(settings['BACKEND_PARAMETERS']).values()} - {''}
        found = self.aws('ssm', 'get-parameters', Names=sorted(names), WithDecryption=False)
        if gone := found.get('InvalidParameters'):
            raise Stopped(f'the previous release cannot boot, because SSM no longer has {", ".join(gone)}')
        policy = self.aws('iam', 'get-role-policy', RoleName=role, PolicyName='node')['PolicyDocument']
        [statement] = [statement for statement in policy['Statement'] if statement['Sid'] == 'ReadSecrets']
        allowed = {statement['Resource']} if isinstance(statement['Resource'], str) else set(statement['Resource'])
        needed = {parameter['ARN'] for parameter in found['Parameters']}
        if not needed <= allowed:
            statement['Resource'] = sorted(allowed | needed)
            self.aws('iam', 'put-role-policy', RoleName=role, PolicyName='node', PolicyDocument=json.dumps(policy))

    def stop_refresh(self) -> None:
        refresh = self.last_refresh()
        if refresh and refresh['Status'] not in (*ENDED, 'Cancelling'):
            try:
                self.scaling('cancel-instance-refresh')
            except Stopped:
                if self.is_refreshing():  # Otherwise it has ended by itself meanwhile.
                    raise
        if all(self.is_refreshing() for _ in polls(STALLED_S)):
            raise Stopped('the cancelled refresh does not end')

    def roll_back(self, previous: Json, role: str) -> None:
        """Returns the group to the release of `previous`, and replaces only the instances of other releases."""
        try:
            self.prepare_boot_of(previous, role)
            self.scaling('update-auto-scaling-group', **launch_of(previous))
        except Stopped:
            self.stop_refresh()
            raise
        self.stop_refresh()
        # An instance of the failed release that still boots either comes into service, and is then replaced, or leaves.
        for _ in polls(STALLED_S):
            group = self.describe()
            if not any(instance['LifecycleState'].startswith('Pending') and instance['InstanceId'] in outdated(group)
                       for instance in group['Instances']):
                break
        if outdated(group):
            self.follow(self.start_refresh())
        self.await_health()
