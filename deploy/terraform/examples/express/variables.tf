variable "image" {
  description = "The image of examples/express for amd64, in ECR or a public registry. Another tag starts a roll."
  type        = string
}

variable "certificate_arn" {
  description = "A certificate for the chat's name, in ACM in the same region."
  type        = string
}

variable "region" {
  description = "The AWS region."
  type        = string
  default     = "us-east-1"
}

variable "name" {
  description = "Name of the service and its resources."
  type        = string
  default     = "gossamer-express"
}

variable "client_cidrs" {
  description = "IPv4 ranges that may reach the chat, whose login checks no password."
  type        = list(string)
  default     = ["0.0.0.0/0"]
}
