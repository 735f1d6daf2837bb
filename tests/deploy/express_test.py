"""The deployments of examples/express: its image, `gossamer run` in it, its Kubernetes file, and its Fargate tasks.

GOSSAMER_NPM_FOLDER has the two npm packages. Without it, they are made from GOSSAMER_PACKAGE. Needs root.
"""

import json
import os
import re
import secrets
import shutil
import signal
import socket
import tempfile
import time
import unittest
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

from api_server import start_api_server, tool
from archive_test import make_archive
from containers import DEPLOY, HERE, install, kubernetes_tools, leave_the_network, sh, until
from express_hosts import EXAMPLE, GATEWAY, IPV6_GATEWAY, Balancer, ExpressImage, HostsCase, Sandbox, make_bridge
from fake_dns import Dns
from http_client import ask, get
from npm_test import packages

ARBITRARY_USER = "1000730000:0"  # OpenShift assigns such users, which are not in /etc/passwd.
ALONE = {"SESSION_SECRET": secrets.token_hex(), "WORKERS": "2"}
IN_CLUSTER = ALONE | {"GOSSAMER_CLUSTER_LISTEN": "0.0.0.0:7946", "GOSSAMER_CLUSTER_JOIN": "chat.test",
                      "GOSSAMER_CLUSTER_SECRET": secrets.token_hex()}


def setUpModule():
    global musl_image, image, tools, terraform
    os.umask(0o022)
    folder = Path(unittest.enterModuleContext(tempfile.TemporaryDirectory(prefix="gossamer-express-")))
    install("haproxy", "haproxy")
    tools, terraform = kubernetes_tools(), Path(sh(HERE / "tools.sh", "terraform", timeout=1800), "bin/terraform")
    if "GOSSAMER_NPM_FOLDER" not in os.environ:
        sh(DEPLOY / "make-npm.sh", make_archive(folder), folder, timeout=600)
        os.environ["GOSSAMER_NPM_FOLDER"] = str(folder)
    # The Node for musl is no official build, so only the cases of the Dockerfile use it. The others use this machine's.
    musl_image, image = (ExpressImage(folder / system, system, packages()) for system in ("musl", "debian11"))
    leave_the_network()
    make_bridge()


class Dockerfile(HostsCase):
    def test_serves_as_process_1_without_root_on_a_read_only_root(self):
        host = self.start_host(musl_image, ALONE)
        host.wait_for("it is healthy", lambda: host.readiness() == 200 and host.health_check() == 0)
        self.assertRegex(host.execute("cat", "/proc/1/status").stdout, r"(?s)Name:\tnode\b.*Uid:(\t1000){4}\n.*CapEff:\t0+\n")
        self.assertIn("Read-only file system", host.execute("touch", "/tmp/file").stderr)
        self.assertEqual(get(host.address, 3000, "/"), (200, (EXAMPLE / "web/index.html").read_text()))
        host.wait_for("both are members", lambda: host.execute("npx", "--no", "gossamer", "members").stdout.count(" up ") == 2)
        self.stop(host)

    def test_the_health_check_fails_while_the_children_are_unready(self):
        host = self.start_host(musl_image, IN_CLUSTER | {"GOSSAMER_CLUSTER_MEMBERS_MIN": "3"})
        self.assert_unready_alone(host, "cluster_members_min")
        host.wait_for_log("2 workers serve")  # Otherwise `run` would take this for a failed start, and end.
        self.assertEqual((get(host.address, 3000, "/")[0], host.health_check()), (200, 1))

    def test_sessions_and_logins_move_to_another_container_on_sigterm(self):
        balancer, old = self.start(Balancer), self.start_host(musl_image, IN_CLUSTER)
        self.dns.names["chat.test"] = [old.address]
        old.wait_until_ready()
        balancer.route({old.address})
        with self.clients_that_recover(balancer.URL):
            new = self.start_host(musl_image, IN_CLUSTER)
            new.wait_until_ready()
            balancer.route({new.address})
            self.stop(old)


class Run(HostsCase):
    def serving(self, environment=ALONE, **more):
        host = self.start_host(image, environment, **more)
        host.wait_for_log("2 workers serve")
        host.wait_until_ready()
        return host

    def test_a_bad_variable_is_named(self):
        for name, value, words in (("SESSION_SECRET", "", "SESSION_SECRET must"), ("WORKERS", "many", "--workers")):
            host = self.start_host(image, ALONE | {name: value})
            self.assertNotEqual(host.exit_code(), 0)
            self.assertIn(words, host.log())

    def test_reloads_keep_the_sessions_the_port_and_the_metrics(self):
        host = self.serving()
        before = host.workers()

        def has_reloaded():
            self.assertIn(len(host.workers()), range(2, 7))
            self.assertEqual([get(host.address, 3000, "/")[0], get(host.address, 9400, "/metrics")[0]], [200, 200])
            return host.log().count("listening") == 6 and len(host.workers()) == 2

        with self.clients_that_recover(f"http://{host.address}:3000"):
            host.signal(signal.SIGUSR2)
            host.wait_for_log("listening", 3)
            host.signal(signal.SIGUSR2)
            host.wait_for("both reloads have ended", has_reloaded)
        self.assertEqual([worker in before for worker in host.workers()], [False, False])
        self.assertNotIn("Z", host.execute("ps", "-o", "stat").stdout, "a child is left as a zombie")
        self.assertEqual(len(set(re.findall(r'worker="(.*?)"', get(host.address, 9400, "/metrics")[1]))), 2)

    def test_a_reload_of_broken_code_keeps_the_old_workers(self):
        folder = self.folder()
        sh("cp", "-a", f"{image.root}/app/.", folder)
        host = self.serving(mounts={"/app": (folder, False)})
        before = host.workers()
        (folder / "api.mjs").write_text("broken(")
        result = host.gossamer("reload")
        self.assertEqual(result.returncode, 1)
        self.assertIn("SyntaxError", result.stderr)
        host.wait_for("only the old workers run", lambda: host.workers() == before)
        self.assertEqual(host.readiness(), 200)

    def test_three_generations_of_any_user_stay_ready_and_within_the_declared_ports(self):
        host = self.serving(IN_CLUSTER | {"GOSSAMER_AFFINITY": "query:game"}, user=ARBITRARY_USER)
        url = f"http://{host.address}:3000"

        def reload(*flags):
            result = host.gossamer("reload", *flags)
            self.assertEqual((result.returncode, host.readiness()), (0, 200), result.stderr + host.log())
            for protocol in ("tcp", "udp"):
                declared = re.findall(rf"name: {protocol}-\d+, port: (\d+)", (EXAMPLE / "kubernetes.yaml").read_text())
                self.assertLessEqual(host.ports(protocol) - {3000, 9400}, set(map(int, declared)))

        # The first generation ends, so that the first port only accepts joins, and the workers need all others.
        reload()
        host.wait_for("the first workers have ended", lambda: len(host.workers()) == 2)
        with self.players(url) as oldest:
            reload()
            with self.players(url) as older:
                reload()
                self.assertEqual((len(host.workers()), host.ports("udp")), (6, set(range(7947, 7953))))
                self.assert_games_go_on(oldest)
                oldest.stdin.close()
                self.assertEqual(oldest.wait(60), 0)
                reload("--force")  # The oldest workers still wait for the return of their players.
                self.assert_games_go_on(older)

    def test_games_go_on_in_a_stopping_container_although_the_balancer_cuts_their_connections(self):
        rules = self.folder()
        (rules / "rules.cjs").write_text("module.exports = { request: (url) => url.searchParams.get('game'), drainMs: 600_000 };")
        settings = {"environment": IN_CLUSTER | {"GOSSAMER_AFFINITY": "/rules/rules.cjs"}, "mounts": {"/rules": (rules, False)}}
        balancer, old = self.start(Balancer), self.serving(**settings)
        self.dns.names["chat.test"] = [old.address]
        balancer.route({old.address})
        with self.players(balancer.URL) as players:
            balancer.route({self.serving(**settings).address})
            old.terminate()
            old.wait_for("it is unready", lambda: old.readiness() == 503)
            self.assert_games_go_on(players)
            balancer.cut(old.address)
            self.assert_games_go_on(players)
            self.assertEqual((len(old.workers()), get(old.address, 9400, "/healthz")[0]), (2, 200))
        self.assertEqual(old.exit_code(), 0, old.log())

    def test_a_stop_ends_a_reload(self):
        host = self.serving()
        host.signal(signal.SIGUSR2)
        host.wait_for("a new worker runs", lambda: len(host.workers()) > 2 or host.log().count("listening") > 2)
        host.signal(signal.SIGINT)
        self.assertEqual(host.exit_code(), 0, host.log())

    def test_a_stop_finishes_a_running_request(self):
        host = self.serving()
        with socket.create_connection((host.address, 3000), 60) as connection:
            connection.sendall(b"POST /account/login HTTP/1.1\r\nHost: chat\r\nExpect: 100-continue\r\nContent-Length: 8\r\n"
                               b"Content-Type: application/x-www-form-urlencoded\r\n\r\n")
            self.assertIn(b"100 Continue", connection.recv(4096))
            host.terminate()
            host.wait_for("the port is closed", lambda: 3000 not in host.ports("tcp"))
            connection.sendall(b"user=ada")
            self.assertIn(b"303 See Other", connection.recv(4096))
            self.assertEqual(host.exit_code(), 0, host.log())

    def test_a_stuck_worker_makes_the_host_unready_and_is_killed_in_a_stop(self):
        host = self.serving()
        os.kill(min(host.workers()), signal.SIGSTOP)
        host.wait_for("it is unready", lambda: host.readiness() == 503)
        host.terminate()
        self.assertEqual(host.exit_code(120), 3)
        self.assertEqual(host.log().count("has hung for"), 1)


class Kubernetes(HostsCase):
    """The real controllers decide when pods start, stop and get traffic. The test acts as the kubelet, the DNS and the proxy."""

    SECRET = {"cluster": secrets.token_hex(), "session": secrets.token_hex()}
    BROKEN_IMAGE = "registry.example/chat:broken"
    RESOLVER = "search default.svc.cluster.local svc.cluster.local cluster.local\noptions ndots:5\n"

    @classmethod
    def setUpClass(cls):
        start_api_server(tools)

    @staticmethod
    def all(kind, *selection):
        return json.loads(tool("kubectl", "get", kind, *selection, "-o", "json"))["items"]

    def endpoints(self, service):
        slices = self.all("endpointslices", "-l", f"kubernetes.io/service-name={service}")
        return {end["addresses"][0] for part in slices for end in part["endpoints"] or [] if end["conditions"]["ready"]}

    def start_pod(self, name, container):
        tool("kubectl", "create", "-f", "-",
             given={"apiVersion": "v1", "kind": "Binding", "metadata": {"name": name}, "target": {"name": "machine"}})
        return self.start_container(container)

    def start_container(self, container, gateway=GATEWAY, user=None):
        sandbox = self.start(Sandbox, gateway)

        def value_from(source):
            if secret := source.get("secretKeyRef"):
                return {"chat": self.SECRET}[secret["name"]][secret["key"]]
            return {"status.podIP": sandbox.address}[source["fieldRef"]["fieldPath"]]

        variables = {entry["name"]: entry.get("value") or value_from(entry["valueFrom"]) for entry in container["env"]}
        return self.start_host(image, variables, sandbox, self.RESOLVER, user=user)

    def stop_pod(self, name, container):
        self.assertEqual(self.pods[name].execute(*container["lifecycle"]["preStop"]["exec"]["command"]).returncode, 0)
        self.stop(self.pods[name])
        tool("kubectl", "delete", "pod", name, "--force", "--grace-period=0")

    @staticmethod
    def passes(host, container, kind):
        request = container[f"{kind}Probe"]["httpGet"]
        (port,) = [port["containerPort"] for port in container["ports"] if port["name"] == request["port"]]
        return get(host.address, port, request["path"])[0] == 200

    def run_pods(self):
        for pod in self.all("pods"):
            name, (container,) = pod["metadata"]["name"], pod["spec"]["containers"]
            if container["image"] == self.BROKEN_IMAGE:
                continue
            if name not in self.pods:
                self.pods[name] = self.start_pod(name, container)
            if "deletionTimestamp" in pod["metadata"]:
                self.stops[name] = self.stops.get(name) or self.pool.submit(self.stop_pod, name, container)
                continue
            host = self.pods[name]
            condition = {"type": "Ready", "status": str(self.passes(host, container, "readiness"))}
            if not any(condition.items() <= known.items() for known in pod["status"].get("conditions", [])):
                condition["lastTransitionTime"] = time.strftime("%Y-%m-%dT%H:%M:%SZ", time.gmtime())
                status = {"phase": "Running", "podIP": host.address, "podIPs": [{"ip": host.address}], "conditions": [condition]}
                tool("kubectl", "patch", "pod", name, "--subresource=status", "--type=merge",
                     "-p", json.dumps({"status": status}))
        return len(self.pods)

    def reconcile(self):
        """Returns how many pods get traffic."""
        self.run_pods()
        self.dns.names["chat-peers.default.svc.cluster.local"] = self.endpoints("chat-peers")
        self.balancer.route(self.endpoints("chat"))
        return len(self.balancer.addresses)

    @staticmethod
    def container():
        return json.loads(tool("kubectl", "create", "--dry-run=client", "-f", EXAMPLE / "kubernetes.yaml",
                               "-o", "jsonpath={.spec.template.spec.containers[0]}"))

    def test_pods_with_only_ipv6_and_any_user_are_one_server(self):
        dns, balancer, container = self.enterContext(Dns(IPV6_GATEWAY)), self.start(Balancer), self.container()
        old, *others = (self.start_container(container, IPV6_GATEWAY, ARBITRARY_USER) for _ in range(3))
        dns.names["chat-peers.default.svc.cluster.local"] = [host.address for host in self.hosts]
        for host in self.hosts:
            host.wait_until_ready()
            self.assertEqual([self.passes(host, container, "liveness"), host.health_check()], [True, 0])
        old.wait_for("all are members", lambda: old.gossamer("members").stdout.count(" up ") == 6)
        balancer.route({old.address})
        with self.clients_that_recover(balancer.URL):
            balancer.route({host.address for host in others})
            self.stop(old)

    def test_a_pod_tells_apart_the_clients_of_a_proxy(self):
        container = self.container()
        changes = {"WORKERS": "1", "GOSSAMER_CONNECTIONS_PER_ADDRESS_MAX": "1"}
        container["env"] += [{"name": name, "value": value} for name, value in changes.items()]
        for host in [self.start_container(container, gateway) for gateway in (GATEWAY, IPV6_GATEWAY)]:
            host.wait_until_ready()
            statuses = [ask(f"{host.address}:3000", "/socket.io/?EIO=4&transport=polling", headers={"X-Forwarded-For": client})[0]
                        for client in ("203.0.113.1", "203.0.113.2", "203.0.113.1")]
            self.assertEqual(statuses, [200, 200, 429], host.address)

    def test_restricted_pods_replace_broken_ones_find_each_other_and_keep_the_sessions_through_a_roll(self):
        self.pods, self.stops = {}, {}
        self.pool, self.balancer = self.enterContext(ThreadPoolExecutor()), self.start(Balancer)
        tool("kubectl", "create", "-f", "-", given={"apiVersion": "v1", "kind": "Node", "metadata": {"name": "machine"}})
        tool("kubectl", "label", "namespace", "default",
             *(f"pod-security.kubernetes.io/{mode}=restricted" for mode in ("enforce", "warn")))
        manifest = (EXAMPLE / "kubernetes.yaml").read_text()
        tool("kubectl", "apply", "-f", "-", given=manifest.replace("registry.example/chat:1", self.BROKEN_IMAGE))
        until(lambda: len(self.all("pods")) == 3, self.logs)
        tool("kubectl", "apply", "--warnings-as-errors", "-f", EXAMPLE / "kubernetes.yaml")

        # DNS has no answer yet, as when it has cached a failure.
        until(lambda: self.run_pods() == 2, self.logs)
        (container,) = self.all("pods")[0]["spec"]["containers"]
        for host in self.hosts:
            self.assert_unready_alone(host)
            self.assertEqual([self.passes(host, container, kind) for kind in ("readiness", "liveness")], [False, True])
        until(lambda: self.reconcile() == 3 and len(self.all("pods")) == 3, self.logs)

        def count_stopped():
            self.assertGreaterEqual(self.reconcile(), 2, self.logs())
            return len([stop.result() for stop in self.stops.values() if stop.done()])

        with self.clients_that_recover(self.balancer.URL):
            tool("kubectl", "set", "image", "deployment/chat", "chat=registry.example/chat:2")
            for count in (1, 2, 3):
                until(lambda count=count: count_stopped() >= count, self.logs)
        self.assertEqual([host.is_running() for host in self.hosts], [False] * 3 + [True] * 3)


class Fargate(HostsCase):
    def setting(self, name):
        folder = self.folder()
        for file in ("settings.tf", "variables.tf"):
            shutil.copy(DEPLOY / "terraform/examples/express" / file, folder)
        return json.loads(json.loads(sh(terraform, "console", input=f"jsonencode(local.{name})", cwd=folder,
                                        env={"HOME": str(folder), "CHECKPOINT_DISABLE": "1"})))

    def test_tasks_keep_the_sessions_although_the_balancer_cuts_them_before_sigterm(self):
        variables = {name: str(value) for name, value in self.setting("environment").items()}
        variables |= {name: secrets.token_hex() for name in self.setting("secret_names")}
        balancer = self.start(Balancer)
        tasks = [self.start_host(image, variables) for _ in range(self.setting("tasks"))]
        self.assert_unready_alone(tasks[0])

        def register():
            self.dns.names[variables["GOSSAMER_CLUSTER_JOIN"]] = addresses = {task.address for task in tasks}
            for task in tasks:
                task.wait_until_ready()
            balancer.route(addresses)

        register()
        with self.clients_that_recover(balancer.URL):
            old_tasks, surge = list(tasks), len(tasks) * (self.setting("maximum_percent") - 100) // 100
            for first in range(0, len(old_tasks), surge):
                batch = old_tasks[first:first + surge]
                tasks.extend(self.start_host(image, variables) for _ in batch)
                register()
                del tasks[:len(batch)]
                register()
                for old in batch:
                    balancer.cut(old.address)
                with ThreadPoolExecutor() as pool:
                    list(pool.map(self.stop, batch))


if __name__ == "__main__":
    unittest.main()
