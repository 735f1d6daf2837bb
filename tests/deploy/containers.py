"""Builds deploy/Dockerfile with buildah, and runs the image's files as plain processes in namespaces. Needs root.

GOSSAMER_PACKAGE names the package for the image; the default is the one in build/package.
"""

import contextlib
import ctypes
import fcntl
import hashlib
import json
import os
import shlex
import shutil
import signal
import subprocess
import sys
import tempfile
import unittest
from pathlib import Path

HERE = Path(__file__).resolve().parent
REPOSITORY = HERE.parents[1]
DEPLOY = REPOSITORY / "deploy"
sys.path.append(str(REPOSITORY / "tests/runner"))
from commands import attempt, sh, until  # noqa: E402

CACHE = Path(os.environ.get("XDG_CACHE_HOME") or Path.home() / ".cache") / "gossamer" / "image"
CLONE_NEWNET = 0x40000000


def kubernetes_tools():
    return Path(sh(HERE / "tools.sh", "kubernetes", timeout=1800)) / "bin"


def install(program, package):
    if not shutil.which(program):
        apt = ["apt-get", "-qq", "-o", "DPkg::Lock::Timeout=300"]
        attempt(*apt, "update", timeout=600)  # one retired package source fails it, so the installation decides
        sh(*apt, "install", "-y", "--no-install-recommends", package, timeout=900,
            env={**os.environ, "DEBIAN_FRONTEND": "noninteractive"})


def leave_the_network():
    """From here on, this process and its children have only a loopback interface of their own."""
    if not (REPOSITORY / "tests/clients/node_modules/socket.io-client").is_dir():
        sh("npm", "ci", "--prefix", REPOSITORY / "tests/clients", timeout=900)
    if ctypes.CDLL(None, use_errno=True).unshare(CLONE_NEWNET) != 0:
        raise OSError(ctypes.get_errno(), "cannot make a network namespace")
    sh("ip", "link", "set", "lo", "up")


def add_address(address):
    sh("ip", "address", "replace", address, "dev", "lo", *(["nodad"] if ":" in address else []))


def chat(*urls):
    """Lets official clients of each transport at each URL talk, and returns how many of them heard all the others."""
    return int(sh("node", HERE / "chat.mjs", *urls))


def package():
    given = os.environ.get("GOSSAMER_PACKAGE")
    found = [Path(given)] if given else list((REPOSITORY / "build/package").glob("gossamer_*.deb"))
    if len(found) != 1 or not found[0].is_file():
        raise AssertionError("needs one package: run deploy/package.sh, or name it in GOSSAMER_PACKAGE")
    return found[0]


class Buildah:
    """buildah with a store of its own in `folder`."""

    def __init__(self, folder):
        install("buildah", "buildah")
        self.command = ["buildah", "--root", folder / "store", "--runroot", folder / "state", "--storage-driver", "overlay",
                        "--storage-opt", "overlay.skip_mount_home=true"]

    def __call__(self, *arguments, timeout=900, within=()):
        return sh(*within, *self.command, *arguments, timeout=timeout, env={**os.environ, "BUILDAH_ISOLATION": "chroot"})

    def make_base(self, root, runs_npm=False, compiles=False):
        empty = self("from", "scratch")
        self("add", empty, root, "/")
        with tempfile.NamedTemporaryFile("w") as source:  # it fails `apt-get update`, as a suite that Debian has removed does
            print("deb file:/srv/retired bookworm-backports main", file=source, flush=True)
            self("add", "--chmod", "644", empty, source.name, "/etc/apt/sources.list.d/retired.list")
        if compiles:  # It also stands in for micromamba's image.
            self("add", empty, shutil.which("micromamba"), "/usr/bin/micromamba")
        if runs_npm or compiles:  # It trusts the certificates that this machine does.
            for place in ("/etc/ssl/host.crt", "/etc/ssl/certs/ca-certificates.crt"):
                self("add", empty, "/etc/ssl/certs/ca-certificates.crt", place)
            self("config", "--env", "NODE_EXTRA_CA_CERTS=/etc/ssl/host.crt", empty)
        self("commit", "--rm", "--format", "docker", empty, "localhost/base")

    def build(self, context, *arguments, timeout=900):
        # With mounts of its own, because --output leaves one behind.
        self("bud", "--pull-never", "--format", "docker", *arguments, context, timeout=timeout, within=["unshare", "--mount"])


class Image:
    """The image's files and settings. The result is cached for the same package and Dockerfile."""

    def __init__(self, from_source=False):
        base = Path(sh(REPOSITORY / "tests/long/debian-root.sh", timeout=1800))
        inputs = [DEPLOY / "Dockerfile", DEPLOY / "Dockerfile.dockerignore", base / "var/lib/dpkg/status"]
        digest = hashlib.sha256(b"".join(path.read_bytes() for path in inputs + ([] if from_source else [package()])))
        kind = CACHE / ("compiled" if from_source else "prebuilt")
        folder = kind / digest.hexdigest()[:16]
        CACHE.mkdir(parents=True, exist_ok=True)
        with open(CACHE / "lock", "w") as lock:
            fcntl.flock(lock, fcntl.LOCK_EX)
            if from_source or not (folder / "image.json").exists():
                shutil.rmtree(kind, ignore_errors=True)
                folder.mkdir(parents=True)
                self.build(base, folder, from_source)
        described = json.loads((folder / "image.json").read_text())
        self.base = base
        self.root = folder / "root"
        self.config = described["Docker"]["config"]
        self.added_bytes = sum(layer["size"] for layer in json.loads(described["Manifest"])["layers"][1:])

    @staticmethod
    def build(base, folder, from_source):
        with tempfile.TemporaryDirectory(dir=CACHE) as name:
            buildah = Buildah(Path(name))
            context, choice = REPOSITORY, ["--build-arg", "MICROMAMBA=localhost/base"]
            if not from_source:
                context, choice = Path(name) / "context", ["--build-arg", "PACKAGE=prebuilt"]
                for part, files in (("deploy", DEPLOY.glob("Dockerfile*")), ("build/package", [package()])):
                    (context / part).mkdir(parents=True)
                    for file in files:
                        shutil.copy(file, context / part / ("gossamer_test.deb" if file.suffix == ".deb" else file.name))
            try:
                buildah.make_base(base, compiles=from_source)
                buildah.build(context, "-f", context / "deploy/Dockerfile", "--build-arg", "BASE=localhost/base", *choice,
                              "-t", "localhost/gossamer", timeout=7200 if from_source else 900)
                sh("cp", "-a", buildah("mount", buildah("from", "--pull-never", "localhost/gossamer")), folder / "root")
                (folder / "image.json").write_text(buildah("inspect", "--type", "image", "localhost/gossamer"))
            finally:
                buildah("rm", "--all")


class Process:
    """A program as process 1 of its own namespaces for processes and mounts. `prepare` are commands that run there first."""

    def __init__(self, folder, prepare, command, environment=None):
        self.log_file = folder / "log"
        script = "".join(shlex.join(map(str, line)) + "\n" for line in prepare) + 'exec "$@"'
        with open(self.log_file, "w") as log:
            self.outer = subprocess.Popen(
                ["setpriv", "--pdeathsig", "KILL", "unshare", "--mount", "--pid", "--fork", "--kill-child",
                 "sh", "-ec", script, "sh", *map(str, command)],
                stdin=subprocess.DEVNULL, stdout=log, stderr=log, env=environment)

    def log(self):
        return self.log_file.read_text()

    def is_running(self):
        return self.outer.poll() is None

    def pid(self):
        children = until(lambda: not self.is_running() or attempt("pgrep", "-P", self.outer.pid).stdout, self.log)
        assert self.is_running(), self.log()
        return int(children)

    def wait_for(self, what, probe):
        until(lambda: not self.is_running() or probe(), lambda: f"{what}:\n{self.log()[-4000:]}")
        assert self.is_running(), f"it exited before {what}:\n{self.log()[-4000:]}"

    def terminate(self):
        os.kill(self.pid(), signal.SIGTERM)

    def exit_code(self, seconds=60):
        return self.outer.wait(seconds)

    def close(self):
        """Kills process 1, because its parent then outlives all other processes, which could still change their folders."""
        if self.is_running():
            with contextlib.suppress(ProcessLookupError):
                os.kill(int(attempt("pgrep", "-P", self.outer.pid).stdout or self.outer.pid), signal.SIGKILL)
        self.outer.wait(60)


class Container(Process):
    """The image's entry point as its user, on a read-only root and without capabilities, in the network of the test.

    `files` maps paths to texts, `mounts` paths to a folder and whether it is writable.
    """

    def __init__(self, folder, image, arguments=(), environment=None, files=None, mounts=None, user=None, entrypoint=None):
        self.image = image
        self.user, self.group = (user or image.config["User"]).split(":")
        self.environment = {**dict(entry.split("=", 1) for entry in image.config["Env"]), **(environment or {})}
        top, root = folder / "top", folder / "root"
        root.mkdir()
        for path, text in {"/etc/hosts": "127.0.0.1 localhost\n", "/etc/resolv.conf": "nameserver 127.0.0.1\n",
                           "/dev/null": "", "/dev/urandom": "", **(files or {})}.items():
            (top / path[1:]).parent.mkdir(parents=True, exist_ok=True)
            (top / path[1:]).write_text(text)
        prepare = [["mount", "-t", "overlay", "-o", f"ro,lowerdir={top}:{image.root}", "overlay", root],
                   ["mount", "-t", "proc", "proc", root / "proc"]]
        prepare += [["mount", "--bind", f"/dev/{name}", root / "dev" / name] for name in ("null", "urandom")]
        for path, (source, writable) in (mounts or {}).items():
            (top / path[1:]).mkdir(parents=True, exist_ok=True)
            prepare.append(["mount", "--bind", "-o", "rw" if writable else "ro", source, root / path[1:]])
        super().__init__(folder, prepare, [*self.entering(root), *(entrypoint or image.config["Entrypoint"]), *arguments],
                         self.environment)

    def entering(self, root):
        """The command that confines the entry point."""
        return ["chroot", root, "setpriv", "--reuid", self.user, "--regid", self.group, "--clear-groups", "--no-new-privs",
                "--bounding-set", "-all", "--inh-caps", "-all", "--pdeathsig", "keep"]

    def execute(self, *command):
        return attempt("nsenter", "--target", self.pid(), "--mount", "--pid", "--root", "--wd", "--setuid", self.user,
                       "--setgid", self.group, *command, env=self.environment)

    def health_check(self):
        """The exit code of the image's own check."""
        kind, *command = self.image.config["Healthcheck"]["Test"]
        assert kind == "CMD", kind
        return self.execute(*command).returncode

    def linked_members(self):
        """The names that `gossamer members` shows as up and linked, with this node's."""
        rows = [line.split() for line in self.execute("gossamer", "members").stdout.splitlines()[1:]]
        return sorted(row[0] for row in rows if "up" in row and ("open" in row or "this" in row))


class Case(unittest.TestCase):
    maxDiff = None

    def folder(self, mode=0o755):
        made = Path(tempfile.mkdtemp(prefix="gossamer-containers-"))
        self.addCleanup(shutil.rmtree, made)
        made.chmod(mode)
        return made

    def start(self, kind, *arguments, **more):
        process = kind(self.folder(), *arguments, **more)
        self.addCleanup(process.close)
        return process
