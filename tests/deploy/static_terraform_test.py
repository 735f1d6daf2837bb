"""Checks of the Terraform files that need no tool. They rely on the layout that `terraform fmt` gives."""

import re
import unittest
from pathlib import Path

ROOT = Path(__file__).resolve().parents[2]
MODULE = ROOT / "deploy" / "terraform"
FOLDERS = [MODULE, *(MODULE / "examples" / name for name in ("vpc", "nlb", "alb", "express"))]


def text(folder, pattern="*.tf"):
    return "\n".join(file.read_text() for file in sorted(folder.glob(pattern)) if file.is_file())


def blocks(folder, kind):
    return dict(re.findall(rf'(?ms)^{kind} "(\w+)" {{\n(.*?)^}}', text(folder)))


class StaticTerraform(unittest.TestCase):
    def each(self, kind, folders=FOLDERS):
        for folder in folders:
            found = blocks(folder, kind)
            self.assertTrue(found, f"{folder.name} has no {kind}")
            for name, body in found.items():
                yield folder, name, body

    def test_variables_are_typed_described_and_used(self):
        for folder, name, body in self.each("variable"):
            with self.subTest(folder=folder.name, variable=name):
                self.assertRegex(body, r"(?m)^  type += ")
                self.assertRegex(body, r'(?m)^  description += ".+\."$')
                self.assertTrue(re.search(rf"\bvar\.{name}\b", text(folder).replace(body, "")), "unused")

    def test_the_modules_variables_are_validated_by_name(self):
        for _, name, body in self.each("variable", [MODULE]):
            with self.subTest(name):
                messages = re.findall(r'error_message = "(\w+)', body)
                self.assertEqual(set(messages), set() if re.search(r"(?m)^  type += bool$", body) else {name})

    def test_outputs_are_described(self):
        for folder, name, body in self.each("output"):
            with self.subTest(folder=folder.name, output=name):
                self.assertRegex(body, r'(?m)^  description += ".+\."$')

    def test_versions_are_constrained_alike(self):
        constraints = {tuple(re.findall(r'version += "(.+?)"', (folder / "versions.tf").read_text())) for folder in FOLDERS}
        self.assertEqual([len(pair) for pair in constraints], [2], constraints)

    def test_a_newer_engine_changes_no_existing_server(self):
        resources = re.findall(r"(?ms)^resource .*?^}", "".join(map(text, FOLDERS)))
        servers = [body for body in resources if re.search(r"engine_version += ", body)]
        self.assertEqual(len(servers), 2)
        for body in servers:
            versioned = re.findall(r"(?m)^  (engine_version|parameter_group_name) += ", body)
            self.assertIn(f"ignore_changes = [{', '.join(versioned)}]", body)

    def test_only_examples_configure_a_provider(self):
        self.assertEqual([folder.name for folder in FOLDERS if blocks(folder, "provider")], ["nlb", "alb", "express"])

    def test_the_instance_gets_the_settings_that_it_reads(self):
        given = set(re.findall(r"(?m)^    ([A-Z0-9_]+) += ", text(MODULE, "main.tf")))
        scripts = text(MODULE / "instance", "*.py")
        read = set(re.findall(r"""settings\[['"](\w+)['"]\]""", scripts))
        self.assertGreater(len(read), 5)
        self.assertEqual(read - given, set())

    def test_the_role_allows_the_calls_of_the_instance_and_no_others(self):
        allowed = set(re.findall(r'"(\w+:[A-Z]\w+)"', " ".join(re.findall(r"Action += \[.*\]", text(MODULE, "iam.tf")))))
        queries = re.findall(r"""query\(\s*['"](\w+)['"],\s*['"](\w+)['"]""", text(MODULE / "instance", "*.py"))
        called = {f"{service.replace('monitoring', 'cloudwatch')}:{action}" for service, action in queries}
        self.assertEqual(allowed, called | {"s3:GetObject", "s3:GetObjectVersion", "ssm:GetParameter"})

    def test_the_options_that_the_module_sets_exist_and_are_refused_to_users(self):
        options = set(re.findall(r"(?m)^\| `(\w+)`", (ROOT / "docs/reference/options.md").read_text()))
        main = text(MODULE, "main.tf")
        managed = set(re.findall(r'"(\w+)"', re.search(r"(?s)managed_options = \[(.*?)\]", main)[1]))
        computed = {name.lower() for name in re.findall(r"GOSSAMER_(\w+) += ", main + text(MODULE, "backend.tf"))}
        self.assertTrue(computed)
        self.assertEqual(computed - managed, set())
        self.assertEqual(managed - options, set())

    def test_the_admin_ui_is_off_by_default_and_gets_its_password_as_a_credential(self):
        self.assertRegex(blocks(MODULE, "variable")["admin_ui_password_parameter"], r"(?m)^  default += null$")
        admin_ui = text(MODULE, "admin_ui.tf")
        options = set(re.findall(r"(?m)^\| `(\w+)`", (ROOT / "docs/reference/options.md").read_text()))
        self.assertLessEqual({name.lower() for name in re.findall(r"GOSSAMER_(\w+) += ", admin_ui)}, options)
        unit, credential = re.search(r'_PASSWORD_FILE = "/run/credentials/(.+)/(\w+)"', admin_ui).groups()
        self.assertIn("node.py", text(MODULE / "instance", unit))
        self.assertIn(f"{{ {credential} = var.admin_ui_password_parameter }}", admin_ui)

    def test_terraform_reads_no_parameter_into_its_state(self):
        for folder in FOLDERS:
            self.assertNotIn('data "aws_ssm_parameter', text(folder))

    def test_the_launch_hook_outwaits_a_node_that_lacks_members(self):
        files = text(MODULE / "instance", "*") + text(MODULE, "timing.tf")
        names = ("READY_S", "MEMBERS_S", "boot_timeout")
        times = [int(re.search(rf"\b{name} *= *(\d+)", files)[1]) for name in names]
        self.assertEqual(times, sorted(set(times)))

    def test_the_module_knows_the_programs_longest_handover_and_its_reason_to_be_unready(self):
        seconds = re.search(r"handover_max\{(\d+)'000\}", text(ROOT / "runtime/base", "timeouts.hpp"))[1]
        self.assertRegex(text(MODULE, "timing.tf"), rf"handover_time = .*max\({seconds},")
        for source in (text(MODULE / "instance", "boot.py"), text(ROOT / "gateway/server", "readiness.hpp")):
            self.assertIn("receives its copies", source)

    def test_the_manuals_aws_commands_name_the_region(self):
        manual = (ROOT / "docs/aws.md").read_text() + (ROOT / "docs/reference/aws.md").read_text()
        commands = re.findall(r"\baws [a-z0-9]+ [a-z-]+[^`\n]*", manual)
        self.assertGreater(len(commands), 5)
        self.assertEqual([command for command in commands if " --region " not in command], [])

    def test_the_manual_lists_variables_that_exist(self):
        section = (ROOT / "docs/reference/aws.md").read_text().split("## Settings")[1].split("\n## ")[0]
        listed = set(re.findall(r"`(\w+)`", " ".join(re.findall(r"(?m)^\| (.*?) \|", section))))
        self.assertTrue(listed)
        self.assertEqual(listed - set(blocks(MODULE, "variable")), set())


if __name__ == "__main__":
    unittest.main()
