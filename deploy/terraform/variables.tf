# What runs

variable "name" {
  description = "Name of the cluster and its resources; unique in the account and region."
  type        = string
  default     = "gossamer"
  nullable    = false

  validation {
    condition     = can(regex("^[a-z][a-z0-9-]{0,30}[a-z0-9]$", var.name)) && !can(regex("^(internal-|sg-|sg$)", var.name))
    error_message = "name must be 2 to 32 of a-z, 0-9 and -, begin with a letter, not end in -, and not be internal-*, sg or sg-*."
  }
}

variable "package" {
  description = "Path of the relocatable archive, or of a .deb for Debian 12. A name that ends in -arm64.tar.gz or _arm64.deb selects Arm instances."
  type        = string
  nullable    = false

  validation {
    condition     = endswith(var.package, ".deb") || endswith(var.package, ".tar.gz")
    error_message = "package must be the path of a .tar.gz or .deb file; deploy/package.sh builds one."
  }
}

variable "command" {
  description = "The program in the package and its arguments. Your own program must call gossamer::launched."
  type        = list(string)
  default     = ["/usr/bin/gossamer"]
  nullable    = false

  validation {
    condition     = try(startswith(var.command[0], "/") && !can(regex("[\r\n]", join(" ", var.command))), false)
    error_message = "command must begin with an absolute path, and have no line breaks."
  }

  validation {
    condition     = !can(regex(format(local.sets_flag, replace(join("|", local.managed_options), "_", "-")), join("\n", var.command)))
    error_message = "command must leave these options to the module: ${join(", ", local.managed_options)}."
  }
}

variable "config" {
  description = "Options of the gossamer program, as TOML text. It is part of the user data, so it must hold no secret."
  type        = string
  default     = ""
  nullable    = false

  validation {
    condition     = !can(regex(format(local.sets_key, join("|", local.managed_options)), var.config))
    error_message = "config must leave these options to the module: ${join(", ", local.managed_options)}."
  }

  # The instance sets these as variables, which win over the file.
  validation {
    condition     = !var.serve_chat || !can(regex(format(local.sets_key, "web_dir|client_dir"), var.config))
    error_message = "config must not set web_dir or client_dir while serve_chat is true."
  }
}

variable "environment" {
  description = "Further environment variables of the node. They are part of the user data, so they must hold no secret."
  type        = map(string)
  default     = {}
  nullable    = false

  validation {
    condition = alltrue([
      for name, value in var.environment : can(regex("^[A-Za-z_][A-Za-z0-9_]*$", name)) && can(regex("^[^\r\n]*$", value))
    ])
    error_message = "environment must have names of letters, digits and _, and values without line breaks."
  }

  validation {
    condition     = !anytrue([for option in local.managed_options : contains(keys(var.environment), "GOSSAMER_${upper(option)}")])
    error_message = "environment must leave these options to the module: ${join(", ", local.managed_options)}."
  }
}

variable "serve_chat" {
  description = "Whether the gossamer program serves the packaged chat page and browser client."
  type        = bool
  default     = false
  nullable    = false
}

variable "backend" {
  description = "If set, nodes run the application backend instead of the chat. They read its secrets from these SSM parameters at boot."
  type = object({
    auth_secret_parameter         = optional(string)
    hook_secret_parameter         = optional(string)
    hook_static_headers_parameter = optional(string)
    api_key_parameter             = optional(string)
    hook_timeout_seconds          = optional(number, 5)
  })
  default = null

  # The first / is required, or a secret that is given by mistake could pass for a name, and reach the user data.
  validation {
    condition = var.backend == null ? true : alltrue([
      for field, name in var.backend : name == null || can(regex("^(/[\\w.-]+)+$", name)) if endswith(field, "_parameter")
    ])
    error_message = "backend must name SSM parameters, as /shop/api-key with its first /, not ARNs or the secrets themselves."
  }

  validation {
    condition     = var.backend == null ? true : contains(range(1, 45), var.backend.hook_timeout_seconds)
    error_message = "backend.hook_timeout_seconds must be a whole number from 1 to 44, below connect_timeout."
  }

  validation {
    condition     = var.backend == null || !var.serve_chat
    error_message = "backend must be unset while serve_chat is true: the page needs the chat. For the browser client, set client_dir in config."
  }
}

variable "redis_url_parameter" {
  description = "Name of an SSM parameter with the URL of a Redis for emitters. Nodes read it at boot."
  type        = string
  default     = null

  validation {
    condition     = var.redis_url_parameter == null || can(regex("^([\\w.-]+|(/[\\w.-]+)+)$", var.redis_url_parameter))
    error_message = "redis_url_parameter must name an SSM parameter, as /chat/redis-url with its first /, not a URL or an ARN."
  }
}

variable "store_url_parameter" {
  description = "Name of an SSM parameter with the postgresql:// URL of the store. Nodes read it at boot."
  type        = string
  default     = null

  validation {
    condition     = var.store_url_parameter == null || can(regex("^(/[\\w.-]+)+$", var.store_url_parameter))
    error_message = "store_url_parameter must name an SSM parameter, as /chat/store-url with its first /, not an ARN or the URL."
  }
}

variable "admin_ui_password_parameter" {
  description = "Name of an SSM parameter with the password that turns on the Admin UI, on the operators' port. Nodes read it at boot."
  type        = string
  default     = null

  # The first / is required, or a password that is given by mistake could pass for a name, and reach the user data.
  validation {
    condition     = var.admin_ui_password_parameter == null || can(regex("^(/[\\w.-]+)+$", var.admin_ui_password_parameter))
    error_message = "admin_ui_password_parameter must name an SSM parameter, as /chat/admin-password with its first /, not an ARN or the password."
  }

  validation {
    condition = var.admin_ui_password_parameter == null || !anytrue([
      for option in ["admin_ui_password", "admin_ui_password_file"] : anytrue([
        can(regex(format(local.sets_key, option), var.config)),
        contains(keys(var.environment), "GOSSAMER_${upper(option)}"),
        can(regex(format(local.sets_flag, replace(option, "_", "-")), join("\n", var.command))),
      ])
    ])
    error_message = "admin_ui_password_parameter must be the only password: remove admin_ui_password and admin_ui_password_file from config, environment and command."
  }
}

# Network

variable "vpc_id" {
  description = "The VPC of the nodes and the balancer."
  type        = string
  nullable    = false

  validation {
    condition     = startswith(var.vpc_id, "vpc-")
    error_message = "vpc_id must begin with vpc-."
  }
}

variable "node_subnet_ids" {
  description = "Subnets of the nodes, one per zone. They must reach AWS's APIs and Debian's packages."
  type        = list(string)
  nullable    = false

  validation {
    condition     = length(distinct(var.node_subnet_ids)) >= max(2, length(var.node_subnet_ids))
    error_message = "node_subnet_ids must have at least two subnets, in different zones, and none twice."
  }
}

variable "balancer_subnet_ids" {
  description = "Subnets of the balancer, in the nodes' zones. Behind an ALB, nodes trust these ranges as proxies."
  type        = list(string)
  nullable    = false

  validation {
    condition     = length(distinct(var.balancer_subnet_ids)) >= max(2, length(var.balancer_subnet_ids))
    error_message = "balancer_subnet_ids must have at least two subnets, in different zones, and none twice."
  }
}

variable "public_ips" {
  description = "Whether nodes get public addresses, for subnets without a NAT gateway. It opens no port."
  type        = bool
  default     = false
  nullable    = false
}

variable "balancer" {
  description = "network: an NLB that passes TCP on port 80. application: an ALB with HTTPS on port 443."
  type        = string
  default     = "network"
  nullable    = false

  validation {
    condition     = contains(["network", "application"], var.balancer)
    error_message = "balancer must be network or application."
  }
}

variable "cross_zone" {
  description = "Whether an NLB sends clients to nodes in other zones, where connections from one NAT can collide. An ALB always does."
  type        = bool
  default     = true
  nullable    = false
}

variable "sticky" {
  description = "Whether the balancer keeps a client on one node: an ALB by a cookie, an NLB by address. Unset leaves AWS's setting, which is off at first."
  type        = bool
  default     = null
}

variable "trusted_proxies" {
  description = "Addresses and ranges of proxies in front of the balancer, such as CloudFront's. Nodes believe their X-Forwarded-For."
  type        = list(string)
  default     = []
  nullable    = false

  validation {
    condition = alltrue([
      for proxy in var.trusted_proxies :
      try(cidrhost(strcontains(proxy, "/") ? proxy : "${proxy}/32", 0) != "" && !can(regex("/0+$", proxy)), false)
    ])
    error_message = "trusted_proxies must be addresses or ranges, as 198.51.100.0/24, and not the whole internet."
  }
}

variable "certificate_arn" {
  description = "The ALB's certificate, in ACM or IAM."
  type        = string
  default     = null

  validation {
    condition = (
      var.balancer == "application" ? can(regex("^arn:[a-z-]+:(acm|iam):", var.certificate_arn)) : var.certificate_arn == null
    )
    error_message = "certificate_arn must be a certificate's ARN if balancer is application, and unset otherwise."
  }
}

variable "internal" {
  description = "Whether the balancer has private addresses only."
  type        = bool
  default     = false
  nullable    = false
}

variable "client_cidrs" {
  description = "IPv4 ranges that may reach the balancer."
  type        = list(string)
  default     = ["0.0.0.0/0"]
  nullable    = false

  validation {
    condition     = length(var.client_cidrs) > 0 && alltrue([for range in var.client_cidrs : can(cidrnetmask(range))])
    error_message = "client_cidrs must be one or more IPv4 ranges, as 203.0.113.0/24."
  }
}

variable "ops_cidrs" {
  description = "IPv4 ranges that may reach the operators' port, such as that of Prometheus. The port has no authentication."
  type        = list(string)
  default     = []
  nullable    = false

  validation {
    condition     = alltrue([for range in var.ops_cidrs : try(cidrnetmask(range) != "0.0.0.0", false)])
    error_message = "ops_cidrs must be IPv4 ranges, as 10.0.8.0/24, and not the whole internet."
  }
}

# Instances and scaling

variable "instance_type" {
  description = "Type of the instances. The default is c6i.large, or c7g.large for an arm64 package."
  type        = string
  default     = null

  validation {
    condition     = var.instance_type == null || can(regex("^[a-z0-9-]+\\.[a-z0-9-]+$", var.instance_type))
    error_message = "instance_type must be an EC2 instance type, as c6i.large."
  }
}

variable "ami_id" {
  description = "An image of Debian 12 with cloud-init. The default is Debian's newest, so a new one replaces the nodes."
  type        = string
  default     = null

  validation {
    condition     = var.ami_id == null || can(regex("^ami-[0-9a-f]+$", var.ami_id))
    error_message = "ami_id must be the id of an image, as ami-0123456789abcdef0."
  }
}

variable "volume_gb" {
  description = "Size of the encrypted root volume, in GiB."
  type        = number
  default     = 16
  nullable    = false

  validation {
    condition     = var.volume_gb >= 8 && var.volume_gb <= 16384 && var.volume_gb % 1 == 0
    error_message = "volume_gb must be a whole number from 8 to 16384."
  }
}

variable "min_nodes" {
  description = "The fewest nodes, and the number at the start."
  type        = number
  default     = 3
  nullable    = false

  validation {
    condition     = var.min_nodes >= 1 && var.min_nodes % 1 == 0
    error_message = "min_nodes must be a whole number of at least 1."
  }
}

variable "max_nodes" {
  description = "The most nodes that scaling asks for."
  type        = number
  default     = 9
  nullable    = false

  validation {
    condition     = var.max_nodes >= var.min_nodes && var.max_nodes % 1 == 0
    error_message = "max_nodes must be a whole number of at least min_nodes."
  }
}

variable "cpu_percent" {
  description = "The average CPU load that scaling keeps."
  type        = number
  default     = 50
  nullable    = false

  validation {
    condition     = var.cpu_percent >= 10 && var.cpu_percent <= 90
    error_message = "cpu_percent must be from 10 to 90."
  }
}

variable "connections_per_node" {
  description = "If set, scaling also keeps the average connections of a node at or below this."
  type        = number
  default     = null

  validation {
    condition     = coalesce(var.connections_per_node, 1) >= 1
    error_message = "connections_per_node must be at least 1, or unset."
  }
}

variable "spot" {
  description = "If set, nodes beyond on_demand_nodes are spot instances, of instance_type or one of other_types."
  type = object({
    on_demand_nodes = optional(number, 1)
    other_types     = optional(list(string), [])
  })
  default = null

  validation {
    condition     = try(var.spot.on_demand_nodes >= 0 && var.spot.on_demand_nodes % 1 == 0, true)
    error_message = "spot.on_demand_nodes must be a whole number of at least 0."
  }
}

# Times, from which timing.tf derives the others

variable "drain_seconds" {
  description = "A stopping node closes its clients one after the other over this time. At most 80 with spot, less backend.hook_timeout_seconds."
  type        = number
  default     = 60
  nullable    = false

  validation {
    condition     = var.drain_seconds >= 1 && var.drain_seconds <= 3000 && var.drain_seconds % 1 == 0
    error_message = "drain_seconds must be a whole number from 1 to 3000."
  }

  validation {
    condition     = var.spot == null || var.drain_seconds <= local.spot_drain_max
    error_message = "drain_seconds must be at most ${local.spot_drain_max} with spot, whose notice is two minutes."
  }
}

variable "late_arrival_seconds" {
  description = "How long a deregistered node goes on serving before it stops. The default is 120 for an NLB and 10 for an ALB."
  type        = number
  default     = null

  validation {
    condition     = contains(range(301), coalesce(var.late_arrival_seconds, 0))
    error_message = "late_arrival_seconds must be a whole number from 0 to 300, or unset."
  }
}

variable "ping_interval_seconds" {
  description = "Time between pings."
  type        = number
  default     = 25
  nullable    = false

  validation {
    condition     = var.ping_interval_seconds >= 1 && var.ping_interval_seconds <= 1800 && var.ping_interval_seconds % 1 == 0
    error_message = "ping_interval_seconds must be a whole number from 1 to 1800."
  }
}

variable "ping_timeout_seconds" {
  description = "A client that does not answer a ping in this time is closed."
  type        = number
  default     = 20
  nullable    = false

  validation {
    condition     = var.ping_timeout_seconds >= 1 && var.ping_timeout_seconds <= 1800 && var.ping_timeout_seconds % 1 == 0
    error_message = "ping_timeout_seconds must be a whole number from 1 to 1800."
  }
}

variable "tags" {
  description = "Tags for all resources, including instances and volumes."
  type        = map(string)
  default     = {}
  nullable    = false

  validation {
    condition     = !contains(keys(var.tags), "gossamer:cluster")
    error_message = "tags must not set gossamer:cluster, by which the nodes find each other."
  }

  validation {
    condition     = !anytrue([for key in keys(var.tags) : startswith(lower(key), "aws:")])
    error_message = "tags must not begin with aws:, which AWS reserves."
  }
}
