"""A full disk leaves no broken file, and an answer or an exit code says what is not saved.

The disk is a small tmpfs in a mount namespace of this suite.
"""
import contextlib
import errno
import fcntl
import os
import signal
import subprocess
import sys
import time
import unittest
from concurrent.futures import ThreadPoolExecutor

from backend import SECRET, BackendCase
from ports import free_ports
from program import PATIENCE_S, environment, path, run, wait_until

UNSAVED = 'No space left on device; the revocation is applied, but may not survive a restart'


class Disk(BackendCase):
    def setUp(self):
        super().setUp()
        self.disk = self.folder / 'disk'
        self.disk.mkdir()
        subprocess.run(['mount', '-t', 'tmpfs', '-o', 'size=4m,nr_inodes=300,mode=700', 'none', self.disk], check=True)
        self.addCleanup(subprocess.run, ['umount', '-l', self.disk], check=True)
        self.state = f'--cluster-state-dir={self.disk}'

    def fill(self):
        with self.assertRaises(OSError) as raised:
            (self.disk / 'filler').write_bytes(bytes(5 << 20))
        self.assertEqual(raised.exception.errno, errno.ENOSPC)

    def free(self):
        for filler in self.disk.glob('filler*'):
            filler.unlink()

    def files(self):
        return sorted(file.name for file in self.disk.iterdir() if file.suffix != '.lock')

    def assert_unsaved(self, answer):
        self.assertEqual(answer['status'], 503, answer)
        self.assertIn(UNSAVED, answer['error']['message'])


class Commands(Disk):
    def test_init_writes_all_or_nothing(self):
        self.fill()
        self.assertIn('No space left', self.refused('init', str(self.disk / 'app.toml'), code=1))
        self.assertEqual(self.files(), ['filler'])
        self.free()
        self.assertEqual(run('init', str(self.disk / 'app.toml')).returncode, 0)
        self.assertEqual(self.files(), ['app.toml'])

    def test_output_that_is_lost_fails_the_command(self):
        self.fill()
        commands = (['--version'], ['--print-config'], ['init', '--help'], ['token', '--user=ada', f'--auth-secret={SECRET}'])
        for arguments in commands:
            with self.subTest(arguments), (self.disk / 'output').open('w') as output:
                self.assertEqual(run(*arguments).returncode, 0)
                ended = subprocess.run([path(), *arguments], env=environment(), stdout=output, stderr=subprocess.PIPE, text=True,
                                       timeout=PATIENCE_S, check=False)
                self.assertEqual(ended.returncode, 1)
                self.assertIn('cannot write', ended.stderr)


class Bans(Disk):
    def test_confirmed_changes_survive_a_kill(self):
        node = self.node(self.state)
        users = [f'user-{i}' for i in range(200)]
        with ThreadPoolExecutor(8) as pool:
            self.assertEqual({answer['status'] for answer in pool.map(lambda user: node.api('revoke', user=user), users)}, {200})
        self.assertEqual(node.api('revoke', user=users[0], until=0)['status'], 200)
        node.api('leave', to=['user:ada'], rooms=['one', 'two'])
        node.api('join', to=['user:ada'], rooms=['two'])
        node.stop(signal.SIGKILL)
        node = self.node(self.state)
        self.assertEqual([node.admission(user) for user in users], ['admitted'] + ['revoked'] * 199)
        self.assertEqual(node.bar_count(), 1)
        self.assertEqual(node.stop(), 0)
        self.assertEqual(self.files(), ['revocations', 'room-revocations'])

    def test_a_call_after_a_cleaner_saves_the_earlier_ones_too(self):
        node = self.node(self.state)
        node.api('revoke', user='ada')
        wait_until(lambda: self.files() == ['revocations'])
        (self.disk / 'revocations').unlink()
        self.assertEqual(node.api('revoke', user='bob')['status'], 200)
        node.stop(signal.SIGKILL)
        (self.disk / 'revocations.part-1.bak').touch()  # A file with another name is no part.
        node = self.node(self.state)
        self.assertEqual([node.admission('ada'), node.admission('bob')], ['revoked', 'revoked'])

    def test_a_call_writes_only_its_own_entries(self):
        node = self.node(self.state)
        node.bar_many(20_000)
        wait_until(lambda: self.files() == ['room-revocations'])
        with (self.disk / 'room-revocations.lock').open() as lock:
            fcntl.flock(lock, fcntl.LOCK_EX)  # Another node hangs in its save.
            for i in range(20):
                self.assertNotIn('warning', node.api('leave', to=[f'user:{i}'], rooms=['late']))
            self.assertLess(sum(part.stat().st_size for part in self.disk.glob('room-revocations.part-*')), 20 * 100)
            self.assertEqual(node.stop(), 0)
        self.assertEqual(self.node(self.state).bar_count(), 20_020)

    def test_answers_say_what_is_unsaved_until_there_is_room(self):
        node = self.node(self.state)
        node.api('revoke', user='bob')
        node.api('leave', to=['user:bob'], rooms=['old'])
        wait_until(lambda: self.files() == ['revocations', 'room-revocations'])
        self.fill()
        self.assert_unsaved(node.api('revoke', user='ada'))
        self.assert_unsaved(node.api('revoke', user='bob', until=0))
        self.assert_unsaved(node.api('leave', to=['user:ada'], rooms=['one'], until=time.time() + 3600))
        left = node.api('leave', to=['user:ada'], rooms=['two'])
        self.assertEqual((left['status'], left['barred']), (200, False))
        self.assertIn(UNSAVED, left['warning'])
        for _ in range(2):
            self.assertIn(UNSAVED, node.api('join', to=['user:bob'], rooms=['old'])['warning'])
        self.assertEqual([node.admission('ada'), node.admission('bob')], ['revoked', 'admitted'])
        self.free()
        wait_until(lambda: all(b'ada' in (self.disk / name).read_bytes() for name in ('revocations', 'room-revocations')))
        node.stop(signal.SIGKILL)
        node = self.node(self.state)
        self.assertEqual([node.admission('ada'), node.admission('bob'), node.bar_count()], ['revoked', 'admitted', 2])

    def test_a_stop_names_the_unsaved_lists(self):
        self.fill()
        self.assertEqual(self.node(self.state).stop(), 0)
        node = self.node(self.state)
        node.api('revoke', user='ada')
        node.api('leave', to=['user:ada'], rooms=['one'])
        self.assertEqual(node.stop(), 3)
        for content in ('revoked users', 'revoked rooms'):
            self.assertIn(f'this stop loses the unsaved changes of the {content}', node.output())
        self.assertEqual(self.files(), ['filler'])

    def test_only_another_machine_stands_in_for_the_disk(self):
        self.fill()
        first = self.member(self.state).await_ready()
        sibling = self.member(self.state).await_ready()
        self.assert_unsaved(first.api('revoke', user='ada'))
        remote = self.member(self.state, '--cluster-machine=other').await_ready()
        self.assertEqual(first.api('revoke', user='bob')['status'], 200)
        self.assertEqual([node.stop() for node in (first, sibling, remote)], [0, 0, 3])

    def test_a_first_start_without_room_for_its_folder(self):
        with contextlib.suppress(OSError):
            for i in range(300):
                (self.disk / f'filler{i}').touch()
        own = {'port': free_ports(1), 'XDG_STATE_HOME': str(self.disk)}
        node = self.node(**own)
        self.assert_unsaved(node.api('revoke', user='ada'))
        self.free()
        self.assertEqual(node.stop(), 0)
        self.assertEqual(self.node(**own).admission('ada'), 'revoked')

    def test_a_home_that_cannot_be_written(self):
        subprocess.run(['mount', '-o', 'remount,ro', self.disk], check=True)
        node = self.node(port=free_ports(1), XDG_STATE_HOME=str(self.disk))
        answer = node.api('revoke', user='ada')
        self.assertEqual((answer['status'], node.admission('ada')), (503, 'revoked'))
        self.assertIn('Read-only file system', answer['error']['message'])
        self.assertEqual(node.stop(), 3)


if __name__ == '__main__':
    if os.environ.pop('TEST_OWN_MOUNTS', None) is None:
        as_root = [] if os.geteuid() == 0 else ['--user', '--map-root-user']
        os.environ['TEST_OWN_MOUNTS'] = '1'
        os.execvp('unshare', ['unshare', '--mount', *as_root, sys.executable, '-B', *sys.argv])
    unittest.main(verbosity=2)
