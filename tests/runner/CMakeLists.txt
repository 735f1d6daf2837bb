add_executable(sample_cases sample_cases.cpp)
target_link_libraries(sample_cases PRIVATE GTest::gtest_main)
gossamer_suite(runner COMMAND ${python} runner_test.py -k{filter} ENVIRONMENT SAMPLE_CASES=$<TARGET_FILE:sample_cases>
  TIER extended)
gossamer_suite(runner_build COMMAND ${python} build_test.py -k{filter} TIER full)
gossamer_suite(runner_selection COMMAND ${python} selection_test.py -k{filter} ENVIRONMENT BUILD_FOLDER=${PROJECT_BINARY_DIR}
  TIER full LABEL tidy)
