# The chat behind a Network Load Balancer, which passes plain TCP.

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

  store_url_parameter = one(aws_ssm_parameter.store_url[*].name)

  vpc_id              = module.vpc.id
  node_subnet_ids     = module.vpc.node_subnet_ids
  balancer_subnet_ids = module.vpc.balancer_subnet_ids
  public_ips          = true

  # With one vCPU each, max_nodes and the extra nodes of an instance refresh fit into a new account's quota of 5 vCPUs.
  instance_type = coalesce(var.instance_type, can(regex("(_arm64\\.deb|-arm64\\.tar\\.gz)$", var.package)) ? "c7g.medium" : "c7a.medium")
  min_nodes     = var.min_nodes
  max_nodes     = coalesce(var.max_nodes, var.min_nodes >= 3 ? var.min_nodes : 4)

  environment = {
    # Clients keep their sessions through an update.
    GOSSAMER_CONNECTION_STATE_RECOVERY = "true"
  }

  balancer     = "network"
  client_cidrs = var.client_cidrs

  # The chat's page begins with polling. Without this, most of its clients would depend on two nodes.
  sticky = true

  # The NLB keeps the clients' addresses. Across zones, two connections from one NAT could reach a node from the same port.
  cross_zone = false
}
