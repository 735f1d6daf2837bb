gossamer_test(node_test confirmation_test.cpp light_load_test.cpp outdated_test.cpp partition_test.cpp
  port_parts_test.cpp removals_test.cpp request_deadlines_test.cpp unfiltered_routing_test.cpp
  LIBS gossamer_node_core TIER extended)
gossamer_test(services_test service_hub_test.cpp service_tunnel_test.cpp
  LIBS gossamer_entities gossamer_recovery gossamer_node_core)
