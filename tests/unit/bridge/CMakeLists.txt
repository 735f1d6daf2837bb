if(TARGET gossamer_bridge_formats)
  gossamer_test(bridge_test event_parts_test.cpp local_events_test.cpp opaque_events_test.cpp LIBS gossamer_bridge_formats
    TIER extended)
else()
  gossamer_skipped(bridge_test "needs GOSSAMER_PROGRAM")
endif()
