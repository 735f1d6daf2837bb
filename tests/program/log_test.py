"""The log of a node and of `gossamer cluster`: readers that end or stall, and the JSON format."""
import contextlib
import fcntl
import http.client
import json
import os
import pathlib
import re
import signal
import sqlite3
import subprocess
import unittest

from program import PATIENCE_S, POLLING, Case, Process, Running, get, path, use_own_network, wait_until

PORT = 3000
OPS_PORTS = (9464, 9465)
NODE = ()
CLUSTER = ('cluster', '--nodes=2', '--drain-time=1', f'--ops-port={OPS_PORTS[0]}')
BUFFER_BYTES = 1 << 20


def connect(port):
    return contextlib.closing(http.client.HTTPConnection('127.0.0.1', port, timeout=PATIENCE_S))


def cause_lines(count):
    """Sends requests that the server refuses, each with one debug line."""
    with connect(PORT) as connection:
        for _ in range(count):
            connection.request('GET', '/socket.io/')
            answer = connection.getresponse()
            answer.read()
            assert answer.status == 400, answer.status


class Logging(Case):
    def start(self, arguments, output=subprocess.PIPE, **variables):
        """Starts the program with both standard streams on `output`."""
        variables |= {'RUNTIME_DIRECTORY': str(self.folder), 'GOSSAMER_LANES': '1', 'GOSSAMER_LOG_LEVEL': 'debug'}
        server = Process([path(), *arguments], variables, stdout=output, stderr=subprocess.STDOUT)
        # The nodes of a killed supervisor end a moment later, and the next test needs their ports.
        self.addCleanup(wait_until, lambda: all(get(port, '/')[0] == 0 for port in (PORT, *OPS_PORTS)))
        self.addCleanup(server.stop, signal.SIGKILL)
        return server

    def wait_for(self, server, holds):
        server.wait_for(holds, 'progress')
        self.assertIsNone(server.process.poll())

    def stop(self, server):
        self.assertEqual(server.stop(), 0)


class Readers(Logging):
    def setUp(self):
        super().setUp()
        reading, writing = os.pipe()
        self.reader, self.writer = os.fdopen(reading, 'rb', 0), os.fdopen(writing, 'wb', 0)
        self.addCleanup(self.reader.close)
        self.addCleanup(self.writer.close)
        self.pipe_bytes = fcntl.fcntl(writing, 1031, 4096)  # F_SETPIPE_SZ

    def fill_pipe(self):
        self.writer.write(b'\n' * self.pipe_bytes)

    def ready(self, arguments):
        process = self.start(arguments, self.writer)
        for port in OPS_PORTS if 'cluster' in arguments else OPS_PORTS[:1]:
            self.wait_for(process, lambda port=port: get(port, '/readyz')[0] == 200)
        self.wait_for(process, lambda: get(PORT, POLLING)[0] == 200)
        return process

    def assert_serves_and_stops(self, process):
        cause_lines(self.pipe_bytes // 20)
        self.assertEqual(get(PORT, POLLING)[0], 200)
        self.stop(process)

    def dropped(self):
        found = re.search(r'^gossamer_log_lines_dropped_total (\d+)$', get(OPS_PORTS[0], '/metrics')[1], re.MULTILINE)
        self.assertIsNotNone(found, 'the metric is missing')
        return int(found[1])

    def test_of_a_node_may_end(self):
        process = self.ready(NODE)
        self.reader.close()
        self.assert_serves_and_stops(process)

    def test_of_a_node_may_end_before_its_start(self):
        self.reader.close()
        self.assert_serves_and_stops(self.ready(NODE))

    def test_of_a_node_may_stall(self):
        self.assert_serves_and_stops(self.ready(NODE))

    def test_of_a_node_may_stall_before_its_start(self):
        self.fill_pipe()
        self.assert_serves_and_stops(self.ready(NODE))

    def test_of_a_cluster_may_end(self):
        process = self.ready(CLUSTER)
        self.reader.close()
        self.assert_serves_and_stops(process)

    def test_of_a_cluster_may_stall(self):
        self.assert_serves_and_stops(self.ready(CLUSTER))

    def test_of_a_cluster_may_end_before_its_first_warning(self):
        self.reader.close()
        self.assert_serves_and_stops(self.ready((*CLUSTER, '--', '--drain-time=2')))

    def test_of_a_cluster_may_stall_before_its_first_warning(self):
        self.fill_pipe()
        self.assert_serves_and_stops(self.ready((*CLUSTER, '--', '--drain-time=2')))

    def test_that_resume_get_the_buffered_lines_and_the_others_are_counted(self):
        process = self.ready(NODE)
        self.assertEqual(self.dropped(), 0)
        caused = 0
        while self.dropped() == 0:
            self.assertLess(caused, BUFFER_BYTES // 20, 'the buffer has no bound')
            cause_lines(500)
            caused += 500
        dropped = self.dropped()
        log = bytearray()
        os.set_blocking(self.reader.fileno(), False)

        def count_read_lines():
            log.extend(self.reader.readall() or b'')
            return log.count(b'request refused')

        self.wait_for(process, lambda: count_read_lines() + dropped >= caused)
        self.assertAlmostEqual(len(log), BUFFER_BYTES, delta=BUFFER_BYTES // 8)
        # A busy machine adds some warnings, which may be dropped too.
        self.assertLess(count_read_lines() + dropped, caused + 20)
        self.writer.close()
        self.stop(process)
        self.assertIn(b'stopped clean=true', self.reader.readall())


class Warnings(Case):
    def test_name_large_cookies_once(self):
        with Running('--listen=127.0.0.1:0', '--lanes=1') as server:
            for _ in range(3):
                self.assertEqual(server.ask(POLLING, Cookie='x' * 20_000)[0].status, 431)
            server.stop()
            self.assertEqual(server.output().count('refused with 431'), 1)

    def test_name_a_migration_of_the_store_but_not_its_creation(self):
        with contextlib.closing(sqlite3.connect(self.folder / 'old.db')) as database:
            database.executescript((pathlib.Path(__file__).parents[1] / 'compat/store_1/sqlite.sql').read_text(encoding='utf-8'))
        for name, count in (('new.db', 0), ('old.db', 1), ('old.db', 0)):
            with Running('--listen=127.0.0.1:0', f'--store=sqlite:{self.folder / name}') as server:
                server.stop()
                self.assertEqual(server.output().count('has migrated the store'), count, name)


class ClusterWritesJson(Logging):
    def check(self, *arguments, rolls=False, **variables):
        """Runs a cluster, checks each line of its output, and returns the messages as one text."""
        process = self.start((*CLUSTER, *arguments), **variables)
        process.prints('nodes are up')
        cause_lines(1)
        if rolls:
            process.send(signal.SIGHUP)
            self.wait_for(process, lambda: process.output().count('stopped clean=') == 2)
        self.stop(process)
        lines = process.output().splitlines()
        for line in lines:
            self.assertRegex(line, r'^\{.*\}$')
            entry = json.loads(line)
            self.assertRegex(entry['time'], r'^\d{4}-\d\d-\d\dT\d\d:\d\d:\d\d\.\d{3}Z$')
            self.assertIn(entry['level'], ('debug', 'info', 'warn', 'error'))
        for name in ('node1', 'node2'):
            self.assertTrue(any(name in line and 'stopped clean=true' in line for line in lines), lines)
        messages = '\n'.join('{level} {message}'.format_map(json.loads(line)) for line in lines)
        self.assertRegex(messages, '(?m)^debug request refused')
        return messages

    def test_by_its_own_flag_also_in_a_roll(self):
        self.check('--log-format', 'json', rolls=True)

    def test_by_a_flag_of_the_nodes_also_for_its_first_warning(self):
        self.assertRegex(self.check('--', '--log-format', 'json', '--drain-time=2'), '(?m)^warn .*--drain-time has no effect')

    def test_by_a_variable(self):
        self.check(GOSSAMER_LOG_FORMAT='json')

    def test_by_a_file(self):
        self.check('--config', self.file('gossamer.toml', 'log_format = "json"\n'))


if __name__ == '__main__':
    use_own_network()
    unittest.main(verbosity=2)
