"""Real Terraform and the real AWS provider against moto: the module's own tests, and the life of the examples.

GOSSAMER_PACKAGE names the .deb. The script starts itself anew in a network namespace that has only loopback, with a clean
environment and with moto's Python, which has boto3.
"""

import base64
import gzip
import hashlib
import http.client
import http.server
import json
import math
import os
import re
import secrets
import shutil
import socket
import subprocess
import sys
import tempfile
import threading
import time
import unittest
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

HERE = Path(__file__).resolve().parent
SOURCE = HERE.parents[1] / "deploy" / "terraform"
PORT = 5000  # the namespace is ours alone
ENDPOINT = f"http://127.0.0.1:{PORT}"
DOMAIN = "chat.example.org"
NEW_ACCOUNT_VCPUS = 5

DEBIAN = {"ami_id": "ami-0123456789abcdef0", "name": "debian-12-amd64-20250101-1", "owner_id": "136693071363", "public": True,
          "description": "Debian 12", "architecture": "x86_64", "virtualization_type": "hvm", "root_device_name": "/dev/xvda",
          "creation_date": "2025-01-01T00:00:00.000Z"}
IMPOSTOR = {**DEBIAN, "ami_id": "ami-0fedcba9876543210", "owner_id": "111111111111", "creation_date": "2025-06-01T00:00:00.000Z"}

PROVIDER_OVERRIDE = """provider "aws" {
  skip_metadata_api_check = true
  s3_use_path_style       = true
  max_retries             = 2
}
"""

# What moto invents or forgets, so that a second plan could never be empty. Only the test's copy of the module ignores it.
MOTO_GAPS = {
    "aws_autoscaling_group.nodes": "default_instance_warmup, instance_maintenance_policy",
    "aws_autoscaling_lifecycle_hook.drain": "role_arn, notification_target_arn",
    "aws_autoscaling_policy.connections": "enabled, predictive_scaling_configuration",
    "aws_autoscaling_policy.cpu": "enabled, predictive_scaling_configuration",
    "aws_launch_template.node": "tag_specifications",
    "aws_s3_bucket.packages": "tags, tags_all",
    "aws_vpc_security_group_egress_rule.to_nodes": "description",
    "aws_vpc_security_group_ingress_rule.cluster": "description",
    "aws_vpc_security_group_ingress_rule.from_balancer": "description",
}

GOOD = {"package": "tests/stub_amd64.deb", "vpc_id": "vpc-1", "node_subnet_ids": ["a", "b"], "balancer_subnet_ids": ["c", "d"],
        "serve_chat": True}
# Several sets, also because a rule that reads another variable is not checked while that one is wrong.
BAD = [
    {"name": "My Chat", "package": "chat.rpm", "command": [], "config": 'cluster_secret = "0123456789abcdef"',
     "environment": {"GOSSAMER_DRAIN_TIME": "1"}, "redis_url_parameter": "rediss://host", "vpc_id": "main",
     "node_subnet_ids": ["a"], "balancer_subnet_ids": [], "balancer": "classic", "client_cidrs": ["10.0.0.1"],
     "ops_cidrs": ["0.0.0.0/0"], "instance_type": "large", "ami_id": "debian", "volume_gb": 1, "min_nodes": 0, "cpu_percent": 100,
     "connections_per_node": 0, "spot": {"on_demand_nodes": -1}, "late_arrival_seconds": 301, "ping_interval_seconds": 25000,
     "ping_timeout_seconds": 0.5, "tags": {"gossamer:cluster": "other"}},
    {"max_nodes": 2, "certificate_arn": "arn:aws:acm:us-east-1:123456789012:certificate/1", "drain_seconds": 60000,
     "environment": {"A": "two\nlines"}, "command": ["gossamer"]},
    {"name": "sg-chat", "config": '"drain_time" = 1', "command": ["/usr/bin/gossamer", "--drain-time=1"], "volume_gb": 999999,
     "node_subnet_ids": ["a", "b", "a"], "balancer_subnet_ids": ["c", "c"], "tags": {"AWS:team": "chat"},
     "redis_url_parameter": "chat/redis"},
    {"name": "a", "config": "\ufeff'port' = 1", "command": ["/usr/bin/env", "gossamer", "--lanes", "2", "--port", "1"]},
    {"name": "sg", "config": "lanes = 2\r\ncluster_label = 'a'"},
    {"config": 'web_dir = "/srv"', "trusted_proxies": ["cloudfront.net"]},
    {"admin_ui_password_parameter": "correct-horse", "store_url_parameter": "postgresql://me:word@db/chat",
     "trusted_proxies": ["192.0.2.0/24", "::/0"]},
    {"config": 'store = "postgresql://me:word@db/chat"', "environment": {"GOSSAMER_STORE_FILE": "/etc/url"}},
    {"backend": {"api_key_parameter": "arn:aws:ssm:us-east-1:123456789012:parameter/key"}, "config": 'app = "backend"'},
]

jobs = {}
tree = None


def isolate(*more_tools):
    package = os.environ.get("GOSSAMER_PACKAGE", "")
    if not os.path.isfile(package):
        sys.exit("GOSSAMER_PACKAGE must name the .deb that deploy/package.sh builds")
    tools, moto, *more = (subprocess.check_output([HERE / "tools.sh", name], text=True).strip()
                          for name in ("terraform", "moto", *more_tools))
    environment = {
        "PATH": "".join(f"{one}/bin:" for one in (tools, moto, *more)) + "/usr/sbin:/usr/bin:/sbin:/bin", "LANG": "C.UTF-8",
        "GOSSAMER_PACKAGE": os.path.abspath(package), "GOSSAMER_TERRAFORM_PLUGINS": f"{tools}/plugins",
        "AWS_ACCESS_KEY_ID": "test", "AWS_SECRET_ACCESS_KEY": "test", "AWS_REGION": "us-east-1", "AWS_ENDPOINT_URL": ENDPOINT,
        "AWS_EC2_METADATA_DISABLED": "true", "AWS_EC2_METADATA_SERVICE_ENDPOINT": ENDPOINT,
        "CHECKPOINT_DISABLE": "1", "TF_IN_AUTOMATION": "1", "TF_INPUT": "0", "TF_CLI_ARGS": "-no-color",
        "GOGC": "400",  # the provider's large schema otherwise keeps the collector busy
    }
    user = [] if os.geteuid() == 0 else ["--map-root-user"]
    os.execvpe("unshare", ["unshare", "--net", *user, f"{moto}/bin/python", "-B", *sys.argv], environment)


def aws(service, region):
    import boto3

    return boto3.Session(region_name=region).client(service, endpoint_url=ENDPOINT)


def terraform(folder, *arguments, codes=(0,), variables=None):
    began = time.monotonic()
    # The provider puts the account's number before the endpoint of S3 Control; as a proxy, moto gets that too.
    done = subprocess.run(["terraform", *arguments], cwd=folder, env={**os.environ, "HTTP_PROXY": ENDPOINT, **(variables or {})},
                          stdin=subprocess.DEVNULL, capture_output=True, text=True, timeout=1200)
    print(f"{folder.name}: terraform {arguments[0]}: exit {done.returncode}, {time.monotonic() - began:.0f} s", flush=True)
    if done.returncode not in codes:
        raise AssertionError(f"terraform {' '.join(arguments)} in {folder.name}:\n{done.stdout[-3000:]}\n{done.stderr}")
    return done.stdout + (done.stderr if arguments[0] == "test" else "")


def events(output, kind):
    return [event for event in map(json.loads, output.splitlines()) if event["type"] == kind]


def ignoring(gaps):
    override = 'resource "{}" "{}" {{\n  lifecycle {{\n    ignore_changes = [{}]\n  }}\n}}\n'
    return "".join(override.format(*name.split("."), gap) for name, gap in gaps.items())


def attributes(answer):
    return {pair["Key"]: pair["Value"] for pair in answer["Attributes"]}


def open_ports(ec2, names):
    return {(names[group["GroupId"]], rule["IpProtocol"], rule["FromPort"], rule["ToPort"], source)
            for group in ec2.describe_security_groups(GroupIds=list(names))["SecurityGroups"] for rule in group["IpPermissions"]
            for source in [r["CidrIp"] for r in rule["IpRanges"]] + [names[p["GroupId"]] for p in rule["UserIdGroupPairs"]]}


def free_plan_settings():
    (row,) = re.findall(r"(?m)^\| the free plan.*", (SOURCE.parents[1] / "docs/reference/aws.md").read_text())
    return re.findall(r"-var ([\w.=-]+)", row)


def start_moto(home):
    (home / "amis.json").write_text(json.dumps([DEBIAN, IMPOSTOR]))
    with open(home / "moto.log", "w") as log:
        moto = subprocess.Popen(["moto_server", "-H", "127.0.0.1", "-p", str(PORT)], stdout=log, stderr=log,
                                env={**os.environ, "MOTO_AMIS_PATH": str(home / "amis.json")})
    unittest.addModuleCleanup(moto.wait)
    unittest.addModuleCleanup(moto.kill)
    deadline = time.monotonic() + 120
    while moto.poll() is None and time.monotonic() < deadline:
        with socket.socket() as probe:
            if probe.connect_ex(("127.0.0.1", PORT)) == 0:
                return
        time.sleep(0.1)
    raise AssertionError("moto does not listen:\n" + (home / "moto.log").read_text())


class SlowLaunches(http.server.BaseHTTPRequestHandler):
    """moto's Auto Scaling, except that one launch has failed and that the instances are pending at the first polls."""

    PENDING_POLLS = 25  # some releases of the provider give up after 21
    FAILED = """<DescribeScalingActivitiesResponse><DescribeScalingActivitiesResult><Activities><member>
        <ActivityId>1</ActivityId><StartTime>{}</StartTime><Progress>100</Progress><StatusCode>Failed</StatusCode>
        <StatusMessage>The zone has no capacity.</StatusMessage>
        </member></Activities></DescribeScalingActivitiesResult></DescribeScalingActivitiesResponse>"""

    @classmethod
    def serve(cls):
        server = http.server.ThreadingHTTPServer(("127.0.0.1", 0), cls)
        server.pending_polls = cls.PENDING_POLLS
        threading.Thread(target=server.serve_forever, daemon=True).start()
        return server

    def do_POST(self):
        request = self.rfile.read(int(self.headers["Content-Length"]))
        moto = http.client.HTTPConnection("127.0.0.1", PORT, timeout=120)
        moto.request("POST", self.path, request, dict(self.headers))
        with moto.getresponse() as response:
            status, body = response.status, response.read()
        moto.close()
        if b"Action=DescribeScalingActivities" in request:
            status, body = 200, self.FAILED.format(time.strftime("%Y-%m-%dT%H:%M:%SZ", time.gmtime(time.time() + 1))).encode()
        elif b">InService<" in body and self.server.pending_polls:
            self.server.pending_polls -= 1
            body = body.replace(b">InService<", b">Pending<")
        self.send_response(status)
        self.send_header("Content-Length", str(len(body)))
        self.end_headers()
        self.wfile.write(body)

    def log_message(self, *_):
        pass


def start_cloud():
    """Returns a copy of the module."""
    if [name for _, name in socket.if_nameindex()] != ["lo"]:
        raise AssertionError("not in a network namespace of its own; run this file as a script")
    subprocess.run(["ip", "link", "set", "lo", "up"], check=True)
    home = Path(tempfile.mkdtemp(prefix="gossamer-terraform-"))
    unittest.addModuleCleanup(shutil.rmtree, home)
    plugins = os.environ["GOSSAMER_TERRAFORM_PLUGINS"]
    (home / ".terraformrc").write_text(f'provider_installation {{\n  filesystem_mirror {{\n    path = "{plugins}"\n  }}\n}}\n')
    os.environ["HOME"] = str(home)
    module = home / "module"
    shutil.copytree(SOURCE, module, ignore=shutil.ignore_patterns(".terraform*", "*.tfstate*", "*.tfvars*"))
    (module / "moto_override.tf").write_text(ignoring(MOTO_GAPS))
    start_moto(home)
    return module


def setUpModule():
    global tree
    tree = start_cloud()
    # The examples mostly wait for their balancers, so everything runs at once.
    pool = ThreadPoolExecutor()
    unittest.addModuleCleanup(pool.shutdown)
    for case in (Nlb, Alb, Express, Module):
        if all(word.startswith("-") for word in sys.argv[1:]) or case.__name__ in " ".join(sys.argv[1:]):
            jobs[case] = pool.submit(case.work)


class Module(unittest.TestCase):
    @classmethod
    def work(cls):
        terraform(tree, "init")
        cls.tests = terraform(tree, "test", codes=(0, 1))
        cls.refusals = []
        for bad in BAD:
            (tree / "bad.json").write_text(json.dumps({**GOOD, **bad}))
            output = terraform(tree, "plan", "-json", "-var-file=bad.json", codes=(1,))
            cls.refusals.append([event["diagnostic"]["detail"] for event in events(output, "diagnostic")])
        pasted = tree.with_name("pasted")
        shutil.copytree(SOURCE, pasted / "gossamer/deploy/terraform", ignore=shutil.ignore_patterns(".terraform*"))
        (pasted / "main.tf").write_text(re.search(r"(?s)```hcl\n(.*?)```", (SOURCE / "README.md").read_text())[1])
        terraform(pasted, "init")
        cls.readme = json.loads(terraform(pasted, "validate", "-json", codes=(0, 1)))

    @classmethod
    def setUpClass(cls):
        jobs[cls].result()

    def test_format(self):
        self.assertEqual(terraform(SOURCE, "fmt", "-check", "-recursive", "-diff", codes=(0, 3)), "")

    def test_mocked_plans(self):
        self.assertTrue(re.search(r"Success! [1-9]\d* passed, 0 failed\.", self.tests), self.tests)

    def test_the_block_of_the_readme_is_valid(self):
        self.assertEqual(self.readme["diagnostics"], [])

    def test_a_bad_variable_is_named(self):
        for bad, messages in zip(BAD, self.refusals, strict=True):
            for name in bad:
                with self.subTest(name, value=bad[name]):
                    self.assertRegex("\n".join(messages), rf"(?m)^{name}(\.\w+)? must ")


class Example:
    """Applies an example, records what moto then holds, and destroys it. Each example has a region of its own."""

    module_override = ""
    more_parameters = ()

    @classmethod
    def work(cls):
        cls.folder = tree / "examples" / cls.__name__.lower()
        cls.name = f"gossamer-{cls.folder.name}"
        (cls.folder / "moto_override.tf").write_text(PROVIDER_OVERRIDE + cls.module_override)
        package = shutil.copy(os.environ["GOSSAMER_PACKAGE"], cls.folder)
        variables = {"package": package, "region": cls.region, "client_cidrs": ["0.0.0.0/0"], **cls.prepare()}
        (cls.folder / "terraform.tfvars.json").write_text(json.dumps(variables))
        terraform(cls.folder, "init")
        cls.validation = json.loads(terraform(cls.folder, "validate", "-json", codes=(0, 1)))
        cls.scaling = SlowLaunches.serve()
        terraform(cls.folder, "apply", "-auto-approve", "-parallelism=30",
                  variables={"AWS_ENDPOINT_URL_AUTO_SCALING": f"http://127.0.0.1:{cls.scaling.server_port}"})
        cls.scaling.shutdown()
        cls.scaling.server_close()
        cls.state = (cls.folder / "terraform.tfstate").read_text()
        cls.outputs = {name: output["value"] for name, output in json.loads(cls.state)["outputs"].items()}
        cls.second_plan = terraform(cls.folder, "plan", "-parallelism=30")
        cls.record()
        terraform(cls.folder, "plan", "-refresh=false", "-out=resized", *(f"-var={setting}" for setting in free_plan_settings()))
        cls.resized = {change["type"]: change["change"]["after"]
                       for change in json.loads(terraform(cls.folder, "show", "-json", "resized"))["resource_changes"]}
        cls.before_destroy()
        os.remove(package)  # as the next run of deploy/package.sh does
        terraform(cls.folder, "destroy", "-auto-approve", "-parallelism=30")

    @classmethod
    def record(cls):
        scaling, ec2, elb, iam, s3, ssm = (aws(name, cls.region) for name in ("autoscaling", "ec2", "elbv2", "iam", "s3", "ssm"))

        [cls.group] = scaling.describe_auto_scaling_groups()["AutoScalingGroups"]
        hooks = scaling.describe_lifecycle_hooks(AutoScalingGroupName=cls.name)["LifecycleHooks"]
        cls.hooks = {hook["LifecycleTransition"].rsplit("_")[-1]: hook for hook in hooks}
        policies = scaling.describe_policies(AutoScalingGroupName=cls.name)["ScalingPolicies"]
        cls.policies = {policy["PolicyName"]: policy["TargetTrackingConfiguration"] for policy in policies}
        found = ec2.describe_instances(Filters=[{"Name": "tag:gossamer:cluster", "Values": [cls.name]},
                                                {"Name": "instance-state-name", "Values": ["running"]}])
        cls.instances = [instance for reservation in found["Reservations"] for instance in reservation["Instances"]]
        [version] = ec2.describe_launch_template_versions(
            LaunchTemplateId=cls.group["LaunchTemplate"]["LaunchTemplateId"])["LaunchTemplateVersions"]
        cls.template = version["LaunchTemplateData"]
        cls.user_data = gzip.decompress(base64.b64decode(cls.template["UserData"])).decode()

        [cls.balancer] = elb.describe_load_balancers()["LoadBalancers"]
        arn = cls.balancer["LoadBalancerArn"]
        cls.balancer_attributes = attributes(elb.describe_load_balancer_attributes(LoadBalancerArn=arn))
        cls.listeners = {listener["Port"]: listener for listener in elb.describe_listeners(LoadBalancerArn=arn)["Listeners"]}
        [cls.targets] = elb.describe_target_groups()["TargetGroups"]
        cls.target_attributes = attributes(elb.describe_target_group_attributes(TargetGroupArn=cls.targets["TargetGroupArn"]))

        [nodes], [balancer] = cls.template["NetworkInterfaces"][0]["Groups"], cls.balancer["SecurityGroups"]
        cls.open_ports = open_ports(ec2, {nodes: "nodes", balancer: "balancer"})

        profile = iam.get_instance_profile(InstanceProfileName=cls.template["IamInstanceProfile"]["Name"])["InstanceProfile"]
        cls.policy = iam.get_role_policy(RoleName=profile["Roles"][0]["RoleName"], PolicyName="node")["PolicyDocument"]
        cls.secret = ssm.get_parameter(Name=f"/gossamer/{cls.name}/cluster-secret", WithDecryption=True)["Parameter"]
        [cls.bucket] = cls.buckets()
        cls.public_access = s3.get_public_access_block(Bucket=cls.bucket)["PublicAccessBlockConfiguration"]
        [cls.key] = [entry["Key"] for entry in s3.list_objects_v2(Bucket=cls.bucket)["Contents"]]
        stored = s3.get_object(Bucket=cls.bucket, Key=cls.key)
        cls.stored, cls.package_version = stored["Body"].read(), stored["VersionId"]

    @classmethod
    def buckets(cls):
        return [entry["Name"] for entry in aws("s3", cls.region).list_buckets()["Buckets"] if entry["Name"].startswith(cls.name)]

    @classmethod
    def setUpClass(cls):
        jobs[cls].result()

    def assert_told(self, name, value):
        [told] = [json.loads(line) for line in self.user_data.splitlines() if line.startswith('{"command":')]
        self.assertEqual({**told["settings"], **told["environment"]}.get(name), str(value), name)

    def test_valid_without_warnings(self):
        self.assertEqual((self.validation["valid"], self.validation["diagnostics"]), (True, []))

    def test_second_plan_is_empty(self):
        self.assertTrue("No changes." in self.second_plan, self.second_plan[self.second_plan.find("Terraform will perform"):])

    def test_three_tagged_nodes_in_a_group_across_zones(self):
        self.assertEqual(len(self.instances), 3)
        self.assertEqual(len(set(self.group["AvailabilityZones"])), 3)
        self.assertEqual(self.group["TargetGroupARNs"], [self.targets["TargetGroupArn"]])
        self.assert_told("CLUSTER", self.name)

    def test_the_apply_outwaits_a_failed_launch_and_slow_boots(self):
        self.assertEqual(self.scaling.pending_polls, 0)

    def applied_group(self):
        [resource] = [entry for entry in json.loads(self.state)["resources"] if entry["type"] == "aws_autoscaling_group"]
        return resource["instances"][0]["attributes"]

    @staticmethod
    def nodes_in_a_refresh(group, size):
        return math.ceil(group[size] * group["instance_refresh"][0]["preferences"][0]["max_healthy_percentage"] / 100)

    def assert_fits_a_new_account(self, instance_type, group):
        [described] = aws("ec2", self.region).describe_instance_types(InstanceTypes=[instance_type])["InstanceTypes"]
        vcpus = self.nodes_in_a_refresh(group, "max_size") * described["VCpuInfo"]["DefaultVCpus"]
        self.assertLessEqual(vcpus, NEW_ACCOUNT_VCPUS)

    def test_a_refresh_of_the_largest_group_fits_a_new_account(self):
        self.assert_fits_a_new_account(self.template["InstanceType"], self.applied_group())

    def test_the_manuals_settings_for_the_free_plan_reach_the_group(self):
        group, template = self.resized["aws_autoscaling_group"], self.resized["aws_launch_template"]
        self.assertEqual(free_plan_settings(), [f"instance_type={template['instance_type']}", f"min_nodes={group['min_size']}",
                                                f"max_nodes={group['max_size']}"])
        self.assert_fits_a_new_account(template["instance_type"], group)

    def test_one_failure_leaves_a_majority(self):
        self.assertGreater(self.group["MinSize"], 2)

    def test_clients_recover(self):
        self.assert_told("GOSSAMER_CONNECTION_STATE_RECOVERY", "true")

    def test_instances_are_hardened(self):
        self.assertEqual(self.template["ImageId"], DEBIAN["ami_id"])
        self.assertEqual(self.template["MetadataOptions"]["HttpTokens"], "required")
        self.assertEqual([(disk["DeviceName"], disk["Ebs"]["Encrypted"]) for disk in self.template["BlockDeviceMappings"]],
                         [("/dev/xvda", True)])
        self.assertFalse(self.template.get("KeyName"))

    def test_open_ports(self):
        self.assertEqual(self.open_ports, {
            ("nodes", "tcp", 3000, 3000, "balancer"), ("nodes", "tcp", 9464, 9464, "balancer"),
            ("nodes", "tcp", 7946, 7946, "nodes"), ("nodes", "udp", 7946, 7946, "nodes"),
            *(("balancer", "tcp", port, port, "0.0.0.0/0") for port in self.listeners)})

    def test_role_has_least_privilege(self):
        allowed = {action: statement for statement in self.policy["Statement"] for action in statement["Action"]}
        self.assertEqual(set(allowed), {"s3:GetObject", "s3:GetObjectVersion", "ssm:GetParameter",
                                        "autoscaling:CompleteLifecycleAction", "autoscaling:RecordLifecycleActionHeartbeat",
                                        "ec2:DescribeInstances", "elasticloadbalancing:DescribeTargetHealth", *self.more_actions})
        self.assertEqual(allowed["ssm:GetParameter"]["Resource"], [self.secret["ARN"], *self.more_parameters])
        self.assertEqual(allowed["s3:GetObject"]["Resource"], [f"arn:aws:s3:::{self.bucket}/packages/*"])
        for action, statement in allowed.items():
            self.assertTrue("*" not in statement["Resource"] or "Condition" in statement, action)

    def test_package_is_private_and_named_by_its_version(self):
        digest = hashlib.sha256(Path(os.environ["GOSSAMER_PACKAGE"]).read_bytes()).hexdigest()
        self.assertEqual(hashlib.sha256(self.stored).hexdigest(), digest)
        self.assertEqual(list(self.public_access.values()), [True] * 4)
        self.assert_told("PACKAGE_SHA256", digest)
        self.assert_told("PACKAGE_BUCKET", self.bucket)
        self.assert_told("PACKAGE_KEY", self.key)
        self.assert_told("PACKAGE_VERSION", self.package_version)

    def test_secret_is_only_in_ssm(self):
        self.assertEqual(self.secret["Type"], "SecureString")
        self.assertRegex(self.secret["Value"], "^[0-9a-f]{64}$")
        self.assertFalse(self.secret["Value"] in self.state, "the secret is in the state")
        self.assertFalse(self.secret["Value"] in self.user_data, "the secret is in the user data")
        self.assert_told("SECRET_PARAMETER", self.secret["Name"])

    def test_user_data_is_a_script_that_fits(self):
        self.assertLessEqual(len(base64.b64decode(self.template["UserData"])), 16384)
        self.assertTrue(self.user_data.startswith("#!"))
        self.assertEqual(subprocess.run(["bash", "-n"], input=self.user_data, text=True).returncode, 0)
        self.assert_told("SERVE_CHAT", "true")

    def test_drain_fits_into_deregistration_and_hook(self):
        self.assert_told("LATE_ARRIVALS_S", self.late_arrivals)
        self.assert_told("GOSSAMER_DRAIN_DELAY", 15000)
        self.assert_told("GOSSAMER_DRAIN_TIME", 60000)
        self.assertEqual((self.targets["HealthCheckPath"], self.targets["HealthCheckPort"]), ("/readyz", "9464"))
        self.assertLess(self.targets["HealthCheckIntervalSeconds"] * self.targets["UnhealthyThresholdCount"], 15)
        deregistration = int(self.target_attributes["deregistration_delay.timeout_seconds"])
        self.assertGreater(deregistration, 5 + self.late_arrivals + 15 + 60)
        self.assertGreater(self.hooks["TERMINATING"]["HeartbeatTimeout"], deregistration + 120)
        self.assert_told("STOP_TIMEOUT_S", 15 + 60 + 120 + 15)
        self.assert_told("TERMINATE_HOOK", self.hooks["TERMINATING"]["LifecycleHookName"])
        self.assert_told("TARGET_GROUP_ARNS", self.targets["TargetGroupArn"])

    def test_a_silent_boot_is_abandoned(self):
        self.assertEqual(self.hooks["LAUNCHING"]["DefaultResult"], "ABANDON")
        self.assert_told("LAUNCH_HOOK", self.hooks["LAUNCHING"]["LifecycleHookName"])

    def test_the_outputs_name_the_region(self):
        self.assertEqual(self.outputs["region"], self.region)

    def test_sticky_and_scaled_on_cpu(self):
        self.assertEqual([self.target_attributes[f"stickiness.{key}"] for key in ("enabled", "type")], ["true", self.stickiness])
        metric = self.policies["cpu"]["PredefinedMetricSpecification"]
        self.assertEqual(metric["PredefinedMetricType"], "ASGAverageCPUUtilization")

    def test_destroy_leaves_nothing(self):
        self.assertEqual(json.loads((self.folder / "terraform.tfstate").read_text())["resources"], [])
        self.assertEqual(self.buckets(), [])
        self.assertEqual(aws("autoscaling", self.region).describe_auto_scaling_groups()["AutoScalingGroups"], [])
        self.assertEqual(aws("elbv2", self.region).describe_load_balancers()["LoadBalancers"], [])
        self.assertEqual(aws("ssm", self.region).get_parameters(Names=[self.secret["Name"]])["Parameters"], [])


class Nlb(Example, unittest.TestCase):
    region = "us-east-1"
    late_arrivals = 120
    stickiness = "source_ip"
    more_actions = ()
    admin_parameter, admin_password = "/chat/admin-password", secrets.token_hex(16)
    module_override = f'module "gossamer" {{\n  admin_ui_password_parameter = "{admin_parameter}"\n}}\n'

    @classmethod
    def prepare(cls):
        ssm = aws("ssm", cls.region)
        ssm.put_parameter(Name=cls.admin_parameter, Value=cls.admin_password, Type="SecureString")
        cls.more_parameters = [ssm.get_parameter(Name=cls.admin_parameter)["Parameter"]["ARN"]]
        return {"postgres": True}

    @classmethod
    def before_destroy(cls):
        cls.store = aws("ssm", cls.region).get_parameter(Name=f"/gossamer/{cls.name}/store-url", WithDecryption=True)["Parameter"]
        cls.more_parameters.append(cls.store["ARN"])
        [cls.database] = aws("rds", cls.region).describe_db_instances()["DBInstances"]
        groups = [group["VpcSecurityGroupId"] for group in cls.database["VpcSecurityGroups"]]
        [cls.database_group] = aws("ec2", cls.region).describe_security_groups(GroupIds=groups)["SecurityGroups"]
        (cls.folder / "version_override.tf").write_text('resource "aws_db_instance" "postgres" {\n  engine_version = "99"\n}\n')
        # Only a plan, because moto cannot start an instance refresh.
        output = terraform(cls.folder, "plan", "-json", "-refresh=false", "-var=package=../../tests/stub_amd64.deb")
        changes = [event["change"] for event in events(output, "planned_change")]
        cls.upgrade = {change["resource"]["resource"]: change["action"] for change in changes}

    def test_url(self):
        self.assertEqual(self.outputs["url"], "http://" + self.balancer["DNSName"])
        self.assertEqual({port: listener["Protocol"] for port, listener in self.listeners.items()}, {80: "TCP"})

    def test_the_admin_uis_password_is_only_in_ssm(self):
        self.assert_told("BACKEND_PARAMETERS", f'{{"admin_ui_password":"{self.admin_parameter}","store":"{self.store["Name"]}"}}')
        self.assertFalse(self.admin_password in self.state, "the password is in the state")
        self.assertFalse(self.admin_password in self.user_data, "the password is in the user data")

    def test_the_stores_url_is_only_in_ssm(self):
        url = re.fullmatch(r"postgresql://(\w+):([0-9a-f]{32})@(.*):5432/(\w+)\?sslmode=require", self.store["Value"])
        self.assertEqual(url.group(1, 3, 4),
                         (self.database["MasterUsername"], self.database["Endpoint"]["Address"], self.database["DBName"]))
        self.assertEqual(self.store["Type"], "SecureString")
        self.assertFalse(url[2] in self.state + self.user_data, "the password is in the state or the user data")

    def test_only_the_nodes_reach_the_database(self):
        [rule] = self.database_group["IpPermissions"]
        self.assertEqual((rule["FromPort"], rule["IpRanges"], [pair["GroupId"] for pair in rule["UserIdGroupPairs"]]),
                         (5432, [], self.template["NetworkInterfaces"][0]["Groups"]))
        self.assertEqual((self.database["PubliclyAccessible"], self.database["StorageEncrypted"]), (False, True))

    def test_preserved_addresses_do_not_cross_zones(self):
        self.assertEqual(self.target_attributes["preserve_client_ip.enabled"], "true")
        self.assertEqual(self.balancer_attributes["load_balancing.cross_zone.enabled"], "false")

    def test_an_unready_node_keeps_its_clients(self):
        self.assertEqual(self.target_attributes["target_health_state.unhealthy.connection_termination.enabled"], "false")
        self.assertGreater(int(self.target_attributes["target_health_state.unhealthy.draining_interval_seconds"]), 15 + 60)

    def test_a_new_release_updates_the_group_and_keeps_the_secret_and_the_version_of_the_database(self):
        self.assertEqual(self.upgrade, {"aws_s3_object.packages": "update", "terraform_data.package_version": "replace",
                                        "terraform_data.gossamer_deployment": "update", "aws_launch_template.node": "update",
                                        "aws_autoscaling_group.nodes": "update"})
        [group] = [entry for entry in json.loads(self.state)["resources"] if entry["type"] == "aws_autoscaling_group"]
        self.assertEqual(group["instances"][0]["attributes"]["instance_refresh"][0]["strategy"], "Rolling")


class Alb(Example, unittest.TestCase):
    region = "eu-west-1"
    late_arrivals = 10
    stickiness = "lb_cookie"
    more_actions = ("cloudwatch:PutMetricData",)

    @classmethod
    def prepare(cls):
        cls.certificate = aws("acm", cls.region).request_certificate(DomainName=DOMAIN)["CertificateArn"]
        zone = aws("route53", cls.region).create_hosted_zone(Name="example.org", CallerReference="test")["HostedZone"]
        cls.zone = zone["Id"].split("/")[-1]
        return {"certificate_arn": cls.certificate, "domain_name": DOMAIN, "zone_id": cls.zone}

    @classmethod
    def before_destroy(cls):
        cls.records = aws("route53", cls.region).list_resource_record_sets(HostedZoneId=cls.zone)["ResourceRecordSets"]
        cls.tests = terraform(cls.folder, "test", codes=(0, 1))  # moto cannot create ElastiCache

    def test_url(self):
        self.assertEqual(self.outputs["url"], "https://" + DOMAIN)
        [record] = [record for record in self.records if record["Name"] == DOMAIN + "."]
        self.assertEqual(record["AliasTarget"]["DNSName"].rstrip("."), self.balancer["DNSName"])
        self.assertEqual(self.listeners[443]["Certificates"][0]["CertificateArn"], self.certificate)
        self.assertEqual(self.listeners[80]["DefaultActions"][0]["RedirectConfig"]["Protocol"], "HTTPS")

    def test_the_admin_ui_and_the_store_are_off(self):
        self.assertNotRegex(self.user_data, "(?i)admin_ui|gossamer_store")

    def test_only_the_balancers_subnets_are_trusted(self):
        self.assert_told("GOSSAMER_TRUSTED_PROXIES", "10.0.0.0/24,10.0.1.0/24,10.0.2.0/24")

    def test_idle_timeout_is_between_heartbeat_and_keep_alive(self):
        self.assertEqual(self.balancer_attributes["idle_timeout.timeout_seconds"], "60")
        self.assert_told("GOSSAMER_PING_INTERVAL", 25000)
        self.assert_told("GOSSAMER_KEEP_ALIVE_TIMEOUT", 75000)

    def test_scaled_on_connections(self):
        metric = self.policies["connections"]["CustomizedMetricSpecification"]
        self.assertEqual((metric["Namespace"], metric["MetricName"], metric["Dimensions"]),
                         ("Gossamer", "Connections", [{"Name": "AutoScalingGroupName", "Value": self.name}]))
        self.assert_told("PUBLISH_CONNECTIONS", "true")

    def test_mocked_plan_with_redis(self):
        self.assertTrue(re.search(r"Success! [1-9]\d* passed, 0 failed\.", self.tests), self.tests)


class Express(unittest.TestCase):
    """moto starts no tasks, so express_test.py runs the image with the example's settings."""

    region, name = "eu-central-1", "gossamer-express"
    moto_gaps = {"aws_ecs_service.chat": "health_check_grace_period_seconds"}

    @classmethod
    def work(cls):
        cls.folder = tree / "examples/express"
        (cls.folder / "moto_override.tf").write_text(PROVIDER_OVERRIDE + ignoring(cls.moto_gaps))
        cls.certificate = aws("acm", cls.region).request_certificate(DomainName=DOMAIN)["CertificateArn"]
        (cls.folder / "terraform.tfvars.json").write_text(json.dumps(
            {"image": "chat:1", "region": cls.region, "certificate_arn": cls.certificate, "client_cidrs": ["203.0.113.7/32"]}))
        terraform(cls.folder, "init")
        cls.validation = json.loads(terraform(cls.folder, "validate", "-json", codes=(0, 1)))
        terraform(cls.folder, "apply", "-auto-approve", "-parallelism=30")
        cls.state = (cls.folder / "terraform.tfstate").read_text()
        cls.second_plan = terraform(cls.folder, "plan", "-parallelism=30")
        cls.record()
        cls.upgrade = events(terraform(cls.folder, "plan", "-json", "-refresh=false", "-var=image=chat:2"), "planned_change")
        terraform(cls.folder, "destroy", "-auto-approve", "-parallelism=30")

    @classmethod
    def record(cls):
        ecs, ec2, elb, iam, ssm = (aws(name, cls.region) for name in ("ecs", "ec2", "elbv2", "iam", "ssm"))
        dns = aws("servicediscovery", cls.region)
        [cls.service] = ecs.describe_services(cluster=cls.name, services=[cls.name])["services"]
        task = ecs.describe_task_definition(taskDefinition=cls.service["taskDefinition"])["taskDefinition"]
        [cls.container] = task["containerDefinitions"]
        cls.environment = {entry["name"]: entry["value"] for entry in cls.container["environment"]}
        role = task["executionRoleArn"].split("/")[-1]
        cls.policy = iam.get_role_policy(RoleName=role, PolicyName="execution")["PolicyDocument"]
        cls.secrets = ssm.get_parameters_by_path(Path=f"/gossamer/{cls.name}", WithDecryption=True)["Parameters"]
        [cls.namespace], [cls.peers] = dns.list_namespaces()["Namespaces"], dns.list_services()["Services"]
        [cls.balancer] = elb.describe_load_balancers()["LoadBalancers"]
        [cls.targets] = elb.describe_target_groups()["TargetGroups"]
        [cls.listener] = elb.describe_listeners(LoadBalancerArn=cls.balancer["LoadBalancerArn"])["Listeners"]
        cls.target_attributes = attributes(elb.describe_target_group_attributes(TargetGroupArn=cls.targets["TargetGroupArn"]))
        subnet_ids = [zone["SubnetId"] for zone in cls.balancer["AvailabilityZones"]]
        cls.balancer_subnets = ec2.describe_subnets(SubnetIds=subnet_ids)["Subnets"]
        [tasks] = cls.service["networkConfiguration"]["awsvpcConfiguration"]["securityGroups"]
        cls.open_ports = open_ports(ec2, {tasks: "tasks", cls.balancer["SecurityGroups"][0]: "balancer"})

    @classmethod
    def setUpClass(cls):
        jobs[cls].result()

    test_valid_without_warnings = Example.test_valid_without_warnings
    test_second_plan_is_empty = Example.test_second_plan_is_empty

    def test_a_sticky_alb_sends_to_ready_tasks(self):
        arn = self.targets["TargetGroupArn"]
        self.assertEqual((self.balancer["Type"], self.target_attributes["stickiness.enabled"]), ("application", "true"))
        self.assertEqual(json.loads(self.state)["outputs"]["dns_name"]["value"], self.balancer["DNSName"])
        self.assertEqual(self.listener["Certificates"][0]["CertificateArn"], self.certificate)
        self.assertEqual(self.listener["DefaultActions"][0]["TargetGroupArn"], arn)
        self.assertEqual(self.service["loadBalancers"], [
            {"targetGroupArn": arn, "containerName": self.container["name"], "containerPort": int(self.environment["PORT"])}])
        self.assertEqual(f"0.0.0.0:{self.targets['HealthCheckPort']}", self.environment["GOSSAMER_HOST_OPS_LISTEN"])
        self.assertEqual(self.targets["HealthCheckPath"], "/readyz")

    def test_a_deployment_starts_a_task_before_it_stops_one(self):
        [resource] = [entry for entry in json.loads(self.state)["resources"] if entry["type"] == "aws_ecs_service"]
        service = resource["instances"][0]["attributes"]
        surge = service["desired_count"] * (service["deployment_maximum_percent"] - 100) // 100
        self.assertGreaterEqual(surge, 1)
        self.assertEqual(service["deployment_minimum_healthy_percent"], 100)

    def test_tasks_join_the_name_under_which_they_are_registered(self):
        self.assertEqual(self.service["serviceRegistries"], [{"registryArn": self.peers["Arn"]}])
        self.assertEqual(self.environment["GOSSAMER_CLUSTER_JOIN"], f"{self.peers['Name']}.{self.namespace['Name']}")

    def test_open_ports(self):
        self.assertEqual(self.open_ports, {
            ("balancer", "tcp", 443, 443, "203.0.113.7/32"),
            ("tasks", "tcp", 3000, 3000, "balancer"), ("tasks", "tcp", 9400, 9400, "balancer"),
            ("tasks", "tcp", 7946, 7952, "tasks"), ("tasks", "udp", 7946, 7952, "tasks")})
        self.assertEqual([entry["containerPort"] for entry in self.container["portMappings"]], [3000, 9400, *range(7946, 7953)])

    def test_the_tasks_trust_only_the_subnets_of_the_balancer(self):
        self.assertCountEqual(self.environment["GOSSAMER_TRUSTED_PROXIES"].split(","),
                              [subnet["CidrBlock"] for subnet in self.balancer_subnets])

    def test_a_task_gets_the_longest_stop_that_fargate_allows(self):
        self.assertEqual(self.container["stopTimeout"], 120)

    def test_the_secrets_are_only_in_ssm(self):
        arns = [secret["ARN"] for secret in self.secrets]
        self.assertCountEqual([secret["valueFrom"] for secret in self.container["secrets"]], arns)
        [statement] = [statement for statement in self.policy["Statement"] if "ssm:GetParameters" in statement["Action"]]
        self.assertCountEqual(statement["Resource"], arns)
        self.assertEqual(len({secret["Value"] for secret in self.secrets}), 2)
        for secret in self.secrets:
            self.assertRegex(f"{secret['Type']} {secret['Value']}", "^SecureString [0-9a-f]{64}$")
            self.assertFalse(secret["Value"] in self.state, "a secret is in the state")

    def test_a_new_image_updates_the_service_and_keeps_the_secrets(self):
        self.assertEqual({event["change"]["resource"]["resource"]: event["change"]["action"] for event in self.upgrade},
                         {"aws_ecs_task_definition.chat": "replace", "aws_ecs_service.chat": "update"})

    def test_destroy_leaves_nothing(self):
        self.assertEqual(json.loads((self.folder / "terraform.tfstate").read_text())["resources"], [])
        self.assertEqual(aws("elbv2", self.region).describe_load_balancers()["LoadBalancers"], [])
        self.assertEqual(aws("ssm", self.region).describe_parameters()["Parameters"], [])


if __name__ == "__main__":
    if "GOSSAMER_TERRAFORM_PLUGINS" not in os.environ:
        isolate()
    unittest.main()
