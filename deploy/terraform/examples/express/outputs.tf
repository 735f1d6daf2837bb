output "dns_name" {
  description = "The balancer's name, at which the name of the certificate must point."
  value       = aws_lb.this.dns_name
}
