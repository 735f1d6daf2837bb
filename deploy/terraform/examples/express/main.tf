# The Node application examples/express as a service on Fargate. Its tasks find each other through Cloud Map's DNS.

provider "aws" {
  region = var.region
}

module "vpc" {
  source = "../vpc"

  name = var.name
}

resource "aws_service_discovery_private_dns_namespace" "this" {
  name = local.namespace
  vpc  = module.vpc.id
}

# Without a health check it lists unready tasks too, which join before they are ready.
resource "aws_service_discovery_service" "peers" {
  name = "peers"

  dns_config {
    namespace_id   = aws_service_discovery_private_dns_namespace.this.id
    routing_policy = "MULTIVALUE"

    dns_records {
      type = "A"
      ttl  = 5
    }
  }
}

resource "aws_cloudwatch_log_group" "this" {
  name              = "/gossamer/${var.name}"
  retention_in_days = 14
}

resource "aws_ecs_cluster" "this" {
  name = var.name
}

locals {
  # ECS takes each port for only one protocol. The security group opens the cluster ports for UDP too.
  ports = concat([local.client_port, local.ops_port], range(local.cluster_port, local.last_cluster_port + 1))

  # Only the ALB is in these subnets.
  proxies = { GOSSAMER_TRUSTED_PROXIES = join(",", module.vpc.balancer_cidrs) }
}

resource "aws_ecs_task_definition" "chat" {
  family                   = var.name
  requires_compatibilities = ["FARGATE"]
  network_mode             = "awsvpc"
  cpu                      = 1024
  memory                   = 2048
  execution_role_arn       = aws_iam_role.execution.arn

  container_definitions = jsonencode([{
    name                   = "chat"
    image                  = var.image
    portMappings           = [for port in local.ports : { containerPort = port }]
    environment            = [for name, value in merge(local.proxies, local.environment) : { name = name, value = tostring(value) }]
    secrets                = [for name, parameter in aws_ssm_parameter.secrets : { name = name, valueFrom = parameter.arn }]
    readonlyRootFilesystem = true
    stopTimeout            = 120 # This is Fargate's maximum. A handover or a drain must end within it.

    logConfiguration = {
      logDriver = "awslogs"
      options   = { awslogs-region = var.region, awslogs-group = aws_cloudwatch_log_group.this.name, awslogs-stream-prefix = "task" }
    }
  }])
}

resource "aws_ecs_service" "chat" {
  name            = var.name
  cluster         = aws_ecs_cluster.this.arn
  task_definition = aws_ecs_task_definition.chat.arn
  launch_type     = "FARGATE"
  desired_count   = local.tasks

  # A task stops only when its successor is ready to take sessions.
  deployment_minimum_healthy_percent = 100
  deployment_maximum_percent         = local.maximum_percent

  # The first tasks are unready until DNS lists the others.
  health_check_grace_period_seconds = 180

  deployment_circuit_breaker {
    enable   = true
    rollback = true
  }

  network_configuration {
    subnets          = module.vpc.node_subnet_ids
    security_groups  = [aws_security_group.tasks.id]
    assign_public_ip = true # The VPC has no NAT gateway through which to pull the image.
  }

  load_balancer {
    target_group_arn = aws_lb_target_group.tasks.arn
    container_name   = "chat"
    container_port   = local.client_port
  }

  service_registries {
    registry_arn = aws_service_discovery_service.peers.arn
  }

  depends_on = [aws_lb_listener.clients, aws_iam_role_policy.execution]
}
