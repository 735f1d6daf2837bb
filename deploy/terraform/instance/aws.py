"""The metadata service (IMDSv2) and the AWS APIs, with the role of the instance. curl signs the requests.

AWS_EC2_METADATA_SERVICE_ENDPOINT and AWS_ENDPOINT_URL replace the addresses of AWS.
"""
from __future__ import annotations

import hashlib
import http.client
import json
import os
import re
import subprocess
from pathlib import Path
from urllib.parse import quote, urlencode, urlsplit
from xml.etree import ElementTree

SETTINGS = Path('/etc/gossamer/instance/settings.json')
VERSIONS = {'autoscaling': '2011-01-01', 'ec2': '2016-11-15', 'elasticloadbalancing': '2015-12-01', 'monitoring': '2010-08-01'}
# AccessDenied and the like pass, because a new role takes some seconds to reach all of AWS.
PASSING = re.compile('Throttl|RequestLimitExceeded|AccessDenied|No active Lifecycle Action')


class Failure(Exception):
    def __init__(self, text: str, may_pass: bool = True) -> None:
        super().__init__(text)
        self.may_pass = may_pass


def fetch(url: str, method: str = 'GET', headers: dict[str, str] | None = None) -> str | None:
    """Plain HTTP without a proxy. None stands for status 404."""
    parts = urlsplit(url)
    connection = http.client.HTTPConnection(parts.netloc, timeout=2)
    try:
        connection.request(method, parts.path, headers=headers or {})
        response = connection.getresponse()
        text = response.read().decode(errors='replace')
    except (OSError, http.client.HTTPException) as error:
        raise Failure(f'{url}: {error}') from None
    finally:
        connection.close()
    if response.status not in (200, 404):
        raise Failure(f'{url}: status {response.status}: {text[:200]}')
    return text if response.status == 200 else None


def optional_metadata(path: str) -> str | None:
    service = os.environ.get('AWS_EC2_METADATA_SERVICE_ENDPOINT', 'http://169.254.169.254').rstrip('/')
    token = fetch(f'{service}/latest/api/token', 'PUT', {'X-aws-ec2-metadata-token-ttl-seconds': '60'})
    if not token:
        raise Failure('the metadata service gives no token')
    return fetch(f'{service}/latest/meta-data/{path}', headers={'X-aws-ec2-metadata-token': token})


def metadata(path: str) -> str:
    if text := optional_metadata(path):
        return text.strip()
    raise Failure(f'the metadata service has no {path}')


class Aws:
    """Each call is one attempt of at most `timeout_s`, and raises Failure."""

    def __init__(self, timeout_s: int) -> None:
        self.settings: dict[str, str] = json.loads(SETTINGS.read_text())
        self.timeout_s = timeout_s

    def request(self, what: str, service: str, path: str, options: list[tuple[str, str]], timeout_s: int = 0) -> bytes:
        region = self.settings['REGION']
        domain = 'amazonaws.com.cn' if region.startswith('cn-') else 'amazonaws.com'
        endpoint = os.environ.get('AWS_ENDPOINT_URL', f'https://{service}.{region}.{domain}').rstrip('/')
        try:
            role = json.loads(metadata('iam/security-credentials/' + metadata('iam/security-credentials/')))
            options = [*options, ('user', f'{role["AccessKeyId"]}:{role["SecretAccessKey"]}'),
                       ('header', f'X-Amz-Security-Token: {role["Token"]}')]
        except (ValueError, KeyError):
            raise Failure(f'{what}: the metadata service has no credentials') from None
        # The credentials go through stdin, because every user can read arguments.
        ended = subprocess.run(
            ['curl', '--disable', '--silent', '--show-error', '--config', '-', '--aws-sigv4', f'aws:amz:{region}:{service}',
             '--connect-timeout', str(self.timeout_s), '--max-time', str(timeout_s or self.timeout_s),
             '--write-out', '%{http_code}', endpoint + path],
            input=''.join(f'{name} = {json.dumps(value)}\n' for name, value in options).encode(),
            capture_output=True, check=False)
        if ended.returncode != 0:
            raise Failure(f'{what}: {ended.stderr.decode(errors="replace").strip()}')
        body, status = ended.stdout[:-3], int(ended.stdout[-3:])
        if status != 200:
            text = body.decode(errors='replace')
            reason = ' '.join(re.sub('<[^>]*>', ' ', text).split())[:200]
            may_pass = status >= 500 or status in (401, 403, 429) or bool(PASSING.search(text))
            raise Failure(f'{what}: status {status} {reason}'.strip(), may_pass)
        return body

    def query(self, service: str, action: str, parameters: dict[str, str]) -> ElementTree.Element:
        form = urlencode({'Action': action, 'Version': VERSIONS[service], **parameters}, quote_via=quote)
        body = self.request(action, service, '/', [('header', 'Content-Type: application/x-www-form-urlencoded'), ('data', form)])
        try:
            return ElementTree.fromstring(body)
        except ElementTree.ParseError as error:
            raise Failure(f'{action}: the answer is not XML: {error}') from None

    def parameter(self, name: str) -> str:
        body = self.request(f'GetParameter {name}', 'ssm', '/', [
            ('header', 'Content-Type: application/x-amz-json-1.1'), ('header', 'X-Amz-Target: AmazonSSM.GetParameter'),
            ('data', json.dumps({'Name': name, 'WithDecryption': True}))])
        return str(json.loads(body)['Parameter']['Value'])

    def download(self, bucket: str, key: str, version: str) -> bytes:
        # S3 demands the hash of the request's body, which the curl of Debian 12 does not add.
        options = [('header', f'X-Amz-Content-Sha256: {hashlib.sha256().hexdigest()}')]
        path = quote(f'/{bucket}/{key}') + (f'?versionId={quote(version, safe="")}' if version else '')
        return self.request(f'cannot download s3://{bucket}/{key}', 's3', path, options, timeout_s=120)

    def extend(self, hook: str) -> None:
        self.query('autoscaling', 'RecordLifecycleActionHeartbeat', {
            'AutoScalingGroupName': self.settings['GROUP_NAME'], 'LifecycleHookName': self.settings[hook],
            'InstanceId': metadata('instance-id')})

    def complete(self, hook: str, result: str) -> None:
        self.query('autoscaling', 'CompleteLifecycleAction', {
            'AutoScalingGroupName': self.settings['GROUP_NAME'], 'LifecycleHookName': self.settings[hook],
            'InstanceId': metadata('instance-id'), 'LifecycleActionResult': result})
