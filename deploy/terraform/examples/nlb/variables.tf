variable "package" {
  description = "Path of the .deb that deploy/package.sh has built."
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

variable "client_cidrs" {
  description = "IPv4 ranges that may reach the chat, which has no login."
  type        = list(string)
  default     = ["0.0.0.0/0"]
}
