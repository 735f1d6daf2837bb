"""The deployments use the values of `gossamer init`, apart from the differences that deploy/README.md explains."""

import os
import re
import subprocess
import tempfile
import unittest
from pathlib import Path

from static_containers_test import CHART, COMPOSE, find, read

# Each installation has its own values for these options.
OWN = {"app", "auth_secret", "auth_audience", "api_key", "cluster_secret"}


def run(*arguments):
    return subprocess.run([os.environ["GOSSAMER_PROGRAM"], *arguments], env={}, check=True, text=True, stdout=subprocess.PIPE,
                          timeout=60).stdout


def settings(text):
    """Reads the assignments of TOML, YAML or HCL. Variables get their options' names, and seconds become milliseconds."""
    return {name.lower(): re.sub(r"^(\d+)s$", r"\g<1>000", value)
            for name, value in find(r'^ *(?:GOSSAMER_)?(\w+) *[:=] +"?([^"\s]+)', text)}


def backend_example(page, language):
    return find(rf"(?s)# A backend in any language\n.*?```{language}\n(.*?)```", read(page))[0]


class Init(unittest.TestCase):
    def assert_differences(self, given, expected):
        with tempfile.TemporaryDirectory() as folder:
            file = Path(folder, "gossamer.toml")
            run("init", "--nodes", "3", file)
            wanted = settings(file.read_text())
        self.assertEqual({name for name in wanted.keys() - OWN if given.get(name) != wanted[name]}, expected)
        for name in expected:
            self.assertIn(f"`{name}`", read("deploy/README.md"))

    def test_compose(self):
        self.assert_differences(settings(COMPOSE), {"drain_delay", "user_sockets_max"})

    def test_the_chart(self):
        given = settings(read(f"{CHART}/values.yaml") + read(f"{CHART}/values-production.yaml")
                         + backend_example("docs/containers.md", "yaml"))
        given |= {f"drain_{name}": given[f"{name}seconds"] + "000" for name in ("delay", "time")}
        self.assert_differences(given, set())

    def test_the_terraform_examples(self):
        for name in ("alb", "nlb"):
            with self.subTest(name):
                given = settings(read(f"deploy/terraform/examples/{name}/main.tf") + backend_example("docs/aws.md", "hcl"))
                self.assert_differences(given, {"drain_delay", "drain_time"})


if __name__ == "__main__":
    unittest.main()
