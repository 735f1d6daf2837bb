gossamer_test(quorum_test host_list_test.cpp LIBS gossamer_quorum)
target_compile_definitions(quorum_test PRIVATE HOSTS_FILE="${PROJECT_SOURCE_DIR}/tests/compat/0.9/hosts")
