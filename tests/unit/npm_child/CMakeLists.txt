if(TARGET gossamer_npm_child_formats)
  gossamer_test(npm_child_test batch_reader_test.cpp event_parts_test.cpp foreign_hosts_test.cpp local_events_test.cpp
    opaque_events_test.cpp overtaken_joins_test.cpp unanswered_requests_test.cpp LIBS gossamer_npm_child_formats gossamer_node_core
    TIER extended)
else()
  gossamer_skipped(npm_child_test "needs GOSSAMER_PROGRAM")
endif()
