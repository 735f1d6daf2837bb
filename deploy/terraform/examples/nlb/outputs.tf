output "url" {
  description = "The chat."
  value       = module.gossamer.url
}

output "region" {
  description = "The region, for the option --region of the AWS CLI."
  value       = module.gossamer.region
}

output "group_name" {
  description = "The Auto Scaling group."
  value       = module.gossamer.group_name
}
