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
  default     = "gossamer-nlb"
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

variable "postgres" {
  description = "Whether to add PostgreSQL on RDS as the store, which keeps the chat's messages. Turning it off deletes them."
  type        = bool
  default     = false
}
