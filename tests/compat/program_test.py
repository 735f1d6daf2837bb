"""The flags, routes, metrics and headers of the last release, and the files of all releases, with the program of this tree."""

import json
import re
import shutil
import socket
import subprocess
import tomllib
import unittest
from functools import partial
from pathlib import Path
from urllib.request import ProxyHandler, build_opener

from ports import free_ports
from program import PATIENCE_S, POLLING, Case, Running, open_session, run, wait_until

HERE = Path(__file__).resolve().parent
ROOT = HERE.parents[1]
RELEASE = HERE / "90fb9a1"
REMOVED = frozenset(json.loads((HERE / "upgrade.json").read_text())["removed"])
VERSION = re.search(r"project\(gossamer VERSION (\S+)", (ROOT / "CMakeLists.txt").read_text())[1]
NPM_COMMANDS = (["run"], ["reload"])  # run.mjs checks their flags.
ONLY_AFTER_EVENTS = {"gossamer_slow_handlers_total"}  # metrics without a sample on an idle node


def listed(file):
    """The words of each line of a list, except for the lines that name something which the upgrade removes."""
    return [words for words in map(str.split, (RELEASE / file).read_text().splitlines()) if REMOVED.isdisjoint(words)]


def text_of(value):
    if isinstance(value, list):
        return ",".join(value)
    return str(value).lower() if isinstance(value, bool) else str(value)


def in_current_names(options):
    current = {re.sub("^recovery_", "connection_state_recovery_", name): value for name, value in options.items()}
    if isinstance(current.get("cookie"), str):
        current |= {"cookie": True, "cookie_name": current["cookie"]}
    return current


class Settings(Case):
    def effective(self, *arguments, removed_count=0, **variables):
        """The options that the program prints. Its only complaint may be one line about so many removed options."""
        done = run("--print-config", *arguments, **variables)
        self.assertEqual(done.returncode, 0, done.stderr)
        names = ", ".join([r"\S+ \([^)]+\)"] * removed_count)
        self.assertRegex(done.stderr, rf"\A.* no effect: {names}\n\Z" if removed_count else r"\A\Z")
        return tomllib.loads(done.stdout)

    def test_options_work_in_files_flags_and_variables(self):
        files = sorted(HERE.glob("*/options.toml"))
        self.assertIn(RELEASE / "options.toml", files)
        for file in files:
            options = tomllib.loads(file.read_text())
            flags = [f"--{name.replace('_', '-')}={text_of(value)}" for name, value in options.items()]
            variables = {f"GOSSAMER_{name.upper()}": text_of(value) for name, value in options.items()}
            wanted = {name: value for name, value in in_current_names(options).items() if name not in REMOVED}
            effective = partial(self.effective, removed_count=len(REMOVED & in_current_names(options).keys()))
            for got in (effective("--config", file), effective(*flags), effective(**variables)):
                self.assertEqual({name: got.get(name) for name in wanted}, wanted, file)

    def test_cookie_is_a_flag_or_a_name(self):
        for arguments, wanted in (
            (["--cookie"], (True, "io")),
            (["--cookie", "--lanes", "1"], (True, "io")),
            (["--cookie", "sid"], (True, "sid")),
            (["--cookie", ""], (False, "io")),
            (["--cookie=false"], (False, "io")),
            (["--cookie=False"], (False, "io")),
            (["--config", self.file("off.toml", 'cookie = ""')], (False, "io")),
        ):
            got = self.effective(*arguments)
            self.assertEqual((got["cookie"], got["cookie_name"]), wanted, arguments)
        self.assertIn("must be a name", self.refused("--cookie", "a b"))
        for word in ("off", "No"):
            self.assertIn("must be true or false", self.refused(GOSSAMER_COOKIE=word))

    def test_named_values_work_in_any_letter_case(self):
        got = self.effective("--log-level=WARN", "--transports=WebSocket", GOSSAMER_SERVE_CLIENT="FALSE")
        self.assertEqual((got["log_level"], got["transports"], got["serve_client"]), ("warn", ["websocket"], False))

    def test_the_advertised_address_may_be_an_interface(self):
        self.assertEqual(self.effective("--cluster-advertise=lo")["cluster_advertise"], "lo")

    def test_a_file_with_both_names_of_an_option_is_refused(self):
        both = self.file("both.toml", "recovery_bytes_max = 5\nconnection_state_recovery_bytes_max = 6\n")
        self.assertIn("both.toml:1: recovery_bytes_max is another name of", self.refused("--config", both))

    def test_commands_have_their_flags(self):
        flags = [(tuple(command), flag) for *command, flag in listed("flags.txt") if command not in NPM_COMMANDS]
        helps = {command: run(*command, "--help").stdout for command in dict(flags)}
        for command, flag in flags:
            self.assertRegex(helps[command], rf"(?m)^  (\S+,)?{flag}[\s,]")

    def test_version_is_that_of_the_project(self):
        done = run("--version")
        self.assertEqual((done.returncode, done.stdout), (0, f"gossamer {VERSION}\n"))

    def test_inventory_is_read_whole(self):
        columns = "host address port nodes cluster_port ops_host ops_port role program flags".split()
        script = 'source "$0"; read_inventory "$1"; IFS=,' + "".join(f'; echo "${{{name}[*]}}"' for name in columns)
        read = subprocess.check_output(["bash", "-c", script, ROOT / "deploy/cluster/lib.sh", HERE / "994e7de/inventory"])
        self.assertEqual(read.decode().splitlines(), [
            "web1,web2,admin@web3", "10.0.0.1,10.0.0.2,10.0.0.3", "3000,3000,80", "4,4,2", "7946,7946,7000",
            "127.0.0.1,127.0.0.1,10.0.0.3", "9464,9464,9000", "seed,seed,node", ",,/opt/app", ",--web-dir /srv/page --lanes 2,"])


class Nodes(Case):
    def setUp(self):
        super().setUp()
        self.secret = shutil.copy(HERE / "994e7de/secret", self.folder)

    def node(self, name, *flags, port=0, ops=""):
        return self.enterContext(Running(
            "--listen=127.0.0.1:0", f"--ops-listen={ops}", f"--cluster-name={name}", f"--cluster-listen=127.0.0.1:{port}",
            f"--cluster-secret-file={self.secret}", f"--cluster-control-dir={self.folder}", *flags))

    def test_a_node_finds_its_cluster_by_the_peers_file(self):
        port = free_ports()
        self.file("peers", (HERE / "994e7de/peers").read_text().replace(":11946", f":{port}"))
        self.node("a", port=port)
        self.assertIn(f":{port} ", self.node("b", f"--cluster-state-dir={self.folder}").line("member a at .* is up"))

    def test_the_secret_gives_the_same_key(self):
        self.node("a")
        self.assertEqual(run("keyring", "--dir", self.folder).stdout, "d9d6bb3f\n")

    def test_routes_answer_and_metrics_keep_their_types_and_labels(self):
        port, plain, bridged, no_redis = (free_ports() for _ in range(4))
        owner = self.node("a", port=port, ops=f"127.0.0.1:{plain}")
        flags = (f"--cluster-join=127.0.0.1:{port}", f"--redis=redis://127.0.0.1:{no_redis}")
        proxy = self.node("b", *flags, ops=f"127.0.0.1:{bridged}")
        proxy.line("b has joined the cluster")
        self.assertEqual(proxy.ask(open_session(owner), "POST", "40")[1], b"ok")
        get = build_opener(ProxyHandler({})).open
        for route in ("healthz", "readyz"):
            with get(f"http://127.0.0.1:{plain}/{route}", timeout=PATIENCE_S) as response:
                self.assertEqual(response.status, 200)
        with get(f"http://127.0.0.1:{bridged}/metrics", timeout=PATIENCE_S) as response:
            text = response.read().decode()
        types = dict(re.findall(r"(?m)^# TYPE (\w+) (\w+)", text))
        for name, kind, *labels in (words for server, *words in listed("metrics.txt") if server == "node"):
            self.assertEqual(types.get(name), kind, name)
            samples = re.findall(rf"(?m)^{name}(?:_count)?[{{ ].*", text)
            self.assertTrue(samples or name in ONLY_AFTER_EVENTS, name)
            for sample in samples:
                self.assertCountEqual(re.findall(r'(\w+)="', sample), labels, name)

    def test_members_and_the_build_info_metric_show_the_version(self):
        port, ops = free_ports(), free_ports()
        first = self.node("a", port=port, ops=f"127.0.0.1:{ops}")
        self.node("b", f"--cluster-join=127.0.0.1:{port}")
        first.line("member b at .* is up")
        command = ("members", "--dir", self.folder, "--node", "a")

        def versions():
            return {one["name"]: one["version"] for one in json.loads(run(*command, "--json").stdout)["members"]}

        wait_until(lambda: len(versions()) == 2)
        self.assertEqual(versions(), {"a": VERSION, "b": VERSION})
        self.assertEqual(run(*command).stdout.split().count(VERSION), 2)
        with build_opener(ProxyHandler({})).open(f"http://127.0.0.1:{ops}/metrics", timeout=PATIENCE_S) as response:
            self.assertIn(f'gossamer_build_info{{version="{VERSION}"}} 1', response.read().decode().splitlines())

    def test_an_empty_host_field_is_accepted(self):
        at = self.node("a").connect()
        with socket.create_connection((at.host, at.port), PATIENCE_S) as wire, wire.makefile("rb") as response:
            wire.sendall(f"GET {POLLING} HTTP/1.1\r\nHost:\r\n\r\n".encode())
            self.assertEqual(response.readline(), b"HTTP/1.1 200 OK\r\n")


class BenchScripts(Case):
    def bench(self, script, *flags):
        """Runs a script against the chat, and returns the result. It must have no errors."""
        common = ("--clients=3", "--warm-up=0", "--timeout=30", "--json")
        with Running("--listen=127.0.0.1:0", "--ops-listen=") as chat:
            done = run("bench", HERE / "be50522" / script, chat.urls[0], *common, *flags)
        self.assertIn(done.returncode, (0, 1), done.stderr)  # A busy machine may measure nothing in a short test.
        result = json.loads(done.stdout)
        self.assertEqual((result["errors"], result["lost"]), (0, 0), result["causes"])
        return result

    def test_each_step_runs(self):
        result = self.bench("bench.toml", "--duration=50")
        self.assertEqual(result["failures"], [])
        self.assertEqual([step["latency"]["count"] for step in result["steps"]], [3, 3, 3, 9])

    def test_an_endless_loop_is_accepted(self):
        self.assertEqual(len(self.bench("bench_forever.toml", "--duration=1")["steps"]), 1)


class Headers(unittest.TestCase):
    def test_all_exist(self):
        folders = [folder for top in ("runtime", "actors", "gateway") for folder in (ROOT / top).rglob("include")]
        for (name,) in listed("headers.txt"):
            self.assertTrue(any((folder / name).is_file() for folder in folders), name)


if __name__ == "__main__":
    unittest.main()
