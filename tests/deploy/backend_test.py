"""The program runs the application `backend` with what the chart and the Terraform module render. Needs no package or image.

GOSSAMER_PROGRAM is its path. The examples of the manuals are the input. The network namespace has only loopback.
"""
import base64
import gzip
import importlib
import json
import os
import pathlib
import re
import secrets
import shutil
import socket
import sys
import unittest
from unittest import mock

from admin_ui import assert_serves_admin_ui
from http_client import get
from stored import start_postgres

HERE = pathlib.Path(__file__).resolve().parent
ROOT = HERE.parents[1]
CHART, MODULE = ROOT / 'deploy/helm/gossamer', ROOT / 'deploy/terraform'
sys.path += [str(HERE.parent / 'program'), str(HERE.parent / 'runner'), str(MODULE / 'instance')]
from commands import attempt, output_of, sh, until  # noqa: E402
from program import Case, Running, environment, path, use_own_network  # noqa: E402

API_KEYS = [secrets.token_hex(16), secrets.token_hex(16)]
SECRETS = {'auth': secrets.token_hex(16), 'hook': 'whsec_' + base64.b64encode(secrets.token_bytes(32)).decode(),
           'api': '\n'.join(API_KEYS), 'headers': f'X-Gateway-Key: {secrets.token_hex(16)}', 'admin': secrets.token_hex(16)}
SECRET_OPTIONS = ('auth_secret', 'hook_secret', 'api_key', 'hook_static_headers')
ANONYMOUS = 'config.app=backend,config.auth_anonymous=true'
MOCKED_PLAN = '''mock_provider "aws" {
  source          = "./tests/mocks"
  override_during = plan
}
run "manual" {
  command = plan
  variables {
    package             = "tests/stub_amd64.deb"
    vpc_id              = "vpc-1"
    node_subnet_ids     = ["a", "b"]
    balancer_subnet_ids = ["c", "d"]
    %s
  }
}
'''


def tools(group):
    return pathlib.Path(sh(HERE / 'tools.sh', group, timeout=1800))


def example(manual, language, heading='A backend in any language'):
    section = (ROOT / 'docs' / manual).read_text().split(f'## {heading}')[1]
    return re.search(rf'(?s)```{language}\n(.*?)```', section)[1]


def setUpModule():
    assert [name for _, name in socket.if_nameindex()] == ['lo'], 'not in a network of its own; run this file as a script'
    sys.path += map(str, tools('moto').glob('lib/python*/site-packages'))  # for botocore and yaml


class Deployed(Case):
    def assert_no_secret_in(self, text):
        for secret in '\n'.join(SECRETS.values()).split():
            self.assertNotIn(secret, text)

    def admin_page(self):
        """Returns a folder that stands in for the package's page of the Admin UI."""
        self.file('index.html', '<title>Socket.IO Admin UI</title><script src="index.html"></script>')
        return str(self.folder)

    def assert_serves_the_backend(self, variables, admin_password=None, has_store=False):
        with Running('--listen=127.0.0.1:0', '--ops-listen=127.0.0.1:9464', '--cluster-listen=127.0.0.1:0', '--cluster-join=',
                     '--lanes=1', '--drain-delay=0', '--drain-time=0', f'--cluster-control-dir={self.folder}',
                     f'--cluster-state-dir={self.folder}', '--client-dir=', **variables) as node:
            statuses = [node.ask('/api/v1/count', 'POST', '{"all":true}', Authorization=f'Bearer {key}')[0].status
                        for key in (*API_KEYS, SECRETS['auth'])]
            self.assertEqual(statuses, [200, 200, 401])
            self.assertEqual(node.ask('/')[0].status, 404)
            if has_store:
                until(lambda: '\ngossamer_store_up 1' in get('127.0.0.1', 9464, '/metrics')[1], lambda: ''.join(node.lines))
            if admin_password:
                assert_serves_admin_ui(self, '127.0.0.1:9464', admin_password)
            self.assertEqual(node.stop(), 0)
        self.assert_no_secret_in(''.join(node.lines))


class Chart(Deployed):
    @classmethod
    def setUpClass(cls):
        cls.helm = tools('kubernetes') / 'bin/helm'

    def run_helm(self, verb, *arguments, values=''):
        return attempt(self.helm, verb, CHART, '-f', '-', *arguments, input=values, env={'HOME': str(self.folder)})

    def render(self, *arguments, values=''):
        """The pod and its configuration."""
        text = output_of(self.run_helm('template', *arguments, values=values))
        objects = {one['kind']: one for one in importlib.import_module('yaml').safe_load_all(text)}
        return objects['Deployment']['spec']['template']['spec'], objects['ConfigMap']['data']['gossamer.toml']

    def test_the_manuals_values_run_the_backend(self):
        values = example('containers.md', 'yaml')
        output_of(self.run_helm('lint', '--strict', values=values))
        pod, config = self.render('--set', 'backendSecret.keys.hookStaticHeaders=headers', values=values)
        (volume,) = [one for one in pod['volumes'] if one.get('secret', {}).get('secretName') == 'chat-backend']
        (mount,) = [one for one in pod['containers'][0]['volumeMounts'] if one['name'] == volume['name']]
        self.assertEqual((volume['secret']['defaultMode'], mount['readOnly']), (0o440, True))
        self.assertEqual({item['path']: item['key'] for item in volume['secret']['items']},
                         {'auth_secret': 'auth', 'hook_secret': 'hook', 'api_key': 'api', 'hook_static_headers': 'headers'})
        self.assertIn(f'hook_static_headers_file = "{mount["mountPath"]}/hook_static_headers"', config)
        for item in volume['secret']['items']:
            self.file(item['path'], SECRETS[item['key']])
        file = self.file('gossamer.toml', config.replace(mount['mountPath'], str(self.folder)))
        self.assert_serves_the_backend({'GOSSAMER_CONFIG': str(file), 'GOSSAMER_CLUSTER_SECRET': secrets.token_hex()})

    def ingress_probes(self, *arguments, values=''):
        """Returns the paths that an ALB and GKE would probe on the clients' port, and the pods' configuration."""
        text = output_of(self.run_helm('template', *arguments, values=values))
        objects = {one['kind']: one for one in importlib.import_module('yaml').safe_load_all(text)}
        probe = objects['Deployment']['spec']['template']['spec']['containers'][0]['readinessProbe']['httpGet']
        paths = (objects['Ingress']['metadata'].get('annotations', {}).get('alb.ingress.kubernetes.io/healthcheck-path', '/'),
                 probe['path'] if probe['port'] == objects['Service']['spec']['ports'][0]['targetPort'] else '/')
        return paths, objects['ConfigMap']['data']['gossamer.toml']

    def test_the_probes_of_an_alb_and_of_gke_pass(self):
        for values in ('ingress: {enabled: true}', example('reference/containers.md', 'yaml', 'Health checks of an ALB or GKE')):
            paths, config = self.ingress_probes('--set', ANONYMOUS, values=values)
            file = self.file('gossamer.toml', config)
            with Running('--listen=127.0.0.1:0', '--client-dir=', GOSSAMER_CONFIG=str(file)) as node:
                self.assertEqual([node.ask(one)[0].status for one in (*paths, '/', '/metrics')], [200, 200, 404, 404])

    def test_the_probes_give_way_to_the_users_choice(self):
        for setting in ('config.app=chat,config.auth_anonymous=false', 'config.public_probes=false', 'config.proxy_protocol=true',
                        'env[0].name=GOSSAMER_PUBLIC_PROBES,env[0].value=no'):
            with self.subTest(setting):
                paths, config = self.ingress_probes('--set', f'{ANONYMOUS},ingress.enabled=true', '--set', setting)
                self.assertEqual((paths, 'public_probes = true' in config), (('/', '/'), False))
        for values, alb_path in (('ingress: {annotations: {alb.ingress.kubernetes.io/healthcheck-path: /healthz}}', '/healthz'),
                                 ('service: {annotations: {alb.ingress.kubernetes.io/success-codes: "404"}}', '/')):
            self.assertEqual(self.ingress_probes('--set', f'{ANONYMOUS},ingress.enabled=true', values=values)[0][0], alb_path)
        self.assertNotIn('public_probes', self.render('--set', ANONYMOUS)[1])

    def test_the_stores_url_comes_from_a_secret(self):
        values = example('reference/containers.md', 'yaml', 'The store')
        output_of(self.run_helm('lint', '--strict', values=values))
        pod, config = self.render('--set', ANONYMOUS, values=values)
        (volume,) = [one for one in pod['volumes'] if one.get('secret', {}).get('secretName') == 'chat-store']
        (mount,) = [one for one in pod['containers'][0]['volumeMounts'] if one['name'] == volume['name']]
        (item,) = volume['secret']['items']
        self.assertEqual((item['key'], volume['secret']['defaultMode']), ('url', 0o440))
        self.file(item['path'], start_postgres(self) + '\n')
        file = self.file('gossamer.toml', config.replace(mount['mountPath'], str(self.folder)))
        self.assert_serves_the_backend({'GOSSAMER_CONFIG': file, 'GOSSAMER_CLUSTER_SECRET': secrets.token_hex(),
                                        'GOSSAMER_API_KEY_FILE': self.file('api', SECRETS['api'])}, has_store=True)

    def secret_config(self, options):
        """Returns the configuration in the Secret that the pods mount. No other object may show a secret."""
        values = json.dumps({'config': {'app': 'backend', 'auth_anonymous': True, **options}})
        output_of(self.run_helm('lint', '--strict', values=values))
        text = output_of(self.run_helm('template', values=values))
        self.assert_no_secret_in(text)
        objects = list(importlib.import_module('yaml').safe_load_all(text))
        (pod,) = [one['spec']['template']['spec'] for one in objects if one['kind'] == 'Deployment']
        (source,) = [one['secret'] for one in pod['volumes'] if one['name'] == 'config']
        (secret,) = [one for one in objects if one['metadata']['name'] == source['secretName']]
        self.assertEqual((secret['kind'], source['defaultMode']), ('Secret', 0o440))
        return base64.b64decode(secret['data']['gossamer.toml']).decode()

    def test_a_password_in_config_reaches_the_program_through_a_secret(self):
        config = self.secret_config({'admin_ui_password': SECRETS['admin'], 'admin_ui_dir': self.admin_page(),
                                     'api_key_file': self.file('api', SECRETS['api'])})
        variables = {'GOSSAMER_CONFIG': self.file('gossamer.toml', config), 'GOSSAMER_CLUSTER_SECRET': secrets.token_hex()}
        self.assert_serves_the_backend(variables, SECRETS['admin'])

    def test_urls_with_credentials_are_in_a_secret(self):
        word = SECRETS['admin']
        plain = {'redis': 'redis://cache', 'hooks': ['event'], 'hook_url': 'http://shop/hook', 'hook_secret_file': '/vault/hook',
                 'auth_jwks': 'https://login/keys', 'auth_issuer': 'me@login', 'auth_audience': 'shop', 'admin_ui_password': ''}
        self.assertIn('redis = "redis://cache"', self.render('--set', ANONYMOUS, values=json.dumps({'config': plain}))[1])
        for option, url in (('redis', f'redis://:{word}@cache'), ('redis', f'redis+sentinel://a/main?sentinel_password={word}'),
                            ('hook_url', f'https://shop/hook?code={word}'), ('auth_jwks', f'https://me:{word}@login/keys')):
            with self.subTest(url):
                self.assertIn(f'{option} = "{url}"', self.secret_config(plain | {option: url}))

    def test_the_chat_is_the_default_also_with_values_of_an_older_chart(self):
        for values in ('', 'backendSecret: null', 'storeSecret: null'):
            pod, config = self.render(values=values)
            self.assertNotRegex(json.dumps(pod) + config, 'backend|store')
            self.assertIn('web_dir', config)
            self.assertEqual(pod['terminationGracePeriodSeconds'], 165)

    def test_only_the_chats_page_is_dropped(self):
        config = self.render('--set', ANONYMOUS)[1]
        self.assertEqual(re.findall(r'(\w+)_(?:dir|file) =', config), ['client'])
        self.assertIn('web_dir = "/srv"', self.render('--set', f'{ANONYMOUS},config.web_dir=/srv')[1])

    def test_the_grace_period_outwaits_the_hooks(self):
        for values, seconds in (('', 170), ('config: {hook_timeout: 20001}', 186), ('config: {hook_timeout: 2000000}', 2165),
                                ('config: {hook_timeout: 20s}', 185)):
            self.assertEqual(self.render('--set', ANONYMOUS, values=values)[0]['terminationGracePeriodSeconds'], seconds)

    def test_the_grace_period_outwaits_a_longer_handover(self):
        variable = 'env: [{name: GOSSAMER_CLUSTER_HANDOVER_TIME, %s}]'
        for values, seconds in (('config: {cluster_handover_time: 30000}', 165),
                                ('config: {cluster_handover_time: 2000001}', 2046),
                                ('config: {cluster_handover_time: 2.5min}', 195),
                                (variable % 'value: 1h', 3645),
                                (variable % 'value: "200000"', 245),
                                (variable % 'valueFrom: {secretKeyRef: {name: a, key: b}}', 165)):
            self.assertEqual(self.render(values=values)[0]['terminationGracePeriodSeconds'], seconds, values)

    def test_the_machine_is_the_kubernetes_node_unless_the_user_names_it(self):
        node = [{'fieldRef': {'fieldPath': 'spec.nodeName'}}]
        for values, sources in (('', node), ('config: null', node), ('config: {cluster_machine: rack1}', []),
                                ('env: [{name: GOSSAMER_CLUSTER_MACHINE, value: rack1}]', [None])):
            variables = self.render(values=values)[0]['containers'][0]['env']
            found = [one.get('valueFrom') for one in variables if one['name'] == 'GOSSAMER_CLUSTER_MACHINE']
            self.assertEqual(found, sources, values)

    def test_secrets_may_come_by_other_ways(self):
        for setting in ('envFrom[0].secretRef.name=mine', 'config.auth_secret_file=/vault/auth',
                        'env[0].name=GOSSAMER_AUTH_SECRET,env[0].valueFrom.secretKeyRef.name=mine',
                        'config.hooks={connect},config.hook_url=http://shop,config.hook_secret_file=/vault/hook'):
            with self.subTest(setting):
                self.render('--set', f'config.app=backend,{setting}')

    def test_a_key_file_needs_no_issuer_and_options_reach_the_program(self):
        key = sh('openssl', 'pkey', '-pubout', input=sh('openssl', 'genpkey', '-algorithm', 'ed25519'))
        options = {'app': 'backend', 'auth_jwks': self.file('public.pem', key), 'auth_audience': ['shop', 'app'],
                   'auth_user_claim': 'user_id', 'whisper_rooms': ['doc:*'], 'whisper_bytes_max': 512, 'revocations_max': 1000000}
        file = self.file('gossamer.toml', self.render(values=json.dumps({'config': options}))[1])
        shown = sh(path(), '--print-config', env=environment(GOSSAMER_CONFIG=file))
        for name, value in options.items():
            self.assertIn(f'{name} = {json.dumps(value)}', shown)

    def test_a_refusal_says_what_to_change(self):
        auth = 'backendSecret.existingSecret=mine,backendSecret.keys.authSecret=auth'
        audience = 'config.app=backend,config.auth_audience=shop'
        for setting, words in (
                ('config.store=postgresql://db', 'config/store'),
                ('env[0].name=GOSSAMER_STORE,env[0].value=postgresql://me:word@db', 'would show the credentials'),
                ('storeSecret.existingSecret=mine,config.store_file=/a', 'store_file must not be set'),
                ('storeSecret.existingSecret=mine,env[0].name=GOSSAMER_STORE_FILE', 'storeSecret supplies'),
                ('config.app=shop', 'config/app'), ('config.app=backend', 'nobody would be admitted'),
                (auth, 'set config.app to backend'), ('config.join_rooms={lobby}', 'set config.app to backend'),
                *((f'{ANONYMOUS},config.{name}=x', f'config/{name}') for name in SECRET_OPTIONS),
                (f'{ANONYMOUS},env[0].name=GOSSAMER_API_KEY,env[0].value=x', 'would show GOSSAMER_API_KEY'),
                (f'{ANONYMOUS},env[0].name=GOSSAMER_HOOK_STATIC_HEADERS,env[0].value=x', 'would show GOSSAMER_HOOK_STATIC'),
                ('config.whisper_rooms={lobby}', 'set config.app to backend'),
                (f'{audience},config.auth_jwks=https://login.example', 'config.auth_issuer'),
                (f'{audience},env[0].name=GOSSAMER_AUTH_JWKS,env[0].value=HTTPS://login.example', 'config.auth_issuer'),
                ('env[0].name=GOSSAMER_APP,env[0].value=backend', 'use config.app'),
                (f'{ANONYMOUS},env[0].name=GOSSAMER_HOOK_TIMEOUT', 'use config.hook_timeout'),
                (f'{ANONYMOUS},config.hook_timeout=5sec', 'config/hook_timeout'),
                (f'{ANONYMOUS},backendSecret.existingSecret=mine', 'needs both'),
                (f'{ANONYMOUS},backendSecret.keys.apiKey=api', 'needs both'),
                (f'{ANONYMOUS},{auth},config.auth_secret_file=/a', 'auth_secret_file must not be set'),
                (f'{ANONYMOUS},config.hooks={{event}},config.hook_url=http://shop', 'all three or none'),
                ('config.app=backend,config.hooks={disconnect},config.hook_url=http://shop,config.hook_secret_file=/a', 'nobody'),
                ('config.app=backend,config.auth_jwks=/keys,config.auth_issuer=login', 'config.auth_audience')):
            with self.subTest(setting):
                done = self.run_helm('template', '--set', setting)
                self.assertEqual(done.returncode, 1)
                self.assertIn(words, done.stderr)


class Module(Deployed):
    def user_data(self):
        home, tree = tools('terraform'), self.folder / 'module'
        shutil.copytree(MODULE, tree, ignore=shutil.ignore_patterns('.terraform*', '*.tfstate*', '*.tfvars*', '*.tftest.hcl'))
        given = example('aws.md', 'hcl').replace('backend = {', 'backend = {\nhook_static_headers_parameter = "/shop/headers"')
        given += example('reference/aws.md', 'hcl', 'The Admin UI') + example('reference/aws.md', 'hcl', 'The store')
        (tree / 'tests/manual.tftest.hcl').write_text(MOCKED_PLAN % given)
        where = {'cwd': tree, 'env': {'HOME': str(self.folder), 'CHECKPOINT_DISABLE': '1', 'GOGC': '400'}, 'timeout': 900}
        sh(home / 'bin/terraform', 'init', f'-plugin-dir={home}/plugins', **where)
        events = map(json.loads, sh(home / 'bin/terraform', 'test', '-json', '-verbose', **where).splitlines())
        (plan,) = [event['test_plan'] for event in events if event['type'] == 'test_plan']
        (template,) = [one['change']['after'] for one in plan['resource_changes'] if one['type'] == 'aws_launch_template']
        return gzip.decompress(base64.b64decode(template['user_data'])).decode()

    def test_the_manuals_settings_run_the_backend_and_the_admin_ui(self):
        # Only the steps of boot.py that write files, in a temporary folder. boot_test.py runs all of them under systemd.
        fake, aws, boot = map(importlib.import_module, ('fake_aws', 'aws', 'boot'))
        (told,) = [json.loads(line) for line in self.user_data().splitlines() if line.startswith('{"command":')]
        self.assertEqual(told['settings']['STOP_TIMEOUT_S'], '215')
        cloud = fake.Cloud('127.0.0.1')
        self.addCleanup(cloud.close)
        cloud.instances['127.0.0.1'] = fake.Instance('i-1', '127.0.0.1')
        cloud.parameters = {'/shop/auth-secret': SECRETS['auth'], '/shop/hook-secret': SECRETS['hook'],
                            '/shop/api-key': SECRETS['api'], '/shop/headers': SECRETS['headers'],
                            '/chat/admin-password': SECRETS['admin'] + '\n', '/chat/store-url': start_postgres(self),
                            told['settings']['SECRET_PARAMETER']: secrets.token_hex()}
        settings, units, credentials = (self.folder / name for name in ('settings.json', 'units', 'credentials'))
        settings.write_text(json.dumps(told['settings']))
        units.mkdir()
        credentials.mkdir()
        with mock.patch.dict(os.environ, {'PATH': os.environ['PATH'], **cloud.environment}, clear=True), \
                mock.patch.object(aws, 'SETTINGS', settings), \
                mock.patch.multiple(boot, SETTINGS=settings, UNITS=units, run=mock.Mock(return_value='')):
            boot.install_units(told['settings'])
            boot.configure_node(aws.Aws(10), told['command'], told['config'], told['environment'])
        self.assertEqual(cloud.mistakes, [])

        unit = (units / boot.NODE).read_text() + (units / f'{boot.NODE}.d/module.conf').read_text()
        for name, source in re.findall(r'(?m)^LoadCredential=(.*?):(.*)', unit):
            file = pathlib.Path(source.replace(str(aws.SETTINGS.parent), str(self.folder)))
            self.assertEqual(file.stat().st_mode & 0o777, 0o600)
            shutil.copy(file, credentials / name)
        node = json.loads((credentials / 'node.json').read_text())
        (credentials / 'node.json').write_text(json.dumps({**node, 'command': [shutil.which('env'), '-0']}))
        printed = sh(sys.executable, MODULE / 'instance/node.py', env={'CREDENTIALS_DIRECTORY': str(credentials)})
        self.assert_no_secret_in(printed + unit)
        variables = dict(one.split('=', 1) for one in printed.split('\0') if one.startswith('GOSSAMER_'))
        self.assertEqual(variables['GOSSAMER_ADMIN_UI_DIR'], '/usr/share/gossamer/client/.admin-ui')
        variables['GOSSAMER_ADMIN_UI_DIR'] = self.admin_page()
        variables = {name: value.replace(f'/run/credentials/{boot.NODE}', str(credentials)) for name, value in variables.items()}
        shown = sh(path(), '--print-config', env=environment(**variables))
        for name in SECRET_OPTIONS:
            self.assertIn(f'\n{name}_file = "{credentials / name}"', shown)
        self.assert_serves_the_backend(variables, SECRETS['admin'], has_store=True)


if __name__ == '__main__':
    if 'TEST_OWN_NETWORK' not in os.environ:
        for group in ('terraform', 'kubernetes', 'moto'):
            tools(group)
    use_own_network()
    unittest.main(verbosity=2)
