gossamer_test(links_table_test link_table_test.cpp link_frame_test.cpp stream_backlog_test.cpp LIBS gossamer_links_pure)
    gossamer_test(links_nodes_test cluster_node_caf_test.cpp guarded_scribe_caf_test.cpp port_load_caf_test.cpp LIBS gossamer_node LABEL gateway)
