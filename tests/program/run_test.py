"""The running program: addresses, log, file descriptors, served files, and its end."""
import base64
import gzip
import json
import pathlib
import re
import resource
import signal
import socket
import unittest

from program import POLLING, Case, Process, Running, open_session, run, use_own_network, wait_until
from program import path as program_path


class Addresses(Case):
    def test_all_accept_clients(self):
        path = self.folder / 'socket'
        with Running('--listen', '127.0.0.1:0', '--listen', '[::1]:0', '--listen', f'unix:{path}',
                     addresses=3) as server:
            self.assertEqual([url.split(':')[0] for url in server.urls], ['http', 'http', 'unix'])
            for which in (0, 1):
                self.assertEqual(server.ask(POLLING, which=which)[0].status, 200)
            with socket.socket(socket.AF_UNIX) as local:
                local.connect(str(path))
                local.sendall(b'GET ' + POLLING.encode() + b' HTTP/1.1\r\nHost: x\r\n\r\n')
                self.assertTrue(local.recv(100).startswith(b'HTTP/1.1 200 '))
            self.assertEqual(server.stop(), 0)
        self.assertFalse(path.exists())

    def test_are_separated_by_commas_in_the_environment(self):
        with Running(GOSSAMER_LISTEN='127.0.0.1:0,127.0.0.1:0', addresses=2) as server:
            self.assertEqual(server.stop(), 0)


class Operators(Case):
    @staticmethod
    def ask(path, target):
        with socket.socket(socket.AF_UNIX) as local:
            local.connect(str(path))
            local.sendall(f'GET {target} HTTP/1.1\r\nHost: x\r\nConnection: close\r\n\r\n'.encode())
            answer = b''
            while more := local.recv(65536):
                answer += more
        return answer.decode()

    def test_have_their_own_address(self):
        path = self.folder / 'ops'
        with Running('--listen', '127.0.0.1:0', '--ops-listen', f'unix:{path}') as server:
            open_session(server)
            health = self.ask(path, '/healthz')
            self.assertTrue(health.startswith('HTTP/1.1 200 '), health)
            self.assertTrue(health.endswith('{"status":"ok"}'), health)
            self.assertIn('\ngossamer_sessions{transport="polling"} 1\n', self.ask(path, '/metrics'))
            self.assertTrue(self.ask(path, POLLING).startswith('HTTP/1.1 404 '))
            self.assertNotEqual(server.ask('/metrics')[0].status, 200)
            self.assertEqual(server.stop(), 0)
        self.assertFalse(path.exists())

    def test_removed_socket_files_are_made_again_with_their_modes(self):
        clients, ops = self.folder / 'clients', self.folder / 'ops'
        with Running('--listen', f'unix:{clients}', '--ops-listen', f'unix:{ops}') as server:
            modes = [path.stat().st_mode for path in (clients, ops)]
            for path in (clients, ops):
                path.unlink()
            server.wait_for(lambda: ''.join(server.lines).count('is made again') == 2, 'new files')
            self.assertEqual([path.stat().st_mode for path in (clients, ops)], modes)
            self.assertTrue(self.ask(clients, POLLING).startswith('HTTP/1.1 200 '))
            self.assertTrue(self.ask(ops, '/readyz').startswith('HTTP/1.1 200 '))
            self.assertEqual(server.stop(), 0)
        self.assertFalse(clients.exists() or ops.exists())

    def test_server_is_unready_while_its_socket_file_cannot_be_made(self):
        folder, ops = self.folder / 'run', self.folder / 'ops'
        clients = folder / 'clients'
        folder.mkdir()
        with Running('--listen', f'unix:{clients}', '--ops-listen', f'unix:{ops}') as server:
            folder.rename(self.folder / 'old')
            wait_until(lambda: 'the file of a Unix socket is gone' in self.ask(ops, '/readyz'))
            server.wait_for(lambda: 'make its folder' in ''.join(server.lines), 'the remedy')
            self.assertFalse(folder.exists())
            folder.mkdir()
            wait_until(lambda: self.ask(ops, '/readyz').startswith('HTTP/1.1 200 '))
            self.assertTrue(self.ask(clients, POLLING).startswith('HTTP/1.1 200 '))

            pathlib.Path(self.file('other', 'foreign')).rename(clients)
            server.wait_for(lambda: 'another file has its name' in ''.join(server.lines), 'the cause')
            wait_until(lambda: self.ask(ops, '/readyz').startswith('HTTP/1.1 503 '))
            self.assertEqual(server.stop(), 0)
        self.assertEqual(clients.read_text(encoding='utf-8'), 'foreign')

    def test_server_is_unready_without_the_file_of_an_inherited_socket(self):
        clients, ops = self.folder / 'clients', self.folder / 'ops'
        with socket.socket(socket.AF_UNIX) as inherited:
            inherited.bind(str(clients))
            inherited.listen()
            command = ['sh', '-c', 'exec "$@" 3<&0', 'sh', program_path(), '--ops-listen', f'unix:{ops}']
            with Process(command, {'LISTEN_FDS': '1'}, stdin=inherited) as server:
                server.wait_for(lambda: 'listening unix:' in ''.join(server.printed), 'address')
                clients.unlink()
                server.wait_for(lambda: 'restart its socket unit' in ''.join(server.lines), 'the remedy')
                wait_until(lambda: self.ask(ops, '/readyz').startswith('HTTP/1.1 503 '))
                self.assertFalse(clients.exists())
                self.assertEqual(server.stop(), 0)

    def test_may_have_no_address(self):
        with Running('--listen', '127.0.0.1:0', '--ops-listen', '') as server:
            self.assertEqual(server.stop(), 0)
            listening = [line for line in server.lines if 'listening address=' in line]
            self.assertEqual(len(listening), 1, listening)

    def test_prevent_the_start_only_if_their_configured_address_is_in_use(self):
        with socket.socket() as holder:
            holder.bind(('127.0.0.1', 0))
            holder.listen()
            told = run('--listen', '127.0.0.1:0', '--ops-listen', f'127.0.0.1:{holder.getsockname()[1]}')
            self.assertEqual(told.returncode, 1)
            self.assertIn('for operators: Address already in use', told.stderr)
        with socket.socket() as holder:
            holder.bind(('127.0.0.1', 9464))
            holder.listen()
            with Running('--listen', '127.0.0.1:0') as server:
                server.line('cannot listen on 127.0.0.1:9464 for operators')
                self.assertEqual(server.stop(), 0)

    def test_redirect_to_the_admin_ui_below_the_prefix_of_a_proxy(self):
        ops = self.folder / 'ops'
        self.file('index.html', 'the page')
        with Running('--listen=127.0.0.1:0', f'--ops-listen=unix:{ops}', '--admin-ui-password=correct horse',
                     f'--admin-ui-dir={self.folder}') as server:
            self.assertIn('Location: ./admin/?a=1', self.ask(ops, '/admin?a=1').splitlines())
            self.assertEqual(server.stop(), 0)


class PublicProbes(Case):
    APPS = (('--app=chat',), ('--app=backend', '--auth-anonymous', '--api-key=the-key-of-the-api-in-this-test-file'))

    @staticmethod
    def statuses(server):
        return [server.ask(target)[0].status for target in ('/healthz', '/readyz')]

    def test_are_off_by_default(self):
        for app in self.APPS:
            with self.subTest(app), Running('--listen=127.0.0.1:0', *app) as server:
                self.assertEqual(self.statuses(server), [404, 404])
                self.assertEqual(server.stop(), 0)

    def test_expose_nothing_else_of_the_ops_port(self):
        ops = self.folder / 'ops'
        self.file('index.html', 'the page')
        for app in self.APPS:
            with self.subTest(app), Running('--listen=127.0.0.1:0', '--public-probes', f'--ops-listen=unix:{ops}', *app,
                                            '--admin-ui-password=correct horse', f'--admin-ui-dir={self.folder}') as server:
                self.assertEqual(self.statuses(server), [200, 200])
                for target in ('/metrics', '/admin', '/admin/'):
                    self.assertEqual(server.ask(target)[0].status, 404, target)
                for target in ('/healthz', '/readyz', '/metrics', '/admin/'):
                    self.assertRegex(Operators.ask(ops, target), '^HTTP/1.1 200 ')
                self.assertEqual(server.stop(), 0)

    def test_report_a_drain_without_an_ops_port_and_beside_web_files(self):
        self.file('index.html', 'the page')
        for app in self.APPS:
            with self.subTest(app), Running('--listen=127.0.0.1:0', '--ops-listen=', '--drain-delay=600000', *app,
                                            f'--web-dir={self.folder}', GOSSAMER_PUBLIC_PROBES='true') as server:
                self.assertEqual(self.statuses(server), [200, 200])
                answer, _ = server.ask('/readyz', 'HEAD')
                self.assertEqual((answer.status, answer.headers['Cache-Control']), (200, 'no-store'))
                server.process.terminate()
                server.line('drain_delay')
                self.assertEqual(self.statuses(server), [200, 503])


class Clients(Case):
    @staticmethod
    def join(server):
        """The server's answer to a client that joins the main namespace."""
        session = open_session(server)
        server.ask(session, 'POST', '40')
        return server.ask(session)

    def test_get_a_private_id_if_recovery_is_on(self):
        with Running('--listen', '127.0.0.1:0', '--connection-state-recovery') as server:
            self.assertIn(b'"pid":"', self.join(server)[1])
            self.assertEqual(server.stop(), 0)
        with Running('--listen', '127.0.0.1:0') as server:
            answer = self.join(server)[1]
            self.assertTrue(answer.startswith(b'40{"sid":"'), answer)
            self.assertNotIn(b'"pid"', answer)
            self.assertEqual(server.stop(), 0)

    def test_are_closed_if_they_use_another_parser(self):
        with Running('--listen', '127.0.0.1:0', '--parser', 'msgpack') as server:
            self.assertTrue(self.join(server)[1].endswith(b'1'))  # the close packet
            session = open_session(server)
            connect = b'\x82\xa4type\x00\xa3nsp\xa1/'
            server.ask(session, 'POST', b'b' + base64.b64encode(connect))
            answer = server.ask(session)[1].split(b'\x1e')[0]
            packet = base64.b64decode(answer[1:])
            self.assertTrue(packet.startswith(b'\x83\xa4type\x00\xa4data\x82\xa3sid\xb4'), packet)
            self.assertEqual(server.stop(), 0)


class Ends(Case):
    def test_with_0_after_sigterm_and_sigint(self):
        for how in (signal.SIGTERM, signal.SIGINT):
            with Running('--listen', '127.0.0.1:0') as server:
                self.assertEqual(server.stop(how), 0)
                self.assertIn('stopped clean=true', server.lines[-1])

    def test_after_answering_pending_requests(self):
        # One lane reads the requests in order. Across lanes, the POST and the stop may overtake the poll.
        with Running('--listen', '127.0.0.1:0', '--lanes', '1') as server:
            target = open_session(server)
            waiting = server.connect()
            waiting.request('GET', target)
            idle = server.connect()
            idle.connect()
            # The same client sends this after its poll. So the poll waits at the server once this is answered.
            self.assertEqual(server.ask(target, 'POST', '40')[1], b'ok')
            self.assertIn(b'40{', waiting.getresponse().read())
            waiting.request('GET', target)
            self.assertEqual(server.ask(target, 'POST', '3')[1], b'ok')
            self.assertEqual(server.stop(), 0)
            self.assertEqual(waiting.getresponse().read(), b'1')
            self.assertIn('stopped clean=true', server.lines[-1])
            waiting.close()
            idle.close()


class Log(Case):
    def closes_of(self, *arguments):
        """The log lines for the ends of three sessions."""
        with Running('--listen', '127.0.0.1:0', '--log-level', 'debug', '--ping-interval', '100', '--ping-timeout',
                     '2000', *arguments) as server:  # long enough for the first two to end
            by_client = open_session(server)
            self.assertEqual(server.ask(by_client, 'POST', '1')[1], b'ok')
            by_garbage = open_session(server)
            server.ask(by_garbage, 'POST', 'x')
            open_session(server)
            server.line('reason=ping_timeout')
            self.assertEqual(server.stop(), 0)
            return server.lines, [line for line in server.lines if 'session closed' in line]

    def test_gives_a_reason_for_each_close(self):
        _, closes = self.closes_of()
        reasons = re.findall(r' debug session closed \w+=\S+ reason=(\w+) transport=polling\n', ''.join(closes))
        self.assertEqual(sorted(reasons), ['bad_packet', 'client_closed', 'ping_timeout'])

    def test_is_json_if_configured(self):
        lines, closes = self.closes_of('--log-format', 'json')
        for line in lines:
            said = json.loads(line)
            self.assertEqual(list(said), ['time', 'level', 'message'])
            self.assertRegex(said['time'], r'^\d{4}-\d\d-\d\dT\d\d:\d\d:\d\d\.\d{3}Z$')
        self.assertEqual(len(closes), 3)
        for line in closes:
            self.assertRegex(json.loads(line)['message'], 'reason=[a-z_]+')

    def test_reports_the_limit_of_file_descriptors(self):
        _, hard = resource.getrlimit(resource.RLIMIT_NOFILE)
        with Running('--listen', '127.0.0.1:0') as server:
            said = re.search(r'fd limit=(\d+) was=\d+ hard=(\d+)', server.line('fd limit='))
            limits = pathlib.Path(f'/proc/{server.process.pid}/limits').read_text(encoding='ascii')
            soft = re.search(r'Max open files +(\d+)', limits).group(1)
            self.assertEqual(said.groups(), (soft, str(hard)))
            self.assertEqual(server.stop(), 0)


class Files(Case):
    """`/socket.io/socket.io.js` and the pages of a folder. tests/clients tests the bundles themselves."""

    def test_have_etags_and_compression(self):
        text = 'console.log("a client");\n' * 400
        self.file('socket.io.js', text)
        self.file('index.html', '<p>' + text)
        with Running('--listen', '127.0.0.1:0', '--client-dir', str(self.folder), '--web-dir',
                     str(self.folder)) as server:
            for target in ('/socket.io/socket.io.js', '/index.html', '/'):
                answer, content = server.ask(target, Accept_Encoding='gzip')
                self.assertEqual((answer.status, answer.headers['Content-Encoding']), (200, 'gzip'), target)
                self.assertTrue(gzip.decompress(content).decode().endswith(text))
                etag = answer.headers['ETag']
                again, nothing = server.ask(target, Accept_Encoding='gzip', If_None_Match=etag)
                self.assertEqual((again.status, nothing), (304, b''), target)
                self.assertTrue(server.ask(target)[1].decode().endswith(text))
            self.assertEqual(server.stop(), 0)

    def test_named_htm_are_html(self):
        self.file('page.htm', '<p>')
        with Running('--listen=127.0.0.1:0', f'--web-dir={self.folder}') as server:
            self.assertEqual(server.ask('/page.htm')[0].headers['Content-Type'], 'text/html; charset=utf-8')
            self.assertEqual(server.stop(), 0)

    def test_may_be_the_symbolic_links_of_a_config_map(self):
        (self.folder / 'web/..2026_01_01/js').mkdir(parents=True)
        self.file('web/..2026_01_01/index.html', 'the page')
        self.file('web/..2026_01_01/js/app.js', 'the script')
        for name, target in {'web/..data': '..2026_01_01', 'web/index.html': '..data/index.html', 'web/js': '..data/js',
                             'current': 'web'}.items():
            (self.folder / name).symlink_to(target)
        for root in ('web', 'current/'):
            with Running('--listen=127.0.0.1:0', f'--web-dir={self.folder}/{root}') as server:
                self.assertEqual([server.ask(target)[1] for target in ('/', '/index.html', '/js/app.js')],
                                 [b'the page', b'the page', b'the script'])
                for target in ('/..data/index.html', '/..2026_01_01/index.html'):
                    self.assertEqual(server.ask(target)[0].status, 404, target)
                self.assertEqual(server.stop(), 0)

    def test_exclude_links_that_leave_the_folder_dangle_or_loop(self):
        web = self.folder / 'web'
        web.mkdir()
        (self.folder / 'web-private').mkdir()
        self.file('web/index.html', 'the page')
        links = {'absolute': self.file('web-private/key', 'private'), 'relative': '../web-private/key', 'chain': 'relative',
                 'folder': '../web-private', 'parent': '..', 'dangling': 'missing', 'loop': 'loop'}
        for name, target in (links | {'here': '.', 'again': '.'}).items():
            (web / name).symlink_to(target)
        with Running('--listen=127.0.0.1:0', f'--web-dir={web}') as server:
            self.assertEqual(server.ask('/')[1], b'the page')
            for name in (*links, 'folder/key', 'parent/web-private/key', 'here/relative'):
                self.assertEqual(server.ask(f'/{name}')[0].status, 404, name)
            self.assertEqual(server.stop(), 0)

    def test_may_be_disabled(self):
        self.file('socket.io.js', 'x')
        with Running('--listen', '127.0.0.1:0', '--client-dir', str(self.folder), '--serve-client=false') as server:
            self.assertEqual(server.ask('/socket.io/socket.io.js')[0].status, 400)
            self.assertEqual(server.stop(), 0)


if __name__ == '__main__':
    use_own_network()
    unittest.main(verbosity=2)
