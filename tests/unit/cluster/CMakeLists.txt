gossamer_test(cluster_test
  acks_test.cpp codec_test.cpp exchange_test.cpp link_model_test.cpp link_test.cpp
  requests_test.cpp wall_clocks_test.cpp watched_rooms_test.cpp
  LIBS gossamer_cluster)
target_compile_definitions(cluster_test PRIVATE GOLDEN_FOLDER="${CMAKE_CURRENT_SOURCE_DIR}/golden")
