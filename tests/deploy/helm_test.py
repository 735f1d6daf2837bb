"""deploy/helm/gossamer on a real API server. It has no kubelet, so containers.py runs what the pods describe."""

import base64
import json
import os
import re
import secrets
import time
import unittest

from admin_ui import assert_serves_admin_ui
from api_server import start_api_server, tool, try_tool
from containers import DEPLOY, Case, Container, Image, add_address, chat, kubernetes_tools, leave_the_network
from fake_dns import Dns
from http_client import get

from commands import attempt, output_of, sh, until  # isort: skip; containers.py makes it known
from revoked import API_KEY, revoke, revoked_users  # isort: skip

CHART = DEPLOY / "helm/gossamer"
PROMETHEUS = [{"namespaceSelector": {"matchLabels": {"kubernetes.io/metadata.name": "monitoring"}}}]
EVERYTHING = {
    "autoscaling": {"enabled": True, "extraMetrics": [{"type": "Pods", "pods": {
        "metric": {"name": "gossamer_sessions"}, "target": {"type": "AverageValue", "averageValue": "20k"}}}]},
    "ingress": {"enabled": True, "className": "nginx", "hosts": ["chat.example", "*.chat.example"], "tlsSecret": "tls",
                "annotations": {"a": "80"}},
    "networkPolicy": {"enabled": True, "clientsFrom": [{"ipBlock": {"cidr": "10.0.0.0/8"}}], "operatorsFrom": PROMETHEUS},
    "serviceMonitor": {"enabled": True, "labels": {"release": "prometheus"}},
    "podDisruptionBudget": {"maxUnavailable": "25%"},
    "image": {"repository": "registry.example:5000/chat/gossamer", "digest": "sha256:" + "0" * 64},
    "imagePullSecrets": [{"name": "pull"}], "serviceAccountName": "default",
    "env": [{"name": "GOSSAMER_LANES", "value": "2"}], "envFrom": [{"secretRef": {"name": "redis"}}],
    "podLabels": {"team": "chat", "app.kubernetes.io/name": "other"}, "podAnnotations": {"a": "1"}, "nodeSelector": {"a": "b"},
    "tolerations": [{"operator": "Exists"}], "service": {"type": "LoadBalancer", "annotations": {"a": "b"}},
    "config": {"app": "backend"}, "backendSecret": {"existingSecret": "backend", "keys": {"authSecret": "1", "apiKey": "api"}},
    "persistence": {"enabled": True, "storageClass": "nfs", "size": "2Gi"},
    "extraVolumes": [{"name": "page", "configMap": {"name": "page"}}],
    "extraVolumeMounts": [{"name": "page", "mountPath": "/srv"}],
}
KEPT = {"config": {"app": "backend", "auth_anonymous": True}}  # These values give a release a keeper.
# Stands in for the definition of the Prometheus operator. It validates nothing.
SERVICE_MONITORS = {
    "apiVersion": "apiextensions.k8s.io/v1", "kind": "CustomResourceDefinition",
    "metadata": {"name": "servicemonitors.monitoring.coreos.com"},
    "spec": {"group": "monitoring.coreos.com", "scope": "Namespaced",
             "names": {"kind": "ServiceMonitor", "plural": "servicemonitors"},
             "versions": [{"name": "v1", "served": True, "storage": True, "schema": {
                 "openAPIV3Schema": {"type": "object", "x-kubernetes-preserve-unknown-fields": True}}}]},
}
image: Image


def setUpModule():
    global image
    tools, image = kubernetes_tools(), Image()
    leave_the_network()
    start_api_server(tools)
    tool("kubectl", "create", "-f", "-", given=SERVICE_MONITORS)
    tool("kubectl", "wait", "--for=condition=Established", "--timeout=100s", "crd", SERVICE_MONITORS["metadata"]["name"])


def selects(selector, thing):
    return selector.items() <= thing["metadata"]["labels"].items()


class Values(Case):
    def test_lint(self):
        for values in ({}, EVERYTHING):
            self.assertIn("0 chart(s) failed", tool("helm", "lint", "--strict", CHART, "-f", "-", given=values))

    def test_a_refusal_names_the_value(self):
        for setting, name in (
                ("replicaCount=-1", "replicaCount"), ("replicas=3", "replicas"), ("drain.timeSeconds=20s", "drain/timeSeconds"),
                ("drain.time=5", "'time'"), ("drain.delaySeconds=null", "delaySeconds"), ("service.port=70000", "service/port"),
                ("image.digest=latest", "image/digest"), ("config.drain_time=90000", "config/drain_time"),
                ("config.cluster_secret=0123456789abcdef", "config/cluster_secret"), ("config.pingInterval=1", "pingInterval"),
                ("config.cookie.name=io", "config/cookie"), ("podDisruptionBudget.maxUnavailable=half", "maxUnavailable"),
                ("image.repository=registry.example/gossamer:1", "image/repository"),
                ("image.repository=a:1", "image/repository"), ("env[0].name=GOSSAMER_DRAIN_TIME", "env/0/name"),
                ("autoscaling.enabled=true,autoscaling.minReplicas=11", "autoscaling.minReplicas"),
                ("autoscaling.enabled=true,resources.requests=null", "resources.requests.cpu"),
                ("peerWaitSeconds=-1", "peerWaitSeconds"), ("config.cluster_members_min=4", "config.cluster_members_min"),
                ("autoscaling.enabled=true,autoscaling.minReplicas=2,config.cluster_members_min=3", "config.cluster_members_min"),
                ("persistence.size=big", "persistence/size"), ("persistence.existingClaim=mine", "persistence.enabled"),
                ("persistence.enabled=true,extraVolumeMounts[0].mountPath=/var/lib/gossamer/", "extraVolumeMounts"),
                ("networkPolicy.enabled=true,serviceMonitor.enabled=true", "networkPolicy.operatorsFrom")):
            with self.subTest(setting):
                done = try_tool("helm", "template", CHART, "--set", setting)
                self.assertEqual(done.returncode, 1)
                self.assertIn(name, done.stderr)

    def test_each_rendering_is_the_same(self):
        for values in ({}, EVERYTHING, {"config": KEPT["config"] | {"admin_ui_password": "a" * 20}}):
            first, second = (tool("helm", "template", CHART, "-f", "-", given=values) for _ in range(2))
            self.assertEqual(first, second)

    def test_the_keeper_is_one_of_the_replicas(self):
        for setting, counts in (("replicaCount=3", ["2", "1"]), ("replicaCount=1", ["1", "1"]), ("replicaCount=0", ["0", "0"]),
                                ("autoscaling.enabled=true", ["1"]), ("persistence=null", ["2", "1"])):
            text = tool("helm", "template", CHART, "--set", f"config.app=backend,config.auth_anonymous=true,{setting}")
            self.assertEqual(re.findall(r"(?m)^  replicas: (\d+)", text), counts, setting)

    def test_there_is_no_keeper_if_revoked_users_have_another_place(self):
        for setting in ("config.app=chat,config.auth_anonymous=false", "storeSecret.existingSecret=mine", "config.store_file=/a",
                        "persistence.enabled=true", "config.cluster_state_dir=/a", "env[0].name=GOSSAMER_STORE",
                        "extraVolumeMounts[0].mountPath=/var/lib/gossamer"):
            text = tool("helm", "template", CHART, "--set", "config.app=backend,config.auth_anonymous=true", "--set", setting)
            self.assertNotRegex(text, "kind: StatefulSet|peers.sh, follow", setting)
            self.assertIn("replicas: 3", text)

    def test_a_release_must_begin_with_a_letter(self):
        self.assertIn("must begin with a letter", try_tool("helm", "template", "1chat", CHART).stderr)

    def test_the_manuals_values_make_an_ingress(self):
        values, *_ = re.findall(r"(?s)```yaml\n(.*?)```", (DEPLOY.parent / "docs/reference/containers.md").read_text())
        text = tool("helm", "template", CHART, "-f", "-", given=values)
        self.assertIn('ingressClassName: "traefik"', text)
        self.assertGreater(int(re.search(r"keep_alive_timeout = (\d+)", text)[1]), 90_000, "Traefik must close idle connections")

    def test_pods_below_a_minimum_of_members_find_each_other_and_keep_running(self):
        setting = "config.cluster_members_min=2"
        text = tool("helm", "template", CHART, "--set", setting)
        for line in ("cluster_members_min = 2", "publishNotReadyAddresses: true", "kind: Deployment", "maxUnavailable: 0"):
            self.assertIn(line, text)
        self.assertEqual(re.findall(r"(\w+)Probe:\s+httpGet: {path: /readyz", text), ["readiness"])
        self.assertIn("replicas: 0", tool("helm", "template", CHART, "--set", f"{setting},replicaCount=0"))

    def test_the_new_pods_of_a_rollout_meet_the_minimum_by_themselves(self):
        of_five = {"replicaCount": 5, "config": {"cluster_members_min": 3}}
        variable = {"name": "GOSSAMER_CLUSTER_MEMBERS_MIN", "value": "4"}
        for values, surge in (({}, 1), ((CHART / "values-production.yaml").read_text(), 1), (of_five, 3),
                              (of_five | {"env": [variable]}, 4)):
            self.assertIn(f"{{maxSurge: {surge}, maxUnavailable: 0}}", tool("helm", "template", CHART, "-f", "-", given=values))

    def test_without_the_wait_for_peers_a_pod_needs_no_shell(self):
        for values in ({"peerWaitSeconds": 0}, {"peerWaitSeconds": None}):  # the second as after --reuse-values
            text = tool("helm", "template", CHART, "--show-only=templates/deployment.yaml", "-f", "-", given=values)
            self.assertNotRegex(text, "initContainers|bash")

    def test_the_grace_period_and_liveness_outwait_the_drain_and_the_handover(self):
        for delay, drain in ((0, 0), (10, 20), (7, 7200)):
            text = tool("helm", "template", CHART, "-f", "-", given={"drain": {"delaySeconds": delay, "timeSeconds": drain}})
            self.assertIn(f'GOSSAMER_DRAIN_DELAY, value: "{delay * 1000}"', text)
            self.assertIn(f'GOSSAMER_DRAIN_TIME, value: "{drain * 1000}"', text)
            self.assertIn(f"terminationGracePeriodSeconds: {delay + drain + 120 + 15}\n", text)
            period, failures = re.search(r"livenessProbe:.*?periodSeconds: (\d+).*?failureThreshold: (\d+)", text, re.S).groups()
            self.assertGreaterEqual(int(period) * (int(failures) - 1), delay + drain + 120 + 15)


class Releases(Case):
    def setUp(self):
        self.namespace = f"test-{secrets.token_hex(4)}"
        self.peers = f"chat-gossamer-peers.{self.namespace}.svc.cluster.local"
        self.volumes = {}  # by the pod's name and address
        self.claims = {}  # by their uid
        labels = {f"pod-security.kubernetes.io/{mode}": "restricted" for mode in ("enforce", "warn")}
        tool("kubectl", "create", "-f", "-",
             given={"apiVersion": "v1", "kind": "Namespace", "metadata": {"name": self.namespace, "labels": labels}})

    def helm(self, *arguments):
        return tool("helm", "-n", self.namespace, *arguments)

    def deploy(self, verb, values, release="chat"):
        return tool("helm", "-n", self.namespace, verb, release, CHART, "-f", "-", given=values)

    def kubectl(self, *arguments, given=None):
        return tool("kubectl", "-n", self.namespace, *arguments, given=given)

    def read(self, kind, name="chat-gossamer"):
        return json.loads(self.kubectl("get", kind, name, "-o", "json"))

    def all(self, kinds):
        return json.loads(self.kubectl("get", kinds, "-l", "app.kubernetes.io/managed-by=Helm", "-o", "json"))["items"]

    def pods(self, count):
        return until(lambda: len(found := self.all("pods")) == count and found, lambda: f"{count} pods")

    def dry_run(self, manifests):
        return try_tool("kubectl", "-n", self.namespace, "create", "--dry-run=server", "--warnings-as-errors", "-f", "-",
                        given=manifests)

    def secret_data(self, name):
        """Kubernetes fills a generated Secret a moment after it is made."""
        return until(lambda: self.read("secret", name).get("data"), lambda: f"the data of {name}")

    def mounted_secret(self):
        """The cluster's secret that a new pod would get."""
        volumes = self.read("deployment")["spec"]["template"]["spec"]["volumes"]
        (source,) = [one["secret"] for one in volumes if one["name"] == "secret"]
        return base64.b64decode(self.secret_data(source["secretName"])[source["items"][0]["key"]])

    def test_the_secret_survives_upgrades_and_a_rollback(self):
        self.deploy("install", {})
        secret, template = self.mounted_secret(), self.read("deployment")["spec"]["template"]
        self.assertGreaterEqual(len(secret), 32)

        self.deploy("upgrade", {"config": {"ping_interval": 10000}, "clusterSecret": {"key": "renamed"}})
        self.assertEqual(self.mounted_secret(), secret)
        self.assertIn("ping_interval = 10000\n", self.read("configmap")["data"]["gossamer.toml"])
        self.assertNotEqual(self.read("deployment")["spec"]["template"], template, "a new configuration replaces the pods")

        self.helm("rollback", "chat", "1")
        self.assertEqual(self.mounted_secret(), secret)
        self.assertEqual(self.read("deployment")["spec"]["template"], template)
        self.assertNotIn("ping_interval", self.read("configmap")["data"]["gossamer.toml"])

        self.helm("uninstall", "chat")
        self.assertEqual(self.all("deployments,services,secrets,serviceaccounts,configmaps,poddisruptionbudgets"), [])
        self.deploy("install", {})
        self.assertNotEqual(self.mounted_secret(), secret)

    def test_the_secret_stays_when_renderings_are_applied(self):
        seen = set()
        for interval, flags in ((10000, []), (20000, []), (30000, ["--server-side", "--force-conflicts"])):
            self.kubectl("apply", *flags, "-f", "-", given=self.deploy("template", {"config": {"ping_interval": interval}}))
            seen.add(self.mounted_secret())
        self.assertEqual(len(seen), 1)

    def test_a_release_keeps_the_secret_that_it_has_stored(self):
        former = self.folder()
        (former / "Chart.yaml").write_text("{apiVersion: v2, name: gossamer, version: 0.8.0}")
        (former / "templates").mkdir()
        (former / "templates/secret.yaml").write_text(
            "{apiVersion: v1, kind: Secret, metadata: {name: chat-gossamer}, type: Opaque, data: {secret: c3RvcmVk}}")
        self.helm("install", "chat", former)
        for source in ({}, {}, {"key": "renamed"}, {"existingSecret": "chat-gossamer"}):
            self.deploy("upgrade", {"clusterSecret": source})
            self.assertEqual(self.mounted_secret(), b"stored")
            self.assertEqual(self.all("serviceaccounts"), [])

    def test_an_existing_secret_is_mounted_and_none_is_made(self):
        self.deploy("install", {"clusterSecret": {"existingSecret": "mine", "key": "word"}})
        self.assertEqual(self.all("secrets"), [])
        volumes = self.read("deployment")["spec"]["template"]["spec"]["volumes"]
        self.assertEqual([(one["secret"]["secretName"], one["secret"]["items"][0]["key"]) for one in volumes if "secret" in one],
                         [("mine", "word")])

    def test_naming_the_generated_secret_keeps_it(self):
        self.deploy("install", {})
        secret = self.mounted_secret()
        for _ in range(2):
            self.deploy("upgrade", {"clusterSecret": {"existingSecret": "chat-gossamer-generated"}})
            self.assertEqual(self.mounted_secret(), secret)

    def test_a_secret_of_the_user_may_have_the_name_of_the_release(self):
        self.kubectl("create", "secret", "generic", "chat-gossamer", "--from-literal=secret=mine")
        self.deploy("install", {"clusterSecret": {"existingSecret": "chat-gossamer"}})
        self.helm("uninstall", "chat")
        self.assertEqual(base64.b64decode(self.read("secret")["data"]["secret"]), b"mine")

    def replicas(self, release="chat"):
        return self.read("deployment", f"{release}-gossamer")["spec"]["replicas"]

    def test_turning_on_autoscaling_keeps_the_pods(self):
        for release, server_side in (("client", "false"), ("chat", "true")):
            with self.subTest(release):
                self.helm("install", release, CHART, "--set=replicaCount=5", f"--server-side={server_side}")
                upgrade = ("upgrade", release, CHART, "--set=autoscaling.enabled=true")
                for _ in range(2):
                    self.helm(*upgrade)
                    self.assertEqual(self.replicas(release), 5)
                self.kubectl("scale", f"deployment/{release}-gossamer", "--replicas=7")  # as the autoscaler does
                for _ in range(2):
                    self.helm(*upgrade)
                    self.assertEqual(self.replicas(release), 7)
        self.kubectl("scale", "deployment/chat-gossamer", "--replicas=4")
        self.helm("rollback", "chat")
        self.assertEqual(self.replicas(), 4)

    def test_an_upgrade_takes_the_number_back_only_by_force(self):
        self.deploy("install", {})
        self.kubectl("scale", "deployment/chat-gossamer", "--replicas=5")
        self.assertIn("conflict", try_tool("helm", "-n", self.namespace, "upgrade", "chat", CHART).stderr)
        self.deploy("upgrade", {"replicaCount": 5})
        self.helm("upgrade", "chat", CHART, "--set=replicaCount=2", "--force-conflicts")
        self.assertEqual(self.replicas(), 2)

    def test_restricted_admits_every_object(self):
        for release, values in (("chat", EVERYTHING), ("a." + "b" * 51, KEPT | {"ingress": {"enabled": True}})):
            manifests = self.deploy("template", values, release)
            self.assertIn("deployment.apps/", output_of(self.dry_run(manifests)))
        # Helm itself only warns of a violation. This shows that the dry run does refuse one.
        refused = self.dry_run(manifests.replace("allowPrivilegeEscalation: false", "allowPrivilegeEscalation: true"))
        self.assertEqual(refused.returncode, 1)
        self.assertIn("restricted", refused.stderr)

    def test_the_optional_objects_select_the_pods(self):
        self.deploy("install", EVERYTHING)
        (pod,) = self.pods(1)  # no autoscaler runs here, and the chart must leave the number to it
        ports = {port["name"]: (port["containerPort"], port["protocol"]) for port in pod["spec"]["containers"][0]["ports"]}
        services = self.all("services")
        for service in services:
            self.assertTrue(selects(service["spec"]["selector"], pod))
        self.assertEqual([port["targetPort"] for port in self.read("service")["spec"]["ports"]], ["http"])
        self.assertTrue(selects(self.read("pdb")["spec"]["selector"]["matchLabels"], pod))
        self.assertEqual([selects(one["labelSelector"]["matchLabels"], pod) for one in pod["spec"]["topologySpreadConstraints"]],
                         [True, True])
        self.assertEqual(self.read("hpa")["spec"]["scaleTargetRef"]["name"], self.read("deployment")["metadata"]["name"])
        self.assertEqual([rule["http"]["paths"][0]["backend"]["service"] for rule in self.read("ingress")["spec"]["rules"]],
                         [{"name": "chat-gossamer", "port": {"name": "http"}}] * 2)

        policy = self.read("networkpolicy")["spec"]
        self.assertTrue(selects(policy["podSelector"]["matchLabels"], pod))
        allowed = {(port["port"], port["protocol"]): rule["from"] for rule in policy["ingress"] for port in rule["ports"]}
        self.assertEqual(allowed, {
            ports["http"]: EVERYTHING["networkPolicy"]["clientsFrom"], ports["ops"]: PROMETHEUS,
            ports["cluster-tcp"]: [{"podSelector": policy["podSelector"]}],
            ports["cluster-udp"]: [{"podSelector": policy["podSelector"]}]})

        monitor = self.read("servicemonitor")["spec"]
        (scraped,) = [service for service in services if selects(monitor["selector"]["matchLabels"], service)]
        self.assertEqual(scraped["metadata"]["labels"][monitor["jobLabel"]], "gossamer")
        self.assertIn(monitor["endpoints"][0]["port"], [port["name"] for port in scraped["spec"]["ports"]])

    def volume(self, volume, group):
        """The folder that a kubelet would make."""
        folder = self.folder()
        os.chown(folder, 0, group)
        folder.chmod(0o2777)
        if claim := volume.get("persistentVolumeClaim"):
            return self.claims.setdefault(self.read("pvc", claim["claimName"])["metadata"]["uid"], folder)
        if "configMap" in volume:
            mode, files = volume["configMap"]["defaultMode"], self.read("configmap", volume["configMap"]["name"])["data"]
        elif "secret" in volume:
            mode, data = volume["secret"]["defaultMode"], self.secret_data(volume["secret"]["secretName"])
            items = volume["secret"].get("items", [{"key": key, "path": key} for key in data])
            files = {item["path"]: base64.b64decode(data[item["key"]]).decode() for item in items}
        else:
            self.assertIn("emptyDir", volume)
            return folder
        (folder / "..data").mkdir()
        for name, text in files.items():
            (folder / "..data" / name).write_text(text)
            (folder / "..data" / name).chmod(mode)
            (folder / name).symlink_to(f"..data/{name}")
        return folder

    def value_from(self, source, fields):
        """The value that a kubelet would give a variable."""
        if secret := source.get("secretKeyRef"):
            return base64.b64decode(self.read("secret", secret["name"])["data"][secret["key"]]).decode()
        return fields[source["fieldRef"]["fieldPath"]]

    def start_pod(self, pod, address, hosts="", alone=True, program=None, kind="containers"):
        """Pods that are not alone share the test's network, so they listen on their own address instead of on all."""
        add_address(address)
        spec, (container,) = pod["spec"], pod["spec"][kind]
        fields = {"status.podIP": address, "metadata.name": pod["metadata"]["name"], "spec.nodeName": "machine1.example"}
        variables = {one["name"]: one.get("value") or self.value_from(one["valueFrom"], fields) for one in container["env"]}
        if not alone:
            variables = {name: value.replace("[::]", address) for name, value in variables.items()}
        security = spec["securityContext"]
        volumes = self.volumes.setdefault((pod["metadata"]["name"], address), {})
        volumes |= {one["name"]: self.volume(one, security["fsGroup"]) for one in spec["volumes"] if one["name"] not in volumes}
        mounts = {one["mountPath"]: (volumes[one["name"]], not one.get("readOnly")) for one in container["volumeMounts"]}
        if program:
            mounts["/opt"] = (program.parent, False)
        return self.start(Container, image, container.get("args", ()), variables, {"/etc/hosts": hosts}, mounts,
                          f"{security['runAsUser']}:{security['runAsGroup']}",
                          [f"/opt/{program.name}"] if program else container.get("command"))

    def start_init(self, pod, address):
        return self.start_pod(pod, address, kind="initContainers")

    @staticmethod
    def probe(pod, address, kind):
        (container,) = pod["spec"]["containers"]
        request = container[f"{kind}Probe"]["httpGet"]
        (port,) = [one["containerPort"] for one in container["ports"] if one["name"] == request["port"]]
        return get(address, port, request["path"])[0]

    def test_a_pod_serves_with_its_options_on_ipv4_and_ipv6(self):
        options = {"max_http_buffer_size": 2000000, "send_cap_bytes": 10**12, "cookie": True, "redis_key": 'a "b" <c> \\ é',
                   "trusted_proxies": ["10.0.0.0/8", "fd00::/8"]}
        self.deploy("install", {"replicaCount": 1, "config": options, "drain": {"delaySeconds": 0}})
        (pod,) = self.pods(1)
        for address in ("10.244.0.1", "fd00::1"):
            with self.subTest(address):
                node = self.start_pod(pod, address)
                node.wait_for("it is ready", lambda address=address: self.probe(pod, address, "readiness") == 200)
                self.assertEqual([self.probe(pod, address, kind) for kind in ("startup", "liveness")], [200, 200])
                self.assertIn("<html", get(address, 3000, "/")[1], "the chat is public")
                self.assertIn("<html", get("127.0.0.1", 3000, "/")[1], "kubectl port-forward connects to loopback")
                printed = node.execute("gossamer", "--print-config").stdout
                for option, value in options.items():
                    self.assertIn(f"\n{option} = {json.dumps(value, ensure_ascii=False)}", printed)
                node.terminate()
                self.assertEqual(node.exit_code(), 0, node.log())

    def test_the_manuals_values_turn_the_admin_ui_on(self):
        section = (DEPLOY.parent / "docs/reference/containers.md").read_text().split("### The Admin UI")[1]
        password = secrets.token_hex(16)
        self.kubectl("create", "secret", "generic", "chat-admin", f"--from-literal=password={password}")
        self.deploy("install", re.search(r"(?s)```yaml\n(.*?)```", section)[1] + "replicaCount: 1\n")
        (pod,) = self.pods(1)
        self.assertNotIn(password, self.helm("get", "all", "chat") + json.dumps(pod))
        node = self.start_pod(pod, "10.244.7.1", f"10.244.7.1 {self.peers}\n")
        node.wait_for("it is ready", lambda: self.probe(pod, "10.244.7.1", "readiness") == 200)
        assert_serves_admin_ui(self, "127.0.0.1:9464", password)  # kubectl port-forward connects to loopback.

    def test_an_upgrade_moves_a_config_with_a_password_into_a_secret(self):
        self.deploy("install", {})
        templates = []
        for password in ("the first password", "the first password", "the second password"):
            self.deploy("upgrade", {"config": {"admin_ui_password": password}})
            self.assertEqual(self.all("configmaps"), [])
            templates.append(self.read("deployment")["spec"]["template"])
            folder = self.volume(templates[-1]["spec"]["volumes"][0], os.getgid())
            self.assertIn(f'admin_ui_password = "{password}"\n', (folder / "gossamer.toml").read_text())
            self.assertEqual((folder / "peers.sh").read_text(), (CHART / "files/peers.sh").read_text())
        self.assertEqual([one == templates[0] for one in templates], [True, True, False], "only a change replaces the pods")
        self.helm("rollback", "chat", "1")
        self.assertEqual([one["metadata"]["name"] for one in self.all("configmaps,secrets")],
                         ["chat-gossamer", "chat-gossamer-generated"])

    def install_backend(self, persistence):
        self.kubectl("create", "secret", "generic", "backend", f"--from-literal=api={API_KEY}")
        values = {"replicaCount": 1, "config": {"app": "backend", "auth_anonymous": True}, "drain": {"delaySeconds": 0},
                  "backendSecret": {"existingSecret": "backend", "keys": {"apiKey": "api"}}, "persistence": persistence}
        self.assertEqual("chat-gossamer-keeper-0" in self.deploy("install", values), not persistence)
        return values

    def keeper(self):
        return next(pod for pod in self.pods(2) if pod["metadata"]["name"] == "chat-gossamer-keeper-0")

    def count_and_revoke(self, name, template=None, **security):
        """Runs a pod of this name, and returns how many revoked users it knew at its start."""
        pod = (template or self.read("deployment")["spec"]["template"]) | {"metadata": {"name": name}}
        pod["spec"]["securityContext"] |= security
        self.assertEqual(self.start_pod(pod, "10.244.6.1", f"10.244.6.1 {self.peers}\n", kind="initContainers").exit_code(), 0)
        node = self.start_pod(pod, "10.244.6.1", f"10.244.6.1 {self.peers}\n")
        node.wait_for("it is ready", lambda: self.probe(pod, "10.244.6.1", "readiness") == 200)
        self.assertEqual(node.linked_members(), [name])
        count = revoked_users()
        revoke()
        node.terminate()
        self.assertEqual(node.exit_code(), 0, node.log())
        return count

    def test_by_default_revoked_users_outlast_all_pods(self):
        dns = self.enterContext(Dns())
        values = self.install_backend(None) | {"peerWaitSeconds": 3}  # as after --reuse-values
        self.assertEqual(self.count_and_revoke("first", self.keeper()), 0)
        self.assertEqual(self.read("pvc", "revoked-users-chat-gossamer-keeper-0")["spec"], {
            "accessModes": ["ReadWriteOnce"], "resources": {"requests": {"storage": "1Gi"}}, "volumeMode": "Filesystem"})
        self.deploy("upgrade", values | {"replicaCount": 0})
        until(lambda: not self.all("pods"), lambda: "no pods")
        self.deploy("upgrade", values)
        keeper = self.keeper()
        (other,) = [pod for pod in self.pods(2) if pod["metadata"]["name"] != keeper["metadata"]["name"]]

        dns.names[self.peers] = ["10.244.6.2", "10.244.6.3"]
        add_address("10.244.6.2")
        early = self.start_init(other, "10.244.6.3")
        self.assertEqual(early.exit_code(), 1, "a pod without the list must not start")
        self.assertIn("revoked users are unknown", early.log())

        self.assertEqual(self.start_init(keeper, "10.244.6.2").exit_code(), 0)
        node = self.start_pod(keeper, "10.244.6.2", alone=False)
        node.wait_for("it is ready", lambda: self.probe(keeper, "10.244.6.2", "readiness") == 200)
        self.assertEqual(self.start_init(other, "10.244.6.3").exit_code(), 0)
        node = self.start_pod(other, "10.244.6.3", alone=False)
        node.wait_for("it has the list", lambda: self.probe(other, "10.244.6.3", "readiness") == 200 and
                      revoked_users("10.244.6.3:9464") == 1)

    def test_an_upgrade_names_the_way_past_pods_that_cannot_start(self):
        dns = self.enterContext(Dns())
        values = self.install_backend({"enabled": True})
        until(lambda: self.read("deployment")["status"].get("replicas"), lambda: "the first pod")
        notes = self.deploy("upgrade", values | {"image": {"tag": "mended"}})

        def is_mended(pod):
            return pod["spec"]["containers"][0]["image"].endswith(":mended")

        (pod,) = filter(is_mended, self.pods(2))
        dns.names[self.peers] = ["10.244.7.1", "10.244.7.2"]
        add_address("10.244.7.1")
        node = self.start_pod(pod, "10.244.7.2")
        node.wait_for("it waits for the old pod", lambda: "(missing: 10.244.7.1)" in get("10.244.7.2", 9464, "/readyz")[1])
        self.assertEqual(len(self.all("pods")), 2, "Kubernetes keeps the old pod until the new one is ready")
        node.close()

        tool(*re.search(r"kubectl .* delete .*", notes)[0].split())
        until(lambda: list(map(is_mended, self.all("pods"))) == [True], lambda: "only a mended pod")
        dns.names[self.peers] = ["10.244.7.3"]
        node = self.start_pod(pod, "10.244.7.3")
        node.wait_for("it is ready", lambda: self.probe(pod, "10.244.7.3", "readiness") == 200)

    def test_the_platform_may_choose_the_user(self):
        values = self.install_backend(None)
        values["config"]["admin_ui_password"] = secrets.token_hex()  # It makes the configuration a Secret too.
        for choice in (False, None):  # the second as after --reuse-values
            text = self.deploy("template", values | {"platformUser": choice})
            self.assertEqual(set(re.findall(r"(?:runAsUser|defaultMode): (\d+)", text)), {"65532", str(0o440)})
        self.deploy("upgrade", values | {"platformUser": True})
        until(lambda: sum("runAsUser" not in pod["spec"]["securityContext"] for pod in self.all("pods")) == 2,
              lambda: "Pod Security admits the new pods")
        keeper = self.read("pod", "chat-gossamer-keeper-0")
        self.assertNotRegex(self.helm("get", "manifest", "chat"), "runAsUser|runAsGroup|fsGroup")
        user = 1000730000
        for name, group, volume_group in (("openshift", 0, user), ("without-fsgroup", user, 0)):
            self.claims.clear()
            counts = [self.count_and_revoke(name, keeper, runAsUser=user, runAsGroup=group, fsGroup=volume_group)
                      for _ in range(2)]
            self.assertEqual(counts, [0, 1], name)

    def test_with_persistence_revoked_users_outlast_the_release(self):
        values = self.install_backend({"enabled": True, "accessMode": None, "size": None})
        self.assertEqual(self.read("pvc")["spec"]["accessModes"], ["ReadWriteMany"])
        self.assertEqual(self.count_and_revoke("a"), 0)
        self.helm("uninstall", "chat")
        self.deploy("install", values)
        self.assertNotIn("deletionTimestamp", self.read("pvc")["metadata"])
        self.assertEqual(self.count_and_revoke("b"), 1)

    def test_an_upgrade_may_bring_a_volume_of_the_user_for_the_state(self):
        self.deploy("install", {})
        claim = {"claimName": "mine"}
        for values in ({"persistence": {"enabled": True, "existingClaim": "mine"}},
                       {"extraVolumes": [{"name": "state", "persistentVolumeClaim": claim}],
                        "extraVolumeMounts": [{"name": "state", "mountPath": "/var/lib/gossamer"}],
                        "env": [{"name": "STATE_DIRECTORY", "value": "/var/lib/gossamer/chat"}]}):
            self.deploy("upgrade", values)
            pod = self.read("deployment")["spec"]["template"]["spec"]
            (name,) = [one["name"] for one in pod["containers"][0]["volumeMounts"] if one["mountPath"] == "/var/lib/gossamer"]
            self.assertIn({"name": name, "persistentVolumeClaim": claim}, pod["volumes"])
            self.assertEqual(self.all("pvc"), [])

    def test_a_program_of_the_user_joins_and_answers_the_probes(self):
        self.deploy("install", {"replicaCount": 2, "env": [{"name": "PORT", "value": "3001"}]})  # the pods share a network here
        ours, theirs = self.pods(2)
        program = self.folder() / "game"
        sh("strip", "-o", program, os.environ["OWN_PROGRAM"])
        program.parent.chmod(0o755)
        hosts = f"10.244.2.1 {self.peers}\n"
        node = self.start_pod(ours, "10.244.2.1", hosts, alone=False)
        game = self.start_pod(theirs, "10.244.2.2", hosts, alone=False, program=program)
        game.wait_for("it is ready", lambda: self.probe(theirs, "10.244.2.2", "readiness") == 200)
        game.wait_for("it has joined", lambda: theirs["metadata"]["name"] in node.linked_members())

    def test_pods_of_a_first_install_are_ready_only_as_one_cluster(self):
        dns = self.enterContext(Dns())
        self.deploy("install", {"config": {"lanes": 1}})
        pods = {f"10.244.3.{number}": pod for number, pod in enumerate(self.pods(3), 1)}
        inits = [self.start_init(pod, address) for address, pod in pods.items()]
        add_address("10.244.3.9")
        for cached in ([], ["10.244.3.9"]):  # no answer yet, and a pod from before a scale to zero
            dns.names[self.peers] = cached
            time.sleep(4)
            self.assertEqual([init.is_running() for init in inits], [True] * 3, cached)
        dns.names[self.peers] = list(pods)
        self.assertEqual([init.exit_code(20) for init in inits], [0] * 3)

        dns.names.clear()  # the nodes reach another DNS server, which has still cached the failure
        nodes = {address: self.start_pod(pod, address, alone=False) for address, pod in pods.items()}
        for address, node in nodes.items():
            node.wait_for("it is ready", lambda address=address: self.probe(pods[address], address, "readiness") == 200)
        self.assertEqual(chat(*(f"http://{address}:3000" for address in pods)), 9)

    def test_a_pod_beside_a_running_node_does_not_wait_for_the_cache(self):
        dns = self.enterContext(Dns())
        self.deploy("install", {"replicaCount": 2, "config": {"lanes": 1}})
        first, second = self.pods(2)
        for running, new in (("10.244.4.1", "10.244.4.2"), ("fd00:4::1", "fd00:4::2")):
            with self.subTest(new):
                dns.names[self.peers] = [running]
                self.assertEqual(self.start_init(first, running).exit_code(20), 0)
                old = self.start_pod(first, running)
                old.wait_for("it is ready", lambda running=running: self.probe(first, running, "readiness") == 200)
                self.assertEqual(self.start_init(second, new).exit_code(20), 0)
                self.assertNotRegex(old.log(), "(?i)warn|error")

                seeds = ("bash", "/etc/gossamer/peers.sh", "seeds")
                self.assertEqual(old.execute(*seeds).stdout.split(), [running, running])
                (self.volumes[first["metadata"]["name"], running]["tmp"] / "peers").write_text(f"{int(time.time())} {new}\n")
                self.assertEqual(old.execute(*seeds).stdout.split(), [running], "the stored answer has expired")
                old.close()

    def test_a_pod_starts_after_the_wait_if_dns_never_lists_it(self):
        self.enterContext(Dns())
        self.deploy("install", {"replicaCount": 1, "peerWaitSeconds": 2})
        (pod,) = self.pods(1)
        init = self.start_init(pod, "10.244.5.1")
        self.assertEqual(init.exit_code(20), 0)
        self.assertIn("starting anyway", init.log())

    def test_a_waiting_pod_ends_on_sigterm(self):
        self.enterContext(Dns())
        self.deploy("install", {"replicaCount": 1})
        init = self.start_init(*self.pods(1), "10.244.5.2")
        init.wait_for("it waits", lambda: attempt("pgrep", "-x", "-P", init.pid(), "sleep").stdout)
        init.terminate()
        self.assertEqual(init.exit_code(20), 143)

    def test_pods_find_each_other_by_the_headless_service(self):
        self.deploy("install", {"config": {"lanes": 1}, "drain": {"delaySeconds": 5, "timeSeconds": 1}})
        pods = {f"10.244.1.{number}": pod for number, pod in enumerate(self.pods(3), 1)}
        for address, pod in pods.items():
            self.kubectl("patch", "pod", pod["metadata"]["name"], "--subresource=status", "--type=merge", "-p",
                         json.dumps({"status": {"podIP": address, "podIPs": [{"ip": address}]}}))

        # The cluster's DNS answers with the ready endpoints of a headless service. None of these pods is ready.
        (service,) = [one["metadata"]["name"] for one in self.all("services") if one["spec"]["clusterIP"] == "None"]

        def published():
            slices = [one for one in self.all("endpointslices") if selects({"kubernetes.io/service-name": service}, one)]
            found = [end["addresses"][0] for one in slices for end in one["endpoints"] or [] if end["conditions"]["ready"]]
            return len(found) == 3 and found

        name = f"{service}.{self.namespace}.svc.cluster.local"
        hosts = "".join(f"{address} {name}\n" for address in until(published, lambda: "endpoints"))
        nodes = {address: self.start_pod(pod, address, hosts, alone=False) for address, pod in pods.items()}
        names = sorted(pod["metadata"]["name"] for pod in pods.values())
        for address, node in nodes.items():
            node.wait_for("it is ready", lambda address=address: self.probe(pods[address], address, "readiness") == 200)
            node.wait_for("it has links to all", lambda node=node: node.linked_members() == names)
        self.assertEqual(chat(*(f"http://{address}:3000" for address in pods)), 9)

        address, node = nodes.popitem()
        node.terminate()
        node.wait_for("it is unready", lambda: self.probe(pods[address], address, "readiness") == 503)
        self.assertEqual(get(address, 3000, "/")[0], 200)
        self.assertEqual(node.exit_code(pods[address]["spec"]["terminationGracePeriodSeconds"]), 0, node.log())
        self.assertEqual(chat(*(f"http://{address}:3000" for address in nodes)), 6)


if __name__ == "__main__":
    unittest.main()
