# For `promtool test rules`: each alert fires for the node or cluster `bad`, and not for `good`.
rule_files: [alerts.yml]
evaluation_interval: 1m
tests:
  - interval: 1m
    input_series:
      - {series: 'up{job="gossamer", instance="bad"}', values: 0x20}
      - {series: 'up{job="gossamer", instance="good"}', values: 1x20}
    alert_rule_test:
      - eval_time: 15m
        alertname: GossamerNodeDown
        exp_alerts:
          - exp_labels: {severity: critical, job: gossamer, instance: bad}
            exp_annotations:
              summary: "Prometheus cannot scrape bad"
              description: "Look at the node's log, and at the firewall of its operators' port."
  - interval: 1m
    input_series:
      - {series: 'up{job="gossamer", cluster="bad", instance="a"}', values: 1x5 stale}
      - {series: 'up{job="gossamer", cluster="good", instance="b"}', values: 1x5 stale}
      - {series: 'up{job="gossamer", cluster="good", instance="c"}', values: _x7 1x13 stale}
    alert_rule_test:
      - eval_time: 15m
        alertname: GossamerNoTargets
        exp_alerts:
          - exp_labels: {severity: critical, job: gossamer, cluster: bad}
            exp_annotations:
              summary: "Prometheus finds no node of a cluster"
              description: "All its nodes are gone, or service discovery is broken."
      - eval_time: 3h
        alertname: GossamerNoTargets
        exp_alerts:
          - exp_labels: {severity: critical, job: gossamer}
            exp_annotations:
              summary: "Prometheus finds no node of a cluster"
              description: "All its nodes are gone, or service discovery is broken."
  - interval: 1m
    input_series:
      - {series: 'gossamer_cluster_members{job="gossamer", cluster="bad", instance="a", state="up"}', values: 3x5 2x15}
      - {series: 'gossamer_cluster_members{job="gossamer", cluster="bad", instance="b", state="up"}', values: 3x5 2x15}
      - {series: 'gossamer_cluster_members{job="gossamer", cluster="bad", instance="c", state="up"}', values: 3x5 1x15}
      - {series: 'gossamer_cluster_members{job="gossamer", cluster="good", instance="d", state="up"}', values: 2x20}
      - {series: 'gossamer_cluster_members{job="gossamer", cluster="good", instance="e", state="up"}', values: 2x13 1 1 2x5}
      - {series: 'gossamer_cluster_members{job="gossamer", service="good", instance="f", state="up"}', values: 1x20}
      - {series: 'gossamer_cluster_members{job="gossamer", namespace="good", instance="g", state="up"}', values: 1x20}
      - {series: 'gossamer_cluster_members{job="gossamer", instance="h", state="up"}', values: 1x20}
      - {series: 'gossamer_cluster_members{job="gossamer", instance="i", state="up"}', values: 1x20}
    alert_rule_test:
      - eval_time: 15m
        alertname: GossamerClusterSplit
        exp_alerts:
          - exp_labels: {severity: critical, job: gossamer, cluster: bad}
            exp_annotations:
              summary: "A node sees only 1 of the running nodes, with itself"
              description: "Compare gossamer members on the nodes; check their secret, seeds and firewall."
          - exp_labels: {severity: critical, job: gossamer}
            exp_annotations:
              summary: "A node sees only 1 of the running nodes, with itself"
              description: "Compare gossamer members on the nodes; check their secret, seeds and firewall."
  - interval: 1m
    input_series:
      - {series: 'gossamer_cluster_majority{job="gossamer", instance="bad"}', values: 1x10 0x10}
      - {series: 'gossamer_cluster_majority{job="gossamer", instance="good"}', values: 1x13 0 0 1x5}
    alert_rule_test:
      - eval_time: 15m
        alertname: GossamerNoMajority
        exp_alerts:
          - exp_labels: {severity: critical, job: gossamer, instance: bad}
            exp_annotations:
              summary: "bad reaches no majority of the voting hosts"
              description: "gossamer members names the missing hosts. Bring them back, or run gossamer ended if they are off for good."
  - interval: 1m
    input_series:
      - {series: 'process_start_time_seconds{job="gossamer", instance="bad"}', values: 1+1x20}
      - {series: 'process_start_time_seconds{job="gossamer", instance="good"}', values: 1x8 2x12}
    alert_rule_test:
      - eval_time: 15m
        alertname: GossamerNodeRestarts
        exp_alerts:
          - exp_labels: {severity: warning, job: gossamer, instance: bad}
            exp_annotations:
              summary: "bad restarts again and again"
              description: "Its log has the reason for each exit."
  - interval: 1m
    input_series:
      - {series: 'gossamer_gaps_total{job="gossamer", instance="bad", cause="partition"}', values: 0x12 1x8}
      - {series: 'gossamer_gaps_total{job="gossamer", instance="good", cause="partition"}', values: 3x20}
    alert_rule_test:
      - eval_time: 15m
        alertname: GossamerMessagesLost
        exp_alerts:
          - exp_labels: {severity: critical, job: gossamer, instance: bad, cause: partition}
            exp_annotations:
              summary: "bad has lost messages (partition)"
              description: "docs/reference/delivery.md explains each cause."
  - interval: 1m
    input_series:
      - {series: 'gossamer_entity_calls_lost_total{job="gossamer", instance="bad", type="doc"}', values: 0x12 4x8}
      - {series: 'gossamer_entity_calls_lost_total{job="gossamer", instance="good", type="doc"}', values: 3x20}
    alert_rule_test:
      - eval_time: 15m
        alertname: GossamerEntityCallsLost
        exp_alerts:
          - exp_labels: {severity: warning, job: gossamer, instance: bad, type: doc}
            exp_annotations:
              summary: "bad has lost calls to entities of the type doc"
              description: "Two nodes ran one entity, as after a long partition. The log names the key; see docs/reference/partitions.md."
  - interval: 1m
    input_series:
      - {series: 'gossamer_link_open{job="gossamer", instance="bad", peer="b"}', values: 1x5 0x15}
      - {series: 'gossamer_link_open{job="gossamer", instance="good", peer="b"}', values: 1x14 0 1x5}
    alert_rule_test:
      - eval_time: 15m
        alertname: GossamerLinkMissing
        exp_alerts:
          - exp_labels: {severity: critical, job: gossamer, instance: bad, peer: b}
            exp_annotations:
              summary: "bad has no working link to b"
              description: "Open the cluster port for TCP between the two, in both directions."
  - interval: 1m
    input_series:
      - {series: 'gossamer_link_backpressure_total{job="gossamer", instance="bad"}', values: 0+5x20}
      - {series: 'gossamer_link_backpressure_total{job="gossamer", instance="good"}', values: 0x12 5x8}
    alert_rule_test:
      - eval_time: 15m
        alertname: GossamerBackpressure
        exp_alerts:
          - exp_labels: {severity: warning, job: gossamer, instance: bad}
            exp_annotations:
              summary: "bad slows its clients because a peer is slow"
              description: "gossamer_link_queued_bytes names the peer. Ignore peers that are down: their queues slow nobody."
  - interval: 1m
    input_series:
      - {series: 'gossamer_lane_busy_seconds_total{job="gossamer", instance="bad", lane="service"}', values: 0+57x20}
      - {series: 'gossamer_lane_busy_seconds_total{job="gossamer", instance="good", lane="service"}', values: 0+30x20}
    alert_rule_test:
      - eval_time: 15m
        alertname: GossamerLaneSaturated
        exp_alerts:
          - exp_labels: {severity: warning, job: gossamer, instance: bad, lane: service}
            exp_annotations:
              summary: "Lane service of bad is nearly always busy"
              description: "Add nodes. The lane `service` carries the cluster traffic, so more lanes do not relieve it."
  - interval: 1m
    input_series:
      - {series: 'gossamer_drops_total{job="gossamer", instance="bad", reason="lane_full"}', values: 0+1x20}
      - {series: 'gossamer_drops_total{job="gossamer", instance="good", reason="lane_full"}', values: 7x20}
    alert_rule_test:
      - eval_time: 15m
        alertname: GossamerEventsDropped
        exp_alerts:
          - exp_labels: {severity: critical, job: gossamer, instance: bad, reason: lane_full}
            exp_annotations:
              summary: "bad drops events because its handlers are too slow"
              description: "gossamer_slow_handlers_total names them."
  - interval: 1m
    input_series:
      - {series: 'process_open_fds{job="gossamer", instance="bad"}', values: 900x20}
      - {series: 'process_max_fds{job="gossamer", instance="bad"}', values: 1000x20}
      - {series: 'process_open_fds{job="gossamer", instance="good"}', values: 500x20}
      - {series: 'process_max_fds{job="gossamer", instance="good"}', values: 1000x20}
    alert_rule_test:
      - eval_time: 15m
        alertname: GossamerNearFileLimit
        exp_alerts:
          - exp_labels: {severity: warning, job: gossamer, instance: bad}
            exp_annotations:
              summary: "bad has used most of its file descriptors"
              description: "Add nodes or raise the limit; see gossamer doctor."
  - interval: 1m
    input_series:
      - {series: 'gossamer_redis_up{job="gossamer", instance="bad"}', values: 1x5 0x15}
      - {series: 'gossamer_redis_up{job="gossamer", instance="good"}', values: 1x14 0 1x5}
    alert_rule_test:
      - eval_time: 15m
        alertname: GossamerRedisAway
        exp_alerts:
          - exp_labels: {severity: warning, job: gossamer, instance: bad}
            exp_annotations:
              summary: "bad has no connection to Redis"
              description: "It misses the events of emitters and Node servers. Its log has the reason."
  - interval: 1m
    input_series:
      - {series: 'gossamer_redis_on_replica{job="gossamer", instance="bad"}', values: 1x20}
      - {series: 'gossamer_redis_on_replica{job="gossamer", instance="good"}', values: 0x20}
    alert_rule_test:
      - eval_time: 15m
        alertname: GossamerRedisOnReplica
        exp_alerts:
          - exp_labels: {severity: warning, job: gossamer, instance: bad}
            exp_annotations:
              summary: "bad finds only a replica of Redis"
              description: "Its events miss the Node servers. Point the URL at the primary."
  # The bad node exceeds the share only with all three results. A refusal is an answer, and a hook that is off counts nothing.
  - interval: 1m
    input_series:
      - {series: 'gossamer_hook_requests_total{job="gossamer", instance="bad", type="connect", result="ok"}', values: 0+94x20}
      - {series: 'gossamer_hook_requests_total{job="gossamer", instance="bad", type="connect", result="failed"}', values: 0+2x20}
      - {series: 'gossamer_hook_requests_total{job="gossamer", instance="bad", type="connect", result="timeout"}', values: 0+2x20}
      - {series: 'gossamer_hook_requests_total{job="gossamer", instance="bad", type="connect", result="dropped"}', values: 0+2x20}
      - {series: 'gossamer_hook_requests_total{job="gossamer", instance="bad", type="event", result="ok"}', values: 0+9000x20}
      - {series: 'gossamer_hook_requests_total{job="gossamer", instance="good", type="connect", result="ok"}', values: 0+10x20}
      - {series: 'gossamer_hook_requests_total{job="gossamer", instance="good", type="connect", result="refused"}', values: 0+89x20}
      - {series: 'gossamer_hook_requests_total{job="gossamer", instance="good", type="connect", result="failed"}', values: 0+1x20}
      - {series: 'gossamer_hook_requests_total{job="gossamer", instance="good", type="join", result="failed"}', values: 0x20}
    alert_rule_test:
      - eval_time: 15m
        alertname: GossamerHooksFailing
        exp_alerts:
          - exp_labels: {severity: critical, job: gossamer, instance: bad, type: connect}
            exp_annotations:
              summary: "More than 5% of the connect hooks of bad fail"
              description: "The backend at hook_url is down, slow or answers wrongly. The node's log has the reason."
  # The singleton fails on each node in turn. The good pool has one short outage.
  - interval: 1m
    input_series:
      - {series: 'gossamer_actor_restarts_total{job="gossamer", instance="a", kind="singleton", name="bad"}', values: 0+10x3 30x3 40+10x3 70x3 80+10x3}
      - {series: 'gossamer_actor_restarts_total{job="gossamer", instance="b", kind="singleton", name="bad"}', values: 0x3 10+10x3 40x3 50+10x3 80x3}
      - {series: 'gossamer_actor_restarts_total{job="gossamer", instance="a", kind="pool", name="good"}', values: 0x12 60x7}
      - {series: 'gossamer_actor_backlog{job="gossamer", instance="a", kind="pool", name="bad"}', values: 0x3 900x16}
      - {series: 'gossamer_actor_backlog{job="gossamer", instance="a", kind="pool", name="good"}', values: 0x12 900x2 0x4}
    alert_rule_test:
      - eval_time: 15m
        alertname: GossamerActorKeepsFailing
        exp_alerts:
          - exp_labels: {severity: critical, job: gossamer, kind: singleton, name: bad}
            exp_annotations:
              summary: "The actors of the singleton bad keep failing"
              description: "`gossamer actors` names their nodes, whose logs have the exception. Look for a service that is down."
      - eval_time: 15m
        alertname: GossamerActorBacklog
        exp_alerts:
          - exp_labels: {severity: warning, job: gossamer, instance: a, kind: pool, name: bad}
            exp_annotations:
              summary: "The pool bad on a does not keep up"
              description: "Look for slow handlers in the node's log. Otherwise add actors or nodes."
  # The good node moves shards twice, as in a roll.
  - interval: 1m
    input_series:
      - {series: 'gossamer_history_shards_underreplicated{job="gossamer", instance="bad"}', values: 0x5 85x15}
      - {series: 'gossamer_history_shards_underreplicated{job="gossamer", instance="good"}', values: 0x5 40x2 0x3 40x3 0x3}
      - {series: 'gossamer_entity_shards_underreplicated{job="gossamer", instance="bad", type="doc"}', values: 0x5 85x15}
      - {series: 'gossamer_entity_shards_underreplicated{job="gossamer", instance="good", type="doc"}', values: 0x5 40x2 0x3 40x3 0x3}
    alert_rule_test:
      - eval_time: 15m
        alertname: GossamerEntitiesUnderreplicated
        exp_alerts:
          - exp_labels: {severity: warning, job: gossamer, instance: bad, type: doc}
            exp_annotations:
              summary: "bad has entities of the type doc that lack copies"
              description: "A crash may lose them. Run at least as many nodes as the type has copies, and check their links."
      - eval_time: 15m
        alertname: GossamerHistoryUnderreplicated
        exp_alerts:
          - exp_labels: {severity: warning, job: gossamer, instance: bad}
            exp_annotations:
              summary: "bad has shards of room history that lack copies"
              description: "A crash may lose their rooms. Run at least history_copies nodes, and check their links."
  # The good node's loss is long past.
  - interval: 1m
    input_series:
      - {series: 'gossamer_history_lost_total{job="gossamer", instance="bad"}', values: 0x12 3x8}
      - {series: 'gossamer_history_lost_total{job="gossamer", instance="good"}', values: 0 3x19}
    alert_rule_test:
      - eval_time: 15m
        alertname: GossamerHistoryLost
        exp_alerts:
          - exp_labels: {severity: critical, job: gossamer, instance: bad}
            exp_annotations:
              summary: "bad has lost entries of room history"
              description: "No copy of a shard was reachable, or entries were too old to merge after a partition; see docs/history.md."
  # The good node's shards are confined only during an upgrade.
  - interval: 1m
    input_series:
      - {series: 'gossamer_entity_shards_confined{job="gossamer", instance="bad", type="doc"}', values: 0x5 20x25}
      - {series: 'gossamer_entity_shards_confined{job="gossamer", instance="good", type="doc"}', values: 0x15 20x10 0x4}
      - {series: 'gossamer_history_shards_confined{job="gossamer", instance="bad"}', values: 0x5 20x25}
      - {series: 'gossamer_history_shards_confined{job="gossamer", instance="good"}', values: 0x15 20x10 0x4}
    alert_rule_test:
      - eval_time: 25m
        alertname: GossamerEntitiesConfined
        exp_alerts:
          - exp_labels: {severity: warning, job: gossamer, instance: bad, type: doc}
            exp_annotations:
              summary: "bad has entities of the type doc whose copies are all on one host"
              description: "The loss of that host loses them. Finish the upgrade, and check that nodes on other hosts have the type."
      - eval_time: 25m
        alertname: GossamerHistoryConfined
        exp_alerts:
          - exp_labels: {severity: warning, job: gossamer, instance: bad}
            exp_annotations:
              summary: "bad has shards of room history whose copies are all on one host"
              description: "The loss of that host loses them. Finish the upgrade, and check that nodes on other hosts have the history."
  # The new node has counted its loss before its first scrape. The good node did so long ago.
  - interval: 1m
    input_series:
      - {series: 'process_start_time_seconds{job="gossamer", instance="new"}', values: _x13 770x7}
      - {series: 'process_start_time_seconds{job="gossamer", instance="good"}', values: 0x20}
      - {series: 'gossamer_entity_shards_emptied_total{job="gossamer", instance="bad", type="doc"}', values: 0x12 3x8}
      - {series: 'gossamer_entity_shards_emptied_total{job="gossamer", instance="new", type="doc"}', values: _x13 3x7}
      - {series: 'gossamer_entity_shards_emptied_total{job="gossamer", instance="good", type="doc"}', values: 3x20}
      - {series: 'gossamer_history_shards_emptied_total{job="gossamer", instance="bad"}', values: 0x12 3x8}
      - {series: 'gossamer_history_shards_emptied_total{job="gossamer", instance="new"}', values: _x13 3x7}
      - {series: 'gossamer_history_shards_emptied_total{job="gossamer", instance="good"}', values: 3x20}
    alert_rule_test:
      - eval_time: 15m
        alertname: GossamerEntitiesLost
        exp_alerts:
          - exp_labels: {severity: critical, job: gossamer, instance: bad, type: doc}
            exp_annotations:
              summary: "bad has lost entities of the type doc"
              description: "No copy of a shard was reachable, so it began empty. Look for failed or cut-off nodes; see docs/entities.md."
          - exp_labels: {severity: critical, job: gossamer, instance: new, type: doc}
            exp_annotations:
              summary: "new has lost entities of the type doc"
              description: "No copy of a shard was reachable, so it began empty. Look for failed or cut-off nodes; see docs/entities.md."
      - eval_time: 15m
        alertname: GossamerHistoryLost
        exp_alerts:
          - exp_labels: {severity: critical, job: gossamer, instance: bad}
            exp_annotations:
              summary: "bad has lost entries of room history"
              description: "No copy of a shard was reachable, or entries were too old to merge after a partition; see docs/history.md."
          - exp_labels: {severity: critical, job: gossamer, instance: new}
            exp_annotations:
              summary: "new has lost entries of room history"
              description: "No copy of a shard was reachable, or entries were too old to merge after a partition; see docs/history.md."
  # The good node's clock is wrong only briefly, and its losses are long past.
  - interval: 1m
    input_series:
      - {series: 'gossamer_cluster_clock_skew_seconds{job="gossamer", instance="bad"}', values: 0x5 6x15}
      - {series: 'gossamer_cluster_clock_skew_seconds{job="gossamer", instance="good"}', values: 5x12 20x2 0x5}
      - {series: 'gossamer_log_lines_dropped_total{job="gossamer", instance="bad"}', values: 0x12 3x8}
      - {series: 'gossamer_log_lines_dropped_total{job="gossamer", instance="good"}', values: 0 3x19}
      - {series: 'gossamer_pressure_evictions_total{job="gossamer", instance="bad", resource="buffers"}', values: 0x12 3x8}
      - {series: 'gossamer_pressure_evictions_total{job="gossamer", instance="bad", resource="connections"}', values: 0x20}
      - {series: 'gossamer_pressure_evictions_total{job="gossamer", instance="good", resource="buffers"}', values: 0 3x19}
    alert_rule_test:
      - eval_time: 15m
        alertname: GossamerClockSkew
        exp_alerts:
          - exp_labels: {severity: warning, job: gossamer, instance: bad}
            exp_annotations:
              summary: "The clock of bad differs from a peer's by more than 5 s"
              description: "Check NTP on all nodes. Tokens, revocations and timers depend on their clocks."
      - eval_time: 15m
        alertname: GossamerLogLinesDropped
        exp_alerts:
          - exp_labels: {severity: warning, job: gossamer, instance: bad}
            exp_annotations:
              summary: "bad drops lines of its log"
              description: "The reader of its log is gone or too slow. Check the log collector, or log less."
      - eval_time: 15m
        alertname: GossamerPressureEvictions
        exp_alerts:
          - exp_labels: {severity: warning, job: gossamer, instance: bad, resource: buffers}
            exp_annotations:
              summary: "bad has reached its bound for buffers"
              description: "Whoever held most has lost some. Look for an abusive client; under ordinary load, add nodes."
  - name: the store
    interval: 1m
    input_series:
      - {series: 'gossamer_store_up{job="gossamer", instance="bad"}', values: 1x12 0x8}
      - {series: 'gossamer_store_up{job="gossamer", instance="good"}', values: 1x14 0 1x5}
      - {series: 'gossamer_store_errors_total{job="gossamer", instance="bad"}', values: 0+2x20}
      - {series: 'gossamer_store_errors_total{job="gossamer", instance="good"}', values: 0x13 50x7}
    alert_rule_test:
      - eval_time: 15m
        alertname: GossamerStoreDown
        exp_alerts:
          - exp_labels: {severity: critical, job: gossamer, instance: bad}
            exp_annotations:
              summary: "bad cannot use its store"
              description: "Calls that need it fail with 503, but the node stays ready. Its log has the cause."
      - eval_time: 15m
        alertname: GossamerStoreErrors
        exp_alerts:
          - exp_labels: {severity: warning, job: gossamer, instance: bad}
            exp_annotations:
              summary: "Queries of bad to its store keep failing"
              description: "Look for a full disk, a lock or too many connections. The node's log has the cause."
