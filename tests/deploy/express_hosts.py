"""Builds examples/express/Dockerfile, and runs it on hosts that have network namespaces of their own, behind HAProxy."""

import contextlib
import itertools
import json
import os
import secrets
import shutil
import socket
import subprocess
import sys

from containers import HERE, REPOSITORY, Buildah, Case, Container, Process, attempt, sh
from fake_dns import Dns
from http_client import get

EXAMPLE = REPOSITORY / "examples/express"
GATEWAY, IPV6_GATEWAY = "10.244.0.1", "fd00:10:244::1"
host_numbers = itertools.count(2)


class ExpressImage:
    """The image on a root of linux/make-root.sh, which stands in for node:alpine."""

    def __init__(self, folder, system, packages):
        context, self.root = folder / "context", folder / "root"
        shutil.copytree(EXAMPLE, context, ignore=shutil.ignore_patterns("node_modules", "vendor"))
        (context / "vendor").mkdir()
        sh("cp", *packages, context / "vendor")
        buildah = Buildah(folder)
        try:
            buildah.make_base(sh(HERE / "linux/make-root.sh", system, timeout=1800), runs_npm=True)
            buildah.build(context, "--build-arg", "BASE=localhost/base", "-t", "localhost/chat")
            sh("cp", "-a", buildah("mount", buildah("from", "--pull-never", "localhost/chat")), self.root)
            self.config = json.loads(buildah("inspect", "--type", "image", "localhost/chat"))["Docker"]["config"]
        finally:
            buildah("rm", "--all")


def make_bridge():
    sh("ip", "link", "add", "hosts", "address", "02:00:00:00:00:01", "up", "type", "bridge")
    sh("ip", "address", "add", f"{GATEWAY}/24", "dev", "hosts")
    sh("ip", "address", "add", f"{IPV6_GATEWAY}/64", "dev", "hosts", "nodad")


class Sandbox(Process):
    """Holds the name and the network of a host, as the pause container of a pod does. It has only its gateway's version of IP."""

    def __init__(self, folder, gateway=GATEWAY):
        super().__init__(folder, [], ["unshare", "--net", "--uts", "sh", "-c", "echo unshared; exec sleep 3600"])
        self.wait_for("it has its namespaces", lambda: "unshared" in self.log())
        number, pid = next(host_numbers), self.pid()
        self.gateway, self.address = gateway, f"{gateway[:-1]}{number}"
        prefix = "64 nodad" if ":" in gateway else "24"
        self.enter = ["nsenter", f"--net=/proc/{pid}/ns/net", f"--uts=/proc/{pid}/ns/uts"]
        sh("ip", "link", "add", f"host{number}", "up", "master", "hosts", "type", "veth", "peer", "name", "eth0", "netns", pid)
        sh(*self.enter, "sh", "-ec", f"hostname host{number}; ip link set lo up; ip link set eth0 up; "
                                     f"ip address add {self.address}/{prefix} dev eth0; ip route add default via {gateway}")


class Host(Container):
    def __init__(self, folder, sandbox, image, **more):
        self.sandbox, self.address = sandbox, sandbox.address
        super().__init__(folder, image, **more)

    def entering(self, root):
        return [*self.sandbox.enter, sys.executable, HERE / "enter_root.py", root, self.image.config["WorkingDir"],
                self.user, self.group]

    def execute(self, *command):
        return super().execute("--net", "--uts", *command)

    def readiness(self):
        return get(self.address, 9400, "/readyz")[0]

    def wait_until_ready(self):
        self.wait_for("it is ready", lambda: self.readiness() == 200)

    def wait_for_log(self, words, count=1):
        self.wait_for(words, lambda: self.log().count(words) >= count)

    def signal(self, number):
        os.kill(self.pid(), number)

    def workers(self):
        return set(map(int, attempt("pgrep", "-P", self.pid(), "-f", "app.mjs").stdout.split()))

    def gossamer(self, *arguments):
        return self.execute("node_modules/.bin/gossamer", *arguments)  # npx fails for a user without a home.

    def ports(self, protocol):
        lines = sh(*self.sandbox.enter, "ss", "-Hln", f"--{protocol}").splitlines()
        return {int(line.split()[3].rpartition(":")[2]) for line in lines}


class Balancer(Process):
    """Gives each request to the next host, and repeats none."""

    URL = "http://127.0.0.1:8080"
    CONFIG = """global
        stats socket 127.0.0.1:8081 level admin
        maxconn 1000
      listen chat
        mode http
        bind 127.0.0.1:8080
        balance roundrobin
        retries 0
        timeout connect 10s
        timeout client 60s
        timeout server 60s\n"""

    def __init__(self, folder):
        (folder / "config").write_text(self.CONFIG)
        super().__init__(folder, [], ["haproxy", "-f", folder / "config"])
        self.wait_for("it listens", lambda: get("127.0.0.1", 8080, "/")[0])
        self.addresses = set()
        self.known = set()

    @staticmethod
    def tell(command):
        with socket.create_connection(("127.0.0.1", 8081), 60) as connection, connection.makefile() as answer:
            connection.sendall(f"{command}\n".encode())
            text = answer.read().strip()
        assert text in ("", "New server registered."), text

    def route(self, addresses):
        """Other hosts get no further requests, but keep their connections."""
        for address in addresses - self.known:
            self.tell(f"add server chat/{address} {address}:3000")
        self.known |= addresses
        for address in addresses - self.addresses:
            self.tell(f"enable server chat/{address}")
        for address in self.addresses - addresses:
            self.tell(f"disable server chat/{address}")
        self.addresses = addresses

    def cut(self, address):
        self.tell(f"shutdown sessions server chat/{address}")


class HostsCase(Case):
    def setUp(self):
        self.dns = self.enterContext(Dns(GATEWAY))
        self.hosts = []

    def start_host(self, image, environment, sandbox=None, resolver="", mounts=None, user=None):
        """As in a container with a read-only root, only /dev/shm is writable."""
        sandbox = sandbox or self.start(Sandbox)
        self.hosts.append(self.start(Host, sandbox, image, environment=environment, user=user,
                                     files={"/etc/resolv.conf": f"nameserver {sandbox.gateway}\n{resolver}"},
                                     mounts={"/dev/shm": (self.folder(0o1777), True), **(mounts or {})}))
        return self.hosts[-1]

    def logs(self):
        return "".join(f"\n{host.address}:\n{host.log()[-3000:]}" for host in self.hosts)

    def stop(self, host):
        host.terminate()
        self.assertEqual(host.exit_code(), 0, host.log())
        host.sandbox.close()

    def assert_unready_alone(self, host, reason="does not listen yet"):
        """By default, the host must be one that waits for the first address of its seeds."""
        host.wait_for("it lacks members", lambda: reason in get(host.address, 9400, "/readyz")[1])
        self.assertEqual(host.readiness(), 503)

    def players(self, url):
        return self.clients_that_recover(url, "express_players.mjs")

    def assert_games_go_on(self, players):
        line = f"{secrets.token_hex(4)}\n".encode()
        players.stdin.write(line)
        players.stdin.flush()
        self.assertEqual(players.stdout.readline(), line, self.logs())

    @contextlib.contextmanager
    def clients_that_recover(self, url, script="express_clients.mjs"):
        command = ["node", HERE / script, url]
        with subprocess.Popen(command, stdin=subprocess.PIPE, stdout=subprocess.PIPE) as clients:
            try:
                self.assertEqual(clients.stdout.readline(), b"connected\n", self.logs())
                yield clients
                clients.stdin.close()
                self.assertEqual(clients.wait(120), 0, self.logs())
            finally:
                clients.kill()
