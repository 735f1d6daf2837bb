# A plan with a mocked provider: it needs no account and contacts nothing.

mock_provider "aws" {
  source          = "../../tests/mocks"
  override_during = plan
}

run "redis" {
  command = plan

  variables {
    package         = "../../tests/stub_amd64.deb"
    certificate_arn = "arn:aws:acm:eu-west-1:123456789012:certificate/1"
    domain_name     = "chat.example.org"
    zone_id         = null
    client_cidrs    = ["203.0.113.7/32"]
    redis           = true
  }

  assert {
    condition     = aws_elasticache_replication_group.redis[0].transit_encryption_enabled
    error_message = "Redis has no TLS."
  }

  assert {
    condition     = aws_ssm_parameter.redis_url[0].value == "rediss://redis.example.org:6379"
    error_message = "Nodes do not get the primary's URL with TLS."
  }

  assert {
    condition     = keys(aws_vpc_security_group_ingress_rule.redis) == ["emitters", "nodes"]
    error_message = "Only nodes and emitters may reach Redis."
  }
}
