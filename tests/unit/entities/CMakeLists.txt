gossamer_test(entities_test codec_test.cpp records_test.cpp sharding_test.cpp
  LIBS gossamer_entities gossamer_recovery gossamer_node_core)
