if(TARGET gossamer_config)
  gossamer_test(config_test compat_check_test.cpp compat_node_test.cpp compat_table_test.cpp config_test.cpp control_client_test.cpp
    fleet_test.cpp help_test.cpp key_command_test.cpp launch_settings_test.cpp options_test.cpp rebalance_plan_test.cpp
    LIBS gossamer_config TIER extended)
  target_compile_definitions(config_test PRIVATE GOSSAMER_SOURCE_DIR="${PROJECT_SOURCE_DIR}")
else()
  gossamer_skipped(config_test "needs GOSSAMER_PROGRAM")
endif()
