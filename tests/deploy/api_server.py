"""A Kubernetes API server with its controllers, but without a kubelet. Start it only in a network namespace of your own."""

import json
import os
import secrets
import tempfile
import unittest
from pathlib import Path

from containers import Process
from http_client import get

from commands import attempt, output_of, sh  # isort: skip; containers.py makes it known

environment = {}


def try_tool(*command, given=None):
    return attempt(*command, input=given if given is None or isinstance(given, str) else json.dumps(given), env=environment)


def tool(*command, given=None):
    return output_of(try_tool(*command, given=given))


def start_daemon(folder, *command):
    (folder / command[0]).mkdir()
    daemon = Process(folder / command[0], [], command, environment)
    unittest.addModuleCleanup(daemon.close)
    return daemon


def start_api_server(tools):
    """It runs until the module of tests ends."""
    temporary = tempfile.TemporaryDirectory(prefix="gossamer-kubernetes-")
    unittest.addModuleCleanup(temporary.cleanup)
    folder = Path(temporary.name)
    environment.update(PATH=f"{tools}:{os.environ['PATH']}", HOME=str(folder), KUBECONFIG=f"{folder}/config")

    token, key = secrets.token_hex(), folder / "accounts.key"
    sh("openssl", "genrsa", "-out", key, "2048")
    (folder / "tokens.csv").write_text(f"{token},admin,1,system:masters\n")
    (folder / "config").write_text(json.dumps({
        "apiVersion": "v1", "kind": "Config", "current-context": "test",
        "clusters": [{"name": "test", "cluster": {"server": "https://127.0.0.1:6443",
                                                  "certificate-authority": f"{folder}/certs/apiserver.crt"}}],
        "users": [{"name": "test", "user": {"token": token}}],
        "contexts": [{"name": "test", "context": {"cluster": "test", "user": "test"}}]}))
    (folder / "config").chmod(0o600)
    start_daemon(folder, "etcd", f"--data-dir={folder}/data", "--unsafe-no-fsync", "--listen-peer-urls=http://127.0.0.1:2380",
                 "--listen-client-urls=http://127.0.0.1:2379", "--advertise-client-urls=http://127.0.0.1:2379")
    server = start_daemon(
        folder, "kube-apiserver", "--etcd-servers=http://127.0.0.1:2379", f"--cert-dir={folder}/certs",
        "--bind-address=127.0.0.1", "--advertise-address=127.0.0.1", "--endpoint-reconciler-type=none",
        "--service-cluster-ip-range=10.96.0.0/24", f"--token-auth-file={folder}/tokens.csv", "--authorization-mode=RBAC",
        "--service-account-issuer=test", f"--service-account-key-file={key}", f"--service-account-signing-key-file={key}")
    server.wait_for("it is ready", lambda: get("127.0.0.1", 6443, "/")[0] and
                    try_tool("kubectl", "get", "--raw", "/readyz").returncode == 0)
    start_daemon(folder, "kube-controller-manager", f"--kubeconfig={folder}/config", "--leader-elect=false", "--secure-port=0",
                 f"--service-account-private-key-file={key}",
                 "--controllers=deployment,replicaset,statefulset,serviceaccount,serviceaccount-token,endpointslice,garbagecollector")
