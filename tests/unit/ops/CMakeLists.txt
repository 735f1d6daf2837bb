gossamer_test(ops_test
  admin_ui_test.cpp cardinality_test.cpp drops_test.cpp exposition.cpp metrics_test.cpp parts_test.cpp recovery_test.cpp
  LIBS gossamer_store OpenSSL::SSL LABEL gateway COST 20 TIER extended)
target_compile_definitions(ops_test PRIVATE GOSSAMER_SOURCE_DIR="${PROJECT_SOURCE_DIR}")
