add_library(gossamer_history STATIC call_router.cpp history_codec.cpp history_node.cpp log_head.cpp log_server.cpp log_store.cpp
  reader_table.cpp room_log.cpp stored_calls.cpp stored_feeds.cpp stored_page.cpp stored_readers.cpp stored_rules.cpp)
gossamer_library(gossamer_history)
target_link_libraries(gossamer_history PUBLIC gossamer_shards)
