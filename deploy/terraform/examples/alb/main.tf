# The chat behind an Application Load Balancer with HTTPS. Nodes take the clients' addresses from X-Forwarded-For.

provider "aws" {
  region = var.region
}

module "vpc" {
  source = "../vpc"

  name = var.name
}

module "gossamer" {
  source = "../.."

  name                = var.name
  package             = var.package
  serve_chat          = true
  redis_url_parameter = one(aws_ssm_parameter.redis_url[*].name)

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

  balancer        = "application"
  certificate_arn = var.certificate_arn
  client_cidrs    = var.client_cidrs

  # The chat's page begins with polling. Without this, most of its clients would depend on two nodes.
  sticky = true

  connections_per_node = 20000
}

resource "aws_route53_record" "chat" {
  count = var.zone_id == null ? 0 : 1

  zone_id = var.zone_id
  name    = var.domain_name
  type    = "A"

  alias {
    name                   = module.gossamer.dns_name
    zone_id                = module.gossamer.zone_id
    evaluate_target_health = false
  }
}
