# The ALB and the firewall.

resource "aws_lb" "this" {
  name                       = var.name
  load_balancer_type         = "application"
  subnets                    = module.vpc.balancer_subnet_ids
  security_groups            = [aws_security_group.balancer.id]
  drop_invalid_header_fields = true
  idle_timeout               = 60 # It lies between Socket.IO's pingInterval and the keepAliveTimeout of app.mjs.
}

resource "aws_lb_target_group" "tasks" {
  name        = var.name
  vpc_id      = module.vpc.id
  target_type = "ip"
  protocol    = "HTTP"
  port        = local.client_port

  # ECS sends SIGTERM after this time. It covers a waiting poll, and WebSockets would outlast any longer one.
  deregistration_delay = 30

  # A cookie keeps a browser on one task. Without it, most clients would depend on two. Each response renews the cookie.
  stickiness {
    type            = "lb_cookie"
    cookie_duration = 75
  }

  health_check {
    port                = local.ops_port
    path                = "/readyz"
    interval            = 5
    timeout             = 3
    healthy_threshold   = 2
    unhealthy_threshold = 4
  }
}

resource "aws_lb_listener" "clients" {
  load_balancer_arn = aws_lb.this.arn
  protocol          = "HTTPS"
  port              = 443
  certificate_arn   = var.certificate_arn
  ssl_policy        = "ELBSecurityPolicy-TLS13-1-2-2021-06"

  default_action {
    type             = "forward"
    target_group_arn = aws_lb_target_group.tasks.arn
  }
}

resource "aws_security_group" "balancer" {
  name_prefix = "${var.name}-balancer-"
  vpc_id      = module.vpc.id

  ingress {
    protocol    = "tcp"
    from_port   = 443
    to_port     = 443
    cidr_blocks = var.client_cidrs
  }

  egress {
    protocol    = "-1"
    from_port   = 0
    to_port     = 0
    cidr_blocks = ["0.0.0.0/0"]
  }
}

resource "aws_security_group" "tasks" {
  name_prefix = "${var.name}-tasks-"
  vpc_id      = module.vpc.id

  dynamic "ingress" {
    for_each = [local.client_port, local.ops_port]

    content {
      protocol        = "tcp"
      from_port       = ingress.value
      to_port         = ingress.value
      security_groups = [aws_security_group.balancer.id]
    }
  }

  dynamic "ingress" {
    for_each = ["tcp", "udp"]

    content {
      protocol  = ingress.value
      from_port = local.cluster_port
      to_port   = local.last_cluster_port
      self      = true
    }
  }

  egress {
    protocol    = "-1"
    from_port   = 0
    to_port     = 0
    cidr_blocks = ["0.0.0.0/0"]
  }
}
