# Every timeout that depends on the drain or the heartbeat, in seconds.

locals {
  check_interval = 5
  check_timeout  = 3
  check_failures = 2
  agent_poll     = 5  # how often an instance asks whether it must stop
  leave_time     = 15 # after the handover, a node sends its last messages and exits
  boot_timeout   = 600

  # An NLB may open connections to a target for two minutes after its deregistration has begun.
  late_arrivals = coalesce(var.late_arrival_seconds, local.alb ? 10 : 120)

  # After it has left, a node of the application backend waits for its disconnect hooks.
  exit_time = local.leave_time + (local.backend ? var.backend.hook_timeout_seconds : 0)

  # These are the values of cluster_handover_time in the user's variables, file and flags.
  handover_times = flatten([
    lookup(var.environment, "GOSSAMER_CLUSTER_HANDOVER_TIME", ""),
    try(regex("${format(local.sets_key, "cluster_handover_time")}[\\s\"']*\\+?([0-9_.]+ ?[a-z]*)", var.config)[1], ""),
    regexall("--cluster-handover-time[= ]([0-9.]+(?: ?(?:ms|s|min|m|h|d)\\b)?)", join(" ", var.command)),
  ])

  unit_ms = { "" = 1, ms = 1, s = 1000, m = 60000, min = 60000, h = 3600000, d = 86400000 }
  handover_times_ms = [
    for time in local.handover_times : try(floor(replace(time, "/[^0-9.]/", "") * local.unit_ms[replace(time, "/[^a-z]/", "")] + 0.5), 0)
  ]

  # A handover that makes progress takes up to 120 s, or cluster_handover_time if that is longer. The upper bound keeps the
  # termination hook within the two hours that AWS allows.
  handover_time = min(3600, max(120, [for time in local.handover_times_ms : ceil(time / 1000)]...))

  # An unready node accepts clients until the health check has taken it out.
  drain_delay = local.check_interval * (local.check_failures + 1)

  # The handover does not pass through the balancer, which therefore waits only for the drain.
  drain_timeout = local.drain_delay + var.drain_seconds + local.exit_time
  stop_timeout  = local.drain_timeout + local.handover_time

  # No spot notice covers the longest handover. Copies move during the drain too, and get the rest of the two minutes.
  spot_drain_max = 120 - 2 * local.agent_poll - local.drain_delay - local.exit_time

  # The balancer cuts connections when deregistration ends, so the whole drain must fit into it.
  deregistration_delay = 2 * local.agent_poll + local.late_arrivals + local.drain_timeout

  # Long enough even if the hook's clock starts with the deregistration, not after it.
  hook_timeout = local.deregistration_delay + local.handover_time + 60

  # The heartbeat finds a dead client before the balancer does. An ALB must close an idle connection to a node before the node
  # does, or it answers 502. An NLB forgets an idle flow silently, so there the node must be first.
  silence      = var.ping_interval_seconds + var.ping_timeout_seconds + 15
  keep_alive   = local.silence + 15
  idle_timeout = local.alb ? local.silence : max(350, local.keep_alive + 15)
}
