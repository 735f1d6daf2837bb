gossamer_test(handover_test
  codec_test.cpp cursor_table_test.cpp service_hub_test.cpp session_handover_test.cpp sharding_test.cpp view_agreement_test.cpp
  lane_move_test.cpp placement_test.cpp records_test.cpp service_tunnel_test.cpp
  LIBS gossamer_entities gossamer_recovery gossamer_node_core)
