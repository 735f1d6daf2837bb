gossamer_test(links_discovery_test discovery_plan_test.cpp seed_source_test.cpp LIBS gossamer_discovery)
gossamer_test(links_discovery_lane_test
  discovery_test.cpp dns_server.cpp peer_store_test.cpp program_output_test.cpp resolver_cares_test.cpp
  LIBS gossamer_discovery LABEL gateway TIER extended)
