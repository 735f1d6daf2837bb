gossamer_test(routing_test
  address_limits_test.cpp arguments_test.cpp files_test.cpp guards_test.cpp middleware_test.cpp node_loads_test.cpp router_test.cpp
  LIBS gossamer_testing OpenSSL::SSL ZLIB::ZLIB LABEL gateway TIER extended)
