# The secrets, and the role with which ECS starts a task. The application itself has no role.

# Each value is generated once, during the first apply. It is write-only, so it is in no plan or state.
resource "aws_ssm_parameter" "secrets" {
  for_each = toset(local.secret_names)

  name             = "/gossamer/${var.name}/${each.key}"
  type             = "SecureString"
  value_wo         = replace("${uuid()}${uuid()}", "-", "")
  value_wo_version = 1
}

resource "aws_iam_role" "execution" {
  name_prefix = "${var.name}-"
  assume_role_policy = jsonencode({
    Version   = "2012-10-17"
    Statement = [{ Effect = "Allow", Action = "sts:AssumeRole", Principal = { Service = "ecs-tasks.amazonaws.com" } }]
  })
}

resource "aws_iam_role_policy" "execution" {
  name = "execution"
  role = aws_iam_role.execution.name
  policy = jsonencode({
    Version = "2012-10-17"
    Statement = [
      { Effect = "Allow", Action = ["ssm:GetParameters"], Resource = [for parameter in aws_ssm_parameter.secrets : parameter.arn] },
      { Effect = "Allow", Action = ["logs:CreateLogStream", "logs:PutLogEvents"], Resource = ["${aws_cloudwatch_log_group.this.arn}:*"] },
      { Effect = "Allow", Action = ["ecr:GetAuthorizationToken", "ecr:BatchGetImage", "ecr:GetDownloadUrlForLayer"], Resource = ["*"] },
    ]
  })
}
