"""`gossamer init`, `doctor --config`, `token` and `emit`, and units in options."""
import json
import re
import select
import socket
import subprocess
import unittest

from program import Case, Running, open_session, run, use_own_network

SECRET = 'a-secret-of-at-least-thirty-two-bytes'


class Configured(Case):
    def init(self, *flags, name='gossamer.toml'):
        ended = run('init', str(self.folder / name), *flags)
        self.assertEqual(ended.returncode, 0, ended.stderr)
        return self.folder / name

    def serve(self, *flags):
        return Running('--port=0', '--ops-listen=', '--drain-delay=0', f'--cluster-control-dir={self.folder}', *flags)


class Init(Configured):
    def test_writes_a_short_private_file_with_new_secrets(self):
        files = [self.init(name=name) for name in 'ab']
        self.assertEqual(files[0].stat().st_mode & 0o777, 0o600)
        self.assertLess(len(files[0].read_text().splitlines()), 50)
        secrets = re.findall(r'_(?:secret|key) = "(.{32,})"', ''.join(one.read_text() for one in files))
        self.assertEqual(len(set(secrets)), 8)

    def test_overwrites_nothing_and_follows_no_link(self):
        self.file('old', 'mine')
        (self.folder / 'link').symlink_to('absent')
        for name in ('old', 'link'):
            self.assertIn('exists already', self.refused('init', str(self.folder / name), code=1))
        self.assertEqual((self.folder / 'old').read_text(), 'mine')
        self.assertFalse((self.folder / 'absent').exists())

    def test_leaves_no_file_after_wrong_flags(self):
        for flag, told in (('--join=a b,c', 'cluster_join'), ('--nodes=0', '--nodes')):
            self.assertIn(told, self.refused('init', str(self.folder / 'new'), flag))
        self.assertEqual(list(self.folder.iterdir()), [])

    def test_its_server_admits_a_token_and_keeps_a_ban_over_a_restart(self):
        file = self.init(f'--state-dir={self.folder}/bans')
        token = run('token', f'--config={file}', '--user=42').stdout.strip()
        key = re.search(r'api_key = "(.*)"', file.read_text())[1]

        def admission(server):
            session = open_session(server)
            server.ask(session, 'POST', '40' + json.dumps({'token': token}))
            answer = server.ask(session)[1]
            server.ask(session, 'POST', '1')
            return answer

        with self.serve(f'--config={file}') as server:
            self.assertRegex(admission(server), b'^40.*"pid"')
            self.assertEqual(server.ask('/api/v1/revoke', 'POST', '{"user":"42"}', authorization=f'Bearer {key}')[0].status, 200)
            self.assertEqual(server.stop(), 0)
        with self.serve(f'--config={file}') as server:
            self.assertIn(b'token_revoked', admission(server))


class Doctor(Configured):
    def findings(self, text, *flags):
        """Returns the lines about what is bad. The exit code must agree with them."""
        ended = run('doctor', '--config', self.file('checked.toml', text), *flags)
        bad = re.findall(r'(?m)^BAD +(.*)', ended.stdout)
        self.assertEqual(ended.returncode, 1 if bad else 0, ended.stderr)
        self.assertNotIn(SECRET, ended.stdout + ended.stderr)
        return bad

    def test_names_each_safeguard_that_is_removed_from_the_file_of_init(self):
        text = self.init('--join=127.0.0.1,127.0.0.2,127.0.0.3').read_text()
        self.assertEqual(self.findings(text), [])
        self.assertIn('remove cluster_on_gap', *self.findings(text + 'cluster_on_gap = "notify"\n'))
        self.assertIn('user_sockets_max', *self.findings(re.sub(r'(?m)^user_sockets_max =.*', '', text)))

    def test_needs_no_minimum_of_members_but_refuses_one_that_is_out_of_reach(self):
        text = self.init('--join=all.test').read_text()
        self.assertNotIn('members_min', text)
        self.assertEqual(self.findings(text, '--nodes=5'), [])
        self.assertIn('exceeds', *self.findings(text + 'cluster_members_min = 3\n', '--nodes=2'))

    def test_says_what_two_hosts_cost(self):
        for index, (seeds, has_two) in enumerate((
                ('127.0.0.1,127.0.0.2', True), ('a.test,a.test:7947,b.test', True), ('a.test,b.test,c.test', False),
                ('127.0.0.1,127.0.0.1:7947', False), ('a.test,srv:_nodes._udp.test', False))):
            with self.subTest(seeds):
                ended = run('doctor', '--config', str(self.init(f'--join={seeds}', name=str(index))))
                self.assertEqual((ended.returncode, 'A third host mends that' in ended.stdout), (0, has_two), ended.stdout)

    def test_names_a_whisper_limit_that_no_message_can_reach(self):
        text = self.init().read_text() + 'whisper_rooms = ["doc:*"]\nwhisper_bytes_max = 8000\n'
        self.assertEqual(self.findings(text + 'max_http_buffer_size = 9000\n'), [])
        for size in (8000, 8020):
            [bad] = self.findings(text + f'max_http_buffer_size = {size}\n')
            self.assertIn('whisper_bytes_max', bad)

    def test_loads_every_file(self):
        def openssl(*arguments, given=None):
            return subprocess.run(['openssl', *arguments], input=given, capture_output=True, text=True, check=True).stdout

        key = openssl('ecparam', '-genkey', '-noout', '-name', 'prime256v1')
        certificate = openssl('req', '-x509', '-subj', '/CN=test', '-key', self.file('tls_key', key))
        contents = dict.fromkeys(('auth_secret_file', 'api_key_file', 'cluster_secret_file', 'cluster_key_files',
                                  'admin_ui_password_file'), SECRET + '\n')
        contents |= {'hook_secret_file': f'whsec_{"abcd" * 8}\n', 'hook_static_headers_file': 'X-Team: a\n',
                     'auth_jwks': openssl('pkey', '-pubout', given=key), 'store_file': f'sqlite:{self.folder}/store.db\n',
                     'cluster_join': '127.0.0.1:7946\n', 'tls_cert': certificate, 'tls_key': key, 'redis_ca_file': certificate}
        forms = {'cluster_key_files': '["{}"]', 'cluster_join': '["file:{}"]'}
        text = re.sub(r'(?m)^\w+_(secret|key) =.*', '', self.init('--nodes=3').read_text())
        text += 'cluster_listen = "127.0.0.1:7946"\nhooks = ["join"]\nhook_url = "http://127.0.0.1:1"\nredis = "rediss://127.0.0.1:1"\n'
        text += ''.join(name + ' = ' + forms.get(name, '"{}"').format(self.folder / name) + '\n' for name in contents)
        named = contents.keys() - {'tls_key', 'redis_ca_file'} | {'redis'}
        for how, save, bad in (('missing', None, named), ('damaged', lambda _: '? !', named), ('plain', str, set()),
                               ('from Windows', lambda plain: '\ufeff' + plain.replace('\n', '\r\n'), set())):
            with self.subTest(how):
                for name in contents if save else ():
                    self.file(name, save(contents[name]))
                self.assertEqual({line.split()[0] for line in self.findings(text)}, bad)

    def test_finds_missing_folders_and_damaged_bans(self):
        text = self.init(f'--state-dir={self.folder}').read_text()
        self.file('revocations', 'no list')
        folders = {'web_dir', 'client_dir', 'admin_ui_dir'}
        text += f'admin_ui_password = "{SECRET}"\n' + ''.join(f'{name} = "{self.folder}/absent"\n' for name in folders)
        self.assertEqual({line.split()[0] for line in self.findings(text)}, folders | {'cluster_state_dir'})

    def test_finds_a_store_that_is_no_database(self):
        text = self.init().read_text()
        notes = self.file('notes', 'This is no database.')
        for path in (notes, self.folder, f'{notes}/store.db'):
            self.assertRegex(''.join(self.findings(f'{text}store = "sqlite:{path}"')), '^store .* is not usable')

    def test_refuses_what_the_server_refuses(self):
        for text in ('prot = 1', 'app = "backend"'):
            file = self.file('a.toml', text)
            self.assertEqual(self.refused('doctor', '--config', file), self.refused('--config', file))


class Token(Case):
    def test_has_its_time_and_is_checked_from_the_standard_input(self):
        token = run('token', '--user=42', '--ttl=5min', GOSSAMER_AUTH_SECRET=SECRET).stdout
        told = run('token', '--check', '-', given=token, GOSSAMER_AUTH_SECRET=SECRET)
        self.assertEqual(told.returncode, 0, told.stdout)
        claims = json.loads(told.stdout.split('claims: ')[1])
        self.assertAlmostEqual(claims['exp'] - claims['iat'], 300, delta=1)
        told = run('token', '--check', '-', given=token, GOSSAMER_AUTH_SECRET=SECRET + '2')
        self.assertEqual(told.returncode, 1)
        self.assertRegex(told.stdout, 'refused: token_invalid: .*signature')

    def test_says_what_is_missing(self):
        self.assertIn('--user ID or --check', self.refused('token'))
        for flag in ('--user=42', '--check=a.b.c'):
            self.assertIn('auth_secret', self.refused('token', flag))


class Control(Configured):
    def test_emit_uses_redis_only_if_it_is_told_to(self):
        own = {'GOSSAMER_CLUSTER_CONTROL_DIR': str(self.folder)}
        with self.serve() as server, socket.create_server(('127.0.0.1', 6379)) as redis:
            session = open_session(server)
            server.ask(session, 'POST', '40')
            server.ask(session)
            self.assertIn('Redis', self.refused('emit', '--redis=redis://127.0.0.1:1', 'lost', code=1, **own))
            self.assertIn('Redis', self.refused('emit', 'lost', code=1, GOSSAMER_REDIS='redis://127.0.0.1:1', **own))
            self.assertIn('reserved', self.refused('emit', 'disconnect', code=1, **own))
            self.assertIn('no such namespace', self.refused('emit', '--nsp=/absent', 'lost', code=1, **own))
            self.assertIn('sent to 1 socket', run('emit', 'news', '["a", 1]', GOSSAMER_REDIS_KEY='shop', **own).stdout)
            self.assertIn(b'42["news","a",1]', server.ask(session)[1])
            self.assertEqual(select.select([redis], [], [], 0)[0], [], 'a command has connected to the usual port of Redis')
        self.assertRegex(self.refused('emit', 'news', code=1, **own), '^gossamer: no node answers')
        self.assertEqual(list(self.folder.glob('*.single')), [])

    def test_key_needs_an_application_with_rules(self):
        with self.serve():
            self.assertIn('belongs to no Node application', self.refused('key', f'--dir={self.folder}', 'game:7', code=1))

    def test_trace_needs_a_name_and_a_node(self):
        for flags in ((), ('--room', 'x' * 1025), ('--key', ''), ('--key', 'x' * 1025)):
            self.assertIn('--user, --room or --socket', self.refused('trace', f'--dir={self.folder}', *flags))
        self.assertIn('no node answers', self.refused('trace', f'--dir={self.folder}', '--user=42', code=1))


class Units(Case):
    def test_work_in_flags_variables_and_files(self):
        file = self.file('a.toml', 'headers_timeout = "2d"\nbuffer_bytes_max = "64MiB"\ndrain_time = 7\n')
        shown = run('--print-config', '--config', file, '--ping-interval=1.5s', '--max-http-buffer-size=2MB',
                    GOSSAMER_PING_TIMEOUT='2 min').stdout
        for name, value in (('headers_timeout', 172_800_000), ('buffer_bytes_max', 64 << 20), ('drain_time', 7),
                            ('ping_interval', 1500), ('max_http_buffer_size', 2_000_000), ('ping_timeout', 120_000)):
            self.assertRegex(shown, rf'(?m)^{name} = {value} ')

    def test_are_never_guessed(self):
        for value in ('64MiB', '0.5ms', '1,5s', '25d', '99999999999999999d'):
            self.assertIn('the units are ms, s', self.refused('--print-config', f'--ping-interval={value}'))
        self.assertIn('milliseconds, and a whole number of them', self.refused('--print-config', '--ping-interval=1.5ms'))
        self.assertIn('the units are B, kB', self.refused('--print-config', '--buffer-bytes-max=64M'))
        self.assertIn('connections_max', self.refused('--print-config', '--connections-max=1kB'))


if __name__ == '__main__':
    use_own_network()  # A test listens on the usual port of Redis.
    unittest.main(verbosity=2)
