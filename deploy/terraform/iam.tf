# What an instance may do: exactly the calls of the scripts in instance/.

locals {
  partition = data.aws_partition.current.partition
  scope     = "${local.region}:${data.aws_caller_identity.current.account_id}"

  given_parameter_arns = [
    for name in distinct(compact(concat([var.redis_url_parameter], values(local.credential_parameters)))) :
    "arn:${local.partition}:ssm:${local.scope}:parameter/${trimprefix(name, "/")}"
  ]
}

resource "aws_iam_role" "node" {
  name_prefix = "${var.name}-"
  tags        = local.tags
  assume_role_policy = jsonencode({
    Version   = "2012-10-17"
    Statement = [{ Effect = "Allow", Action = "sts:AssumeRole", Principal = { Service = "ec2.amazonaws.com" } }]
  })
}

resource "aws_iam_instance_profile" "node" {
  name_prefix = "${var.name}-"
  role        = aws_iam_role.node.name
  tags        = local.tags
}

resource "aws_iam_role_policy" "node" {
  name = "node"
  role = aws_iam_role.node.name
  policy = jsonencode({
    Version = "2012-10-17"
    Statement = concat(
      [
        {
          Sid      = "FetchPackage"
          Effect   = "Allow"
          Action   = ["s3:GetObject", "s3:GetObjectVersion"]
          Resource = ["${aws_s3_bucket.packages.arn}/packages/*"]
        },
        {
          Sid      = "ReadSecrets"
          Effect   = "Allow"
          Action   = ["ssm:GetParameter"]
          Resource = concat([aws_ssm_parameter.secret.arn], local.given_parameter_arns)
        },
        {
          Sid      = "CompleteHooks"
          Effect   = "Allow"
          Action   = ["autoscaling:CompleteLifecycleAction", "autoscaling:RecordLifecycleActionHeartbeat"]
          Resource = ["arn:${local.partition}:autoscaling:${local.scope}:autoScalingGroup:*:autoScalingGroupName/${var.name}"]
        },
        {
          # AWS cannot limit these two to a resource.
          Sid       = "FindPeersAndWatchDeregistration"
          Effect    = "Allow"
          Action    = ["ec2:DescribeInstances", "elasticloadbalancing:DescribeTargetHealth"]
          Resource  = ["*"]
          Condition = { StringEquals = { "aws:RequestedRegion" = local.region } }
        },
      ],
      var.connections_per_node == null ? [] : [{
        Sid       = "PublishConnections"
        Effect    = "Allow"
        Action    = ["cloudwatch:PutMetricData"]
        Resource  = ["*"]
        Condition = { StringEquals = { "cloudwatch:namespace" = "Gossamer" } }
      }],
    )
  })
}
