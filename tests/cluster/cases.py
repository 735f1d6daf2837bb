"""Clusters of real programs: starts, deaths, pauses, bad neighbours.

    run.sh --ci       each case once with 3 nodes
    run.sh --all      more nodes, a hundred deaths and ten quiet minutes; prints times

A case asserts what the members see in the end, and never how fast.
"""
import argparse
import contextlib
import os
import pathlib
import random
import re
import signal
import socket
import subprocess
import sys
import tempfile
import time
import unittest

sys.path.insert(0, os.path.join(os.path.dirname(os.path.abspath(__file__)), 'lib'))
from nodes import RETURNS_FREED_MEMORY, SECRET, Cluster, Node, free_ports, joined, until  # noqa: E402
from program import PATIENCE_S, Process  # noqa: E402
from program import run as run_program  # noqa: E402

NAMES = ['a', 'b', 'c', 'd', 'e']


def forms(chance, size):
    """Any start order, with pauses between."""
    with Cluster() as cluster:
        names = NAMES[:size]
        order = chance.sample(names, size)
        for name in order:
            cluster.start(name, join=[other for other in names[:2] if other != name])
            time.sleep(chance.choice([0, 0, 0.3]))
        took = until(lambda: all(node.linked() == set(names) for node in cluster.nodes), cluster.describe)
        cluster.formed()
        return took


def killed(chance, size):
    with Cluster() as cluster:
        nodes = cluster.start_all(NAMES[:size])
        cluster.formed()
        victim = chance.choice(nodes)
        victim.stop(signal.SIGKILL)
        others = [node for node in nodes if node is not victim]
        return cluster.everyone_sees(others, victim.name, 'down')


def paused_for_a_moment(chance, size):
    """A pause of 3 s is no death with the default profile."""
    with Cluster() as cluster:
        nodes = cluster.start_all(NAMES[:size], profile='default')
        cluster.formed()
        victim = chance.choice(nodes)
        victim.send(signal.SIGSTOP)
        time.sleep(3)
        victim.send(signal.SIGCONT)
        cluster.formed()
        for node in nodes:
            assert 'is down' not in node.output(), cluster.describe()


def paused_for_long(chance, size):
    """The others count it as down. It returns by itself."""
    with Cluster() as cluster:
        nodes = cluster.start_all(NAMES[:size])
        cluster.formed()
        victim = chance.choice(nodes)
        victim.send(signal.SIGSTOP)
        cluster.everyone_sees([node for node in nodes if node is not victim], victim.name, 'down')
        victim.send(signal.SIGCONT)
        cluster.formed()


def terminated(chance, size):
    with Cluster() as cluster:
        nodes = cluster.start_all(NAMES[:size])
        cluster.formed()
        victim = chance.choice(nodes)
        assert victim.stop() == 0, cluster.describe()
        others = [node for node in nodes if node is not victim]
        cluster.everyone_sees(others, victim.name, 'left')
        for node in others:
            assert f'member {victim.name} at {victim.at} is down' not in node.output(), cluster.describe()


def left_by_command(chance, size):
    with Cluster() as cluster:
        nodes = cluster.start_all(NAMES[:size])
        cluster.formed()
        victim = chance.choice(nodes)
        assert victim.ask('leave').returncode == 0, cluster.describe()
        assert victim.end() == 0, cluster.describe()
        cluster.everyone_sees([node for node in nodes if node is not victim], victim.name, 'left')


def restarted_at_once(chance, size):
    with Cluster() as cluster:
        nodes = cluster.start_all(NAMES[:size])
        cluster.formed()
        victim = chance.choice(nodes)
        victim.stop(signal.SIGKILL)
        cluster.nodes.remove(victim)
        cluster.start(victim.name, join=NAMES[:2])
        cluster.formed()


def same_name(chance, size):
    """The later of two nodes with one name leaves, and exits if it was told to."""
    with Cluster() as cluster:
        nodes = cluster.start_all(NAMES[:size])
        cluster.formed()
        host = cluster.hosts[size]
        folder = cluster.folder / 'twin'
        folder.mkdir(0o700)
        twin = Node(folder, nodes[-1].name, joined(host, free_ports(host=host)), [nodes[0].at], exit_when_unwell='true')
        try:
            assert twin.end() == 70, cluster.describe()
            assert 'another cluster_name' in twin.output()
        finally:
            twin.stop(signal.SIGKILL)
            subprocess.run(['rm', '-r', str(folder)], check=True)
        for node in nodes:
            first = next(member for member in node.members() if member['address'] == nodes[-1].at)
            assert first['state'] == 'up', cluster.describe()


def two_clusters_meet(chance, size):
    """Two halves that do not know each other become one when one node learns of the other half."""
    with Cluster() as cluster:
        left = [cluster.start('a'), cluster.start('b', join=['a'])]
        right = [cluster.start('c'), cluster.start('d', join=['c'])]
        cluster.formed(left)
        cluster.formed(right)
        cluster.start('e', join=['a', 'c'])
        cluster.formed()


def other_label(chance, size):
    with Cluster() as cluster:
        nodes = cluster.start_all(NAMES[:size])
        cluster.formed()
        stranger = cluster.start('test', join=['a'], label='test')
        until(lambda: re.search(' warn .*another label', stranger.output() + nodes[0].output()), cluster.describe)
        until(stranger.view, cluster.describe)
        assert 'test' not in nodes[0].view() and set(stranger.view()) == {'test'}, cluster.describe()


def other_scope(chance, size):
    with Cluster() as cluster:
        nodes = cluster.start_all(NAMES[:size])
        stranger = cluster.start('odd', join=['a'], scope='shop')
        cluster.formed()
        for node in nodes:
            until(lambda node=node: 'odd has another path or cluster_scope, shop,' in node.output(), cluster.describe)
        until(lambda: 'has another path or cluster_scope, /socket.io' in stranger.output(), cluster.describe)
        assert all(node.output().count('cluster_scope') == 1 for node in cluster.nodes), cluster.describe()


def keys_are_rotated(chance, size):
    """Nobody is suspected while the secret changes in three steps."""
    new = 'another secret, which replaces the first one'
    with Cluster() as cluster:
        nodes = cluster.start_all(NAMES[:size], profile='default')
        cluster.formed()
        for action, secret in (('install', new), ('use', new), ('remove', SECRET)):
            for node in nodes:
                answer = node.ask('keyring', action, given=secret + '\n')
                assert answer.returncode == 0, answer.stderr
                time.sleep(0.5)
        assert nodes[0].ask('keyring', 'remove', given=new).returncode == 1  # it is in use
        for node in nodes:
            assert 'suspect' not in node.output(), cluster.describe()
        late = cluster.start('late', join=['a'], secret=new)
        cluster.formed()
        late.stop()
        stranger = cluster.start('stranger', join=['a'])  # with the old secret
        until(lambda: re.search(' warn .*secret differs', stranger.output()), cluster.describe)


def secret_of_two_lines(chance, size):
    """Nodes meet whichever line ends their secret has, and its removal refuses both."""
    unix, windows = (f'the first line of a secret{end}and its second line' for end in ('\n', '\r\n'))
    with Cluster() as cluster:
        nodes = [cluster.start('a', secret=unix), cluster.start('b', join=['a'], secret=windows)]
        cluster.formed()
        for action, secret in (('install', SECRET), ('use', SECRET), ('remove', unix)):
            for node in nodes:
                answer = node.ask('keyring', action, given=secret)
                assert answer.returncode == 0, answer.stderr
        assert [len(node.ask('keyring').stdout.split()) for node in nodes] == [1, 1]


def first_process_of_containers(chance, size):
    """Processes with pid 1, as in containers. CAF alone takes them for one process."""
    inside = ['unshare', '--pid', '--fork', '--kill-child', '--mount-proc']
    if os.geteuid() != 0:
        inside += ['--user', '--map-root-user']
    with Cluster() as cluster:
        cluster.start_all(NAMES[:size], before=inside)
        cluster.formed()


def ipv6_only(chance, size):
    try:
        free_ports(host='::1')
    except OSError as why:
        raise unittest.SkipTest(f'this machine has no IPv6 ({why})') from why
    with Cluster(hosts=['::1']) as cluster:
        cluster.start_all(NAMES[:size])
        cluster.formed()


def both_dial(chance, size):
    """Each node knows each other one as a seed, and all start at the same moment."""
    with Cluster() as cluster:
        names = NAMES[:size]
        for name in names:
            cluster.place(name)
        for name in names:
            cluster.start(name, join=[other for other in names if other != name])
        cluster.formed()


def one_wrong_seed(chance, size):
    with Cluster() as cluster:
        dead = joined(cluster.hosts[9], free_ports(host=cluster.hosts[9]))
        cluster.places['nobody'] = dead
        cluster.start('a', join=['nobody'])
        for name in NAMES[1:size]:
            cluster.start(name, join=['nobody', 'a'])
        cluster.formed()


def held_lanes(chance, size):
    """A handler that does not return makes its node down for the others, until it returns."""
    with Cluster() as cluster:
        nodes = cluster.start_all(NAMES[:size])
        cluster.formed()
        folder = cluster.folder
        at = cluster.place('held')
        command = [os.environ['GOSSAMER_HELD_NODE'], 'held', at, nodes[0].at, SECRET, str(folder)]
        with Process(command, stdin=subprocess.PIPE) as held:
            cluster.everyone_sees(nodes, 'held', 'up')
            for order, state in (('hold', 'down'), ('release', 'up')):
                print(order, file=held.process.stdin, flush=True)
                cluster.everyone_sees(nodes, 'held', state)
            held.process.stdin.close()
            assert held.end() == 0, held.output()
        cluster.everyone_sees(nodes, 'held', 'left')


@contextlib.contextmanager
def own_shared_memory():
    """Yields a folder, and the beginning of a command for which that folder is /dev/shm."""
    with tempfile.TemporaryDirectory(prefix='gossamer-shm-') as folder:
        user = [] if os.geteuid() == 0 else ['--user', '--map-root-user']
        yield pathlib.Path(folder), ['unshare', '--mount', *user, 'sh', '-c', 'mount --bind "$0" /dev/shm && exec "$@"', folder]


def no_secret(chance, size):
    """Without a secret, the nodes of a user share one on loopback, whatever their environments. Others stay out."""
    environments = [['env', '-u', 'HOME', '-u', 'XDG_RUNTIME_DIR'], ['env', 'HOME=/proc', 'XDG_RUNTIME_DIR=/proc', 'TMPDIR=/proc']]
    with own_shared_memory() as (_, ours), own_shared_memory() as (_, theirs), Cluster() as cluster:
        nodes = [cluster.start(name, NAMES[:2], secret='', before=ours + environments[index % 2])
                 for index, name in enumerate(NAMES[:size])]
        cluster.formed()
        outsider = cluster.start('outsider', ['a'], secret='', before=theirs)
        until(lambda: 'refused: secret differs' in outsider.output(), cluster.describe)
        cluster.formed(nodes)
    refused = run_program('--cluster-listen=0.0.0.0:0')
    assert refused.returncode == 2 and 'cluster_secret' in refused.stderr, refused.stderr


def made_secret_is_removed(chance, size):
    """A new node joins after the folder was cleaned, whether it or a running node writes the file."""
    with own_shared_memory() as (memory, inside), Cluster() as cluster:
        running = cluster.start_all(NAMES[:size], secret='', before=inside, profile='default')
        cluster.formed()
        file = memory / 'gossamer-0/secret'
        secret = file.read_text().strip()
        file.parent.rename(memory / 'removed')
        until(file.exists, cluster.describe)
        assert file.read_text().strip() == secret

        for node in running:
            node.process.send_signal(signal.SIGSTOP)
            os.waitid(os.P_PID, node.process.pid, os.WSTOPPED)
        file.unlink()
        cluster.start('late', ['a'], secret='', before=inside, profile='default')
        until(file.exists, lambda: 'the new node makes a secret')
        for node in running:
            node.process.send_signal(signal.SIGCONT)
        assert file.read_text().strip() != secret
        cluster.formed()


def made_secret_is_exposed(chance, size):
    """A node does not start with a secret that other users may know."""
    with own_shared_memory() as (memory, inside), Cluster() as cluster:
        (memory / 'gossamer-0').mkdir(0o755)
        (memory / 'gossamer-0/secret').write_text(SECRET)
        (memory / 'gossamer-0/secret').chmod(0o644)
        node = cluster.start('a', secret='', before=inside)
        assert node.end() != 0, node.output()
        assert '/dev/shm/gossamer-0/secret must be an ordinary file that only this user can read' in node.output(), node.output()


def wait_until_accepted(at):
    """When the node closes this connection, it has accepted all earlier ones."""
    with socket.create_connection(at, PATIENCE_S) as last, contextlib.suppress(ConnectionError):
        last.sendall(bytes(64))
        while last.recv(4096):
            pass


def strangers(chance, size):
    """10,000 connections and as many datagrams that are no nodes: counted, closed, and no harm to the members."""
    with Cluster() as cluster:
        nodes = cluster.start_all(NAMES[:size], profile='default', variables=RETURNS_FREED_MEMORY)
        cluster.formed()
        host, port = nodes[0].at.rsplit(':', 1)
        at = (host, int(port))
        greetings = [b'', b'GET / HTTP/1.1\r\n\r\n', b'glnk\x01\xff\xff', b'glnk\x01\x00\x40' + bytes(64),
                     b'\x16\x03\x01' + bytes(200), bytes(range(256)) * 8]
        nodes[0].forget_peak_memory()
        before = nodes[0].peak_memory()
        with socket.socket(socket.AF_INET, socket.SOCK_DGRAM) as udp:
            for _ in range(20):
                held = []
                for _ in range(500):
                    udp.sendto(chance.choice(greetings) + chance.randbytes(chance.randrange(1400)), at)
                    one = socket.create_connection(at, PATIENCE_S)
                    one.sendall(chance.choice(greetings))
                    held.append(one)
                    if len(held) % 50 == 0:  # after an overflow of the listen queue, TCP would wait for a second
                        wait_until_accepted(at)
                for one in held:
                    one.close()
        growth = nodes[0].peak_memory() - before
        assert growth < nodes[0].memory_growth_max(), f'{growth >> 20} MiB more'
        cluster.formed()
        for node in nodes:
            assert 'is suspect' not in node.output(), cluster.describe()


CASES = [forms, killed, paused_for_a_moment, paused_for_long, terminated, left_by_command, restarted_at_once, same_name,
         two_clusters_meet, other_label, other_scope, keys_are_rotated, secret_of_two_lines, first_process_of_containers, ipv6_only,
         both_dial, one_wrong_seed, held_lanes, no_secret, made_secret_is_removed, made_secret_is_exposed, strangers]


def run(case, chance, size):
    start = time.monotonic()
    try:
        case(chance, size)
    except unittest.SkipTest as why:
        print(f'ok   {case.__name__} # SKIP {why}', flush=True)
        return
    print(f'ok   {case.__name__} with {size} nodes ({time.monotonic() - start:.1f} s)', flush=True)


def quantile(times, part):
    return sorted(times)[min(len(times) - 1, int(len(times) * part))]


def measure_deaths(chance, size, count):
    """How long it takes until all others know of a death, with the default profile."""
    times = []
    with Cluster() as cluster:
        cluster.start_all(NAMES[:size], profile='default')
        cluster.formed()
        for _ in range(count):
            victim = chance.choice(cluster.nodes)
            others = [node for node in cluster.nodes if node is not victim]
            victim.stop(signal.SIGKILL)
            times.append(cluster.everyone_sees(others, victim.name, 'down'))
            cluster.nodes.remove(victim)
            cluster.start(victim.name, join=[others[0].name], profile='default')
            cluster.formed()
    print(f'all of {size} nodes know of a death: median {quantile(times, 0.5):.1f} s, p99 {quantile(times, 0.99):.1f} s '
          f'({count} deaths)', flush=True)


def loopback_bytes():
    """All that was sent over the loopback interface. Run under `unshare --net` if others use it too."""
    with open('/proc/self/net/dev', encoding='ascii') as file:
        return next(int(line.split()[1]) for line in file if line.split()[0] == 'lo:')


def rest(size, minutes):
    """Quiet nodes suspect nobody."""
    with Cluster() as cluster:
        nodes = cluster.start_all(NAMES[:size], profile='default')
        cluster.formed()
        before = loopback_bytes()
        time.sleep(minutes * 60)
        bits = (loopback_bytes() - before) * 8 / size / minutes / 60
        print(f'each node sends {bits / 1000:.1f} kbit/s, links and headers included', flush=True)
        for node in nodes:
            assert 'is down' not in node.output(), cluster.describe()
            with open(f'/proc/{node.process.pid}/stat', encoding='ascii') as file:
                fields = file.read().rsplit(')', 1)[1].split()
            used = (int(fields[11]) + int(fields[12])) / os.sysconf('SC_CLK_TCK')
            print(f'{node.name}: {used / minutes / 60 * 100:.2f} % of a core in {minutes} quiet minutes', flush=True)


def main():
    options = argparse.ArgumentParser()
    options.add_argument('--ci', action='store_true')
    options.add_argument('--all', action='store_true')
    options.add_argument('--repeat', type=int, default=1)
    options.add_argument('--seed', type=int, default=int(time.time()))
    options.add_argument('--only', default='', help='part of the name of cases')
    options.add_argument('--minutes', type=float, default=10)
    options.add_argument('--deaths', type=int, default=100)
    given = options.parse_args()
    if not any(given.only in case.__name__ for case in CASES) and not given.all:
        options.error(f'no case has {given.only} in its name')
    print(f'seed {given.seed}', flush=True)
    chance = random.Random(given.seed)
    for _ in range(given.repeat):
        for case in CASES:
            if given.only in case.__name__:
                run(case, chance, 3)
    if not given.all:
        return
    for size in (1, 5):
        print(f'{size} nodes have formed after {forms(chance, size):.2f} s', flush=True)
    for case in CASES:
        if given.only in case.__name__:
            run(case, chance, 5)
    for size in (3, 5):
        measure_deaths(chance, size, given.deaths)
    rest(5, given.minutes)


if __name__ == '__main__':
    main()
