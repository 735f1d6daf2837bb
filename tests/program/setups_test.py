"""The program in real setups: several hosts, Kubernetes' variables, read-only folders, files as people save them, signals."""
import json
import os
import re
import signal
import subprocess
import unittest

from program import (PATIENCE_S, POLLING, Case, Process, Running, environment, get, path, run, use_own_network, utf16_refusal,
                     wait_until)

SECRET = 'a secret that the hosts of this test share'


def status(host, port, target):
    return get(port, target, host)[0]


def members(folder, *more):
    said = run('members', '--json', '--dir', str(folder), *more)
    listed = json.loads(said.stdout)['members'] if said.returncode == 0 else []
    return sorted(one['name'] for one in listed if one['state'] == 'up')


class Hosts(Case):
    def host(self, number, *arguments, **variables):
        """Starts `gossamer cluster` as a host would, with its own address and folder. Returns that folder and the process."""
        folder = self.folder / f'run{number}'
        address = f'127.0.0.{number}'
        host = Process([path(), 'cluster', '--nodes=2', f'--cluster-host={address}', f'--ops-host={address}', *arguments],
                       {'RUNTIME_DIRECTORY': str(folder), 'GOSSAMER_LANES': '1', 'GOSSAMER_HOST': address} | variables,
                       stderr=subprocess.STDOUT)
        self.addCleanup(host.stop)
        host.prints('nodes are up')
        return folder, host

    def test_form_one_cluster_however_they_are_configured(self):
        mounted = self.file('mounted', SECRET + '\n')
        os.chmod(mounted, 0o440)
        saved = self.file('saved', '\ufeff' + SECRET + '\r\n\r\n')
        config = self.folder / 'gossamer.toml'
        config.write_text(f'# hosts\r\n\r\ncluster_join = ["127.0.0.2"]\r\ncluster_secret_file = "{saved}"\r\n',
                          encoding='utf-8-sig')
        hosts = [self.host(2, '--secret-file', mounted, GOSSAMER_FLAGS='--nodes=2'),
                 self.host(3, GOSSAMER_CLUSTER_JOIN='127.0.0.2, 127.0.0.4\n', GOSSAMER_CLUSTER_SECRET=SECRET + '\n'),
                 self.host(4, '--', '--config', str(config))]
        names = sorted(f'node{i + 1}@127.0.0.{number}:{7946 + i}' for number in (2, 3, 4) for i in (0, 1))
        for folder, host in hosts:
            wait_until(lambda folder=folder: members(folder, '--node', 'node1') == names)
            self.assertNotRegex(host.output(), 'is no option|secret differs|ignored')

    def test_say_that_no_seed_has_answered(self):
        folder, host = self.host(5, '--drain-time=1', '--', '--cluster-join', '127.0.0.9', '--drain-time=2')
        wait_until(lambda: len(members(folder)) == 2 and 'no seed has answered' in host.output())
        self.assertRegex(host.output(), '(?s)--drain-time has no effect.*the label port-3000')

    def test_name_a_read_only_folder_and_the_option(self):
        script = 'mount -t tmpfs -o ro tmpfs "$XDG_RUNTIME_DIR" && exec "$0" cluster'
        ended = subprocess.run(['unshare', '--mount', 'sh', '-c', script, path()],
                               env=environment(XDG_RUNTIME_DIR=str(self.folder)),
                               capture_output=True, text=True, timeout=PATIENCE_S, check=False)
        self.assertEqual(ended.returncode, 1, ended.stderr)
        self.assertRegex(ended.stderr, 'Read-only file system.*--control-dir')


class Settings(Case):
    def test_of_kubernetes_services_are_no_options(self):
        injected = {'GOSSAMER_PORT': 'tcp://10.96.0.1:3000', 'GOSSAMER_CLUSTER_PORT': 'udp://10.96.0.2:7946',
                    'GOSSAMER_REDIS_PORT': 'tcp://10.96.0.3:6379', 'GOSSAMER_CLUSTER_SERVICE_HOST': '10.96.0.2',
                    'GOSSAMER_CLUSTER_PORT_7946_UDP_PROTO': 'udp', 'GOSSAMER_SERVICE_PORT_HTTP': '3000'}
        ended = run('--print-config', **injected)
        self.assertEqual((ended.returncode, ended.stderr), (0, ''))
        self.assertNotIn('GOSSAMER_', ended.stdout)

    def test_that_cannot_work_are_refused_with_their_cause(self):
        missing = str(self.folder / 'missing')
        self.assertIn('No such file', self.refused('doctor', '--secret-file', missing))
        self.assertIn('no node ghost answers', self.refused('doctor', '--node', 'ghost', '--dir', str(self.folder), code=1))
        self.assertIn('No such file', self.refused('cluster', '--config', missing, code=1))
        self.assertIn('cannot open one address', self.refused('cluster', code=1, GOSSAMER_LISTEN='127.0.0.1:8080'))
        self.assertIn('needs trusted_proxies', self.refused('--proxy-protocol'))
        self.assertIn('10.0.0.0/33', self.refused('--trusted-proxies=10.0.0.0/33'))
        self.assertIn('rediss://', self.refused('--redis=redis://127.0.0.1', f'--redis-ca-file={missing}'))
        self.assertIn('No such file', self.refused('--redis=rediss://127.0.0.1', f'--redis-ca-file={missing}'))


class Utf16(Case):
    def saved(self, text):
        file = self.folder / 'saved on Windows'
        file.write_text(text, encoding='utf-16')
        file.chmod(0o600)
        return file

    def test_is_refused_by_a_start_and_by_a_check(self):
        file = self.saved(SECRET)
        start = ('--port=0', '--ops-listen=', '--lanes=1', '--cluster-listen=127.0.0.1:0')
        backend = ('--app=backend', '--auth-anonymous', '--auth-audience=shop')
        for flags in ((f'--config={file}',), (f'--cluster-secret-file={file}',), (f'--cluster-join=file:{file}',),
                      (f'--cluster-secret={SECRET}', f'--cluster-key-files={file}'), (f'--store-file={file}',),
                      (f'--admin-ui-password-file={file}',), (f'--tls-cert={file}', f'--tls-key={file}'),
                      (*backend, f'--auth-secret-file={file}'), (*backend, f'--api-key-file={file}'),
                      (*backend, f'--auth-jwks={file}'), ('--redis=rediss://127.0.0.1:1', f'--redis-ca-file={file}')):
            for command in (start, ('cluster', '--check', '--')):
                with self.subTest(command=command, flags=flags):
                    ended = run(*command, *flags, XDG_RUNTIME_DIR=str(self.folder))
                    self.assertIn(ended.returncode, (1, 2))
                    self.assertEqual(ended.stdout, '')
                    self.assertIn(f"iconv -f UTF-16 -t UTF-8 '{file}'", ended.stderr)

    def test_is_refused_by_the_commands(self):
        file = self.saved(SECRET)
        for arguments, code in ((('cluster', '--check', f'--secret-file={file}', '--', '/bin/true'), 1),
                                (('doctor', f'--secret-file={file}'), 2), (('keyring', 'install', f'--file={file}'), 2),
                                (('bench', str(file), 'http://127.0.0.1:1'), 2)):
            self.assertIn(utf16_refusal(file), self.refused(*arguments, code=code, XDG_RUNTIME_DIR=str(self.folder)))

    def test_stops_a_reload_before_any_node_until_the_file_is_converted(self):
        config = self.file('saved on Windows', 'lanes = 1\ndrain_delay = 0\n')
        host = Process([path(), 'cluster', '--nodes=1', '--', '--config', config],
                       {'RUNTIME_DIRECTORY': str(self.folder / 'run')}, stderr=subprocess.STDOUT)
        self.addCleanup(host.stop)
        host.prints('nodes are up')
        file = self.saved('lanes = 1\r\ndrain_delay = 0\r\n')
        host.process.send_signal(signal.SIGHUP)
        host.prints('UTF-16 mark')
        self.assertRegex(host.output(), 'no node is replaced.*' + re.escape(utf16_refusal(file)))
        file.write_bytes(subprocess.check_output(['iconv', '-f', 'UTF-16', '-t', 'UTF-8', file]))
        host.process.send_signal(signal.SIGHUP)
        host.prints('all nodes were replaced')


class Nodes(Case):
    def node(self, number, name, join):
        folder = self.folder / f'run{number}'
        node = Running('--port=0', '--lanes=1', f'--ops-listen=127.0.0.{number}:9464', f'--cluster-listen=127.0.0.{number}',
                       f'--cluster-name={name}', f'--cluster-join={join}', '--cluster-profile=fast',
                       f'--cluster-control-dir={folder}')
        self.addCleanup(node.__exit__)
        return node, folder

    def test_one_without_its_name_is_unready_and_joins_when_the_name_is_free(self):
        _, seen_by_a = self.node(11, 'a', '')
        first, _ = self.node(12, 'b', 'file:' + self.file('seeds', '\ufeff127.0.0.11 # a\r\n\r\n'))
        wait_until(lambda: members(seen_by_a) == ['a', 'b'])
        twin, seen_by_twin = self.node(13, 'b', '127.0.0.11')
        twin.line('left the cluster')
        wait_until(lambda: members(seen_by_twin) == ['b'])
        self.assertEqual(status('127.0.0.13', 9464, '/readyz'), 503)
        self.assertEqual(first.stop(), 0)
        wait_until(lambda: members(seen_by_twin) == ['a', 'b'] and status('127.0.0.13', 9464, '/readyz') == 200)
        wait_until(lambda: re.search(r'13:7946.* up ', run('members', '--dir', str(seen_by_a)).stdout))
        self.assertEqual(twin.stop(), 0)

    def test_one_forgets_a_removed_secret_in_all_its_spellings(self):
        old, new = self.file('old', f'{SECRET}\n{SECRET}'), self.file('new', SECRET.upper())
        with Running('--port=0', '--ops-listen=', '--cluster-listen=127.0.0.15', f'--cluster-secret-file={old}',
                     f'--cluster-control-dir={self.folder}'):
            steps = (('install', new), ('use', new), ('remove', old))
            rings = [run('keyring', action, '--file', file, '--dir', str(self.folder)).stdout.split() for action, file in steps]
        self.assertEqual([len(ring) for ring in rings], [3, 3, 1])

    def test_one_outlives_sighup_and_accepts_during_its_drain_delay(self):
        with Running('--port=0', '--ops-listen=127.0.0.20:9464', '--drain-delay=600000') as server:
            server.process.send_signal(signal.SIGHUP)
            self.assertEqual(status('127.0.0.20', 9464, '/readyz'), 200)
            server.process.terminate()
            server.line('drain_delay')
            self.assertEqual([status('127.0.0.20', 9464, target) for target in ('/readyz', '/healthz')], [503, 200])
            self.assertEqual(server.ask(POLLING)[0].status, 200)
            self.assertEqual(server.stop(), -signal.SIGTERM)


if __name__ == '__main__':
    use_own_network()
    unittest.main(verbosity=2)
