# The store. Its URL stays in the user's SSM parameter, and reaches the node as a credential of its systemd unit.

locals {
  store = var.store_url_parameter != null

  store_parameters  = local.store ? { store = var.store_url_parameter } : {}
  store_environment = local.store ? { GOSSAMER_STORE_FILE = "/run/credentials/gossamer-node.service/store" } : {}
}
