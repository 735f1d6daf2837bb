output "url" {
  description = "The chat."
  value       = "https://${var.domain_name}"
}

output "dns_name" {
  description = "The balancer's name, at which domain_name must point."
  value       = module.gossamer.dns_name
}

output "region" {
  description = "The region, for the option --region of the AWS CLI."
  value       = module.gossamer.region
}

output "group_name" {
  description = "The Auto Scaling group."
  value       = module.gossamer.group_name
}

output "redis_url" {
  description = "Where emitters publish, if redis is true."
  value       = local.redis_url
}

output "emitter_security_group_id" {
  description = "The security group that an emitter needs, if redis is true."
  value       = one(aws_security_group.emitters[*].id)
}
