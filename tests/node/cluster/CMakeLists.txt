# Node applications with several processes, and their faults.
function(gossamer_node_cluster_test name)
  gossamer_suite(node_cluster_${name} COMMAND ${node_test} ${name}.test.mjs ENVIRONMENT GOSSAMER_PROGRAM=$<TARGET_FILE:gossamer>
    LABEL cluster TIER extended PROCESSORS 2 COST 30 ${ARGN})
endfunction()

gossamer_node_cluster_test(workers TIER default)
gossamer_node_cluster_test(side_channel TIER default COST 10)
gossamer_node_cluster_test(hangs PROCESSORS 1)
gossamer_node_cluster_test(faults PROCESSORS 1)
foreach(name setups discovery recovery limits flow events lifetime isolation unity emitters jobs operators piped polls readers
    remote_commands membership)
  gossamer_node_cluster_test(${name})
endforeach()
gossamer_suite(node_cluster_networks COMMAND node networks.mjs {filter} ENVIRONMENT GOSSAMER_PROGRAM=$<TARGET_FILE:gossamer>
  LABEL cluster TIER extended PROCESSORS 2)
gossamer_threads(node_cluster_workers node_cluster_recovery node_cluster_emitters node_cluster_operators
  node_cluster_side_channel)
# A default client waits 45 s for a ping.
gossamer_long(node_frozen_front PART clients COMMAND node --test --test-reporter=tap --test-name-pattern=child.stops piped.test.mjs
  ENVIRONMENT GOSSAMER_PROGRAM=$<TARGET_FILE:gossamer> FREEZE_SECONDS=35)

# The suites faults, flow, hangs, jobs, membership, polls, networks and operators test only gossamer itself, so they have no control.
# remote_commands runs Redis beside gossamer.
foreach(name workers side_channel setups discovery recovery limits events lifetime isolation unity emitters piped readers)
  gossamer_long(node_cluster_${name}_control PART node_controls COMMAND ${node_test} ${name}.test.mjs ENVIRONMENT CONTROL=1)
endforeach()
