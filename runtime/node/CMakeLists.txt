add_library(gossamer_node_core STATIC
  deferred_commands.cpp final_messages.cpp gap_detector.cpp join_rule.cpp membership_log.cpp metadata_publisher.cpp
  node_core.cpp node_metadata.cpp node_votes.cpp partial_partition.cpp port_scope.cpp service_hub.cpp service_hub_tunnels.cpp
  service_tunnel.cpp interest_confirmations.cpp removal_ledger.cpp target_selector.cpp)
gossamer_library(gossamer_node_core)
target_link_libraries(gossamer_node_core PUBLIC gossamer_cluster gossamer_directory gossamer_links_pure)

add_library(gossamer_node STATIC
  backpressure.cpp cluster_node.cpp command_executor.cpp host_file.cpp lane_pulse.cpp node_port.cpp port_backlogs.cpp reach_rule.cpp
  reach_watch.cpp remote_counts.cpp service_driver.cpp socket_network.cpp)
gossamer_library(gossamer_node)
target_link_libraries(gossamer_node PUBLIC gossamer_node_core gossamer_links gossamer_links_crypto gossamer_discovery)
