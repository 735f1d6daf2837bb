"""deploy/Dockerfile, built by buildah, and deploy/compose.yaml. No container engine runs: containers.py stands in for one.

With GOSSAMER_IMAGE_FROM_SOURCE=1 the image compiles its own package, which takes as long as a release build.
"""

import ipaddress
import json
import os
import re
import shutil
import signal
import sys
import unittest
from pathlib import Path

from admin_ui import assert_serves_admin_ui
from containers import (DEPLOY, REPOSITORY, Buildah, Case, Container, Image, Process, add_address, attempt, chat, install,
                        kubernetes_tools, leave_the_network, sh)
from http_client import get
from stored import WITH_HISTORY, publish_and_count, start_postgres

from revoked import revoke, revoked_users  # isort: skip; containers.py makes it known

ADDED_BYTES_MAX = 52_000_000
image: Image
tools: Path


def setUpModule():
    global image, tools
    tools = kubernetes_tools()
    install("buildah", "buildah")
    install("nginx", "nginx")
    image = Image(from_source=os.environ.get("GOSSAMER_IMAGE_FROM_SOURCE") == "1")
    leave_the_network()


def installed(root):
    """The fields of each package in a system."""
    paragraphs = (root / "var/lib/dpkg/status").read_text().strip().split("\n\n")
    return {fields["Package"]: fields for fields in (dict(re.findall(r"^(\S+): (.*)", one, re.M)) for one in paragraphs)}


def with_dependencies(packages, names):
    found, pending = set(), list(names)
    while pending:
        name = pending.pop()
        if name not in found:
            found.add(name)
            for need in ",".join(packages[name].get(field, "") for field in ("Depends", "Pre-Depends")).split(","):
                pending += [choice for choice in re.findall(r"(?:^|\|)\s*([\w.+-]+)", need) if choice in packages][:1]
    return found


class Contents(Case):
    def test_adds_at_most_52_mb_to_a_slim_base(self):
        # The base of this test has more than a slim one: systemd and ca-certificates, with libraries that the image needs too.
        before, after = installed(image.base), installed(image.root)
        slim = with_dependencies(before, ["apt", *(name for name in before if before[name].get("Priority") == "required")])
        needed = with_dependencies(after, {"ca-certificates", *after.keys() - before.keys()})
        lacking = sorted(needed & before.keys() - slim)
        lacking_bytes = sum(int(after[name]["Installed-Size"]) * 1024 for name in lacking)
        print(f"\nlayers: {image.added_bytes / 1e6:.1f} MB; a slim base also needs {lacking_bytes / 1e6:.1f} MB:", *lacking,
              file=sys.stderr)
        self.assertIn("libssl3", lacking)
        self.assertGreater(image.added_bytes, (image.root / "usr/bin/gossamer").stat().st_size)
        self.assertLessEqual(image.added_bytes + lacking_bytes, ADDED_BYTES_MAX)

    def test_the_context_has_the_sources_and_no_state(self):
        context = self.folder()
        wanted = {"CMakeLists.txt", "deploy/package.sh", "deploy/client/.npmrc", "examples/chat/web/index.html",
                  "gateway/program/main.cpp", "build/package/gossamer_1.0_amd64.deb"}
        unwanted = {".git/config", "build/dev/a.o", "build/package/gossamer-dev_1.0_amd64.deb", "build/package/CMakeCache.txt",
                    "deploy/terraform/examples/nlb/terraform.tfstate", "deploy/client/node_modules/a.js", "deploy/.env"}
        for name in wanted | unwanted:
            (context / name).parent.mkdir(parents=True, exist_ok=True)
            (context / name).touch()
        shutil.copy(DEPLOY / "Dockerfile.dockerignore", context / "deploy")
        (context / "deploy/Dockerfile").write_text("FROM scratch\nCOPY . /\n")
        result = self.folder()
        Buildah(self.folder()).build(context, "-f", context / "deploy/Dockerfile", "--output", f"type=local,dest={result}")
        copied = {str(path.relative_to(result)) for path in result.rglob("*") if path.is_file()}
        self.assertEqual(copied, wanted | {"deploy/Dockerfile", "deploy/Dockerfile.dockerignore"})

    def test_the_package_comes_from_package_sh_and_the_toolchain_by_default(self):
        # Stand-ins for the scripts, on a base of three programs, so that nothing is installed or compiled.
        base, context, result = self.folder(), self.folder(), self.folder()
        programs = ["/bin/sh", "/bin/mkdir", "/bin/cp"]
        sh("cp", "--parents", "--dereference", *{*programs, *re.findall(r"(/\S+) \(0x", sh("ldd", *programs))}, base)
        for file, body in ((base / "bin/micromamba", 'mkdir -p $1/bin && cp /bin/cp $1/bin/tool'),
                           (base / "etc/ssl/certs/ca-certificates.crt", ""),
                           (context / "deploy/toolchain.sh", "/usr/local/bin/micromamba $2"),
                           (context / "deploy/package.sh", "echo made > a && tool a gossamer_1.deb && echo $PWD/gossamer_1.deb")):
            file.parent.mkdir(parents=True, exist_ok=True)
            file.write_text(f"#!/bin/sh\n{body}\n")
            file.chmod(0o755)
        buildah = Buildah(self.folder())
        buildah.make_base(base)
        buildah.build(context, "-f", DEPLOY / "Dockerfile", "--build-arg", "BASE=localhost/base", "--target", "package",
                      "--build-arg", "MICROMAMBA=localhost/base", "--output", f"type=local,dest={result}")
        self.assertEqual((result / "package/gossamer_1.deb").read_text(), "made\n")


class OneContainer(Case):
    def serving(self, *arguments, **more):
        node = self.start(Container, image, arguments, **more)
        node.wait_for("it is healthy", lambda: get("127.0.0.1", 3000, "/")[0] and node.health_check() == 0)
        return node

    def test_serves_the_chat_without_root_and_without_a_writable_folder(self):
        node = self.serving()
        status = node.execute("cat", "/proc/1/status").stdout
        self.assertRegex(status, r"Name:\tgossamer\n")
        self.assertRegex(status, r"Uid:(\t65532){4}\n")
        self.assertIn("Read-only file system", node.execute("touch", "/tmp/file").stderr)
        self.assertEqual(get("127.0.0.1", 3000, "/"), (200, (image.root / "usr/share/gossamer/web/index.html").read_text()))
        code, script = get("127.0.0.1", 3000, "/socket.io/socket.io.min.js")
        self.assertEqual(code, 200)
        self.assertIn("Socket.IO v4", script)
        self.assertEqual(chat("http://127.0.0.1:3000"), 3)
        node.terminate()
        self.assertEqual(node.exit_code(), 0, node.log())

    def test_serves_the_admin_ui_only_to_operators(self):
        self.serving(environment={"GOSSAMER_ADMIN_UI_PASSWORD_FILE": "/run/admin"}, files={"/run/admin": "correct horse\n"})
        assert_serves_admin_ui(self, "127.0.0.1:9464", "correct horse")
        for path in ("/admin/", "/socket.io/.admin-ui/index.html"):
            self.assertNotEqual(get("127.0.0.1", 3000, path)[0], 200)

    def test_runs_the_backend_without_the_chats_page(self):
        node = self.serving("--app", "backend", "--auth-anonymous", "--web-dir", "")
        self.assertEqual([get("127.0.0.1", 3000, path)[0] for path in ("/", "/socket.io/socket.io.min.js")], [404, 200])
        self.assertIn("BEGIN CERTIFICATE", node.execute("head", "-1", "/etc/ssl/certs/ca-certificates.crt").stdout)

    def test_keeps_an_sqlite_store_in_its_volume(self):
        mounts = {"/var/lib/gossamer": (self.folder(0o777), True)}
        for count in (1, 2):
            node = self.serving("--store", "sqlite:/var/lib/gossamer/store.db", environment=WITH_HISTORY, mounts=mounts)
            self.assertEqual(publish_and_count(), count)
            node.terminate()
            self.assertEqual(node.exit_code(), 0, node.log())

    def test_a_second_sigterm_ends_process_1_during_its_drain(self):
        node = self.serving("--drain-delay", "600000")
        node.terminate()
        node.wait_for("it is unready", lambda: get("127.0.0.1", 9464, "/readyz")[0] == 503)
        self.assertEqual(chat("http://127.0.0.1:3000"), 3)
        node.terminate()
        self.assertEqual(node.exit_code(30), 128 + signal.SIGTERM)

    def test_the_health_check_follows_the_operators_address(self):
        for address in ("0.0.0.0:9500", "[::]:9500", "127.0.0.2:9500"):
            with self.subTest(address):
                node = self.serving(environment={"GOSSAMER_OPS_LISTEN": address})
                self.assertIsNone(get("127.0.0.1", 9464, "/healthz")[0])
                node.terminate()
                self.assertEqual(node.exit_code(), 0, node.log())

    def test_the_health_check_fails_without_a_good_answer(self):
        node = self.serving()
        for what, address in (("refused", "127.0.0.1:9"), ("404", "127.0.0.1:3000")):
            node.environment["GOSSAMER_OPS_LISTEN"] = address
            self.assertEqual(node.health_check(), 1, what)
        del node.environment["GOSSAMER_OPS_LISTEN"]
        os.kill(node.pid(), signal.SIGSTOP)
        self.assertEqual(node.health_check(), 1, "silent")

    def test_an_own_configuration_file_replaces_the_defaults(self):
        self.serving(files={"/etc/gossamer/gossamer.toml": 'web_dir = "/srv"\n', "/srv/index.html": "my page"})
        self.assertEqual(get("127.0.0.1", 3000, "/"), (200, "my page"))


class Compose(Case):
    ALONE = {"GOSSAMER_CLUSTER_JOIN": ""}

    def setUp(self):
        self.volumes = self.folder()

    def volume(self, mount):
        """As in Docker, a new volume is a copy of the image's folder, with its owner."""
        folder, original = self.volumes / mount["source"], image.root / mount["target"][1:]
        if original.exists() and not folder.exists():
            sh("cp", "-a", original, folder)
        folder.mkdir(exist_ok=True)
        return folder

    def config(self, **variables):
        done = attempt(tools / "docker-compose", "-f", DEPLOY / "compose.yaml", "config", "--format", "json",
                       env={"HOME": str(self.folder()), **variables})
        self.assertEqual((done.returncode, done.stderr), (0, ""))
        return json.loads(done.stdout)

    def container(self, service, hosts="", files=None):
        self.assertTrue(service["read_only"])
        hosts += "127.0.0.1 postgres\n"
        mounts = {path: (self.folder(0o1777), True) for path in service.get("tmpfs", [])}
        mounts.update({one["target"]: (self.volume(one), not one.get("read_only")) for one in service["volumes"]})
        return self.start(Container, image, service.get("command") or [], service.get("environment"),
                          {"/etc/hosts": hosts, **(files or {})}, mounts, service.get("user"), service.get("entrypoint"))

    def postgres(self, service):
        """The host's PostgreSQL stands in for the image's. Returns the password."""
        given = service["environment"]
        self.assertEqual((given["POSTGRES_USER"], given["POSTGRES_DB"]), ("gossamer", "gossamer"))
        file = Path(given["POSTGRES_PASSWORD_FILE"])
        (mount,) = [one for one in service["volumes"] if one["target"] == str(file.parent)]
        password = (self.volume(mount) / file.name).read_text().strip()
        start_postgres(self, "5432", password)
        return password

    def nginx(self, service):
        """The host's nginx stands in for the image's."""
        (volume,) = service["volumes"]
        prepare = [["mount", "-t", "tmpfs", "tmpfs", path] for path in ("/run", "/etc/nginx", "/var/log/nginx", "/var/lib/nginx")]
        return self.start(Process, [*prepare, ["cp", volume["source"], volume["target"]]], service["entrypoint"])

    def test_variables_move_every_address(self):
        config = self.config(NETWORK="192.168.77", PUBLISH="8080", PACKAGE="prebuilt")
        self.assertNotIn("172.29", json.dumps(config))
        self.assertEqual(config["services"]["nginx"]["ports"][0]["published"], "8080")
        self.assertEqual(config["services"]["secret"]["build"],
                         {"context": str(REPOSITORY), "dockerfile": "deploy/Dockerfile", "args": {"PACKAGE": "prebuilt"}})

    def test_a_secret_turns_the_admin_ui_on(self):
        file = self.folder() / "admin.password"
        file.write_text("correct horse\n")
        config = self.config(ADMIN_UI_PASSWORD_FILE=str(file))
        self.assertNotIn("correct horse", json.dumps(config))
        self.assertEqual(self.container(config["services"]["secret"]).exit_code(), 0)
        self.postgres(config["services"]["postgres"])
        service = config["services"]["node1"]
        address = service["environment"]["GOSSAMER_HOST"]
        add_address(address)
        service["environment"] |= self.ALONE
        files = {one["target"]: Path(config["secrets"][one["source"]]["file"]).read_text() for one in service["secrets"]}
        self.container(service, files=files).wait_for("it is ready", lambda: get(address, 9464, "/readyz")[0] == 200)
        assert_serves_admin_ui(self, f"{address}:9464", "correct horse")

    def test_a_new_container_knows_the_revoked_users_and_the_history(self):
        services = self.config()["services"]
        self.assertEqual(self.container(services["secret"]).exit_code(), 0)
        password = self.postgres(services["postgres"])
        for count, service in enumerate((services["node1"], services["node2"])):
            address = service["environment"]["GOSSAMER_HOST"]
            add_address(address)
            service["environment"] |= WITH_HISTORY | self.ALONE
            node = self.container(service)
            node.wait_for("it is ready", lambda address=address: get(address, 9464, "/readyz")[0] == 200)
            self.assertEqual(revoked_users(f"{address}:9464"), count)
            revoke(f"{address}:3000")
            self.assertEqual(publish_and_count(f"{address}:3000"), count + 1)
            self.assertNotIn(password, node.log() + node.execute("gossamer", "--print-config").stdout)
            node.terminate()
            self.assertEqual(node.exit_code(), 0, node.log())

    def test_three_nodes_serve_behind_nginx(self):
        config = self.config()
        services = config["services"]
        secrets = set()
        for _ in range(2):
            maker = self.container(services["secret"])
            self.assertEqual(maker.exit_code(), 0, maker.log())
            secrets.add(tuple((self.volumes / name).read_text() for name in ("secret/cluster", "store-secret/url")))
        self.assertEqual(len(secrets), 1)
        self.postgres(services["postgres"])

        names = ["node1", "node2", "node3"]
        at = {name: services[name]["networks"]["default"]["ipv4_address"] for name in [*names, "nginx"]}
        for address in at.values():
            self.assertIn(ipaddress.ip_address(address),
                          ipaddress.ip_network(config["networks"]["default"]["ipam"]["config"][0]["subnet"]))
            add_address(address)
        hosts = "".join(f"{address} {name}\n" for name, address in at.items())
        nodes = [self.container(services[name], hosts) for name in names]
        for name, node in zip(names, nodes, strict=True):
            self.assertEqual(services[name]["environment"]["GOSSAMER_TRUSTED_PROXIES"], at["nginx"])
            node.wait_for("it is ready", lambda name=name: get(at[name], 9464, "/readyz")[0] == 200)
            node.wait_for("it has links to all", lambda node=node: node.linked_members() == names)
            self.assertEqual(node.health_check(), 0)
            self.assertEqual(get(at[name], 9464, "/admin/")[0], 404)

        port = services["nginx"]["ports"][0]["target"]
        self.nginx(services["nginx"]).wait_for("it serves the page", lambda: get(at["nginx"], port, "/")[0] == 200)
        url = f"http://{at['nginx']}:{port}"
        self.assertEqual(chat(url, url), 6)
        for name in names:
            self.assertNotRegex(get(at[name], 9464, "/metrics")[1], r"\ngossamer_cluster_forwarded_requests_total\{.*\} [1-9]")

        nodes[0].terminate()
        minutes, seconds = map(int, services["node1"]["stop_grace_period"].removesuffix("s").split("m"))
        self.assertEqual(nodes[0].exit_code(60 * minutes + seconds), 0)
        self.assertEqual(chat(url), 3)


if __name__ == "__main__":
    unittest.main()
