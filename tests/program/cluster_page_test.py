"""The commands of docs/reference/cluster.md start the nodes that the page shows.

They run in network and process namespaces of their own, because they name ports.
"""
import os
import pathlib
import re
import subprocess
import tempfile
import unittest

from program import PATIENCE_S, environment, path

PAGE = pathlib.Path(__file__).resolve().parents[2] / 'docs' / 'reference' / 'cluster.md'
# Turns on the loopback interface: SIOCSIFFLAGS with IFF_UP.
LOOPBACK = '''import fcntl, socket, struct
fcntl.ioctl(socket.socket(), 0x8914, struct.pack('16sh14x', b'lo', 1))
'''


def page(begin):
    """From `begin` to the end of a code block."""
    return re.search(f'{begin}(.*?)```', PAGE.read_text(encoding='utf-8'), re.DOTALL)[1]


class ClusterPage(unittest.TestCase):
    def test_three_nodes_by_hand(self):
        commands = page('By hand:\n\n```bash\n')
        self.assertIn('sleep 2\n', commands)
        # A busy machine needs longer.
        patient = commands.replace('sleep 2\n', 'for i in {1..300}; do sleep 0.2; '
                                   '[[ $(gossamer members 2> /dev/null | grep -cE "this node|open") -eq 3 ]] && break; done\n')
        inside = ['unshare', '--net', '--pid', '--fork', '--kill-child', '--mount-proc']
        if os.geteuid() != 0:
            inside += ['--user', '--map-root-user']
        with tempfile.TemporaryDirectory() as folder:
            os.symlink(path(), f'{folder}/gossamer')
            shown = subprocess.run(
                [*inside, 'bash', '-c', f"python3 -c \"$LOOPBACK\"\n{patient}"], capture_output=True, text=True,
                timeout=2 * PATIENCE_S, check=True,
                env=environment(PATH=f'{folder}:{os.environ["PATH"]}', XDG_RUNTIME_DIR=folder, LOOPBACK=LOOPBACK))

        def columns(table):
            """The table without times and versions."""
            return [line.split()[:3] for line in table.splitlines() if line]

        self.assertEqual(columns(shown.stdout[shown.stdout.index('NAME'):]), columns('NAME' + page('\nNAME')))


if __name__ == '__main__':
    unittest.main(verbosity=2)
