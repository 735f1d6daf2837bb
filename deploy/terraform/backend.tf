# The application `backend`. Its secrets stay in the user's SSM parameters: the module knows only their names.

locals {
  backend = var.backend != null

  # By the name of the option, whose file an instance makes of the parameter.
  backend_parameters = {
    for option in ["auth_secret", "hook_secret", "api_key", "hook_static_headers"] : option => var.backend["${option}_parameter"]
    if try(var.backend["${option}_parameter"], null) != null
  }

  backend_environment = local.backend ? {
    GOSSAMER_APP          = "backend"
    GOSSAMER_HOOK_TIMEOUT = tostring(var.backend.hook_timeout_seconds * 1000)
  } : {}

  # Those of its main options that the user has turned on. The program checks the rest, but only at boot.
  backend_options = [
    for option in [
      "auth_jwks", "auth_issuer", "auth_audience", "auth_anonymous", "hooks", "hook_url", "join_rooms", "presence_rooms", "whisper_rooms",
    ] :
    option if anytrue([
      can(regex(format(local.sets_key, option), var.config)) &&
      !can(regex("${format(local.sets_key, option)}\\s*(\"\"|''|\\[\\s*\\]|false)\\s*(#|$)", var.config)),
      !contains(["", "false", "0"], lookup(var.environment, "GOSSAMER_${upper(option)}", "")),
      can(regex(format(local.sets_flag, replace(option, "_", "-")), join("\n", var.command))),
    ])
  ]
  backend_given = setunion(local.backend_options, keys(local.backend_parameters))

  # Keys from a URL need auth_issuer, but those from a file do not.
  jwks_is_url = anytrue([
    can(regex("${format(local.sets_key, "auth_jwks")}[\\s\"']*(?i)https?://", var.config)),
    can(regex("(?i)^https?://", var.environment["GOSSAMER_AUTH_JWKS"])),
    can(regex("${format(local.sets_flag, "auth-jwks")}\\s*(?i)https?://", join("\n", var.command))),
  ])

  # A file in the package may set the options that seem to be missing.
  own_config = contains(keys(var.environment), "GOSSAMER_CONFIG") || can(regex("(?m)^--config(=|$)", join("\n", var.command)))
}
