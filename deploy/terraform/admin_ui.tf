# The Admin UI. Its password stays in the user's SSM parameter, and reaches the node as a credential, like the backend's secrets.

locals {
  admin_ui = var.admin_ui_password_parameter != null

  admin_ui_parameters = local.admin_ui ? { admin_ui_password = var.admin_ui_password_parameter } : {}

  # This is where systemd puts the credentials of the node's unit.
  admin_ui_environment = local.admin_ui ? {
    GOSSAMER_ADMIN_UI_PASSWORD_FILE = "/run/credentials/gossamer-node.service/admin_ui_password"
  } : {}

  # Without serve_chat there is no client_dir, in which the program would find the page. A variable would win over the user's file.
  admin_ui_defaults = local.admin_ui && !local.own_config && !can(regex(format(local.sets_key, "admin_ui_dir"), var.config)) ? {
    GOSSAMER_ADMIN_UI_DIR = "/usr/share/gossamer/client/.admin-ui"
  } : {}
}
