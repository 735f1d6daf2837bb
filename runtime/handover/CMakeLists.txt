add_library(gossamer_handover STATIC
  cursor_table.cpp entity_calls.cpp entity_codec.cpp entity_timers.cpp moved_entities.cpp session_codec.cpp session_handover.cpp
  shard_ownership.cpp shard_placement.cpp sharding.cpp view_agreement.cpp)
gossamer_library(gossamer_handover)
target_link_libraries(gossamer_handover PUBLIC gossamer_cluster gossamer_directory)
