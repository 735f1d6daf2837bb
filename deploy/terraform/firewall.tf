# Clients reach only the balancer. Nodes are reached by the balancer, by each other and from ops_cidrs; there is no SSH.

locals {
  balancer_ports = local.alb ? [80, 443] : [80]
  target_ports   = { clients = local.client_port, health = local.ops_port }
}

resource "aws_security_group" "balancer" {
  name_prefix = "${var.name}-balancer-"
  description = "Balancer of a gossamer cluster"
  vpc_id      = var.vpc_id
  tags        = local.tags

  lifecycle {
    create_before_destroy = true
  }
}

resource "aws_security_group" "nodes" {
  name_prefix = "${var.name}-nodes-"
  description = "Nodes of a gossamer cluster"
  vpc_id      = var.vpc_id
  tags        = local.tags

  lifecycle {
    create_before_destroy = true
  }
}

resource "aws_vpc_security_group_ingress_rule" "clients" {
  for_each = { for pair in setproduct(distinct(var.client_cidrs), local.balancer_ports) : "${pair[0]}:${pair[1]}" => pair }

  description       = "Clients"
  security_group_id = aws_security_group.balancer.id
  cidr_ipv4         = each.value[0]
  ip_protocol       = "tcp"
  from_port         = each.value[1]
  to_port           = each.value[1]
}

resource "aws_vpc_security_group_egress_rule" "to_nodes" {
  for_each = local.target_ports

  description                  = "To the nodes: ${each.key}"
  security_group_id            = aws_security_group.balancer.id
  referenced_security_group_id = aws_security_group.nodes.id
  ip_protocol                  = "tcp"
  from_port                    = each.value
  to_port                      = each.value
}

resource "aws_vpc_security_group_ingress_rule" "from_balancer" {
  for_each = local.target_ports

  description                  = "From the balancer: ${each.key}"
  security_group_id            = aws_security_group.nodes.id
  referenced_security_group_id = aws_security_group.balancer.id
  ip_protocol                  = "tcp"
  from_port                    = each.value
  to_port                      = each.value
}

resource "aws_vpc_security_group_ingress_rule" "cluster" {
  for_each = toset(["tcp", "udp"])

  description                  = "Other nodes"
  security_group_id            = aws_security_group.nodes.id
  referenced_security_group_id = aws_security_group.nodes.id
  ip_protocol                  = each.key
  from_port                    = local.cluster_port
  to_port                      = local.cluster_port
}

resource "aws_vpc_security_group_ingress_rule" "operators" {
  for_each = toset(var.ops_cidrs)

  description       = "Operators"
  security_group_id = aws_security_group.nodes.id
  cidr_ipv4         = each.key
  ip_protocol       = "tcp"
  from_port         = local.ops_port
  to_port           = local.ops_port
}

resource "aws_vpc_security_group_egress_rule" "nodes" {
  description       = "Other nodes, AWS, Debian packages and the services of the program"
  security_group_id = aws_security_group.nodes.id
  cidr_ipv4         = "0.0.0.0/0"
  ip_protocol       = "-1"
}
