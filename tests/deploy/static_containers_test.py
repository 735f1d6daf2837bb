"""The Dockerfile, compose.yaml and the chart agree with the program and with each other. Needs no tools."""

import json
import re
import unittest
from pathlib import Path

REPOSITORY = Path(__file__).resolve().parents[2]
CHART = "deploy/helm/gossamer"


def read(name):
    return (REPOSITORY / name).read_text()


def find(pattern, text):
    found = re.findall(pattern, text, re.M)
    assert found, f"nothing matches {pattern}"
    return found


def default_values():
    """The keys of values.yaml, each with the keys below it."""
    return {key: re.findall(r"^  (\w+):", below, re.M)
            for key, below in find(r"^(\w+):.*\n((?:  .*\n)*)", read(f"{CHART}/values.yaml"))}


OPTIONS = dict(find(r"^\| `(\w+)` \| `(.*?)` \|", read("docs/reference/options.md")))
HANDOVER_S = int(find(r"handover_max\{(\d+)'000\}", read("runtime/base/timeouts.hpp"))[0])
DOCKERFILE = read("deploy/Dockerfile")
COMPOSE = read("deploy/compose.yaml")
DEPLOYMENT = read(f"{CHART}/templates/deployment.yaml")
SCHEMA = json.loads(read(f"{CHART}/values.schema.json"))["properties"]
VARIABLES = find(r"name: (GOSSAMER_\w+)", DEPLOYMENT.partition(" containers:")[2])
SET_BY_CHART = {name.removeprefix("GOSSAMER_").lower() for name in VARIABLES}


class Containers(unittest.TestCase):
    def test_every_option_exists(self):
        variables = find(r"\bGOSSAMER_([A-Z_]+)", DOCKERFILE + COMPOSE + read(f"{CHART}/values.yaml"))
        used = {*map(str.lower, variables), *SET_BY_CHART, *default_values()["config"], *SCHEMA["config"]["properties"]}
        self.assertEqual(used - OPTIONS.keys(), {"config"})

    def test_the_image_knows_the_default_addresses(self):
        self.assertEqual(find(r"^EXPOSE (\d+)", DOCKERFILE), [OPTIONS["port"]])
        self.assertEqual(find(r"GOSSAMER_OPS_LISTEN:-(.*?)\}", DOCKERFILE), [json.loads(OPTIONS["ops_listen"])])

    def test_the_chart_and_the_image_have_the_same_user_and_folders(self):
        ((user, group),) = find(r"^USER ([1-9]\d*):([1-9]\d*)$", DOCKERFILE)
        self.assertEqual(find(r"(?:runAsUser|runAsGroup|fsGroup): (\d+)", DEPLOYMENT), [user, group, group])
        self.assertEqual(find(r'user: "0:(\d+)"', COMPOSE), [group])
        self.assertEqual(find(r'(\w+_dir) = "(.*?)"', DOCKERFILE), find(r"^  (\w+_dir): (.*)", read(f"{CHART}/values.yaml")))

    def test_a_volume_holds_the_state_directory(self):
        folder = find(r"^ENV STATE_DIRECTORY=(.*)", DOCKERFILE)
        self.assertEqual(find(r"^VOLUME (.*)", DOCKERFILE), folder)
        self.assertEqual(find(r'"state:(.*?)"', COMPOSE), folder)
        self.assertEqual(find(r"(?:STATE_DIRECTORY, value|revoked-users, mountPath): (.*)}", DEPLOYMENT), folder * 2)
        self.assertNotIn("GOSSAMER_CLUSTER_STATE_DIR", DOCKERFILE + COMPOSE + DEPLOYMENT, "it would win over a user's file")

    def test_any_version_of_postgres_has_its_data_at_the_top_of_the_volume(self):
        self.assertEqual(find(r"PGDATA: (\S+)", COMPOSE), find(r'"database:(.*?)"', COMPOSE))

    def test_the_context_has_every_folder_of_the_build(self):
        (folders,) = find(r"^foreach\(folder([^)]*)\)", read("CMakeLists.txt"))
        needed = {folder.split("/")[0] for folder in folders.split()} | {"cmake", "deploy", "examples"}
        lists = [path for top in needed for name in ("CMakeLists.txt", "*.cmake") for path in (REPOSITORY / top).rglob(name)]
        needed |= set(find(r"PROJECT_SOURCE_DIR}/(\w+)", "".join(map(read, lists))))
        self.assertEqual(needed - set(find(r"^!(.*)", read("deploy/Dockerfile.dockerignore"))), set())

    def test_compose_turns_the_shipped_servers_into_its_nodes(self):
        (source,) = find(r'"\./(nginx/[\w.-]+):', COMPOSE)
        ((old, new),) = find(r"sed 's/(.*?)/(.*?)/'", COMPOSE)
        servers = find(r"^ +server (\S+) max_fails", re.sub(old, new, read(f"deploy/{source}")))
        self.assertEqual(servers, [f"{host}:{OPTIONS['port']}" for host in find(r"GOSSAMER_HOST: (.*)", COMPOSE)])

    def test_compose_can_recover_every_client_of_a_node(self):
        self.assertIn('GOSSAMER_CONNECTION_STATE_RECOVERY: "true"', COMPOSE)
        self.assertNotIn("RECOVERY_SESSIONS_MAX", COMPOSE, "only the default follows the number of clients")

    def test_the_nodes_of_compose_vote_under_fixed_names_that_are_all_seeds(self):
        (seeds,) = find(r"GOSSAMER_CLUSTER_JOIN: (.*)", COMPOSE)
        self.assertEqual(find(r"^    hostname: (.*)", COMPOSE), seeds.split(","))

    def test_unready_pods_are_seeds_because_the_first_ones_wait_for_each_other(self):
        for file in (f"{CHART}/templates/peers.yaml", "examples/express/kubernetes.yaml"):
            self.assertIn("publishNotReadyAddresses: true", read(file))

    def test_the_express_example_has_the_cookies_of_the_manual(self):
        cookies = r"^ +(\S+: .*stickiness.*|\S+sticky.*)"
        manual = read("docs/reference/containers.md")
        self.assertEqual(find(cookies, read("examples/express/kubernetes.yaml")), find(cookies, manual))

    def test_the_cluster_ports_of_the_express_example_cover_three_generations(self):
        text = read("examples/express/kubernetes.yaml")
        last_port = 7946 + 3 * int(find(r'name: WORKERS, value: "(\d+)"', text)[0])
        for protocol in ("TCP", "UDP"):
            self.assertEqual([*map(int, find(rf"port: (\d+), protocol: {protocol}", text))], [*range(7946, last_port + 1)])
        self.assertEqual(find(r"7946 to (\d+)", read("docs/node-deployment.md")), [str(last_port)])
        self.assertIn("local.cluster_port + 3 * local.workers", read("deploy/terraform/examples/express/settings.tf"))

    def test_compose_passes_the_admin_uis_password_as_a_secret(self):
        ((variable, secret),) = find(r"GOSSAMER_ADMIN_UI_PASSWORD_FILE: \$\{(\w+):\+/run/secrets/(\w+)\}", COMPOSE)
        self.assertEqual(find(r"^  secrets: \[(.*)\]", COMPOSE), [secret])
        self.assertEqual(find(rf'^  {secret}: \{{file: "\$\{{(\w+):-', COMPOSE), [variable])
        self.assertIn(f"| `{variable}` |", read("docs/reference/containers.md"))

    def test_compose_outwaits_the_drain_and_the_handover(self):
        (drain,), (grace,) = find(r'GOSSAMER_DRAIN_TIME: "(\d+)"', COMPOSE), find(r"stop_grace_period: (\d+)s", COMPOSE)
        self.assertGreaterEqual(int(grace), int(drain) / 1000 + HANDOVER_S + 15 + int(OPTIONS["hook_timeout"]) / 1000)

    def test_the_chart_knows_the_longest_handover(self):
        self.assertEqual(find(r"\{\{ max (\d+) ", read(f"{CHART}/templates/_helpers.tpl")), [str(HANDOVER_S)])

    def test_a_failing_update_of_the_package_lists_ends_no_script(self):
        scripts = [*(REPOSITORY / "deploy").rglob("*.sh"), *(REPOSITORY / "tests/deploy").glob("*.sh"), "deploy/Dockerfile"]
        for rest in find(r'^[^#"\n]*(?:apt-get|run_apt)[^"\n]* update\b(.*)', "".join(map(read, scripts))):
            self.assertRegex(rest, r"^ \|\| (?!.*\b(die|exit)\b)")

    def test_the_chart_has_the_version_of_the_program(self):
        self.assertEqual(find(r'^appVersion: "(.*)"', read(f"{CHART}/Chart.yaml")),
                         find(r"^project\(gossamer VERSION (\S+)", read("CMakeLists.txt")))

    def test_the_schema_has_the_keys_of_the_values(self):
        values = default_values()
        self.assertEqual(SCHEMA.keys() - {"global"}, values.keys())
        for key, rule in SCHEMA.items():
            if rule.get("additionalProperties") is False:
                self.assertEqual(sorted(rule["properties"]), sorted(values[key]), key)

    def test_the_schema_refuses_options_that_the_chart_sets(self):
        refused = {option for option, rule in SCHEMA["config"]["properties"].items() if rule is False}
        self.assertEqual(SET_BY_CHART - refused, {"config", "cluster_machine"})  # The chart gives way to the user's value.
        self.assertEqual(SCHEMA["env"]["items"]["properties"]["name"]["not"]["enum"] + ["GOSSAMER_CLUSTER_MACHINE"], VARIABLES)


if __name__ == "__main__":
    unittest.main()
