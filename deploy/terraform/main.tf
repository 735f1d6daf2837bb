# The secret, and what an instance is told at boot.

data "aws_partition" "current" {}
data "aws_region" "current" {}
data "aws_caller_identity" "current" {}

locals {
  alb          = var.balancer == "application"
  region       = data.aws_region.current.region
  architecture = can(regex("(_arm64\\.deb|-arm64\\.tar\\.gz)$", var.package)) ? "arm64" : "amd64"
  tags         = merge({ Name = var.name }, var.tags)

  client_port  = 3000
  cluster_port = 7946
  ops_port     = 9464

  launch_hook    = "launch"
  terminate_hook = "drain"

  # An NLB keeps the client's address and adds no header, so it is no proxy.
  trusted_proxies = concat(data.aws_subnet.balancer[*].cidr_block, var.trusted_proxies)

  # Finds one of the keys %s in TOML: bare or quoted, also after a byte order mark.
  sets_key = "(?m)^[\\s\\x{FEFF}]*[\"']?(%s)[\"']?\\s*="

  # Finds one of the flags %s in a command with a word on each line. The flags of another program may mean anything.
  sets_flag = "(?ms)(^|/)gossamer$.*^--(%s)(=|$)"

  # The balancer, the security groups and the instance depend on these options, or they hold secrets.
  managed_options = [
    "host", "port", "listen", "ops_listen", "proxy_protocol", "trusted_proxies", "redis",
    "drain_delay", "drain_time", "ping_interval", "ping_timeout", "keep_alive_timeout",
    "cluster_listen", "cluster_join", "cluster_label", "cluster_name", "cluster_advertise",
    "cluster_secret", "cluster_secret_file", "cluster_control_dir", "cluster_state_dir",
    "app", "hook_timeout", "auth_secret", "auth_secret_file", "hook_secret", "hook_secret_file", "api_key", "api_key_file",
    "hook_static_headers", "hook_static_headers_file", "store", "store_file",
  ]

  # An instance makes a credential of each. The setting keeps its name, because any change of the user data replaces the nodes.
  credential_parameters = merge(local.backend_parameters, local.admin_ui_parameters, local.store_parameters)

  settings = {
    REGION              = local.region
    CLUSTER             = var.name
    GROUP_NAME          = var.name
    LAUNCH_HOOK         = local.launch_hook
    TERMINATE_HOOK      = local.terminate_hook
    TARGET_GROUP_ARNS   = aws_lb_target_group.nodes.arn
    PACKAGE_BUCKET      = aws_s3_object.packages.bucket
    PACKAGE_KEY         = aws_s3_object.packages.key
    PACKAGE_VERSION     = terraform_data.package_version.input
    PACKAGE_SHA256      = local.package_sha256
    SECRET_PARAMETER    = aws_ssm_parameter.secret.name
    REDIS_URL_PARAMETER = var.redis_url_parameter == null ? "" : var.redis_url_parameter
    CLIENT_PORT         = tostring(local.client_port)
    CLUSTER_PORT        = tostring(local.cluster_port)
    OPS_PORT            = tostring(local.ops_port)
    LATE_ARRIVALS_S     = tostring(local.late_arrivals)
    STOP_TIMEOUT_S      = tostring(local.stop_timeout)
    PUBLISH_CONNECTIONS = tostring(var.connections_per_node != null)
    SERVE_CHAT          = tostring(var.serve_chat)
    BACKEND_PARAMETERS  = jsonencode(local.credential_parameters)
  }

  environment = merge(
    local.admin_ui_defaults,
    var.environment,
    local.backend_environment,
    local.admin_ui_environment,
    local.store_environment,
    {
      GOSSAMER_DRAIN_DELAY        = tostring(local.drain_delay * 1000)
      GOSSAMER_DRAIN_TIME         = tostring(var.drain_seconds * 1000)
      GOSSAMER_PING_INTERVAL      = tostring(var.ping_interval_seconds * 1000)
      GOSSAMER_PING_TIMEOUT       = tostring(var.ping_timeout_seconds * 1000)
      GOSSAMER_KEEP_ALIVE_TIMEOUT = tostring(local.keep_alive * 1000)
    },
    length(local.trusted_proxies) > 0 ? { GOSSAMER_TRUSTED_PROXIES = join(",", local.trusted_proxies) } : {},
  )

  user_data = base64gzip(templatefile("${path.module}/user_data.sh.tftpl", {
    settings    = local.settings
    command     = var.command
    config      = var.config
    environment = local.environment
    files = {
      for name in fileset("${path.module}/instance", "*") : name => file("${path.module}/instance/${name}") if name != "README.md"
    }
  }))
}

# uuid() takes 128 bits from the system's secure generator, and only during the apply. value_wo is write-only, so the secret is in
# no plan or state. An ephemeral password would do the same, but `terraform test` cannot mock a module that has one.
resource "aws_ssm_parameter" "secret" {
  name        = "/gossamer/${var.name}/cluster-secret"
  description = "The secret that the nodes of a gossamer cluster share"
  type        = "SecureString"
  tags        = local.tags

  value_wo         = replace("${uuid()}${uuid()}", "-", "")
  value_wo_version = 1 # written once: nodes with another secret would form a second cluster
}
