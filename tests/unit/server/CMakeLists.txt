gossamer_test(server_test
  heap.cpp any_thread_calls.cpp any_thread_test.cpp blocked_lane_test.cpp busy_owner_test.cpp churn_test.cpp
  cluster_caf_test.cpp damaged_letters_caf_test.cpp drain_test.cpp far_actors_caf_test.cpp paused_lane_test.cpp slow_reader_test.cpp start_stop_test.cpp
  two_servers_caf_test.cpp unclean_stop_test.cpp waiting_test.cpp entities_caf_test.cpp owners_caf_test.cpp
  released_routes_test.cpp
  LIBS gossamer_gateway OpenSSL::SSL LABEL gateway TIER extended COST 100
  EXTENDED Churn* DamagedLetters.* Server.StartsAndStopsAHundredTimesUnderLoad UncleanStop.IsSafeAtAnyMomentUnderAnyLoad
    TwoServers.LeakNothingOnOneActorSystem TwoServers.MayStopWhileTheOtherSchedulesACall
    Groups.CanBeFoundWhileChildNamespacesComeAndGo EntitiesOfNodes.AreAllSavedWhenTheirNodesStopTogether
    FarActors.KeepOrder FarActors.GetTheLastLettersOfANodeThatStops Waiting.ManyMayResumeEachOther)
set_target_properties(server_test PROPERTIES UNITY_BUILD_BATCH_SIZE 8)
gossamer_test(as_in_caf_test as_in_caf_test.cpp sockets_and_actors_caf_test.cpp answer_wait_test.cpp
  LIBS gossamer_gateway OpenSSL::SSL LABEL actor TIER extended)
if(TARGET gossamer_config)
  gossamer_test(pools_test pools_caf_test.cpp ../ops/exposition.cpp LIBS gossamer_config OpenSSL::SSL LABEL gateway TIER extended)
else()
  gossamer_skipped(pools_test "needs GOSSAMER_PROGRAM" TIER extended)
endif()
