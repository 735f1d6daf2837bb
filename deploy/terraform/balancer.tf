# An NLB or an ALB.

data "aws_subnet" "balancer" {
  count = local.alb ? length(var.balancer_subnet_ids) : 0

  id = var.balancer_subnet_ids[count.index]
}

resource "aws_lb" "this" {
  name               = var.name
  load_balancer_type = var.balancer
  internal           = var.internal
  subnets            = var.balancer_subnet_ids
  security_groups    = [aws_security_group.balancer.id]
  tags               = local.tags

  enable_cross_zone_load_balancing = local.alb || var.cross_zone
  idle_timeout                     = local.alb ? local.idle_timeout : null
  drop_invalid_header_fields       = local.alb ? true : null
  xff_header_processing_mode       = local.alb ? "append" : null
}

resource "aws_lb_target_group" "nodes" {
  name_prefix = "nodes-"
  vpc_id      = var.vpc_id
  protocol    = local.alb ? "HTTP" : "TCP"
  port        = local.client_port
  tags        = local.tags

  deregistration_delay   = local.deregistration_delay
  connection_termination = local.alb ? null : true
  preserve_client_ip     = local.alb ? null : true

  health_check {
    protocol            = "HTTP"
    port                = local.ops_port
    path                = "/readyz"
    matcher             = "200"
    interval            = local.check_interval
    timeout             = local.check_timeout
    healthy_threshold   = 2
    unhealthy_threshold = local.check_failures
  }

  # Each response renews the cookie, so it only has to outlast a poll. A client that returns later may get another node.
  dynamic "stickiness" {
    for_each = var.sticky == null ? [] : [1]

    content {
      enabled         = var.sticky
      type            = local.alb ? "lb_cookie" : "source_ip"
      cookie_duration = local.alb ? local.keep_alive : null
    }
  }

  # A draining node fails /readyz. By default, an NLB would then cut all its clients at once.
  dynamic "target_health_state" {
    for_each = local.alb ? [] : [1]

    content {
      enable_unhealthy_connection_termination = false
      unhealthy_draining_interval             = local.drain_timeout
    }
  }

  lifecycle {
    create_before_destroy = true
  }
}

resource "aws_lb_listener" "clients" {
  load_balancer_arn = aws_lb.this.arn
  protocol          = local.alb ? "HTTPS" : "TCP"
  port              = local.alb ? 443 : 80
  tags              = local.tags

  certificate_arn          = var.certificate_arn
  ssl_policy               = local.alb ? "ELBSecurityPolicy-TLS13-1-2-2021-06" : null
  tcp_idle_timeout_seconds = local.alb ? null : local.idle_timeout

  default_action {
    type             = "forward"
    target_group_arn = aws_lb_target_group.nodes.arn
  }
}

resource "aws_lb_listener" "redirect" {
  count = local.alb ? 1 : 0

  load_balancer_arn = aws_lb.this.arn
  protocol          = "HTTP"
  port              = 80
  tags              = local.tags

  default_action {
    type = "redirect"

    redirect {
      protocol    = "HTTPS"
      port        = "443"
      status_code = "HTTP_301"
    }
  }
}
