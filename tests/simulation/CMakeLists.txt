set(simulation_sources
  cluster_node.cpp cluster_scenario.cpp figures.cpp ledger.cpp links.cpp membership_node.cpp membership_scenario.cpp
  message_load.cpp message_talk.cpp network.cpp plan.cpp room_load.cpp scenario.cpp tables.cpp wired_node.cpp
  world.cpp entity_ledger.cpp entity_load.cpp handover_node.cpp handover_scenario.cpp session_ledger.cpp session_load.cpp
  gap_audit.cpp presence_node.cpp presence_scenario.cpp singleton_node.cpp singleton_scenario.cpp
  affinity_ledger.cpp affinity_node.cpp affinity_scenario.cpp affinity_worker.cpp)
list(TRANSFORM simulation_sources PREPEND ${CMAKE_CURRENT_SOURCE_DIR}/)
set(history_sources history_ledger.cpp history_node.cpp history_scenario.cpp copies_node.cpp copies_scenario.cpp)
list(TRANSFORM history_sources PREPEND ${CMAKE_CURRENT_SOURCE_DIR}/)

# gossamer_unity(TARGET): compiles several sources together, because their headers take most of the time.
function(gossamer_unity target)
  set_target_properties(${target} PROPERTIES UNITY_BUILD ON UNITY_BUILD_BATCH_SIZE 0)
endfunction()

# A few runs with the options of the build, so with sanitizers if the preset has them. The cases /0 have membership
# alone, and the cases /1 have whole nodes.
gossamer_test(simulation_test simulation_test.cpp history_test.cpp ${simulation_sources} ${history_sources}
  LIBS gossamer_affinity gossamer_history gossamer_entities gossamer_recovery gossamer_presence gossamer_node_core gossamer_links_crypto
  LABEL slow TIER extended COST 60
  EXTENDED Of/Simulation.RepeatsARunWithTheSameSeed/1 Of/Simulation.PassesEveryCheck/0 Handover.PassesEveryCheckUnderFaults
    FaultyLinks.ANodeThatStartsInAPartition* FaultyLinks.OneBadNodeMakesNoOtherUnready
  LONG Of/Simulation.PassesEveryCheck/1)
gossamer_unity(simulation_test)

add_subdirectory(fast)
add_subdirectory(votes)
