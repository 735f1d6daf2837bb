add_library(gossamer_gateway STATIC
  control/actors_text.cpp server/actor_survey.cpp
  control/control_socket.cpp control/inventory.cpp control/members_text.cpp control/server_inventory.cpp control/text_table.cpp
  control/votes_text.cpp
  cluster/cluster_actors_caf.cpp cluster/cluster_side.cpp cluster/gap_reporter.cpp cluster/key_owners.cpp
  cluster/shared_node.cpp cluster/node_loads.cpp
  cluster/secret.cpp cluster/shared_tickets.cpp cluster/terms.cpp
  forwarding/chunked_bodies.cpp forwarding/forward_codec.cpp forwarding/forwarded_requests.cpp
  forwarding/relayed_websockets.cpp forwarding/session_forwarder.cpp
  forwarding/session_lookup.cpp forwarding/shared_frames.cpp
  server/client_assignment.cpp server/delayed_calls.cpp server/environment.cpp server/handover_wait.cpp
  server/launched.cpp server/listen_address.cpp server/option_table.cpp server/option_table_texts.cpp
  server/readiness.cpp server/rebalancer.cpp server/server.cpp server/server_life.cpp server/server_listen.cpp
  server/server_parts.cpp server/server_polling.cpp server/server_presence.cpp server/shared_port.cpp
  server/signal_wakes.cpp server/state_registry.cpp server/stop_sequence.cpp server/stop_signals.cpp
  server/supervisor_notifier.cpp server/revocations.cpp server/history_room.cpp ops/history_metrics.cpp server/history.cpp
  admin_ui/endpoint.cpp admin_ui/login.cpp admin_ui/overview.cpp admin_ui/redaction.cpp admin_ui/reporter.cpp
  admin_ui/trace_log.cpp server/server_admin_ui.cpp ops/store_metrics.cpp
  trace/recorder.cpp trace/trace_filter.cpp trace/trace_service.cpp)
gossamer_library(gossamer_gateway)
target_compile_definitions(gossamer_gateway PRIVATE GOSSAMER_VERSION="${gossamer_VERSION}")
target_link_libraries(gossamer_gateway PUBLIC gossamer_actors gossamer_transport gossamer_routing gossamer_ops gossamer_redis_bridge
  PRIVATE PkgConfig::prometheus_cpp OpenSSL::Crypto)
