# The simulator with copies of the sources that have planted defects.
set(planted_sources)
function(plant_into folder)
  set(to ${CMAKE_CURRENT_BINARY_DIR}/${folder})
  set(from ${PROJECT_SOURCE_DIR}/runtime/${folder})
  list(TRANSFORM ARGN PREPEND ${from}/ OUTPUT_VARIABLE origins)
  list(TRANSFORM ARGN PREPEND ${to}/ OUTPUT_VARIABLE copies)
  add_custom_command(OUTPUT ${copies}
    COMMAND ${CMAKE_COMMAND} -DFROM=${from} -DTO=${to} -P ${CMAKE_CURRENT_SOURCE_DIR}/plant_${folder}.cmake
    DEPENDS plant_${folder}.cmake planting.cmake ${origins} VERBATIM)
  set(planted_sources ${planted_sources} ${copies} PARENT_SCOPE)
  list(REMOVE_ITEM product_sources ${origins})
  set(product_sources ${product_sources} PARENT_SCOPE)
endfunction()

plant_into(membership swim_join.cpp swim_self.cpp swim_rules.cpp swim_probe.cpp swim_sync.cpp rumours.cpp)
plant_into(directory expected_interest.cpp local_interest.cpp own_counts.cpp room_directory.cpp room_directory_members.cpp
  room_directory_reader.cpp room_directory_writer.cpp)
plant_into(cluster ack_gatherer.cpp exchange.cpp incoming_link.cpp outgoing_link.cpp peer_channel.cpp peer_schedule.cpp
  request_tracker.cpp)
plant_into(recovery cursor_table.cpp session_handover.cpp)
plant_into(entities entity_calls.cpp moved_entities.cpp shard_ownership.cpp)
plant_into(shards shard_replication.cpp singleton_election.cpp)
plant_into(history memory/log_server.cpp memory/reader_table.cpp)
plant_into(affinity key_table.cpp)
plant_into(node gap_detector.cpp join_rule.cpp target_selector.cpp)

# Every build checks that the defects still fit the sources.
add_custom_target(planting ALL DEPENDS ${planted_sources})

add_executable(simulation_planted_test EXCLUDE_FROM_ALL planted_test.cpp ${product_sources} ${planted_sources})
add_dependencies(simulation_planted_test planting)
target_link_libraries(simulation_planted_test PRIVATE simulation_fast GTest::gmock GTest::gtest_main)
gossamer_compile_alone(planted_test.cpp)
gossamer_long(simulation_planted PART simulation LABEL slow
  COMMAND $<TARGET_FILE:simulation_planted_test> --gtest_filter=*{filter}*)
gossamer_unity(simulation_planted_test)
