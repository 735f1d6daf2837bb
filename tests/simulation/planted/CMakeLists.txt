# The simulator with copies of the sources that have planted defects. The copies define every symbol
# of the originals, so the originals are not linked.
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
endfunction()

plant_into(membership swim_join.cpp swim_self.cpp swim_rules.cpp swim_probe.cpp swim_sync.cpp rumours.cpp)
plant_into(directory expected_interest.cpp local_interest.cpp own_counts.cpp room_directory.cpp room_directory_members.cpp
  room_directory_reader.cpp room_directory_writer.cpp)
plant_into(cluster ack_gatherer.cpp exchange.cpp incoming_link.cpp outgoing_link.cpp)
plant_into(handover cursor_table.cpp entity_calls.cpp moved_entities.cpp session_handover.cpp shard_ownership.cpp)
plant_into(history log_server.cpp reader_table.cpp)
plant_into(node gap_detector.cpp join_rule.cpp node_core.cpp)

gossamer_test(simulation_planted_test planted_test.cpp ${planted_sources}
  LIBS simulation_fast LABEL slow TIER full COST 60)
gossamer_unity(simulation_planted_test)
