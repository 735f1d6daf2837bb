"""The metadata service and the seven AWS calls that an instance may use. An instance is known by the address of its requests.

Metadata needs a token, and each call a signature by the instance's own role, which botocore checks. Requests that AWS would
refuse are also noted in `mistakes`.
"""
import dataclasses
import hashlib
import http.server
import json
import re
import secrets
import threading
import time
import urllib.error
import urllib.parse
import urllib.request

import botocore.auth
import botocore.awsrequest
import botocore.credentials

REGION, GROUP, CLUSTER = 'eu-west-1', 'chat group', 'chat'
TARGET_GROUPS = [f'arn:aws:elasticloadbalancing:{REGION}:123456789012:targetgroup/{name}/0123' for name in ('a', 'b')]
OPS_PORT = 9500
ACTIONS = {'DescribeInstances': ('ec2', '2016-11-15'), 'DescribeTargetHealth': ('elasticloadbalancing', '2015-12-01'),
           'CompleteLifecycleAction': ('autoscaling', '2011-01-01'), 'PutMetricData': ('monitoring', '2010-08-01'),
           'RecordLifecycleActionHeartbeat': ('autoscaling', '2011-01-01')}


def error(status, code, message=''):
    return status, f'<ErrorResponse><Error><Code>{code}</Code><Message>{message}</Message></Error></ErrorResponse>'


THROTTLED = error(400, 'Throttling', 'Rate exceeded')
NO_HOOK_YET = error(400, 'ValidationError', 'No active Lifecycle Action found with instance ID')


@dataclasses.dataclass
class Instance:
    id: str
    address: str
    zone: str = f'{REGION}a'
    running: bool = True
    lifecycle: str = 'InService'
    spot_notice: bool = False
    targets: tuple = ('healthy', 'healthy')
    faults: dict = dataclasses.field(default_factory=dict)  # an action or metadata path: the answers that come first
    calls: list = dataclasses.field(default_factory=list)  # actions and metadata paths
    hooks: list = dataclasses.field(default_factory=list)  # name, result, and the status of /readyz at that moment
    connections: list = dataclasses.field(default_factory=list)  # time, value
    token: str = dataclasses.field(default_factory=secrets.token_urlsafe)
    role: botocore.credentials.Credentials = dataclasses.field(default_factory=lambda: botocore.credentials.Credentials(
        'ASIA' + secrets.token_hex(8).upper(), secrets.token_hex(18) + '/+', secrets.token_hex(400) + '/+=='))

    def readiness(self):
        """The status of /readyz, or None if the port is closed."""
        try:
            direct = urllib.request.build_opener(urllib.request.ProxyHandler({}))
            with direct.open(f'http://{self.address}:{OPS_PORT}/readyz', timeout=10) as response:
                return response.status
        except urllib.error.HTTPError as refusal:
            return refusal.code
        except OSError:
            return None

    def is_registered(self):
        """A group registers an instance with the balancer after its launch hook."""
        return self.running and any(hook[:2] == ('launch', 'CONTINUE') for hook in self.hooks)

    def fault(self, call):
        self.calls.append(call)
        return self.faults[call].pop(0) if self.faults.get(call) else None


class Handler(http.server.BaseHTTPRequestHandler):
    def do_GET(self):
        self.body = self.rfile.read(int(self.headers.get('Content-Length', 0)))
        try:
            status, body = self.server.answer(self, self.server.cloud.instances[self.client_address[0]])
        except (AssertionError, KeyError) as mistake:
            self.server.cloud.mistakes.append(f'{self.requestline} {self.body}: {mistake!r}')
            status, body = error(403, 'Refused')
        body = body.encode() if isinstance(body, str) else body
        self.send_response(status)
        self.send_header('Content-Length', str(len(body)))
        self.end_headers()
        self.wfile.write(body)

    do_PUT = do_POST = do_GET

    def log_message(self, *_):
        pass


class Cloud:
    def __init__(self, address):
        self.instances, self.objects, self.parameters, self.mistakes, self.servers = {}, {}, {}, [], []
        self.environment = {'AWS_EC2_METADATA_SERVICE_ENDPOINT': self.serve(address, self.metadata),
                            'AWS_ENDPOINT_URL': self.serve(address, self.api)}

    def serve(self, address, answer):
        server = http.server.ThreadingHTTPServer((address, 0), Handler)
        server.cloud, server.answer = self, answer
        threading.Thread(target=server.serve_forever, daemon=True).start()
        self.servers.append(server)
        return f'http://{address}:{server.server_port}'

    def close(self):
        for server in self.servers:
            server.shutdown()
            server.server_close()

    def metadata(self, request, instance):
        if (request.command, request.path) == ('PUT', '/latest/api/token'):
            assert request.headers['X-aws-ec2-metadata-token-ttl-seconds'], 'no lifetime'
            return 200, instance.token
        assert request.command == 'GET' and request.headers['X-aws-ec2-metadata-token'] == instance.token, 'no token'
        path, role = request.path.removeprefix('/latest/meta-data/'), instance.role
        text = {
            'instance-id': instance.id,
            'local-ipv4': instance.address,
            'placement/availability-zone': instance.zone,
            'iam/security-credentials/': 'node',
            'iam/security-credentials/node':
                json.dumps({'AccessKeyId': role.access_key, 'SecretAccessKey': role.secret_key, 'Token': role.token}),
            'autoscaling/target-lifecycle-state': instance.lifecycle,
            'spot/instance-action': instance.spot_notice and '{"action": "terminate", "time": "2030-01-01T00:00:00Z"}',
        }[path]
        return instance.fault(path) or ((200, text) if text else (404, 'Not Found'))

    def signed_service(self, request, role):
        found = re.fullmatch(rf'AWS4-HMAC-SHA256 Credential={role.access_key}/\d{{8}}/{REGION}/(\w+)/aws4_request, ?'
                             r'SignedHeaders=(\S+), ?Signature=(\w+)', request.headers['Authorization'] or '')
        assert found, 'not signed'
        service, names, signature = found.groups()
        headers = {name: request.headers[name] for name in names.split(';')}
        assert headers['x-amz-security-token'] == role.token, 'wrong session token'
        if service == 's3':
            assert headers['x-amz-content-sha256'] == hashlib.sha256(request.body).hexdigest(), 'wrong hash of the body'
        copy = botocore.awsrequest.AWSRequest(request.command, f'http://{headers["host"]}{request.path}', headers, request.body)
        copy.context['timestamp'] = headers['x-amz-date']
        signer = (botocore.auth.S3SigV4Auth if service == 's3' else botocore.auth.SigV4Auth)(role, service, REGION)
        assert signature == signer.signature(signer.string_to_sign(copy, signer.canonical_request(copy)), copy), 'wrong signature'
        return service

    def api(self, request, instance):
        service = self.signed_service(request, instance.role)
        if service == 's3':
            assert request.command == 'GET'
            found = self.objects.get(urllib.parse.unquote(request.path))
            return instance.fault('GetObject') or ((200, found) if found else error(404, 'NoSuchKey'))
        if service == 'ssm':
            asked = json.loads(request.body)
            assert request.headers['X-Amz-Target'] == 'AmazonSSM.GetParameter' and asked['WithDecryption']
            assert request.headers['Content-Type'] == 'application/x-amz-json-1.1'
            return instance.fault('GetParameter') or (200, json.dumps({'Parameter': {'Value': self.parameters[asked['Name']]}}))
        form = dict(urllib.parse.parse_qsl(request.body.decode()))
        action = form.pop('Action')
        assert ACTIONS[action] == (service, form.pop('Version'))
        if fault := instance.fault(action):
            return fault
        result = getattr(self, re.sub(r'\B(?=[A-Z])', '_', action).lower())(instance, form)
        return 200, f'<{action}Response xmlns="http://{service}.amazonaws.com/doc/">{result}</{action}Response>'

    def describe_instances(self, _, form):
        assert form == {'Filter.1.Name': 'tag:gossamer:cluster', 'Filter.1.Value.1': CLUSTER,
                        'Filter.2.Name': 'instance-state-name', 'Filter.2.Value.1': 'running'}
        items = ''.join(f'<item><instancesSet><item><privateIpAddress>{one.address}</privateIpAddress></item>'
                        '</instancesSet></item>'
                        for one in list(self.instances.values()) if one.running)
        return f'<reservationSet>{items}</reservationSet>'

    def describe_target_health(self, instance, form):
        group = TARGET_GROUPS.index(form.pop('TargetGroupArn'))
        assert form in ({}, {'Targets.member.1.Id': instance.id})
        targets = [instance] if form else [one for one in list(self.instances.values()) if one.is_registered()]
        members = ''.join(f'<member><Target><Id>{one.id}</Id></Target>'
                          f'<TargetHealth><State>{one.targets[group]}</State></TargetHealth></member>' for one in targets)
        return ('<DescribeTargetHealthResult>'
                f'<TargetHealthDescriptions>{members}</TargetHealthDescriptions></DescribeTargetHealthResult>')

    def complete_lifecycle_action(self, instance, form):
        assert (form['AutoScalingGroupName'], form['InstanceId']) == (GROUP, instance.id)
        instance.hooks.append((form['LifecycleHookName'], form['LifecycleActionResult'], instance.readiness()))
        return ''

    def record_lifecycle_action_heartbeat(self, instance, form):
        assert form == {'AutoScalingGroupName': GROUP, 'InstanceId': instance.id, 'LifecycleHookName': 'launch'}
        assert not instance.hooks, 'the hook is over'
        return ''

    def put_metric_data(self, instance, form):
        form = {name.removeprefix('MetricData.member.1.'): value for name, value in form.items()}
        instance.connections.append((time.monotonic(), float(form.pop('Value'))))
        assert form == {'Namespace': 'Gossamer', 'MetricName': 'Connections', 'Unit': 'Count',
                        'Dimensions.member.1.Name': 'AutoScalingGroupName', 'Dimensions.member.1.Value': GROUP}
        return ''
