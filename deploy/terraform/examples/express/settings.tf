# The size of the service, its ports, and what a task is told.

locals {
  tasks   = 3
  workers = 2

  # A deployment must be able to start one more task. ECS rounds down to whole tasks.
  maximum_percent = 100 + max(50, ceil(100 / local.tasks))

  client_port  = 3000
  ops_port     = 9400
  cluster_port = 7946

  # Each worker takes a port, and two old generations may drain beside the new one. One worker also listens on the first port.
  last_cluster_port = local.cluster_port + 3 * local.workers

  namespace = "${var.name}.internal"

  environment = {
    PORT                     = local.client_port
    WORKERS                  = local.workers
    GOSSAMER_HOST_OPS_LISTEN = "0.0.0.0:${local.ops_port}"
    GOSSAMER_CLUSTER_LISTEN  = "0.0.0.0:${local.cluster_port}"
    GOSSAMER_CLUSTER_JOIN    = "peers.${local.namespace}"
  }

  secret_names = ["GOSSAMER_CLUSTER_SECRET", "SESSION_SECRET"]
}
