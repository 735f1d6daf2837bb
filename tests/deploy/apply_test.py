"""deploy/terraform/apply.py with real Terraform and the real AWS CLI, against moto and fake_refreshes.py.

The cases share one cluster, and each leaves it serving. GOSSAMER_PACKAGE names the .deb. The script isolates itself as
terraform_test.py does.
"""

import os
import secrets
import shutil
import signal
import subprocess
import sys
import tempfile
import threading
import unittest
from pathlib import Path

from fake_refreshes import Refreshes
from terraform_test import ENDPOINT, PORT, PROVIDER_OVERRIDE, aws, isolate, start_cloud, terraform

REGION = "eu-west-1"  # The default of the environment is another one.
TOKEN = secrets.token_hex(16)
ROOT_MODULE = """
terraform {
  backend "local" { path = "../shared.tfstate" }
}
provider "aws" { region = "%s" }
variable "package" {}
variable "parameter" { default = "/chat/first" }
variable "token" { sensitive = true }
variable "session" { ephemeral = true }
resource "terraform_data" "of_the_user" { triggers_replace = var.token }
module "vpc" {
  source = "../module/examples/vpc"
  name   = "chat"
}
module "gossamer" {
  source                      = "../module"
  package                     = var.package
  vpc_id                      = module.vpc.id
  node_subnet_ids             = module.vpc.node_subnet_ids
  balancer_subnet_ids         = module.vpc.balancer_subnet_ids
  min_nodes                   = 2
  admin_ui_password_parameter = var.parameter
  config                      = "%s"
}
"""
WITH_SHORT_WAITS = ("import sys; sys.path.insert(0, '../module'); import apply, node_group; "
                    "node_group.POLL_S, node_group.HEALTHY_S, node_group.STALLED_S = 0.01, 0.02, 1; "
                    "sys.exit(apply.main(sys.argv[1:]))")


class Operator:
    """A checkout with its own copy of a package. Operators share only the state."""

    def __init__(self, name):
        self.folder = Path(tempfile.mkdtemp(prefix=f"{name} ", dir=module.parent))
        self.package = Path(shutil.copy(os.environ["GOSSAMER_PACKAGE"], self.folder))
        self.temporary = self.folder / "tmp"
        self.temporary.mkdir()
        (self.folder / "moto_override.tf").write_text(PROVIDER_OVERRIDE)
        self.configure("")
        terraform(self.folder, "init")

    def configure(self, config):
        (self.folder / "main.tf").write_text(ROOT_MODULE % (REGION, config))

    def change_package(self):
        with tempfile.TemporaryDirectory() as files:
            subprocess.run(["dpkg-deb", "--raw-extract", self.package, files], check=True)
            os.chmod(files, 0o755)
            Path(files, "usr/share/gossamer/build").write_text(secrets.token_hex(8))
            subprocess.run(["dpkg-deb", "-Zgzip", "-z1", "--build", files, self.package], check=True, capture_output=True)

    def start(self, *options):
        command = [sys.executable, "-B", "-c", WITH_SHORT_WAITS, "-parallelism", "30", f"-var=package={self.package}",
                   "-var", f"token={TOKEN}", "-var", "session=1", *options]
        variables = {**os.environ, **cloud.environment, "HTTP_PROXY": ENDPOINT, "TMPDIR": str(self.temporary),
                     "NO_PROXY": f"127.0.0.1:{cloud.server_port}"}
        return subprocess.Popen(command, cwd=self.folder, env=variables, text=True,
                                stdin=subprocess.PIPE, stdout=subprocess.PIPE, stderr=subprocess.STDOUT)

    def finish(self, process, code, answer=""):
        with process:
            try:
                output = process.communicate(answer, timeout=900)[0]
            finally:
                process.kill()
        print(*(line for line in output.splitlines() if line.startswith("apply.py:")), sep="\n", flush=True)
        assert process.returncode == code, f"exits with {process.returncode}, not {code}:\n{output[-6000:]}"
        assert TOKEN not in output and "Traceback" not in output, output[-6000:]
        assert not list(self.temporary.glob("gossamer-*")), "the plan is left behind"
        return output

    def apply(self, code, *options):
        return self.finish(self.start("-auto-approve", *options), code)


def setUpModule():
    global module, cloud, operator, failed_output, first_output
    module = start_cloud()
    cloud = Refreshes(PORT, lambda service: aws(service, REGION))
    unittest.addModuleCleanup(cloud.server_close)
    unittest.addModuleCleanup(cloud.shutdown)
    for name in ("first", "second"):
        cloud.clients["ssm"].put_parameter(Name=f"/chat/{name}", Value=secrets.token_hex(16), Type="SecureString")
    operator = Operator("first")
    cloud.refusals = {"CreateAutoScalingGroup": 1}
    failed_output = operator.apply(2)
    first_output = operator.finish(operator.start(), 0, answer="yes\r\n")


class Apply(unittest.TestCase):
    def setUp(self):
        operator.configure(f"# {self.id()}")
        self.addCleanup(cloud.reset)
        self.instances, self.template = cloud.in_service(), cloud.template()

    def assert_serves(self, template):
        self.assertEqual((cloud.template(), list(cloud.in_service().values())), (template, [template["Version"]] * 2))
        self.assertFalse(cloud.is_running())
        self.assertTrue(cloud.can_boot(template), "a later instance would not boot")

    def assert_updated(self):
        self.assertNotEqual(cloud.template(), self.template)
        self.assert_serves(cloud.template())

    def end_after_one_instance(self, status):
        refresh_count = len(cloud.refreshes) + 1

        def may_step():
            if len(cloud.refreshes) == refresh_count and cloud.in_service() != self.instances:
                cloud.end(status)
            return cloud.is_running()

        cloud.may_step = may_step

    def test_the_first_apply_says_what_runs(self):
        self.assertRegex(failed_output, f"(?s)Terraform has failed.*There is no group gossamer in {REGION}")
        self.assertIn(f"in {REGION} launches version 1 of its template. Instances in service: 2 with version 1.", first_output)

    def test_an_update_and_a_rollback_leave_instances_in_standby_and_protected_ones_alone(self):
        set_aside = [{"InstanceId": f"i-{number:017x}", "HealthStatus": "Healthy", "LaunchTemplate": self.template, **state}
                     for number, state in ((0xa00, {"LifecycleState": "Standby"}),
                                           (0xb00, {"LifecycleState": "InService", "ProtectedFromScaleIn": "true"}))]
        cloud.instances[:0] = set_aside
        for instance in set_aside:
            self.addCleanup(lambda instance=instance: cloud.instances.remove(instance))
        self.assertRegex(operator.apply(0), r"keep another version: i-0+a00, i-0+b00\.")
        self.assert_updated()

        self.instances, template = cloud.in_service(), cloud.template()
        operator.configure("# the next release")
        self.end_after_one_instance("Failed")
        operator.apply(1)
        self.assert_serves(template)

    def test_an_update_waits_through_errors_and_the_same_file_at_another_path_replaces_no_node(self):
        operator.change_package()
        cloud.refusals = {"DescribeTargetHealth": 2}
        operator.apply(0)
        self.assert_updated()
        self.assertTrue(cloud.can_boot(self.template), "the old package is gone")

        colleague, instances = Operator("colleague"), cloud.in_service()
        shutil.copy(operator.package, colleague.package)
        colleague.configure(f"# {self.id()}")
        colleague.apply(0)
        self.assertEqual(cloud.in_service(), instances)

        cloud.is_healthy = False
        self.assertIn("0 of at least 2 instances are healthy", colleague.apply(2))

    def test_an_unfit_package_or_a_missing_approval_changes_nothing(self):
        state = (module.parent / "shared.tfstate").read_text()
        misnamed = shutil.copy(operator.package, operator.folder / "gossamer-0.8.0-linux-amd64.tar.gz")
        os.truncate(misnamed, 100_000)
        self.assertRegex(operator.apply(1, f"-var=package={misnamed}"), "is unfit: it is damaged.*\n.*nothing was changed")
        self.assertIn("not approved", operator.finish(operator.start(), 1))
        self.assertEqual((module.parent / "shared.tfstate").read_text(), state)

    def test_a_job_without_the_old_files_rolls_back_a_release_that_does_not_boot(self):
        job = Operator("job")
        job.change_package()
        job.configure("misspelt = 1")
        output = job.apply(1, "-var=parameter=/chat/second")
        self.assertRegex(output, rf"(?s)did not boot.*get-console-output --region {REGION} .*the nodes are rolled back")
        self.assert_serves(self.template)
        self.assertEqual(cloud.in_service(), self.instances)

    def test_a_rollback_replaces_only_the_updated_instances(self):
        self.end_after_one_instance("Failed")
        self.assertIn("the refresh has failed: The test says so.", operator.apply(1))
        self.assert_serves(self.template)
        self.assertEqual(len(cloud.in_service().keys() & self.instances.keys()), 1)

    def test_a_rollback_that_fails_says_what_runs(self):
        self.end_after_one_instance("Failed")
        first_failure = cloud.may_step

        def fail_twice():
            cloud.refusals = {"StartInstanceRefresh": 1}
            return first_failure()

        cloud.may_step = fail_twice
        self.assertRegex(operator.apply(2), rf"(?s)rollback has failed too.* 1 with version {self.template['Version']}, 1 with")
        self.assertEqual(cloud.template(), self.template)
        cloud.reset()
        operator.apply(0)
        self.assert_updated()

    def test_a_cancelled_refresh_is_left_alone_until_the_next_run(self):
        self.end_after_one_instance("Cancelled")
        self.assertIn("somebody else has cancelled the refresh", operator.apply(2))
        [updated] = cloud.in_service().keys() - self.instances.keys()
        cloud.reset()
        operator.apply(0)
        self.assert_updated()
        self.assertIn(updated, cloud.in_service())

    def test_after_an_interrupt_other_updates_are_refused_and_the_same_one_is_rolled_back(self):
        operator.configure("misspelt = 2")
        is_waiting = threading.Event()
        cloud.may_step = is_waiting.set
        process = operator.start("-auto-approve")
        self.assertTrue(is_waiting.wait(300))
        process.send_signal(signal.SIGTERM)
        self.assertRegex(operator.finish(process, 2), "(?s)interrupted.*A refresh is running")

        cloud.reset()
        self.assertIn("a refresh is running", operator.apply(1, "-var=parameter=/chat/second"))
        self.assertTrue(cloud.is_running())
        self.assertIn("the nodes are rolled back", operator.apply(1))
        self.assert_serves(self.template)

    def test_a_release_whose_parameter_is_gone_is_not_restored(self):
        ssm = cloud.clients["ssm"]
        ssm.delete_parameter(Name="/chat/first")
        self.addCleanup(ssm.put_parameter, Name="/chat/first", Value=secrets.token_hex(16), Type="SecureString")
        self.assertIn("SSM no longer has /chat/first", operator.apply(2))
        self.assertEqual((cloud.in_service(), cloud.is_running()), (self.instances, False))
        self.doCleanups()
        operator.apply(0)
        self.assert_updated()

    def test_a_failed_apply_is_reported_and_the_next_run_replaces_the_nodes(self):
        cloud.refusals = {"StartInstanceRefresh": 1}
        self.assertIn("Terraform has failed", operator.apply(2))
        self.assertEqual(cloud.in_service(), self.instances)
        operator.apply(0)
        self.assert_updated()


if __name__ == "__main__":
    if "GOSSAMER_TERRAFORM_PLUGINS" not in os.environ:
        isolate("awscli")
    unittest.main(verbosity=2)
