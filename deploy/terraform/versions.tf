terraform {
  required_version = ">= 1.11" # write-only arguments keep the secret out of the state

  required_providers {
    aws = {
      source  = "hashicorp/aws"
      version = "~> 6.46"
    }
  }
}
