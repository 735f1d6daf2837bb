output "url" {
  description = "The chat."
  value       = module.gossamer.url
}

output "group_name" {
  description = "The Auto Scaling group."
  value       = module.gossamer.group_name
}
