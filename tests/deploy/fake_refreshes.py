"""Adds instance refreshes to moto, as a proxy for Auto Scaling and the balancer's API.

The proxy keeps a group's instances. A refresh takes one step whenever somebody asks for it by its id. An instance boots if moto
has what its user data names, the role may read the parameters, and the configuration has no misspelt option.
"""
import base64
import gzip
import hashlib
import http.client
import http.server
import itertools
import json
import re
import threading
import urllib.parse


def xml(value):
    if isinstance(value, dict):
        return "".join(f"<{name}>{xml(part)}</{name}>" for name, part in value.items())
    if isinstance(value, list):
        return "".join(f"<member>{xml(part)}</member>" for part in value)
    return str(value)


def preference_for(instance):
    """The field of a request that says what a refresh does with this instance, or None for an ordinary instance."""
    if instance["LifecycleState"] == "Standby":
        return "Preferences.StandbyInstances"
    return "Preferences.ScaleInProtectedInstances" if instance.get("ProtectedFromScaleIn") == "true" else None


class Handler(http.server.BaseHTTPRequestHandler):
    def do_POST(self):
        request = self.rfile.read(int(self.headers["Content-Length"]))
        with self.server.lock:
            status, body = self.server.answer(dict(urllib.parse.parse_qsl(request.decode())), lambda: self.ask_moto(request))
        self.send_response(status)
        self.send_header("Content-Length", str(len(body.encode())))
        self.end_headers()
        self.wfile.write(body.encode())

    def ask_moto(self, request):
        moto = http.client.HTTPConnection("127.0.0.1", self.server.moto_port, timeout=120)
        moto.request("POST", self.path, request, dict(self.headers))
        with moto.getresponse() as response:
            answer = response.status, response.read().decode()
        moto.close()
        return answer

    def log_message(self, *_):
        pass


class Refreshes(http.server.ThreadingHTTPServer):
    def __init__(self, moto_port, aws):
        super().__init__(("127.0.0.1", 0), Handler)
        self.moto_port, self.lock, self.numbers = moto_port, threading.Lock(), itertools.count(1)
        self.clients = {name: aws(name) for name in ("autoscaling", "ec2", "iam", "s3", "ssm")}
        self.instances, self.refreshes = [], []
        self.reset()
        self.environment = {f"AWS_ENDPOINT_URL_{service}": f"http://127.0.0.1:{self.server_port}"
                            for service in ("AUTO_SCALING", "ELASTIC_LOAD_BALANCING_V2")}
        threading.Thread(target=self.serve_forever, daemon=True).start()

    def reset(self):
        self.is_healthy = True
        self.refusals = {}  # how many more requests of an action are refused
        self.may_step = lambda: True

    def template(self):
        [group] = self.clients["autoscaling"].describe_auto_scaling_groups()["AutoScalingGroups"]
        return {name: group["LaunchTemplate"][name] for name in ("LaunchTemplateId", "Version")}

    def in_service(self):
        return {one["InstanceId"]: one["LaunchTemplate"]["Version"]
                for one in self.instances if one["LifecycleState"] == "InService" and not preference_for(one)}

    def is_running(self):
        return bool(self.refreshes) and self.refreshes[0]["Status"] == "InProgress"

    def can_boot(self, template):
        ec2, iam, s3, ssm = (self.clients[name] for name in ("ec2", "iam", "s3", "ssm"))
        [version] = ec2.describe_launch_template_versions(
            LaunchTemplateId=template["LaunchTemplateId"], Versions=[template["Version"]])["LaunchTemplateVersions"]
        data = version["LaunchTemplateData"]
        told = json.loads(re.search(rb'(?m)^\{"command":.*', gzip.decompress(base64.b64decode(data["UserData"])))[0])
        settings = told["settings"]
        place = {"Bucket": settings["PACKAGE_BUCKET"], "Key": settings["PACKAGE_KEY"]}
        package = s3.get_object(**place, **({"VersionId": settings["PACKAGE_VERSION"]} if "PACKAGE_VERSION" in settings else {}))
        assert hashlib.sha256(package["Body"].read()).hexdigest() == settings["PACKAGE_SHA256"]
        [role] = iam.get_instance_profile(InstanceProfileName=data["IamInstanceProfile"]["Name"])["InstanceProfile"]["Roles"]
        policy = json.dumps(iam.get_role_policy(RoleName=role["RoleName"], PolicyName="node")["PolicyDocument"])
        found = ssm.get_parameters(Names=[settings["SECRET_PARAMETER"], *json.loads(settings["BACKEND_PARAMETERS"]).values()])
        is_allowed = all(f'"{parameter["ARN"]}"' in policy for parameter in found["Parameters"])
        return is_allowed and not found["InvalidParameters"] and "misspelt" not in told["config"]

    def launch(self, state):
        self.instances.append({"InstanceId": f"i-{next(self.numbers):017x}", "LifecycleState": state, "HealthStatus": "Healthy",
                               "LaunchTemplate": self.template()})

    def step(self):
        if not self.is_running() or not self.may_step():
            return
        refresh, newest = self.refreshes[0], self.instances[-1]
        if newest["LifecycleState"] == "InService":
            self.launch("Pending:Wait")
        elif self.can_boot(newest["LaunchTemplate"]):
            newest["LifecycleState"] = "InService"
            self.instances.remove(self.to_replace.pop(0))
        else:
            self.instances.remove(newest)
        self.count_down(refresh)

    def count_down(self, refresh):
        refresh["InstancesToUpdate"] = len(self.to_replace)
        if not self.to_replace:
            refresh["Status"] = "Successful"

    def end(self, status):
        self.refreshes[0] |= {"Status": status, "StatusReason": "The test says so."}
        self.instances = [one for one in self.instances if one["LifecycleState"] in ("InService", "Standby")]

    def answer(self, form, ask_moto):
        action, result = form["Action"], {}
        if self.refusals.get(action):
            self.refusals[action] -= 1
            return self.error("AccessDenied")
        if action == "StartInstanceRefresh":
            if self.is_running():
                return self.error("InstanceRefreshInProgress")
            kept = self.template() if form.get("Preferences.SkipMatching") == "true" else None
            outdated = [one for one in self.instances if one["LaunchTemplate"] != kept]
            self.to_replace = [one for one in outdated if not preference_for(one)]
            result = {"InstanceRefreshId": f"refresh-{next(self.numbers)}"}
            self.refreshes.insert(0, {**result, "Status": "InProgress"})
            self.count_down(self.refreshes[0])
            # By default, AWS waits an hour for such instances, and then fails.
            if any(form.get(preference_for(one)) != "Ignore" for one in outdated if preference_for(one)):
                self.end("Failed")
        elif action == "CancelInstanceRefresh":
            if not self.is_running():
                return self.error("ActiveInstanceRefreshNotFound")
            self.end("Cancelled")
        elif action == "DescribeInstanceRefreshes":
            if wanted := form.get("InstanceRefreshIds.member.1"):
                self.step()
            found = [one for one in self.refreshes if wanted in (None, one["InstanceRefreshId"])]
            result = {"InstanceRefreshes": found[:int(form.get("MaxRecords", 50))]}
        elif action == "DescribeTargetHealth":
            health = {"State": "healthy" if self.is_healthy else "unhealthy"}
            targets = [{"Target": {"Id": name}, "TargetHealth": health} for name in self.in_service()]
            result = {"TargetHealthDescriptions": targets}
        else:
            status, body = ask_moto()
            for _ in range(int(form.get("MinSize", 0)) - len(self.instances)):
                self.launch("InService")
            if action == "DescribeAutoScalingGroups":
                body = re.sub(r"(?s)<Instances>.*</Instances>", xml({"Instances": self.instances}), body)
            return status, body
        return 200, xml({f"{action}Response": {f"{action}Result": result}})

    @staticmethod
    def error(code):
        return 400, xml({"ErrorResponse": {"Error": {"Code": code, "Message": code}}})
