# Plans with a mocked provider: they need no account and contact nothing.

mock_provider "aws" {
  source          = "./tests/mocks"
  override_during = plan
}

variables {
  package             = "tests/stub_amd64.deb"
  vpc_id              = "vpc-1"
  node_subnet_ids     = ["subnet-1", "subnet-2"]
  balancer_subnet_ids = ["subnet-3", "subnet-4"]
}

run "defaults" {
  command = plan

  assert {
    condition     = output.timeouts.deregistration_delay == 220 && output.timeouts.hook_timeout == 400
    error_message = "The times differ from those in docs/reference/aws.md."
  }

  assert {
    condition     = !contains(keys(local.environment), "GOSSAMER_TRUSTED_PROXIES")
    error_message = "Behind an NLB, a client could claim any address."
  }

  assert {
    condition     = !strcontains(aws_iam_role_policy.node.policy, "cloudwatch") && length(aws_autoscaling_policy.connections) == 0
    error_message = "Scaling on connections is not off by default."
  }

  assert {
    condition     = aws_autoscaling_group.nodes.launch_template[0].version == "7"
    error_message = "The group must name the template's version, or a new package starts no refresh."
  }

  assert {
    condition = alltrue([
      aws_autoscaling_group.nodes.instance_refresh[0].preferences[0].min_healthy_percentage == 100,
      aws_autoscaling_group.nodes.instance_maintenance_policy[0].min_healthy_percentage == 100,
      aws_autoscaling_group.nodes.default_instance_warmup > 0,
    ])
    error_message = "A new node must be in service before an old one stops."
  }

  assert {
    condition     = aws_autoscaling_group.nodes.ignore_failed_scaling_activities
    error_message = "One failed launch would end the apply, although the group repeats it."
  }

  assert {
    condition = alltrue([
      aws_launch_template.node.instance_type == "c6i.large",
      aws_autoscaling_group.nodes.min_size == 3,
      aws_autoscaling_group.nodes.max_size == 9,
      aws_lb.this.enable_cross_zone_load_balancing,
    ])
    error_message = "A released default has changed, and with it the clusters of the module's users."
  }
}

run "minimum_in_a_variable" {
  command = plan

  variables {
    environment = { GOSSAMER_CLUSTER_MEMBERS_MIN = "2" }
  }

  assert {
    condition = alltrue([
      for policy in [aws_autoscaling_group.nodes.instance_refresh[0].preferences[0], aws_autoscaling_group.nodes.instance_maintenance_policy[0]] :
      ceil(var.min_nodes * policy.max_healthy_percentage / 100) - var.min_nodes == 2
    ])
    error_message = "The group must start as many nodes at once as the minimum needs."
  }
}

run "minimum_in_the_file" {
  command = plan

  variables {
    min_nodes = 7
    config    = "# cluster_members_min = 6\ncluster_members_min = 4"
  }

  assert {
    condition = alltrue([
      for policy in [aws_autoscaling_group.nodes.instance_refresh[0].preferences[0], aws_autoscaling_group.nodes.instance_maintenance_policy[0]] :
      ceil(var.min_nodes * policy.max_healthy_percentage / 100) - var.min_nodes == 4
    ])
    error_message = "The group must start as many nodes at once as the minimum needs."
  }
}

run "minimum_in_a_flag" {
  command = plan

  variables {
    command = ["/usr/bin/gossamer", "--cluster-members-min", "3"]
  }

  assert {
    condition = alltrue([
      for policy in [aws_autoscaling_group.nodes.instance_refresh[0].preferences[0], aws_autoscaling_group.nodes.instance_maintenance_policy[0]] :
      ceil(var.min_nodes * policy.max_healthy_percentage / 100) - var.min_nodes == 3
    ])
    error_message = "The group must start as many nodes at once as the minimum needs."
  }
}

run "long_handover_in_the_file" {
  command = plan

  variables {
    config = "# cluster_handover_time = 900000\ncluster_handover_time = 300_001"
  }

  assert {
    condition     = output.timeouts.stop_timeout == 391 && output.timeouts.hook_timeout == 581
    error_message = "The stop and the hook do not follow the handover."
  }
}

run "handover_with_units" {
  command = plan

  variables {
    environment = { GOSSAMER_CLUSTER_HANDOVER_TIME = "200s" }
    config      = "cluster_handover_time = '2.5 min'"
    command     = ["/usr/bin/gossamer", "--cluster-handover-time=0.1h"]
  }

  assert {
    condition     = join(",", local.handover_times_ms) == "200000,150000,360000" && output.timeouts.stop_timeout == 450
    error_message = "The stop does not follow a handover that has a unit."
  }
}

run "long_handover_in_a_flag" {
  command = plan

  variables {
    command = ["/usr/bin/gossamer", "--cluster-handover-time", "200000"]
  }

  assert {
    condition     = output.timeouts.stop_timeout == 290 && output.timeouts.deregistration_delay == 220
    error_message = "The stop must wait for the handover, and the balancer must not."
  }
}

run "longest_handover_in_a_variable" {
  command = plan

  variables {
    environment          = { GOSSAMER_CLUSTER_HANDOVER_TIME = "2147483647" }
    drain_seconds        = 3000
    late_arrival_seconds = 300
  }

  assert {
    condition     = aws_autoscaling_lifecycle_hook.drain.heartbeat_timeout == 7000
    error_message = "The hook must stay within AWS's 7200 s."
  }
}

run "nlb_within_zones" {
  command = plan

  variables {
    cross_zone = false
  }

  assert {
    condition     = !aws_lb.this.enable_cross_zone_load_balancing && aws_lb_target_group.nodes.preserve_client_ip == "true"
    error_message = "The NLB must keep the clients' addresses, and send no client to another zone."
  }
}

run "own_program_with_a_long_drain_behind_an_alb" {
  command = plan

  variables {
    balancer              = "application"
    certificate_arn       = "arn:aws:acm:eu-west-1:123456789012:certificate/1"
    command               = ["/usr/bin/game", "--port", "2"]
    environment           = { GAME_MODE = "duel" }
    redis_url_parameter   = "/game/redis"
    ops_cidrs             = ["10.0.8.0/24"]
    ami_id                = "ami-0123456789abcdef0"
    drain_seconds         = 3000
    late_arrival_seconds  = 300
    ping_interval_seconds = 1800
    ping_timeout_seconds  = 1800
    cross_zone            = false
  }

  assert {
    condition     = aws_lb.this.enable_cross_zone_load_balancing
    error_message = "An ALB cannot turn cross-zone balancing off."
  }

  assert {
    condition     = aws_lb_target_group.nodes.deregistration_delay == "3340" && aws_autoscaling_lifecycle_hook.drain.heartbeat_timeout == 3520
    error_message = "The deregistration and the hook do not follow the drain."
  }

  assert {
    condition     = aws_lb.this.idle_timeout == 3615 && local.environment.GOSSAMER_KEEP_ALIVE_TIMEOUT == "3630000"
    error_message = "The idle timeout is not between the heartbeat and the nodes' keep-alive."
  }

  assert {
    condition     = local.environment.GAME_MODE == "duel" && local.environment.GOSSAMER_DRAIN_TIME == "3000000"
    error_message = "The node lacks a variable."
  }

  assert {
    condition     = strcontains(aws_iam_role_policy.node.policy, "arn:aws:ssm:eu-west-1:123456789012:parameter/game/redis")
    error_message = "Nodes may not read the URL of Redis."
  }

  assert {
    condition     = aws_vpc_security_group_ingress_rule.operators["10.0.8.0/24"].to_port == 9464
    error_message = "Operators do not reach their port."
  }

  assert {
    condition     = data.aws_ami.debian.include_deprecated
    error_message = "A pinned image is no longer found once it is deprecated."
  }
}

run "spot_on_arm" {
  command = plan

  variables {
    package       = "tests/stub_arm64.deb"
    spot          = { other_types = ["m7g.large"] }
    drain_seconds = 80
  }

  override_data {
    target = data.aws_ami.debian
    values = { architecture = "arm64" }
  }

  override_data {
    target = data.aws_ec2_instance_type.main
    values = { supported_architectures = ["arm64"] }
  }

  override_data {
    target = data.aws_ec2_instance_type.other
    values = { supported_architectures = ["arm64"] }
  }

  assert {
    condition     = local.agent_poll + local.drain_timeout < 120
    error_message = "The longest drain does not fit into a spot notice."
  }

  assert {
    condition     = aws_autoscaling_group.nodes.mixed_instances_policy[0].launch_template[0].override[*].instance_type == tolist(["c7g.large", "m7g.large"])
    error_message = "The group has the wrong instance types."
  }

  assert {
    condition     = one(data.aws_ami.debian.filter).values == toset(["debian-12-arm64-*"])
    error_message = "The image does not match the package."
  }

  assert {
    condition     = output.package_sha256 != run.defaults.package_sha256 && aws_s3_object.packages.source_hash == output.package_sha256
    error_message = "Another package must be uploaded."
  }
}

run "proxies_in_front_of_an_nlb" {
  command = plan

  variables {
    trusted_proxies = ["198.51.100.0/24", "192.0.2.7", "2001:db8::/32", "2001:db8::1"]
    sticky          = false
  }

  assert {
    condition     = local.environment.GOSSAMER_TRUSTED_PROXIES == "198.51.100.0/24,192.0.2.7,2001:db8::/32,2001:db8::1"
    error_message = "Behind an NLB, the nodes must trust exactly the user's proxies."
  }

  assert {
    condition     = !one(aws_lb_target_group.nodes.stickiness).enabled
    error_message = "sticky = false must turn stickiness off."
  }
}

run "proxies_in_front_of_an_alb" {
  command = plan

  variables {
    balancer        = "application"
    certificate_arn = "arn:aws:acm:eu-west-1:123456789012:certificate/1"
    trusted_proxies = ["198.51.100.0/24"]
  }

  assert {
    condition     = local.environment.GOSSAMER_TRUSTED_PROXIES == "10.0.0.0/24,10.0.0.0/24,198.51.100.0/24"
    error_message = "The user's proxies must add to the balancer's subnets."
  }

  assert {
    condition     = length(aws_lb_target_group.nodes.stickiness) == 0
    error_message = "Without sticky, the module must leave the stickiness alone."
  }
}

run "drain_too_long_for_spot" {
  command = plan

  variables {
    spot          = {}
    drain_seconds = 81
  }

  expect_failures = [var.drain_seconds]
}

run "user_data_too_large" {
  command = plan

  variables {
    config = join("\n", [for line in range(400) : "# ${sha512(line)}"])
  }

  expect_failures = [aws_launch_template.node]
}

run "image_of_another_architecture" {
  command = plan

  variables {
    ami_id = "ami-0123456789abcdef0"
  }

  override_data {
    target = data.aws_ami.debian
    values = { architecture = "arm64" }
  }

  expect_failures = [aws_launch_template.node]
}

run "type_of_another_architecture" {
  command = plan

  variables {
    instance_type = "c7g.large"
  }

  override_data {
    target = data.aws_ec2_instance_type.main
    values = { supported_architectures = ["arm64"] }
  }

  expect_failures = [aws_launch_template.node]
}

run "spot_type_of_another_architecture" {
  command = plan

  variables {
    spot = { other_types = ["m7g.large"] }
  }

  override_data {
    target = data.aws_ec2_instance_type.other
    values = { supported_architectures = ["arm64"] }
  }

  expect_failures = [aws_launch_template.node]
}

run "missing_package" {
  command = plan

  variables {
    package = "missing.deb"
  }

  expect_failures = [aws_s3_object.packages]
}
