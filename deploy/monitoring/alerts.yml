# Prometheus alert rules. They expect the scrape job `gossamer`.
# Targets count as one cluster if they agree in the labels cluster, namespace and service, or have none of them.
groups:
  - name: gossamer
    rules:
      - alert: GossamerNodeDown
        expr: up{job="gossamer"} == 0
        for: 2m
        labels: {severity: critical}
        annotations:
          summary: "Prometheus cannot scrape {{ $labels.instance }}"
          description: "Look at the node's log, and at the firewall of its operators' port."
      - alert: GossamerNoTargets
        expr: >-
          (count by (job, cluster, namespace, service) (last_over_time(up{job="gossamer"}[1h]))
          unless count by (job, cluster, namespace, service) (up{job="gossamer"}))
          or on (job) absent(up{job="gossamer"})
        for: 5m
        labels: {severity: critical}
        annotations:
          summary: "Prometheus finds no node of a cluster"
          description: "All its nodes are gone, or service discovery is broken."
      - alert: GossamerClusterSplit
        expr: >-
          min by (job, cluster, namespace, service) (gossamer_cluster_members{state="up"})
          < count by (job, cluster, namespace, service) (gossamer_cluster_members{state="up"})
        for: 5m
        labels: {severity: critical}
        annotations:
          summary: "A node sees only {{ $value }} of the running nodes, with itself"
          description: "Compare gossamer members on the nodes; check their secret, seeds and firewall."
      - alert: GossamerNoMajority
        expr: gossamer_cluster_majority == 0
        for: 2m
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.instance }} reaches no majority of the voting hosts"
          description: "gossamer members names the missing hosts. Bring them back, or run gossamer ended if they are off for good."
      - alert: GossamerNodeRestarts
        expr: changes(process_start_time_seconds{job="gossamer"}[15m]) > 2
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} restarts again and again"
          description: "Its log has the reason for each exit."
      - alert: GossamerMessagesLost
        expr: increase(gossamer_gaps_total[5m]) > 0
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.instance }} has lost messages ({{ $labels.cause }})"
          description: "docs/reference/delivery.md explains each cause."
      - alert: GossamerEntityCallsLost
        expr: increase(gossamer_entity_calls_lost_total[5m]) > 0
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} has lost calls to entities of the type {{ $labels.type }}"
          description: "Two nodes ran one entity, as after a long partition. The log names the key; see docs/reference/partitions.md."
      - alert: GossamerEntitiesUnderreplicated
        expr: gossamer_entity_shards_underreplicated > 0
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} has entities of the type {{ $labels.type }} that lack copies"
          description: "A crash may lose them. Run at least as many nodes as the type has copies, and check their links."
      - alert: GossamerHistoryUnderreplicated
        expr: gossamer_history_shards_underreplicated > 0
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} has shards of room history that lack copies"
          description: "A crash may lose their rooms. Run at least history_copies nodes, and check their links."
      - alert: GossamerEntitiesConfined
        expr: gossamer_entity_shards_confined > 0
        for: 15m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} has entities of the type {{ $labels.type }} whose copies are all on one host"
          description: "The loss of that host loses them. Finish the upgrade, and check that nodes on other hosts have the type."
      - alert: GossamerHistoryConfined
        expr: gossamer_history_shards_confined > 0
        for: 15m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} has shards of room history whose copies are all on one host"
          description: "The loss of that host loses them. Finish the upgrade, and check that nodes on other hosts have the history."
      # A new node may count a loss before its first scrape, which shows no increase.
      - alert: GossamerEntitiesLost
        expr: >-
          increase(gossamer_entity_shards_emptied_total[5m]) > 0
          or (gossamer_entity_shards_emptied_total > 0 and on (job, instance) time() - process_start_time_seconds < 300)
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.instance }} has lost entities of the type {{ $labels.type }}"
          description: "No copy of a shard was reachable, so it began empty. Look for failed or cut-off nodes; see docs/entities.md."
      - alert: GossamerHistoryLost
        expr: >-
          increase(gossamer_history_lost_total[5m]) > 0 or increase(gossamer_history_shards_emptied_total[5m]) > 0
          or (gossamer_history_shards_emptied_total > 0 and on (job, instance) time() - process_start_time_seconds < 300)
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.instance }} has lost entries of room history"
          description: "No copy of a shard was reachable, or entries were too old to merge after a partition; see docs/history.md."
      - alert: GossamerLinkMissing
        expr: gossamer_link_open == 0
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.instance }} has no working link to {{ $labels.peer }}"
          description: "Open the cluster port for TCP between the two, in both directions."
      - alert: GossamerBackpressure
        expr: rate(gossamer_link_backpressure_total[5m]) > 0
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} slows its clients because a peer is slow"
          description: "gossamer_link_queued_bytes names the peer. Ignore peers that are down: their queues slow nobody."
      - alert: GossamerLaneSaturated
        expr: rate(gossamer_lane_busy_seconds_total[5m]) > 0.8
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "Lane {{ $labels.lane }} of {{ $labels.instance }} is nearly always busy"
          description: "Add nodes. The lane `service` carries the cluster traffic, so more lanes do not relieve it."
      - alert: GossamerEventsDropped
        expr: rate(gossamer_drops_total{reason="lane_full"}[5m]) > 0
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.instance }} drops events because its handlers are too slow"
          description: "gossamer_slow_handlers_total names them."
      - alert: GossamerNearFileLimit
        expr: process_open_fds{job="gossamer"} / process_max_fds{job="gossamer"} > 0.8
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} has used most of its file descriptors"
          description: "Add nodes or raise the limit; see gossamer doctor."
      - alert: GossamerRedisAway
        expr: gossamer_redis_up == 0
        for: 2m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} has no connection to Redis"
          description: "It misses the events of emitters and Node servers. Its log has the reason."
      - alert: GossamerRedisOnReplica
        expr: gossamer_redis_on_replica == 1
        for: 2m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} finds only a replica of Redis"
          description: "Its events miss the Node servers. Point the URL at the primary."
      - alert: GossamerStoreDown
        expr: gossamer_store_up == 0
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.instance }} cannot use its store"
          description: "Calls that need it fail with 503, but the node stays ready. Its log has the cause."
      - alert: GossamerStoreErrors
        expr: rate(gossamer_store_errors_total[2m]) > 0
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "Queries of {{ $labels.instance }} to its store keep failing"
          description: "Look for a full disk, a lock or too many connections. The node's log has the cause."
      - alert: GossamerHooksFailing
        expr: >-
          sum without (result) (rate(gossamer_hook_requests_total{result=~"failed|timeout|dropped"}[5m]))
          / sum without (result) (rate(gossamer_hook_requests_total[5m])) > 0.05
        for: 5m
        labels: {severity: critical}
        annotations:
          summary: "More than 5% of the {{ $labels.type }} hooks of {{ $labels.instance }} fail"
          description: "The backend at hook_url is down, slow or answers wrongly. The node's log has the reason."
      - alert: GossamerActorKeepsFailing
        expr: sum without (instance, pod) (increase(gossamer_actor_restarts_total[2m])) > 5
        for: 5m
        labels: {severity: critical}
        annotations:
          summary: "The actors of the {{ $labels.kind }} {{ $labels.name }} keep failing"
          description: "`gossamer actors` names their nodes, whose logs have the exception. Look for a service that is down."
      - alert: GossamerActorBacklog
        expr: min_over_time(gossamer_actor_backlog[5m]) > 100
        for: 2m
        labels: {severity: warning}
        annotations:
          summary: "The {{ $labels.kind }} {{ $labels.name }} on {{ $labels.instance }} does not keep up"
          description: "Look for slow handlers in the node's log. Otherwise add actors or nodes."
      - alert: GossamerClockSkew
        expr: gossamer_cluster_clock_skew_seconds > 5
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "The clock of {{ $labels.instance }} differs from a peer's by more than 5 s"
          description: "Check NTP on all nodes. Tokens, revocations and timers depend on their clocks."
      - alert: GossamerLogLinesDropped
        expr: increase(gossamer_log_lines_dropped_total[5m]) > 0
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} drops lines of its log"
          description: "The reader of its log is gone or too slow. Check the log collector, or log less."
      - alert: GossamerPressureEvictions
        expr: increase(gossamer_pressure_evictions_total[5m]) > 0
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} has reached its bound for {{ $labels.resource }}"
          description: "Whoever held most has lost some. Look for an abusive client; under ordinary load, add nodes."
