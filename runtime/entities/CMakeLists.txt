add_library(gossamer_entities STATIC entity_calls.cpp entity_codec.cpp entity_state.cpp entity_timers.cpp moved_entities.cpp record_node.cpp
  record_store.cpp shard_ownership.cpp sharding.cpp)
gossamer_library(gossamer_entities)
target_link_libraries(gossamer_entities PUBLIC gossamer_shards)
