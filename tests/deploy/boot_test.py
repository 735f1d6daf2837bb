"""The user data of deploy/terraform, rendered by Terraform, on Debian hosts with a real systemd.

    boot_test.py [TEST...]     needs root; GOSSAMER_PACKAGE names the package, OWN_PROGRAM the built examples/minimal

Three hosts form a cluster for all tests, and a test that ends an instance launches its own. They run in namespaces without an
outside route. systemd gives every process of a host the addresses of fake_aws.py, from the moment it boots.
"""
import concurrent.futures
import gzip
import hashlib
import importlib
import json
import os
import pathlib
import re
import secrets
import shutil
import subprocess
import sys
import time
import unittest

from admin_ui import assert_serves_admin_ui
from http_client import ask

HERE = pathlib.Path(__file__).resolve().parent
MODULE = HERE.parents[1] / 'deploy/terraform'
sys.path.append(str(HERE.parent / 'long'))
units = importlib.import_module('units')
sh, until = units.sh, units.until

NODE, AGENT = 'gossamer-node.service', 'gossamer-agent.service'
GATEWAY, CLIENT_PORT, DRAIN_S = '10.0.0.254', 80, 5
KEY, VERSION = 'packages/gossamer 1+2~3.deb', 'Ab_1.c+d/e'
SECRET, REDIS_PASSWORD = secrets.token_urlsafe(32), secrets.token_hex(16)
ODD = '''a "b" 'c' $HOME ${x} $(false) `false` %h %{y} \\n \\ <é> 😀'''
CONFIG = f'\ufeffping_interval = 12345\r\n# {ODD}\ncookie_name = """\nio"""\nredis_key = """\\\nEND_OF_GOSSAMER_INPUT"""'
LAUNCHED, TERMINATED = ('launch', 'CONTINUE', 200), ('terminate', 'CONTINUE', None)
USER_DATA_UNIT = '[Service]\nType=oneshot\nRemainAfterExit=yes\nExecStart=/var/lib/user-data\n'  # as cloud-final.service
cluster = []


def prepare(folder, deb):
    """What needs the network."""
    def link(name, *command):
        (folder / name).symlink_to(subprocess.run(command, stdout=subprocess.PIPE, text=True, check=True).stdout.strip())

    shutil.copy(deb, folder / 'package.deb')
    sh('dpkg-deb', '-x', deb, folder / 'installed')
    link('archive.tar.gz', MODULE.parent / 'make-archive.sh', folder / 'installed/usr', folder)
    link('image', HERE / 'cloud-root.sh', folder / 'package.deb')
    for tool in ('terraform', 'moto'):
        link(tool, HERE / 'tools.sh', tool)


def own_package():
    """A user's program, packed as docs/reference/aws.md says."""
    root = folder / 'game'
    sh('dpkg-deb', '-x', folder / 'package.deb', root)
    (root / 'usr/bin/gossamer').unlink()  # The module must not need it.
    sh('strip', '-o', root / 'usr/bin/game', os.environ['OWN_PROGRAM'])
    (root / 'DEBIAN').mkdir()
    (root / 'DEBIAN/control').write_text('Package: game\nVersion: 1\nArchitecture: all\nMaintainer: test\nDescription: game\n'
                                         f'Depends: {sh("dpkg-deb", "--field", folder / "package.deb", "Depends")}\n')
    sh('dpkg-deb', '-Zgzip', '-z1', '--build', root, folder / 'game.deb')
    return (folder / 'game.deb').read_bytes()


def render(command=('/usr/bin/gossamer',), config=CONFIG, variables=None, **changes):
    settings = {
        'REGION': fake.REGION, 'CLUSTER': fake.CLUSTER, 'GROUP_NAME': fake.GROUP, 'LAUNCH_HOOK': 'launch',
        'TERMINATE_HOOK': 'terminate', 'TARGET_GROUP_ARNS': ' '.join(fake.TARGET_GROUPS), 'PACKAGE_BUCKET': 'bucket',
        'PACKAGE_KEY': KEY, 'PACKAGE_VERSION': VERSION,
        'PACKAGE_SHA256': hashlib.sha256((folder / 'package.deb').read_bytes()).hexdigest(),
        'SECRET_PARAMETER': '/chat/secret', 'REDIS_URL_PARAMETER': '', 'CLIENT_PORT': str(CLIENT_PORT), 'CLUSTER_PORT': '7000',
        'OPS_PORT': str(fake.OPS_PORT), 'LATE_ARRIVALS_S': '600', 'STOP_TIMEOUT_S': '47', 'PUBLISH_CONNECTIONS': 'false',
        'SERVE_CHAT': 'true', 'BACKEND_PARAMETERS': '{}', **changes}
    files = {one.name: one.read_text() for one in (MODULE / 'instance').iterdir() if one.is_file() and one.name != 'README.md'}
    environment = {'GOSSAMER_DRAIN_TIME': str(DRAIN_S * 1000), 'GOSSAMER_LANES': '1', 'GOSSAMER_REDIS_KEY': ODD}
    environment |= variables or {}
    work = folder / f'render-{secrets.token_hex(4)}'
    work.mkdir()
    (work / 'input.json').write_text(json.dumps(
        {'settings': settings, 'command': command, 'config': config, 'environment': environment, 'files': files}))
    printed = sh(folder / 'terraform/bin/terraform', 'console', cwd=work, env={'HOME': str(work), 'CHECKPOINT_DISABLE': '1'},
                 input=f'base64encode(templatefile("{MODULE}/user_data.sh.tftpl", jsondecode(file("input.json"))))')
    return sh('base64', '--decode', input=json.loads(printed)) + '\n'


class Machine(units.Host):
    """A host with a fresh copy of the image, and the instance that the fakes take it for."""

    def __init__(self):
        number = len(cloud.instances) + 1
        self.instance = fake.Instance(f'i-{number:017x}', f'10.0.0.{number}', fake.REGION + 'abc'[number % 3])
        self.url = f'http://{self.instance.address}:{CLIENT_PORT}'
        cloud.instances[self.instance.address] = self.instance
        self.root, changes, work = (folder / f'{name}{number}' for name in ('host', 'changes', 'work'))
        for one in (self.root, changes, work):
            one.mkdir()
        sh('mount', '-t', 'overlay', 'overlay', '-o', f'lowerdir={folder}/image,upperdir={changes},workdir={work}', self.root)
        self.changes, self.endpoints = changes, [f'{name}={value}' for name, value in cloud.environment.items()]
        self.write('/etc/systemd/system.conf.d/fakes.conf', f'[Manager]\nDefaultEnvironment={" ".join(self.endpoints)}\n')
        self.write('/etc/systemd/system/user-data.service', USER_DATA_UNIT)
        self.power_on()

    def power_on(self):
        super().__init__(self.root, self.instance.address)
        assert set(self.endpoints) <= set(self.run('systemctl', 'show-environment').split())
        sh('ip', 'link', 'add', f'v{self.pid}', 'up', 'master', 'vpc', 'type', 'veth', 'peer', 'name', 'eth0', 'netns', self.pid)
        self.in_network('ip', 'address', 'add', f'{self.address}/24', 'dev', 'eth0')
        self.in_network('ip', 'link', 'set', 'eth0', 'up')
        sh('ip', 'neighbour', 'flush', 'to', self.address)

    def reboot(self):
        self.power_off()
        before, self.root = self.root, self.root.with_name(self.root.name + 'r')  # the name of a new cgroup
        self.root.mkdir()
        sh('mount', '--bind', before, self.root)
        self.power_on()

    def terminate(self):
        self.instance.running = False
        self.power_off()

    def run_user_data(self, text):
        """Returns its exit code."""
        self.write('/var/lib/user-data', text, 0o700)
        self.run('systemctl', 'start', 'user-data', check=False, timeout=400)
        return int(self.show('ExecMainStatus', 'user-data'))

    def log(self):
        self.run('journalctl', '--sync')
        return self.run('journalctl', '--output=cat')

    def linked(self):
        seen = json.loads(self.run('gossamer', 'members', '--dir', '/run/gossamer', '--json', check=False) or '{"members":[]}')
        return {one['name'] for one in seen['members'] if one['state'] == 'up' and one['link']}

    def process(self, name):
        return self.run('cat', f'/proc/{self.show("MainPID", NODE)}/{name}')

    def wait_for_polls(self, count, call='autoscaling/target-lifecycle-state'):
        """Until the agent has acted on `count` - 1 answers."""
        before = self.instance.calls.count(call)
        until(lambda: self.instance.calls.count(call) >= before + count, self.log)


def wait_for_cluster(machines):
    names = {one.instance.id for one in machines}
    for one in machines:
        until(lambda one=one: one.linked() >= names - {one.instance.id}, one.log)


def chat(machines):
    sh('node', HERE / 'chat.mjs', *(one.url for one in machines))


def setUpModule():
    global folder, fake, cloud
    folder = pathlib.Path(os.environ['TEST_HOSTS'])
    sys.path += map(str, folder.glob('moto/lib/python*/site-packages'))  # for botocore
    fake = importlib.import_module('fake_aws')
    assert not sh('ip', 'route'), 'this is not a network namespace of its own'
    sh('ip', 'link', 'set', 'lo', 'up')
    sh('ip', 'link', 'add', 'vpc', 'address', '02:00:00:00:00:01', 'up', 'type', 'bridge')
    sh('ip', 'address', 'add', f'{GATEWAY}/24', 'dev', 'vpc')
    cloud = fake.Cloud(GATEWAY)
    unittest.addModuleCleanup(cloud.close)
    cloud.objects[f'/bucket/{KEY}?versionId={VERSION}'] = (folder / 'package.deb').read_bytes()
    cloud.parameters = {'/chat/secret': SECRET, '/chat/redis': f'redis://:{REDIS_PASSWORD}@{GATEWAY}:6379'}
    for _ in range(3):
        cluster.append(Machine())
        unittest.addModuleCleanup(cluster[-1].power_off)
    cluster[1].run('dpkg', '--remove', 'curl')
    cluster[1].write('/etc/apt/sources.list.d/retired.list', 'deb file:/srv/retired bookworm-backports main\n')
    cluster[2].instance.faults = {
        'GetObject': [fake.error(403, 'AccessDenied'), fake.error(503, 'SlowDown')], 'iam/security-credentials/': [(404, '')],
        'GetParameter': [(400, '{"__type":"ThrottlingException"}')], 'CompleteLifecycleAction': [fake.NO_HOOK_YET]}
    texts = [render(REDIS_URL_PARAMETER='/chat/redis', PUBLISH_CONNECTIONS='true'), render(LATE_ARRIVALS_S='0'),
             render(command=['env', f'WORDS={ODD}', 'gossamer'], config='', SERVE_CHAT='false')]
    with concurrent.futures.ThreadPoolExecutor() as pool:
        for one, code in zip(cluster, pool.map(Machine.run_user_data, cluster, texts), strict=True):
            assert code == 0, f'{one.log()}\n{cloud.mistakes}'
    wait_for_cluster(cluster)


class Case(unittest.TestCase):
    def tearDown(self):
        mistakes, cloud.mistakes = cloud.mistakes, []
        self.assertEqual(mistakes, [])

    def machine(self):
        machine = Machine()
        self.addCleanup(machine.terminate)
        return machine

    def hold(self, machine, count):
        clients = self.enterContext(subprocess.Popen(['node', HERE / 'hold.mjs', machine.url, str(count)],
                                                     stdout=subprocess.PIPE, text=True))
        self.addCleanup(clients.kill)
        self.assertEqual(clients.stdout.readline(), 'connected\n')
        return clients


class Cluster(Case):
    def test_complete_the_launch_hook_when_ready(self):
        for one in cluster:
            self.assertEqual(one.instance.hooks, [LAUNCHED])
            self.assertNotRegex(one.log(), 'is no option|Traceback|Unknown key')
        self.assertFalse(any(cluster[2].instance.faults.values()))

    def test_install_although_a_package_source_is_gone(self):
        self.assertRegex(cluster[1].log(), '(?s)`apt-get -q update` exited with 100.*bookworm-backports.*installed s3:')

    def test_serve_one_chat_to_official_clients(self):
        chat(cluster)
        for path in ('/', '/socket.io/socket.io.js'):
            self.assertTrue(cluster[0].curl(path, '--fail', port=CLIENT_PORT))
        self.assertNotIn('GOSSAMER_WEB_DIR', cluster[2].process('environ'))

    def test_pass_the_availability_zone(self):
        for one in cluster:
            self.assertIn(f'GOSSAMER_CLUSTER_ZONE={one.instance.zone}', one.process('environ').split('\0'))

    def test_serve_no_admin_ui_without_a_password(self):
        self.assertEqual(ask(f'{cluster[0].address}:{fake.OPS_PORT}', '/admin/')[0], 404)

    def test_leave_room_for_a_configuration_in_the_user_data(self):
        self.assertLess(len(gzip.compress(render().encode())), 10_000)  # of 16,384

    def test_pass_texts_unchanged(self):
        self.assertEqual((cluster[0].root / 'etc/gossamer/instance/config.toml').read_bytes(), CONFIG.encode())
        self.assertIn('"pingInterval":12345', cluster[0].curl('/socket.io/?EIO=4&transport=polling', port=CLIENT_PORT))
        self.assertLessEqual({f'GOSSAMER_REDIS_KEY={ODD}', f'WORDS={ODD}'}, set(cluster[2].process('environ').split('\0')))

    def test_keep_secrets_to_root_and_the_node(self):
        machine = cluster[0]
        self.assertIn(f'GOSSAMER_REDIS={cloud.parameters["/chat/redis"]}\0', machine.process('environ'))
        public = machine.log() + machine.run('ps', '-eww', '-o', 'args') + machine.run('systemctl', 'show', NODE, AGENT)
        for secret in (SECRET, REDIS_PASSWORD, machine.instance.role.secret_key):
            self.assertNotIn(secret, public)
        holders = sh('grep', '-rlF', '-D', 'skip', '-e', SECRET, '-e', REDIS_PASSWORD, machine.changes).split()
        self.assertEqual({os.path.basename(one): os.stat(one).st_mode & 0o777 for one in holders},
                         {'secret': 0o600, 'node.json': 0o600})

    def test_set_limits_and_drop_privileges(self):
        machine = cluster[0]
        self.assertRegex(machine.process('status'), r'(?s)Uid:\t[1-9].*CapBnd:\t0+\n.*NoNewPrivs:\t1')
        self.assertEqual([machine.show(name, NODE) for name in ('LimitNOFILE', 'TimeoutStopUSec')], ['1048576', '47s'])
        self.assertEqual(machine.run('sysctl', '-n', 'net.ipv4.tcp_max_syn_backlog', 'net.ipv4.ip_local_reserved_ports').split(),
                         ['8192', '80,7000,9500'])

    def test_publish_connections_each_minute(self):
        published = cluster[0].instance.connections
        self.hold(cluster[0], 7)
        until(lambda: len(published) > 1 and published[-1][1] >= 7, lambda: published)
        self.assertLessEqual(published[-1][1], 8)  # another test leaves a handshake
        self.assertAlmostEqual(published[-1][0] - published[-2][0], 60, delta=10)
        self.assertEqual(cluster[1].instance.connections, [])

    def test_keep_serving_through_errors_of_aws(self):
        machine = cluster[1]
        node, agent = (machine.show('InvocationID', unit) for unit in (NODE, AGENT))
        machine.instance.faults = {
            'DescribeTargetHealth': [fake.THROTTLED, (200, 'draining'), fake.error(400, 'TargetGroupNotFound', 'draining')],
            'spot/instance-action': [(500, 'terminate'), (401, ''), (429, 'slow down')],
            'autoscaling/target-lifecycle-state': [(503, 'Terminated'), (404, '')], 'iam/security-credentials/node': [(200, '{')]}
        until(lambda: not any(machine.instance.faults.values()), machine.log)
        for states in (('unhealthy.draining', 'unhealthy'), ('unused', 'unused'), ('draining', 'healthy'), ('healthy',) * 2):
            machine.instance.targets = states
            machine.wait_for_polls(2)
        self.assertEqual([machine.show('InvocationID', unit) for unit in (NODE, AGENT)], [node, agent])
        self.assertEqual(machine.instance.readiness(), 200)

    def test_return_after_a_reboot(self):
        cluster[2].reboot()
        wait_for_cluster(cluster)
        chat(cluster)
        cluster[2].wait_for_polls(1)


class Ends(Case):
    def launch(self, **changes):
        machine = self.machine()
        self.assertEqual(machine.run_user_data(render(**changes)), 0, machine.log())
        wait_for_cluster([*cluster, machine])
        return machine

    def assert_drains(self, machine, clients):
        """Returns when the first client was closed."""
        closed = json.loads(clients.stdout.readline())
        times = sorted(one['time'] for one in closed)
        self.assertGreater(times[-1] - times[0], DRAIN_S / 2)
        self.assertNotIn('io server disconnect', {one['reason'] for one in closed})  # after which they would not reconnect
        machine.wait_for('the node has stopped')
        self.assertEqual([machine.show(name, NODE) for name in ('ActiveState', 'Result')], ['inactive', 'success'])
        self.assert_closed(machine)
        return times[0]

    def assert_closed(self, machine):
        self.assertEqual(machine.in_network('ss', '--no-header', '--listening', '--tcp', '--udp'), '')

    def assert_completes(self, machine):
        machine.wait_for('completed the termination hook')
        self.assertEqual(machine.instance.hooks, [LAUNCHED, TERMINATED])

    def test_drain_on_termination_and_stay_down(self):
        machine = self.launch(LATE_ARRIVALS_S='0')
        clients = self.hold(machine, 20)
        machine.instance.faults = {'CompleteLifecycleAction': [fake.NO_HOOK_YET, fake.THROTTLED]}
        machine.instance.lifecycle = 'Terminated'
        until(lambda: machine.instance.readiness() != 200, machine.log)
        self.assert_drains(machine, clients)
        self.assert_completes(machine)
        self.assertIn(f'member {machine.instance.id} at {machine.address}:7000 has left', cluster[0].log())
        chat(cluster)
        machine.reboot()
        machine.run('systemctl', 'start', NODE)
        self.assert_closed(machine)

    def test_wait_in_the_launch_hook_for_the_minimum_of_members(self):
        text = render(config=f'cluster_members_min = {len(cluster) + 2}\n', LATE_ARRIVALS_S='0')
        first = self.machine()
        with concurrent.futures.ThreadPoolExecutor() as pool:
            boot = pool.submit(first.run_user_data, text)
            until(lambda: 'cluster_members_min' in first.show('StatusText', NODE), first.log)
            self.assertEqual(first.instance.hooks, [])
            second = self.machine()
            self.assertEqual(second.run_user_data(text), 0, second.log())
            self.assertEqual(boot.result(), 0, first.log())
        first.instance.lifecycle = second.instance.lifecycle = 'Terminated'
        for machine in (first, second):
            self.assert_completes(machine)

    def test_pass_no_zone_over_that_of_the_user(self):
        machine = self.launch(config='\ufeff"cluster_zone" = "mine"\n', LATE_ARRIVALS_S='0')
        self.assertNotIn('GOSSAMER_CLUSTER_ZONE', machine.process('environ'))
        machine.instance.lifecycle = 'Terminated'
        self.assert_completes(machine)
        self.assertNotIn('lost last copies', machine.log())

    def test_extend_the_boot_while_copies_arrive_and_report_their_loss(self):
        machine, heartbeat = self.machine(), 'RecordLifecycleActionHeartbeat'
        machine.write('/opt/node.py', (HERE / 'fake_node.py').read_text())
        machine.instance.faults = {heartbeat: [fake.THROTTLED]}
        text, ready_s = render(['python3', '/opt/node.py', '/opt/arrived', cluster[0].instance.id], LATE_ARRIVALS_S='0'), 15
        for name, seconds in (('READY_S', ready_s), ('HEARTBEAT_S', 1)):
            text, count = re.subn(rf'(?m)^{name} = \d+', f'{name} = {seconds}', text)
            self.assertEqual(count, 1)
        with concurrent.futures.ThreadPoolExecutor() as pool:
            boot = pool.submit(machine.run_user_data, text)
            until(lambda: boot.done() or machine.instance.calls.count(heartbeat) > ready_s + 2, machine.log)
            self.assertEqual(machine.instance.hooks, [], machine.log())
            machine.write('/opt/arrived', '')
            self.assertEqual(boot.result(), 0, machine.log())
        machine.instance.lifecycle = 'Terminated'
        self.assert_completes(machine)
        self.assertIn('the node has stopped, and has lost last copies', machine.log())
        self.assertEqual([machine.show(name, NODE) for name in ('ActiveState', 'NRestarts')], ['failed', '0'])

    def test_run_and_drain_a_program_of_the_user(self):
        cloud.objects[f'/bucket/game.deb?versionId={VERSION}'] = package = own_package()
        machine = self.machine()
        text = render(['/usr/bin/game'], '', PACKAGE_KEY='game.deb', PACKAGE_SHA256=hashlib.sha256(package).hexdigest(),
                      SERVE_CHAT='false', LATE_ARRIVALS_S='0')
        self.assertEqual(machine.run_user_data(text), 0, machine.log())
        self.assertFalse((machine.root / 'usr/bin/gossamer').exists())
        self.assertIn('GOSSAMER_CLUSTER_ZONE=', machine.process('environ'))
        until(lambda: machine.instance.id in cluster[0].linked(), machine.log)
        clients = self.hold(machine, 20)
        machine.instance.lifecycle = 'Terminated'
        self.assert_drains(machine, clients)
        self.assert_completes(machine)

    def test_run_and_drain_the_relocatable_archive_like_the_package(self):
        cloud.objects[f'/bucket/archive?versionId={VERSION}'] = archive = (folder / 'archive.tar.gz').read_bytes()
        for serves_chat in ('true', 'false'):
            machine = self.launch(PACKAGE_KEY='archive', PACKAGE_SHA256=hashlib.sha256(archive).hexdigest(),
                                  SERVE_CHAT=serves_chat, LATE_ARRIVALS_S='0')
            self.assertIn('/opt/gossamer/lib/libssl', machine.process('maps'))
            self.assertIn(f'GOSSAMER_CLUSTER_ZONE={machine.instance.zone}', machine.process('environ'))
            for path in ('/', '/socket.io/socket.io.js'):
                answered = machine.curl(path, '--output', '/dev/null', '--write-out', '%{http_code}', port=CLIENT_PORT)
                self.assertEqual(answered == '200', serves_chat == 'true', path)
            chat([machine, cluster[0]])
            clients = self.hold(machine, 20)
            machine.instance.lifecycle = 'Terminated'
            self.assert_drains(machine, clients)
            self.assert_completes(machine)

    def test_run_the_backend_with_its_secrets_as_credentials(self):
        given = {'auth_secret': secrets.token_hex(16), 'hook_secret': f'whsec_{secrets.token_hex(16)}',
                 'api_key': secrets.token_hex(16)}
        cloud.parameters |= {f'/shop/{name}': secret for name, secret in given.items()}
        config = f'app = "backend"\nhooks = ["join"]\nhook_url = "http://{GATEWAY}:1"\n'
        machine = self.machine()
        text = render(config=config, SERVE_CHAT='false', LATE_ARRIVALS_S='0',
                      BACKEND_PARAMETERS=json.dumps({name: f'/shop/{name}' for name in given}))
        self.assertEqual(machine.run_user_data(text), 0, machine.log())
        self.assertIn('"count":', machine.curl('/api/v1/count', '--fail', '--json', '{"to":["nobody"]}',
                                               '--oauth2-bearer', given['api_key'], port=CLIENT_PORT))
        public = machine.log() + machine.process('environ') + machine.process('cmdline') + machine.run('systemctl', 'show', NODE)
        for name, secret in given.items():
            self.assertNotIn(secret, public)
            holders = sh('grep', '-rlF', '-D', 'skip', '-e', secret, machine.changes).split()
            self.assertEqual({os.path.basename(one): os.stat(one).st_mode & 0o777 for one in holders}, {name: 0o600})
        machine.instance.lifecycle = 'Terminated'
        self.assert_completes(machine)

    def test_serve_the_admin_ui_with_its_password_as_a_credential(self):
        password = secrets.token_hex(16)
        cloud.parameters['/chat/admin'] = f'{password}\n'  # The command in docs/reference/aws.md stores the line break too.
        variables = dict(re.findall(r'(GOSSAMER_\w+) += "(.*)"', (MODULE / 'admin_ui.tf').read_text()))
        machine = self.launch(variables=variables, SERVE_CHAT='false', LATE_ARRIVALS_S='0',
                              BACKEND_PARAMETERS=json.dumps({'admin_ui_password': '/chat/admin'}))
        assert_serves_admin_ui(self, f'{machine.address}:{fake.OPS_PORT}', password)
        self.assertEqual(ask(f'{machine.address}:{CLIENT_PORT}', '/admin/')[0], 404)
        public = machine.log() + machine.process('environ') + machine.process('cmdline') + machine.run('systemctl', 'show', NODE)
        self.assertNotIn(password, public)
        holders = sh('grep', '-rlF', '-D', 'skip', '-e', password, machine.changes).split()
        self.assertEqual({os.path.basename(one): os.stat(one).st_mode & 0o777 for one in holders}, {'admin_ui_password': 0o600})
        machine.instance.lifecycle = 'Terminated'
        self.assert_completes(machine)

    def test_serve_late_arrivals_while_the_target_drains(self):
        late_s = 15
        machine = self.launch(LATE_ARRIVALS_S=str(late_s))
        clients = self.hold(machine, 20)
        begun, machine.instance.targets = time.time(), ('draining', 'draining')
        machine.wait_for('serving late arrivals')
        machine.instance.targets = ('unused', 'unused')  # the end of the deregistration does not call off the stop
        chat([machine, cluster[0]])
        self.assertGreaterEqual(self.assert_drains(machine, clients) - begun, late_s)
        machine.wait_for_polls(2)
        self.assertEqual(machine.instance.hooks, [LAUNCHED])
        machine.instance.lifecycle = 'Terminated'
        self.assert_completes(machine)

    def test_serve_late_arrivals_when_the_lifecycle_state_changes_first(self):
        late_s = 25
        machine = self.launch(LATE_ARRIVALS_S=str(late_s))
        clients = self.hold(machine, 20)
        machine.instance.lifecycle = 'Terminated'
        machine.wait_for_polls(3)
        self.assertEqual(machine.instance.readiness(), 200)
        begun, machine.instance.targets = time.time(), ('draining', 'draining')
        chat([machine, cluster[0]])
        self.assertGreaterEqual(self.assert_drains(machine, clients) - begun, late_s)
        self.assert_completes(machine)

    def test_serve_late_arrivals_on_termination_while_the_balancer_gives_no_answer(self):
        late_s = 15
        machine = self.launch(LATE_ARRIVALS_S=str(late_s))
        clients = self.hold(machine, 20)
        machine.instance.faults = {'DescribeTargetHealth': [fake.THROTTLED] * 100}
        begun, machine.instance.lifecycle = time.time(), 'Terminated'
        self.assertGreaterEqual(self.assert_drains(machine, clients) - begun, late_s)
        self.assert_completes(machine)

    def test_cut_the_wait_of_a_termination_short_on_a_spot_notice(self):
        machine = self.launch()
        clients = self.hold(machine, 20)
        machine.instance.lifecycle = 'Terminated'
        machine.wait_for('serving late arrivals')
        machine.instance.spot_notice = True
        self.assert_drains(machine, clients)
        self.assert_completes(machine)

    def test_cut_the_wait_short_on_a_spot_notice(self):
        machine = self.launch()
        clients = self.hold(machine, 20)
        for states, words in (('draining', 'serving late arrivals'), ('initial', 'registered again')):
            machine.instance.targets = (states, states)
            machine.wait_for(words)
        machine.instance.targets = ('draining', 'draining')
        until(lambda: machine.log().count('serving late arrivals') == 2, machine.log)
        machine.instance.spot_notice = True
        self.assert_drains(machine, clients)
        self.assertEqual(machine.instance.hooks, [LAUNCHED])
        machine.instance.lifecycle = 'Terminated'
        self.assert_completes(machine)


class Failures(Case):
    def assert_abandoned(self, words, faults=None, **changes):
        machine = self.machine()
        machine.instance.faults = faults or {}
        self.assertEqual(machine.run_user_data(render(**changes)), 1, machine.log())
        self.assertRegex(machine.log(), f'(?s)gossamer boot: FAILED: {words}')
        self.assertEqual(machine.instance.hooks, [('launch', 'ABANDON', None)])
        self.assertEqual(machine.in_network('ss', '--no-header', '--listening', '--tcp'), '')
        return machine

    def test_abandon_a_failed_download(self):
        machine = self.assert_abandoned('cannot download s3://bucket/gone.deb: status 404 NoSuchKey', PACKAGE_KEY='gone.deb',
                                        LATE_ARRIVALS_S='0')
        machine.instance.lifecycle = 'Terminated'
        until(lambda: TERMINATED in machine.instance.hooks, machine.log)

    def test_abandon_a_wrong_hash(self):
        machine = self.assert_abandoned('s3://.* has the SHA-256 [0-9a-f]{64}, not 0{64}', PACKAGE_SHA256='0' * 64)
        self.assertFalse((machine.root / 'usr/bin/gossamer').exists())

    def test_abandon_a_node_that_does_not_start(self):
        self.assert_abandoned('the node does not start: it has exited.*ping_intervall', config='ping_intervall = 1\n')

    def test_abandon_an_instance_that_cannot_list_its_peers(self):
        self.assert_abandoned('DescribeInstances: status 400 Blocked', {'DescribeInstances': [fake.error(400, 'Blocked')]})

    def test_abandon_a_node_that_stays_apart_from_the_healthy_ones(self):
        def set_targets(machines, state):
            for one in machines:
                one.instance.targets = (state, state)

        cloud.parameters['/chat/changed'] = secrets.token_urlsafe(32)
        self.addCleanup(set_targets, cluster, 'healthy')
        set_targets(cluster, 'unhealthy')
        first = self.machine()
        self.assertEqual(first.run_user_data(render(SECRET_PARAMETER='/chat/changed')), 0, first.log())
        self.assertEqual(first.instance.hooks, [LAUNCHED], 'with no healthy node left, a new one begins anew')

        # A refresh may launch several at once, which find each other.
        set_targets([first], 'initial')
        set_targets(cluster, 'healthy')
        second = self.assert_abandoned(f'the node does not join the cluster: it has no link to any of {cluster[0].instance.id}',
                                       SECRET_PARAMETER='/chat/changed')
        self.assertIn(f'member {second.instance.id} at {second.address}:7000 is up', first.log())


if __name__ == '__main__':
    sys.exit(units.main(prepare))
