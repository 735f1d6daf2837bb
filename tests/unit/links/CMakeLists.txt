gossamer_test(links_test
  clustering_page_test.cpp handshake_format_test.cpp handshake_test.cpp
  link_keys_test.cpp membership_news_test.cpp partial_partition_test.cpp reached_members_test.cpp tls_test.cpp
  LIBS gossamer_links_pure gossamer_node_core)
target_compile_definitions(links_test PRIVATE GOSSAMER_SOURCE_DIR="${PROJECT_SOURCE_DIR}")
