variable "package" {
  description = "Path of the archive or the .deb that deploy/package.sh has built."
  type        = string
}

variable "region" {
  description = "The AWS region."
  type        = string
  default     = "us-east-1"
}

variable "name" {
  description = "Name of the cluster and its resources."
  type        = string
  default     = "gossamer-alb"
}

variable "instance_type" {
  description = "Type of the instances. The default is c7a.medium, or c7g.medium for an arm64 package."
  type        = string
  default     = null
}

variable "min_nodes" {
  description = "The fewest nodes, and the number at the start."
  type        = number
  default     = 3
}

variable "max_nodes" {
  description = "The most nodes that scaling asks for. The default is min_nodes, or 4 if min_nodes is below 3."
  type        = number
  default     = null
}

variable "client_cidrs" {
  description = "IPv4 ranges that may reach the chat, which has no login. 0.0.0.0/0 is everybody."
  type        = list(string)
}

variable "certificate_arn" {
  description = "A certificate for domain_name, in ACM in the same region."
  type        = string
}

variable "domain_name" {
  description = "The chat's name, as chat.example.org."
  type        = string

  validation {
    condition     = can(regex("^([a-z0-9-]+\\.)+[a-z0-9-]+$", var.domain_name))
    error_message = "domain_name must be a name in lower case, as chat.example.org, not a URL."
  }
}

variable "zone_id" {
  description = "The Route 53 zone that gets a record for domain_name. Without it, point the name at the output dns_name."
  type        = string
  default     = null
}

variable "redis" {
  description = "Whether to add ElastiCache with TLS, through which emitters send events."
  type        = bool
  default     = false
}
