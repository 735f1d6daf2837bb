# PostgreSQL on RDS as the store. Only the nodes reach it. Its password and its URL are write-only, so they are in no plan or state.

locals {
  postgres_count = var.postgres ? 1 : 0
}

resource "aws_security_group" "postgres" {
  count = local.postgres_count

  name_prefix = "${var.name}-postgres-"
  description = "The store of a gossamer cluster"
  vpc_id      = module.vpc.id
}

resource "aws_vpc_security_group_ingress_rule" "postgres" {
  count = local.postgres_count

  security_group_id            = aws_security_group.postgres[0].id
  referenced_security_group_id = module.gossamer.node_security_group_id
  ip_protocol                  = "tcp"
  from_port                    = 5432
  to_port                      = 5432
}

resource "aws_db_subnet_group" "postgres" {
  count = local.postgres_count

  name       = var.name
  subnet_ids = module.vpc.node_subnet_ids
}

# The password is stored first and read back, so that the database and the URL agree even if an apply is interrupted.
resource "aws_ssm_parameter" "postgres_password" {
  count = local.postgres_count

  name             = "/gossamer/${var.name}/postgres-password"
  type             = "SecureString"
  value_wo         = replace(uuid(), "-", "")
  value_wo_version = 1
}

ephemeral "aws_ssm_parameter" "postgres_password" {
  count = local.postgres_count

  arn = aws_ssm_parameter.postgres_password[0].arn
}

resource "aws_db_instance" "postgres" {
  count = local.postgres_count

  identifier             = var.name
  engine                 = "postgres"
  engine_version         = "18"
  instance_class         = "db.t4g.small" # A micro instance allows too few connections.
  db_subnet_group_name   = aws_db_subnet_group.postgres[0].name
  vpc_security_group_ids = [aws_security_group.postgres[0].id]

  db_name             = "gossamer"
  username            = "gossamer"
  password_wo         = ephemeral.aws_ssm_parameter.postgres_password[0].value
  password_wo_version = 1

  allocated_storage       = 20
  storage_type            = "gp3"
  storage_encrypted       = true
  multi_az                = true # The standby is synchronous, so a failover loses no commit.
  backup_retention_period = 7

  # A destroy deletes the messages and their backups. In production, remove this line and set deletion_protection.
  skip_final_snapshot = true

  # The version applies only to a new database, because a major upgrade stops the database and cannot be undone.
  lifecycle {
    ignore_changes = [engine_version]
  }
}

# sslmode=require encrypts, but does not verify the server, because Debian does not have the authorities of RDS.
resource "aws_ssm_parameter" "store_url" {
  count = local.postgres_count

  name = "/gossamer/${var.name}/store-url"
  type = "SecureString"
  value_wo = format(
    "postgresql://gossamer:%s@%s/gossamer?sslmode=require",
    ephemeral.aws_ssm_parameter.postgres_password[0].value, aws_db_instance.postgres[0].endpoint,
  )
  value_wo_version = 1
}
