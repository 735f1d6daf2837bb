"""The program's settings, and its errors for wrong ones."""
import re
import socket
import unittest

from program import Case, run


class PrintConfig(Case):
    def shown(self, *arguments, **variables):
        ended = run('--print-config', *arguments, **variables)
        self.assertEqual((ended.returncode, ended.stderr), (0, ''))
        rows = re.findall(r'^(\w+) = (.*?) +# (.*)$', ended.stdout, re.M)
        return {name: (value, source) for name, value, source in rows}

    def test_defaults(self):
        shown = self.shown()
        self.assertEqual(shown['port'], ('3000', 'default'))
        self.assertEqual({source for _, source in shown.values()}, {'default'})

    def test_flag_over_environment_over_file_over_default(self):
        file = self.file('a.toml', 'port = 1\nlanes = 1\n\nping_interval = 1000\n')
        shown = self.shown('--config', file, '--port', '3', GOSSAMER_PORT='2', GOSSAMER_LANES='2')
        self.assertEqual(shown['port'], ('3', '--port'))
        self.assertEqual(shown['lanes'], ('2', 'GOSSAMER_LANES'))
        self.assertEqual(shown['ping_interval'], ('1000', f'{file}:4'))
        self.assertEqual(shown['ping_timeout'], ('20000', 'default'))

    def test_the_environment_may_name_the_file(self):
        file = self.file('a.toml', 'port = 1\n')
        other = self.file('b.toml', 'port = 2\n')
        self.assertEqual(self.shown(GOSSAMER_CONFIG=file)['port'], ('1', f'{file}:1'))
        self.assertEqual(self.shown('--config', other, GOSSAMER_CONFIG=file)['port'], ('2', f'{other}:1'))

    def test_printed_settings_can_be_read_back(self):
        text = run('--print-config', '--listen', '127.0.0.1:1', '--listen', '[::1]:2', '--pin-cpus').stdout
        shown = self.shown('--config', self.file('a.toml', text))
        self.assertEqual(shown['listen'][0], '["127.0.0.1:1", "[::1]:2"]')
        self.assertEqual(shown['pin_cpus'][0], 'true')

    def test_named_values_work_in_any_letter_case(self):
        file = self.file('a.toml', 'log_level = "WARN"\n')
        shown = self.shown('--config', file, '--transports', 'WebSocket', '--serve-client=False',
                           GOSSAMER_PARSER='MsgPack', GOSSAMER_PIN_CPUS='TRUE')
        self.assertEqual([shown[name][0] for name in ('log_level', 'transports', 'serve_client', 'parser', 'pin_cpus')],
                         ['"warn"', '["websocket"]', 'false', '"msgpack"', 'true'])

    def test_an_empty_flag_is_an_empty_list(self):
        file = self.file('a.toml', 'listen = ["127.0.0.1:1"]\n')
        self.assertEqual(self.shown('--config', file, '--listen=')['listen'], ('[]', '--listen'))

    def test_secrets_are_not_shown(self):
        secret = 'nobody may read this'
        ended = run('--print-config', '--cluster-secret', secret, '--cluster-listen', '127.0.0.1:1')
        self.assertIn('cluster_secret = "(secret)"', ended.stdout)
        self.assertNotIn(secret, ended.stdout)
        self.assertNotIn('too short', self.refused('--cluster-secret', 'too short'))

    def test_secrets_in_urls_are_not_shown(self):
        backend = ('--app=backend', '--hooks=event', f'--hook-secret=whsec_{"abcd" * 8}', '--auth-issuer=https://id.example/shop',
                   '--auth-audience=shop', '--cluster-listen=127.0.0.1:1')
        for tail in ('/hunter2', '/hooks?key=hunter2', '?key=hunter2', '/#hunter2'):
            shown = self.shown(*backend, f'--hook-url=https://a.example{tail}', f'--auth-jwks=https://b.example:8443{tail}',
                               f'--cluster-join=exec:/usr/bin/curl https://c.example{tail}')
            self.assertNotIn('hunter2', str(shown))
            self.assertEqual(shown['hook_url'][0], f'"https://a.example{tail[0]}(secret)"')
            self.assertEqual(shown['auth_issuer'][0], '"https://id.example/shop"')
        for flag in ('--hook-url=https://me:hunter2@a.example', '--auth-jwks=htps://a.example/hunter2',
                     '--public-url=https://me:a/hunter2@a.example', '--cors-origins=https://a.example/?hunter2'):
            self.assertNotIn('hunter2', self.refused(*backend, flag))

    def test_a_hidden_value_is_not_read_back_as_a_real_one(self):
        for flags, name in ((['--admin-ui-password=correct horse'], 'admin_ui_password'),
                            (['--app=backend', '--auth-jwks=https://a.example/keys', '--auth-issuer=a', '--auth-audience=b'], 'auth_jwks')):
            file = self.file('a.toml', run('--print-config', *flags).stdout)
            self.assertIn(f'{name}: --print-config has written (secret) here', self.refused('--print-config', '--config', file))
        file = self.file('a.toml', run('--print-config', '--admin-ui-password=').stdout)
        self.assertEqual(self.shown('--config', file)['admin_ui_password'][0], '""')

    def test_defaults_follow_the_application(self):
        def values(*flags):
            shown = self.shown(*flags)
            return [shown['host'][0], shown['cluster_filter_by_room'][0]]

        backend = ('--app=backend', '--auth-anonymous')
        self.assertEqual(values(), ['"127.0.0.1"', 'false'])
        self.assertEqual(values(*backend), ['"::"', 'true'])
        self.assertEqual(values(*backend, '--host=127.0.0.1', '--cluster-filter-by-room=false'), ['"127.0.0.1"', 'false'])
        self.assertEqual(values('--config', self.file('a.toml', 'app = "backend"'), '--app=chat'), values())

    def test_help_begins_with_the_common_options(self):
        self.assertRegex(run('--help').stdout, r'Usage: .*\n\nCommon options:\n(  .*\n)* +--port ')

    def test_man_page_has_all_of_the_help_whatever_the_environment(self):
        ended = run('--print-man-page', GOSSAMER_PORT='x')
        self.assertEqual((ended.returncode, ended.stderr), (0, ''))
        terms = re.findall(r'^\.TP\n\\fB(.*?)\\fR', ended.stdout.replace('\\-', '-'), re.M)
        listed = re.findall(r'^  (?:gossamer |-h,)?((?:--)?[a-z][\w-]*)', run('--help').stdout, re.M)
        self.assertEqual(set(listed) - set(re.findall(r'[\w-]+', ' '.join(terms))), set())

    def test_recovery_and_parser(self):
        file = self.file('a.toml', 'connection_state_recovery_max_disconnection_duration = 5000\nparser = "msgpack"\n')
        shown = self.shown('--config', file, '--connection-state-recovery',
                           GOSSAMER_CONNECTION_STATE_RECOVERY_SESSIONS_MAX='5')
        self.assertEqual(shown['connection_state_recovery'], ('true', '--connection-state-recovery'))
        self.assertEqual(shown['connection_state_recovery_max_disconnection_duration'], ('5000', f'{file}:1'))
        self.assertEqual(shown['connection_state_recovery_sessions_max'], ('5', 'GOSSAMER_CONNECTION_STATE_RECOVERY_SESSIONS_MAX'))
        self.assertEqual(shown['connection_state_recovery_bytes_max'], ('67108864', 'default'))
        self.assertEqual(shown['parser'], ('"msgpack"', f'{file}:2'))


class Mistakes(Case):
    def test_an_unknown_key_in_the_file(self):
        file = self.file('a.toml', '# first\nprot = 1\n')
        said = self.refused('--config', file)
        self.assertEqual(said, f"gossamer: {file}:2: unknown key 'prot'; did you mean port?\n")

    def test_a_bad_value_in_the_file(self):
        file = self.file('a.toml', 'host = "127.0.0.1"\nport = 65536\n')
        self.assertEqual(self.refused('--config', file), f"gossamer: {file}:2: port = '65536': must be 0 to 65535\n")

    def test_a_value_of_another_type(self):
        file = self.file('a.toml', 'port = "80"\n')
        self.assertEqual(self.refused('--config', file), f'gossamer: {file}:1: port: must be a number: 0 to 65535\n')

    def test_a_file_that_is_not_toml(self):
        file = self.file('a.toml', 'port = 1\nhost = \n')
        self.assertTrue(self.refused('--config', file).startswith(f'gossamer: {file}:2: '))

    def test_a_missing_file(self):
        file = str(self.folder / 'none.toml')
        self.assertEqual(self.refused('--config', file), f'gossamer: {file}: cannot be read: No such file or directory\n')
        self.assertEqual(self.refused(GOSSAMER_CONFIG=file), f'gossamer: {file}: cannot be read: No such file or directory\n')
        self.assertEqual(self.refused('--config', str(self.folder)),
                         f'gossamer: {self.folder}: cannot be read: it is a folder\n')

    def test_a_bad_value_in_the_environment(self):
        self.assertEqual(self.refused(GOSSAMER_LOG_LEVEL='loud'),
                         "gossamer: GOSSAMER_LOG_LEVEL = 'loud': must be debug, info, warn, error or off\n"
                         .replace('GOSSAMER_LOG_LEVEL =', 'GOSSAMER_LOG_LEVEL: log_level ='))

    def test_a_misspelt_variable(self):
        self.assertEqual(self.refused(GOSSAMER_PING_INTERVALL='1'),
                         'gossamer: GOSSAMER_PING_INTERVALL: unknown variable; did you mean GOSSAMER_PING_INTERVAL?\n')

    def test_an_unrelated_variable_causes_only_a_warning(self):
        ended = run('--print-config', GOSSAMER_DASHBOARD_URL='10.0.0.1')
        self.assertEqual(ended.returncode, 0)
        self.assertIn('GOSSAMER_DASHBOARD_URL is no option', ended.stderr)

    def test_a_cluster_needs_a_secret_or_loopback(self):
        said = self.refused('--cluster-listen', '0.0.0.0:7946')
        self.assertIn('needs cluster_secret or cluster_secret_file', said)

    def test_flags(self):
        self.assertIn('Did you mean --port?', self.refused('--prot', '1'))
        self.assertIn('Did you mean members?', self.refused('membrs'))
        self.assertIn('gossamer run app.js', self.refused('app.js'))
        self.assertIn('part of the npm package', self.refused('reload'))
        self.assertIn('gossamer: unknown: --prot 1\n', self.refused('--prot', '1'))

    def test_commands_name_what_they_do_not_know(self):
        for command in ('cluster', 'members', 'doctor'):
            ended = run(command, '--nodez', '3')
            self.assertEqual(ended.returncode, 2)
            self.assertRegex(ended.stderr, rf'^gossamer: unknown: --nodez 3\nSee gossamer( {command})? --help\.\n')
        self.assertEqual(self.refused('--port', '1', '--listen', '127.0.0.1:2'),
                         'gossamer: port (--port) and listen (--listen): listen replaces host and port, give one\n')
        self.assertEqual(self.refused('--port', 'x'), "gossamer: --port: port = 'x': must be 0 to 65535\n")
        self.assertEqual(self.refused('--listen', '127.0.0.1'),
                         "gossamer: --listen: listen = '127.0.0.1': must be addresses as 127.0.0.1:3000, "
                         '[::1]:3000, localhost:3000 or unix:/path\n')
        self.assertIn('tls_key', self.refused('--tls-cert', 'a.pem'))
        self.assertIn('--listen', run('--help').stdout)
        self.assertEqual(run('--help').returncode, 0)

    def test_recovery_and_parser(self):
        file = self.file('a.toml', 'connection_state_recovery = true\nconnection_state_recovery_bytes_max = 0\n')
        self.assertEqual(self.refused('--config', file),
                         f"gossamer: {file}:2: connection_state_recovery_bytes_max = '0': must be 1 to 1099511627776 bytes\n")
        self.assertEqual(self.refused('--connection-state-recovery-sessions-max', '100000001'),
                         'gossamer: --connection-state-recovery-sessions-max: '
                         'connection_state_recovery_sessions_max = \'100000001\': must be 0 to 100000000\n')
        self.assertEqual(self.refused(GOSSAMER_PARSER='json'),
                         "gossamer: GOSSAMER_PARSER: parser = 'json': must be default or msgpack\n")
        self.assertIn('did you mean connection_state_recovery?',
                      self.refused('--config', self.file('b.toml', 'connection_state_recover = true\n')))


class CannotStart(Case):
    def test_on_a_port_that_is_in_use(self):
        with socket.socket() as holder:
            holder.bind(('127.0.0.1', 0))
            holder.listen()
            port = holder.getsockname()[1]
            said = self.refused('--listen', f'127.0.0.1:{port}', code=1)
        self.assertIn(f'gossamer: cannot listen on 127.0.0.1 port {port}: Address already in use', said)

    def test_if_the_second_address_is_invalid(self):
        said = self.refused('--listen', '127.0.0.1:0', '--listen', '999.0.0.1:0', code=1)
        self.assertIn('cannot listen on 999.0.0.1', said)

    def test_without_a_readable_certificate(self):
        empty = self.file('empty.pem', '')
        self.refused('--tls-cert', empty, '--tls-key', empty, '--listen', '127.0.0.1:0', code=1)

    def test_if_its_web_dir_is_missing(self):
        none = str(self.folder / 'none')
        self.assertIn(f'web_dir {none}', self.refused('--web-dir', none, '--listen', '127.0.0.1:0'))


if __name__ == '__main__':
    unittest.main(verbosity=2)
