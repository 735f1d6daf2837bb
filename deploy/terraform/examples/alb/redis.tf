# ElastiCache for emitters. Cluster mode is off, because gossamer needs PSUBSCRIBE on one primary. It has no password: only the
# nodes and the members of the emitters' security group reach it.

locals {
  redis_count = var.redis ? 1 : 0
  redis_url   = var.redis ? "rediss://${aws_elasticache_replication_group.redis[0].primary_endpoint_address}:6379" : null
}

resource "aws_security_group" "redis" {
  count = local.redis_count

  name_prefix = "${var.name}-redis-"
  description = "Redis of a gossamer cluster"
  vpc_id      = module.vpc.id
}

resource "aws_security_group" "emitters" {
  count = local.redis_count

  name_prefix = "${var.name}-emitters-"
  description = "Programs that may send events to all clients"
  vpc_id      = module.vpc.id
}

resource "aws_vpc_security_group_ingress_rule" "redis" {
  for_each = var.redis ? { nodes = module.gossamer.node_security_group_id, emitters = aws_security_group.emitters[0].id } : {}

  description                  = "From the ${each.key}"
  security_group_id            = aws_security_group.redis[0].id
  referenced_security_group_id = each.value
  ip_protocol                  = "tcp"
  from_port                    = 6379
  to_port                      = 6379
}

resource "aws_vpc_security_group_egress_rule" "emitters" {
  count = local.redis_count

  description                  = "To Redis"
  security_group_id            = aws_security_group.emitters[0].id
  referenced_security_group_id = aws_security_group.redis[0].id
  ip_protocol                  = "tcp"
  from_port                    = 6379
  to_port                      = 6379
}

resource "aws_elasticache_subnet_group" "redis" {
  count = local.redis_count

  name       = var.name
  subnet_ids = module.vpc.node_subnet_ids
}

resource "aws_elasticache_replication_group" "redis" {
  count = local.redis_count

  replication_group_id = var.name
  description          = "Emitters of a gossamer cluster"
  engine               = "valkey"
  engine_version       = "9.1"
  parameter_group_name = "default.valkey9"
  node_type            = "cache.t4g.micro"
  port                 = 6379
  subnet_group_name    = aws_elasticache_subnet_group.redis[0].name
  security_group_ids   = [aws_security_group.redis[0].id]

  num_cache_clusters         = 2
  automatic_failover_enabled = true
  multi_az_enabled           = true
  transit_encryption_enabled = true
  at_rest_encryption_enabled = true

  # The version applies only to a new group, because an upgrade restarts the servers, and so loses the events of that time.
  lifecycle {
    ignore_changes = [engine_version, parameter_group_name]
  }
}

resource "aws_ssm_parameter" "redis_url" {
  count = local.redis_count

  name  = "/gossamer/${var.name}/redis-url"
  type  = "SecureString"
  value = local.redis_url
}
