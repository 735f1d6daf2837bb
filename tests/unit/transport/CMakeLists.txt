gossamer_test(transport_test
  compression_test.cpp ${PROJECT_SOURCE_DIR}/tests/unit/websocket/deflate_streams.cpp
  engine_test.cpp long_post_test.cpp middleware_test.cpp old_clients_test.cpp polling_test.cpp relay_test.cpp silence_test.cpp tls_test.cpp upgrade_test.cpp websocket_test.cpp
  LIBS gossamer_transport OpenSSL::SSL ZLIB::ZLIB LABEL gateway TIER extended)
target_include_directories(transport_test PRIVATE ${CMAKE_CURRENT_SOURCE_DIR})
