output "url" {
  description = "The balancer's URL. An ALB's certificate is for your own name, so point that at dns_name and use it instead."
  value       = "${local.alb ? "https" : "http"}://${aws_lb.this.dns_name}"
}

output "dns_name" {
  description = "The balancer's DNS name."
  value       = aws_lb.this.dns_name
}

output "zone_id" {
  description = "The balancer's zone, for an alias record in Route 53."
  value       = aws_lb.this.zone_id
}

output "balancer_arn" {
  description = "The balancer, for a web ACL or further listeners."
  value       = aws_lb.this.arn
}

output "target_group_arn" {
  description = "The target group of the nodes."
  value       = aws_lb_target_group.nodes.arn
}

output "region" {
  description = "The region, for the option --region of the AWS CLI."
  value       = local.region
}

output "group_name" {
  description = "The Auto Scaling group."
  value       = aws_autoscaling_group.nodes.name
}

output "node_security_group_id" {
  description = "The nodes' security group, to let them into a database, Redis or the backend that gets their hooks."
  value       = aws_security_group.nodes.id
}

output "role_name" {
  description = "The nodes' IAM role, for the permissions of your own program."
  value       = aws_iam_role.node.name
}

output "secret_parameter" {
  description = "Name of the SSM parameter with the cluster's secret."
  value       = aws_ssm_parameter.secret.name
}

output "package_sha256" {
  description = "The hash that instances check the package against."
  value       = local.package_sha256
}

output "timeouts" {
  description = "The derived times, in seconds."
  value = {
    late_arrivals        = local.late_arrivals
    drain_delay          = local.drain_delay
    stop_timeout         = local.stop_timeout
    deregistration_delay = local.deregistration_delay
    hook_timeout         = local.hook_timeout
    idle_timeout         = local.idle_timeout
    keep_alive_timeout   = local.keep_alive
  }
}
