add_executable(sample_cases sample_cases.cpp)
target_link_libraries(sample_cases PRIVATE GTest::gtest_main)
gossamer_suite(runner COMMAND ${python} runner_test.py -k{filter} ENVIRONMENT SAMPLE_CASES=$<TARGET_FILE:sample_cases>
  TIER extended)
