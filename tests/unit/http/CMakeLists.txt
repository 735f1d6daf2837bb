gossamer_test(http_test
    cors_test.cpp message_test.cpp model_test.cpp proxy_test.cpp request_reader_test.cpp send_queue_test.cpp
    static_files_test.cpp resource_ledger_test.cpp
    LIBS gossamer_http ZLIB::ZLIB)
gossamer_test(http_loopback_test
    ../server/heap.cpp connection_loopback_test.cpp http_loopback_test.cpp listener_loopback_test.cpp
    refusal_loopback_test.cpp test_client.cpp tls_loopback_test.cpp
    LIBS gossamer_routing OpenSSL::SSL LABEL gateway TIER extended)
gossamer_compile_alone(model_test.cpp static_files_test.cpp)
