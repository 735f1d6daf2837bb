add_library(gossamer_history STATIC history_codec.cpp log_head.cpp reader_state.cpp
  memory/call_router.cpp memory/history_node.cpp memory/log_server.cpp memory/memory_logs.cpp memory/reader_table.cpp memory/room_log.cpp
  database/stored_calls.cpp database/stored_feeds.cpp database/stored_page.cpp database/stored_readers.cpp
  database/stored_removal.cpp database/stored_rules.cpp)
gossamer_library(gossamer_history)
target_link_libraries(gossamer_history PUBLIC gossamer_shards)
