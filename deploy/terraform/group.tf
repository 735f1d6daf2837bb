# The Auto Scaling group: one node per instance.

data "aws_ami" "debian" {
  most_recent = true
  owners      = var.ami_id == null ? ["136693071363"] : null # Debian's account

  filter {
    name   = var.ami_id == null ? "name" : "image-id"
    values = [coalesce(var.ami_id, "debian-12-${local.architecture}-*")]
  }

  # With an id, the filter names one image, whoever owns it and however old it is.
  allow_unsafe_filter = var.ami_id != null
  include_deprecated  = var.ami_id != null
}

locals {
  instance_type = coalesce(var.instance_type, local.architecture == "arm64" ? "c7g.large" : "c6i.large")
  other_types   = var.spot == null ? [] : var.spot.other_types

  ec2_architecture  = local.architecture == "arm64" ? "arm64" : "x86_64"
  architecture_hint = "${local.ec2_architecture}, as the package is. Only a name that ends in _arm64.deb or -arm64.tar.gz selects Arm."
}

data "aws_ec2_instance_type" "main" {
  instance_type = local.instance_type
}

data "aws_ec2_instance_type" "other" {
  count = length(local.other_types)

  instance_type = local.other_types[count.index]
}

resource "aws_launch_template" "node" {
  name_prefix            = "${var.name}-"
  image_id               = data.aws_ami.debian.id
  instance_type          = local.instance_type
  user_data              = local.user_data
  update_default_version = true
  tags                   = local.tags

  iam_instance_profile {
    name = aws_iam_instance_profile.node.name
  }

  metadata_options {
    http_endpoint               = "enabled"
    http_tokens                 = "required"
    http_put_response_hop_limit = 1
  }

  # CPU load each minute; without it, scaling reacts five minutes late.
  monitoring {
    enabled = true
  }

  network_interfaces {
    associate_public_ip_address = var.public_ips
    security_groups             = [aws_security_group.nodes.id]
    delete_on_termination       = true
  }

  block_device_mappings {
    device_name = data.aws_ami.debian.root_device_name

    ebs {
      encrypted             = true
      volume_type           = "gp3"
      volume_size           = var.volume_gb
      delete_on_termination = true
    }
  }

  tag_specifications {
    resource_type = "volume"
    tags          = local.tags
  }

  lifecycle {
    precondition {
      condition     = length(local.user_data) <= floor(16384 / 3) * 4
      error_message = "config, environment and command make the user data larger than EC2's 16 KB. Move data into the package."
    }

    precondition {
      condition     = data.aws_ami.debian.architecture == local.ec2_architecture
      error_message = "ami_id must be for ${local.architecture_hint}"
    }

    precondition {
      condition     = contains(data.aws_ec2_instance_type.main.supported_architectures, local.ec2_architecture)
      error_message = "instance_type must be for ${local.architecture_hint}"
    }

    precondition {
      condition = alltrue([
        for type in data.aws_ec2_instance_type.other : contains(type.supported_architectures, local.ec2_architecture)
      ])
      error_message = "spot.other_types must be for ${local.architecture_hint}"
    }

    precondition {
      condition     = local.backend || length(local.backend_options) == 0
      error_message = "backend must be set, because the chat does not use ${join(", ", local.backend_options)}."
    }

    precondition {
      condition = !local.backend || local.own_config || contains(
        [0, 3], length(setintersection(local.backend_given, ["hooks", "hook_url", "hook_secret"]))
      )
      error_message = "backend.hook_secret_parameter must come with hooks and hook_url in config: give all three or none."
    }

    precondition {
      condition = !local.backend || local.own_config || 0 < length(
        setintersection(local.backend_given, ["auth_secret", "auth_jwks", "hooks", "auth_anonymous"])
      )
      error_message = "backend must admit somebody: give auth_secret_parameter, or in config auth_jwks, the hook connect or auth_anonymous."
    }

    precondition {
      condition = local.own_config || !contains(local.backend_given, "auth_jwks") || 0 == length(
        setsubtract(local.jwks_is_url ? ["auth_issuer", "auth_audience"] : ["auth_audience"], local.backend_given)
      )
      error_message = "config must set auth_audience with auth_jwks, and auth_issuer with its URL, or tokens for other applications would pass."
    }
  }
}

resource "aws_autoscaling_group" "nodes" {
  name                = var.name
  min_size            = var.min_nodes
  max_size            = var.max_nodes
  vpc_zone_identifier = var.node_subnet_ids
  target_group_arns   = [aws_lb_target_group.nodes.arn]
  capacity_rebalance  = var.spot != null

  health_check_type         = "ELB"
  health_check_grace_period = 120
  default_instance_warmup   = 60

  # The first apply ends when the URL works, and fails if no node boots. The group repeats a failed launch, as when one zone has
  # no capacity. The provider would give up at the first failure, and taint the group.
  min_elb_capacity                 = var.min_nodes
  wait_for_capacity_timeout        = "15m"
  ignore_failed_scaling_activities = true

  dynamic "launch_template" {
    for_each = var.spot == null ? [1] : []

    content {
      id      = aws_launch_template.node.id
      version = aws_launch_template.node.latest_version
    }
  }

  dynamic "mixed_instances_policy" {
    for_each = var.spot == null ? [] : [1]

    content {
      instances_distribution {
        on_demand_base_capacity                  = var.spot.on_demand_nodes
        on_demand_percentage_above_base_capacity = 0
        spot_allocation_strategy                 = "price-capacity-optimized"
      }

      launch_template {
        launch_template_specification {
          launch_template_id = aws_launch_template.node.id
          version            = aws_launch_template.node.latest_version
        }

        dynamic "override" {
          for_each = distinct(concat([local.instance_type], var.spot.other_types))

          content {
            instance_type = override.value
          }
        }
      }
    }
  }

  # It must exist before the first instance. A change here replaces the group, so it depends on no variable. An instance
  # extends the timeout while its node receives copies.
  initial_lifecycle_hook {
    name                 = local.launch_hook
    lifecycle_transition = "autoscaling:EC2_INSTANCE_LAUNCHING"
    heartbeat_timeout    = local.boot_timeout
    default_result       = "ABANDON"
  }

  # A new node is in service before an old one drains, so a package that does not boot takes nothing down. apply.py rolls back
  # a failed refresh. auto_rollback cannot, because the provider gives the group the new template before the refresh starts.
  instance_refresh {
    strategy = "Rolling"

    preferences {
      min_healthy_percentage = 100
      max_healthy_percentage = 100 + local.surge_percent

      # apply.py counts the instances in the same way.
      standby_instances            = "Ignore"
      scale_in_protected_instances = "Ignore"
    }
  }

  instance_maintenance_policy {
    min_healthy_percentage = 100
    max_healthy_percentage = 100 + local.surge_percent
  }

  dynamic "tag" {
    for_each = merge(local.tags, { "gossamer:cluster" = var.name })

    content {
      key                 = tag.key
      value               = tag.value
      propagate_at_launch = true
    }
  }

  timeouts {
    delete = "${local.deregistration_delay + local.hook_timeout + 600}s"
  }

  # An instance needs these to boot and to become healthy.
  depends_on = [
    aws_iam_role_policy.node,
    aws_lb_listener.clients,
    aws_vpc_security_group_egress_rule.nodes,
    aws_vpc_security_group_egress_rule.to_nodes,
    aws_vpc_security_group_ingress_rule.cluster,
    aws_vpc_security_group_ingress_rule.from_balancer,
  ]
}

resource "aws_autoscaling_lifecycle_hook" "drain" {
  name                   = local.terminate_hook
  autoscaling_group_name = aws_autoscaling_group.nodes.name
  lifecycle_transition   = "autoscaling:EC2_INSTANCE_TERMINATING"
  heartbeat_timeout      = local.hook_timeout
  default_result         = "CONTINUE"
}

resource "aws_autoscaling_policy" "cpu" {
  name                   = "cpu"
  autoscaling_group_name = aws_autoscaling_group.nodes.name
  policy_type            = "TargetTrackingScaling"

  target_tracking_configuration {
    target_value = var.cpu_percent

    predefined_metric_specification {
      predefined_metric_type = "ASGAverageCPUUtilization"
    }
  }
}

resource "aws_autoscaling_policy" "connections" {
  count = var.connections_per_node == null ? 0 : 1

  name                   = "connections"
  autoscaling_group_name = aws_autoscaling_group.nodes.name
  policy_type            = "TargetTrackingScaling"

  target_tracking_configuration {
    target_value = var.connections_per_node

    customized_metric_specification {
      namespace   = "Gossamer"
      metric_name = "Connections"
      statistic   = "Average"

      metric_dimension {
        name  = "AutoScalingGroupName"
        value = aws_autoscaling_group.nodes.name
      }
    }
  }
}
