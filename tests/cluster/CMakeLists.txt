# Clusters of real programs.
foreach(name held_node moving_node)
  add_executable(${name} ${name}.cpp)
  target_link_libraries(${name} PRIVATE gossamer_gateway)
  gossamer_test_options(${name})
endforeach()
foreach(name old_version_node new_version_node)
  add_executable(${name} versioned_node.cpp)
  target_link_libraries(${name} PRIVATE gossamer_gateway)
  gossamer_test_options(${name})
endforeach()
target_compile_definitions(new_version_node PRIVATE NEW_VERSION)

set(program GOSSAMER_PROGRAM=$<TARGET_FILE:gossamer>)
set(server SERVER_BIN=$<TARGET_FILE:conformance>)
set(held GOSSAMER_HELD_NODE=$<TARGET_FILE:held_node>)
set(examples CUSTOM_ACTOR_BIN=$<TARGET_FILE:custom_actor_front> CUSTOM_ACTOR_WORKER_BIN=$<TARGET_FILE:custom_actor_worker>
  MATCHMAKER_BIN=$<TARGET_FILE:matchmaker>)
set(several_nodes LABEL cluster PROCESSORS 2 COST 100)
set(traffic node traffic.mjs --seconds 3 --seed 1)

# gossamer_split_suite(NAME EXTENDED cases... [LONG cases...] COMMAND ... ENVIRONMENT ... [options of gossamer_suite])
#
# For a command that chooses its cases with lib/select.mjs. The suite NAME_extended runs the EXTENDED cases. The LONG ones are left
# to the command's long suite below. The suite NAME leaves both out, unless it is given a filter.
function(gossamer_split_suite name)
  cmake_parse_arguments(arg "" "LABEL;PROCESSORS;COST" "EXTENDED;LONG;COMMAND;ENVIRONMENT" PROCESSORS 1 ${ARGN})
  set(options LABEL ${arg_LABEL} PROCESSORS ${arg_PROCESSORS} COST ${arg_COST} ENVIRONMENT ${arg_ENVIRONMENT})
  string(JOIN , elsewhere ${arg_EXTENDED} ${arg_LONG})
  gossamer_suite(${name} COMMAND ${arg_COMMAND} {filter} ${options} CASES_ELSEWHERE=${elsewhere})
  gossamer_suite(${name}_extended COMMAND ${arg_COMMAND} ${arg_EXTENDED} TIER extended ${options})
endfunction()

gossamer_suite(cluster_launcher COMMAND ${node_test} launcher.test.mjs)
gossamer_suite(cluster COMMAND ./run.sh --ci --seed 1 --only={filter} ENVIRONMENT ${program} ${held} LABEL cluster COST 200
  TIER extended)
gossamer_split_suite(cluster_traffic EXTENDED stop pause held faint resets
  COMMAND ${traffic} --clients 60 --rooms 30 ENVIRONMENT ${server} ${several_nodes})
gossamer_suite(cluster_balanced_traffic COMMAND ${traffic} order kill --balanced --clients 40 --rooms 20
  ENVIRONMENT ${server} TIER extended ${several_nodes})
gossamer_split_suite(cluster_links EXTENDED pair_cut isolated_node blocked_lane overflow stopped_peer reconnect_policy
  silent_join holder_stops held_partition late_commands seeds_restart members_min taken_name revoked_in_pause
  removed_while_down removed_without_link barred_in_partition remover_restarts removed_before_seeds
  gap_without_handler gap_in_backend_mode smaller_side rejected_side tie seeds_never_come list_in_state_directory
  LONG burst_direct burst_relayed burst_polling heavy_sender heavy_poller revoked_in_partition
  COMMAND node links.mjs ENVIRONMENT ${server} ${program} LABEL cluster COST 200)
# It takes two cores, because clients that get no CPU time during the burst are closed as slow.
gossamer_suite(cluster_burst COMMAND node links.mjs burst_direct heavy_sender --jobs 1 ENVIRONMENT ${server} ${program}
  TIER extended LABEL cluster PROCESSORS 4)
gossamer_suite(cluster_join_then_request COMMAND ${node_test} join_then_request.test.mjs join_then_emit.test.mjs
  ENVIRONMENT ${server} LABEL cluster)
gossamer_threads(cluster_join_then_request)
gossamer_suite(cluster_vanished_host COMMAND node vanished_host.mjs {filter} ENVIRONMENT ${server} TIER extended ${several_nodes})
gossamer_split_suite(cluster_launch EXTENDED roll killed hangs members_min
  COMMAND node launch.mjs ENVIRONMENT ${program} ${examples} ${several_nodes})
gossamer_suite(cluster_versions COMMAND ${node_test} versions.test.mjs TIER extended ${several_nodes}
  ENVIRONMENT OLD_VERSION_NODE=$<TARGET_FILE:old_version_node> NEW_VERSION_NODE=$<TARGET_FILE:new_version_node>)
gossamer_threads(cluster_versions)
gossamer_suite(cluster_removed_folder COMMAND ${node_test} removed_folder.test.mjs ENVIRONMENT ${program} TIER extended ${several_nodes})
set(moving ${program} MOVING_NODE=$<TARGET_FILE:moving_node>)
gossamer_split_suite(cluster_handover EXTENDED round_robin tour roll roll_in_place kill kill_in_roll rebalance silent_member
  silent_source COMMAND node handover.mjs ENVIRONMENT ${moving} ${several_nodes})
# With sanitizers its nodes fill two cores. Beside another suite, moves would run into their timeout.
set_tests_properties(cluster_handover_extended PROPERTIES PROCESSORS 4)
gossamer_long(handover PART moves COMMAND node handover.mjs round_robin roll kill --clients 3000 ENVIRONMENT ${moving})
gossamer_suite(cluster_recovery COMMAND node recovery.mjs quiet_roll shared_events second_attempt stale_attempt --scale 20
  ENVIRONMENT ${program} TIER extended LABEL cluster PROCESSORS 4)
gossamer_long(cluster_recovery PART moves COMMAND node recovery.mjs {filter} ENVIRONMENT ${program})
add_subdirectory(documents)
if(TARGET documents)
  set(documents ${program} DOCUMENTS_BIN=$<TARGET_FILE:documents>)
  gossamer_split_suite(cluster_documents EXTENDED roll roll_timers roll_copies kill kill_copies pause_timers kill_upgraded
    COMMAND node documents.mjs --documents 300
    ENVIRONMENT ${documents} ${several_nodes})
  gossamer_threads(cluster_documents cluster_documents_extended)
  gossamer_suite(cluster_trace COMMAND ${node_test} ../backend/trace_faults.test.mjs
    ENVIRONMENT ${documents} TIER extended ${several_nodes})
  gossamer_threads(cluster_trace)
  gossamer_long(documents PART moves COMMAND node documents.mjs {filter} ENVIRONMENT ${documents})
  gossamer_suite(cluster_copies COMMAND node copies.mjs --small history_broken_link entities_quorum history_host_dies
    entities_late_join_one_copy history_merge history_last_copy entities_resumed_reads history_kill_when_ready
    history_only_copy_dies history_large_key ENVIRONMENT ${documents} TIER extended ${several_nodes})
  gossamer_long(copies PART copies COMMAND node copies.mjs {filter} --jobs 2 ENVIRONMENT ${documents})
else()
  gossamer_skipped(cluster_copies "a library of tests/cluster/documents is missing" TIER extended)
  gossamer_skipped(cluster_trace "a library of tests/cluster/documents is missing" TIER extended)
  gossamer_skipped(cluster_documents "a library of tests/cluster/documents is missing")
endif()
gossamer_suite(cluster_backend COMMAND ${node_test} backend.test.mjs ENVIRONMENT ${program} TIER extended ${several_nodes})
set_tests_properties(cluster_backend PROPERTIES PROCESSORS 4)  # Its sessions move, as those of cluster_handover do.
gossamer_threads(cluster_backend)

gossamer_long(cluster_traffic PART traffic COMMAND node traffic.mjs {filter} --nodes 3,5 --seed {seed}
  ENVIRONMENT ${server} BUDGET_SECONDS=900)
gossamer_long(forwarded_traffic PART traffic COMMAND ./run.sh forward relay --nodes 3,5 --seed {seed}
  ENVIRONMENT ${server} BUDGET_SECONDS=900)
gossamer_long(cluster_links PART faults COMMAND node links.mjs {filter} ENVIRONMENT ${server} ${program} BUDGET_SECONDS=1000)
gossamer_long(roll PART rolls COMMAND node roll.mjs {filter} ENVIRONMENT ${server})
gossamer_long(launch PART moves COMMAND node launch.mjs {filter} --clients 3000 --rate 500 --seconds 60
  ENVIRONMENT ${program} ${examples} BUDGET_SECONDS=900)
gossamer_long(cluster PART faults COMMAND ./run.sh --all --seed {seed} --only={filter} ENVIRONMENT ${program} ${held})
