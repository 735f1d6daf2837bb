gossamer_test(testing_kit_test clients_test.cpp driven_lanes_test.cpp guarded_test.cpp joins_and_limits_test.cpp nodes_test.cpp
  request_caf_test.cpp time_test.cpp full_lane_test.cpp named_actors_caf_test.cpp shared_state_test.cpp history_test.cpp
  entities_test.cpp request_limits_test.cpp unfinished_work_caf_test.cpp LIBS gossamer_testing LABEL actor TIER extended)
gossamer_test(supervision_test supervisor_caf_test.cpp pool_queue_caf_test.cpp actor_tasks_caf_test.cpp stable_handles_caf_test.cpp entity_callers_test.cpp
  LIBS gossamer_testing LABEL actor TIER extended)
gossamer_test(versions_and_faults_test versions_caf_test.cpp faults_caf_test.cpp LIBS gossamer_testing LABEL actor TIER extended)
gossamer_test(socket_handles_test socket_handles_caf_test.cpp far_sockets_caf_test.cpp
  LIBS gossamer_testing OpenSSL::SSL LABEL gateway TIER extended)
gossamer_test(poll_test poll_test.cpp own_system_caf_test.cpp LIBS gossamer_testing OpenSSL::SSL LABEL gateway TIER extended)
if(TARGET gossamer_tokens)
  gossamer_test(access_test access_test.cpp LIBS gossamer_testing gossamer_tokens LABEL actor TIER extended)
else()
  gossamer_skipped(access_test "needs libcurl" TIER extended)
endif()
