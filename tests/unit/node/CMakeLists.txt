gossamer_test(node_test partition_test.cpp LIBS gossamer_node_core)
