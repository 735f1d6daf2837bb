"""What the program does by default: who reaches the chat, where bans are saved, the key exchange, and removed options."""
import base64
import hmac
import json
import re
import signal
import subprocess
import time
import unittest

from program import PATIENCE_S, POLLING, Case, Process, Running, get, open_session, path, run, use_own_network

WEBSOCKET = {'Connection': 'Upgrade', 'Upgrade': 'websocket', 'Sec_WebSocket_Version': '13',
             'Sec_WebSocket_Key': 'dGhlIHNhbXBsZSBub25jZQ=='}
API_KEY = 'k' * 32


def token_for(secret, audience):
    """Returns a token of the user 42 that is older than any ban."""
    def encoded(data):
        return base64.urlsafe_b64encode(data).decode().rstrip('=')

    now = int(time.time())
    claims = {'sub': '42', 'iat': now - 3600, 'exp': now + 3600} | ({'aud': audience} if audience else {})
    signed = '.'.join(encoded(json.dumps(part).encode()) for part in ({'alg': 'HS256'}, claims))
    return f'{signed}.{encoded(hmac.digest(secret.encode(), signed.encode(), "sha256"))}'


class Node(Running):
    """A single node, or a supervisor, at 127.0.0.1:3000 or at `port`."""

    def __init__(self, arguments, variables, folder, port=3000):
        Process.__init__(self, [path(), *arguments], {'GOSSAMER_LANES': '1', 'GOSSAMER_DRAIN_TIME': '0'} | variables, cwd=folder)
        self.prints('nodes are up' if 'cluster' in arguments else 'listening')
        self.urls = [f'http://127.0.0.1:{port}']

    def __exit__(self, *_):
        self.stop()


class Started(Case):
    def start(self, *arguments, folder='.', port=3000, **variables):
        """Starts the program in a working folder, with a home and a runtime folder that only this test has."""
        (self.folder / folder).mkdir(exist_ok=True)
        own = {'HOME': str(self.folder / 'home'), 'XDG_STATE_HOME': '', 'XDG_RUNTIME_DIR': str(self.folder)}
        return Node(arguments, own | {'GOSSAMER_PORT': str(port)} | variables, self.folder / folder, port)


class Chat(Started):
    @staticmethod
    def admits(server, **headers):
        """Returns whether polling and WebSocket admit a handshake with these fields."""
        return [server.ask(POLLING, **headers)[0].status == 200,
                server.ask('/socket.io/?EIO=4&transport=websocket', **WEBSOCKET, **headers)[0].status == 101]

    def test_listens_on_loopback_unless_it_is_opened(self):
        cluster = ('cluster', '--nodes=1')
        for arguments, is_open in (((), False), (cluster, False), (('--host=::',), True), ((*cluster, '--host=::'), True),
                                   ((*cluster, '--', '--host=::'), True), (('--app=backend', '--auth-anonymous'), True),
                                   ((*cluster, '--', '--app=backend', '--auth-anonymous'), True)):
            with self.subTest(arguments), self.start(*arguments):
                statuses = [get(3000, POLLING, host)[0] for host in ('127.0.0.1', '127.0.0.2')]
                self.assertEqual(statuses, [200, 200 if is_open else 0])

    def test_admits_only_its_own_pages(self):
        with self.start('cluster', '--nodes=1', '--node-ports=3001') as server:
            self.assertEqual(get(3001, POLLING, '127.0.0.2')[0], 0)
            for port in (3000, 3001):
                server.urls = [f'http://127.0.0.1:{port}']
                self.assertEqual(self.admits(server), [True, True])
                for host in (f'localhost:{port}', f'127.0.0.1:{port}', f'[::1]:{port}', f'chat.localhost:{port}'):
                    self.assertEqual(self.admits(server, Host=host, Origin=f'http://{host}'), [True, True], host)
                for origin in ('https://other.example', 'http://127.0.0.1:8080', 'null'):
                    self.assertEqual(self.admits(server, Origin=origin), [False, False], origin)
                self.assertNotIn(b'sid', server.ask(POLLING + '&j=0')[1])
        self.assertEqual(len(re.findall('client refused: .*cors_origins', server.output())), 1)

    def test_admits_the_origins_that_are_named(self):
        for origins, admits_all in (('https://shop.example', False), ('*', True)):
            with self.subTest(origins), self.start(f'--cors-origins={origins}') as server:
                self.assertEqual(self.admits(server, Origin='https://shop.example'), [True, True])
                self.assertEqual(self.admits(server, Origin='https://other.example'), [admits_all] * 2)

    def test_on_loopback_takes_a_domain_name_only_from_a_proxy(self):
        for flags, is_admitted in (((), False), (('--trusted-proxies=127.0.0.1',), True), (('--host=::',), True),
                                   (('--cors-origins=https://chat.example',), True)):
            with self.subTest(flags), self.start(*flags) as server:
                for headers in ({}, {'Origin': 'https://chat.example', 'X_Forwarded_For': '192.0.2.1'}):
                    self.assertEqual(self.admits(server, Host='chat.example', **headers), [is_admitted] * 2)


class Bans(Started):
    def backend(self, *arguments, secret='a', **options):
        keys = {'GOSSAMER_AUTH_SECRET': secret * 32, 'GOSSAMER_API_KEY': API_KEY}
        return self.start(*arguments, GOSSAMER_APP='backend', **keys, **options)

    def ban(self, *arguments, **options):
        with self.backend(*arguments, **options) as server:
            answer, _ = server.ask('/api/v1/revoke', 'POST', '{"user":"42"}', authorization=f'Bearer {API_KEY}')
            self.assertEqual(answer.status, 200)

    def is_banned(self, *arguments, secret='a', **options):
        token = token_for(secret * 32, options.get('GOSSAMER_AUTH_AUDIENCE'))
        with self.backend(*arguments, secret=secret, **options) as server:
            session = open_session(server)
            server.ask(session, 'POST', '40' + json.dumps({'token': token}))
            answer = server.ask(session)[1]
            server.ask(session, 'POST', '1')
        self.assertRegex(answer, b'^40|token_revoked')
        return b'token_revoked' in answer

    def test_survive_a_reboot_of_a_node_and_of_a_supervisor(self):
        for port, arguments in ((3000, ()), (3001, ('cluster', '--nodes=2'))):
            with self.subTest(arguments):
                self.ban(*arguments, port=port)
                rebooted = self.folder / f'run-{port}'
                rebooted.mkdir()
                self.assertTrue(self.is_banned(*arguments, port=port, XDG_RUNTIME_DIR=str(rebooted)))
        self.assertEqual((self.folder / 'home/.local/state/gossamer/backends').stat().st_mode & 0o777, 0o700)

    def test_follow_an_application_through_a_rotation_and_a_move(self):
        self.ban(folder='first')
        self.assertTrue(self.is_banned(folder='first', secret='b'))
        self.assertTrue(self.is_banned(folder='second', secret='b'))
        config = f'--config={self.file("shop.toml", "")}'
        self.assertTrue(self.is_banned(config, folder='second', secret='b'))
        self.assertTrue(self.is_banned(config, folder='third', secret='c'))

    def test_follow_a_rotation_after_a_cleaner_has_removed_their_folder(self):
        with self.backend() as server:
            server.ask('/api/v1/revoke', 'POST', '{"user":"42"}', authorization=f'Bearer {API_KEY}')
            (self.folder / 'home/.local').rename(self.folder / 'removed')
        self.assertTrue(self.is_banned(secret='b'))

    def test_follow_an_application_that_changes_its_options(self):
        config = f'--config={self.file("shop.toml", "")}'
        self.ban(config)
        self.assertTrue(self.is_banned(config, GOSSAMER_AUTH_AUDIENCE='shop'))
        self.assertTrue(self.is_banned('--host=127.0.0.1', folder='elsewhere'))
        self.assertTrue(self.is_banned(config, port=3001))

    def test_are_read_from_a_folder_that_cannot_be_written(self):
        self.ban()
        lock = self.folder / 'home/.local/state/gossamer/backends/lock'
        lock.unlink()
        lock.mkdir()  # Unlike permissions, this stops root too.
        self.assertTrue(self.is_banned())

    def test_are_not_shared_by_two_applications(self):
        self.ban()
        self.assertFalse(self.is_banned(port=3001))
        self.assertFalse(self.is_banned(folder='blog', secret='b'))
        self.assertFalse(self.is_banned(secret='b'), 'its secret is known, so the working folder must not count')
        self.assertTrue(self.is_banned())

    def test_are_taken_from_the_control_folder_of_0_8(self):
        for port, has_old_supervisor in ((3000, False), (3001, True)):
            with self.subTest(has_old_supervisor):
                control = self.folder / f'control-{port}'
                control.mkdir(0o700)
                old_folder = {'STATE_DIRECTORY': str(control / f'state-{port}')}
                self.ban(port=port, **old_folder)
                cluster = ('cluster', '--nodes=2', f'--control-dir={control}')
                self.assertTrue(self.is_banned(*cluster, port=port, **old_folder if has_old_supervisor else {}))
                self.assertFalse(self.is_banned(*cluster, port=port, folder='blog', secret='b'))
                self.assertTrue(self.is_banned(port=port))

    def test_are_in_the_home_of_the_user_if_the_variable_names_that_of_another(self):
        home, foreign = self.folder / 'home', self.folder / 'foreign'
        foreign.mkdir(mode=0)
        # Without its capabilities, root cannot enter that folder either.
        script = 'mount --bind "$0" /etc/passwd && exec setpriv --bounding-set=-all --inh-caps=-all "$@"'
        command = ['unshare', '--mount', 'sh', '-c', script, self.file('passwd', f'root:x:0:0::{home}:/bin/sh\n'), path()]
        variables = {'GOSSAMER_APP': 'backend', 'GOSSAMER_AUTH_SECRET': 'a' * 32, 'HOME': str(foreign), 'XDG_STATE_HOME': ''}
        with Process(command, variables) as server:
            server.line(f'revocations dir={re.escape(str(home))}/')

    def test_cause_a_warning_at_the_start_if_they_cannot_be_saved(self):
        for options in ({'HOME': self.file('file', '')}, {'STATE_DIRECTORY': '/proc/unwritable'}, {'port': 0}):
            with self.subTest(options), self.backend(**options) as server:
                server.line('warn revocations will not survive a restart: .*cluster_state_dir')


class KeyExchange(Started):
    def test_is_one_that_the_system_allows(self):
        certificate, key = self.folder / 'cert.pem', self.folder / 'key.pem'
        subprocess.run(['openssl', 'req', '-x509', '-newkey', 'rsa:2048', '-nodes', '-subj', '/CN=a', '-out', certificate,
                        '-keyout', key], capture_output=True, check=True)
        for allowed, offered, expected in (('P-384', 'X25519:P-384', 'secp384r1'), ('X25519:P-384', 'P-256:X25519', 'X25519'),
                                           ('X25519:P-256:P-384', 'X25519:P-384', 'X25519')):
            policy = self.file('openssl.cnf', f'openssl_conf=a\n[a]\nssl_conf=b\n[b]\nsystem_default=c\n[c]\nGroups={allowed}\n')
            with self.subTest(allowed), self.start(f'--tls-cert={certificate}', f'--tls-key={key}', OPENSSL_CONF=policy):
                client = subprocess.run(['openssl', 's_client', '-connect', '127.0.0.1:3000', '-groups', offered], input='',
                                        capture_output=True, text=True, timeout=PATIENCE_S, check=False)
                self.assertRegex(client.stdout, f'Temp Key: .*{expected}')


class RemovedOptions(Started):
    def test_are_named_once(self):
        config = f'--config={self.file("old.toml", "cluster_legacy_links = false")}'
        flag = '--recovery-skip-middlewares=false'
        variable = {'GOSSAMER_RECOVERY_REVOKE_WHEN_AWAY': 'true', 'XDG_RUNTIME_DIR': str(self.folder)}

        def assert_notice(output, count=3):
            [notice] = re.findall(r'have been removed, and have no effect: (.*)', output)
            for name in ('cluster_legacy_links (', 'GOSSAMER_RECOVERY_REVOKE_WHEN_AWAY', 'skip_middlewares')[:count]:
                self.assertIn(name, notice)

        for arguments in (('--print-config',), ('cluster', '--check', '--')):
            ended = run(*arguments, config, flag, **variable)
            self.assertEqual(ended.returncode, 0, ended.stderr)
            self.assertNotIn('legacy', ended.stdout)
            assert_notice(ended.stderr)
        assert_notice(run('doctor', config, **variable).stdout, 2)
        with self.start(config, flag, **variable) as server:
            assert_notice(server.line('removed'))
        with self.start('cluster', '--nodes=2', '--', config, flag, **variable) as server:
            server.send(signal.SIGHUP)
            server.prints('all nodes were replaced')
        assert_notice(server.output())
        self.assertNotIn('legacy', run('--help').stdout)


if __name__ == '__main__':
    use_own_network()
    unittest.main(verbosity=2)
