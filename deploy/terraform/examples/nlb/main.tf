# The chat behind a Network Load Balancer: plain TCP, without stickiness.

provider "aws" {
  region = var.region
}

module "vpc" {
  source = "../vpc"

  name = var.name
}

module "gossamer" {
  source = "../.."

  name       = var.name
  package    = var.package
  serve_chat = true

  vpc_id              = module.vpc.id
  node_subnet_ids     = module.vpc.node_subnet_ids
  balancer_subnet_ids = module.vpc.balancer_subnet_ids
  public_ips          = true

  balancer     = "network"
  client_cidrs = var.client_cidrs
}
