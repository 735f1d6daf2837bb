# Tests that take too long for every run.
gossamer_long(ordering COMMAND $<TARGET_FILE:actors_test> --gtest_filter=Ordering.* ENVIRONMENT GOSSAMER_ORDERING_DELIVERIES=20000000)
gossamer_long(recovery COMMAND $<TARGET_FILE:actors_test> --gtest_filter=*.SurvivesRacesWithoutGapOrDuplicate ENVIRONMENT GOSSAMER_RECOVERY_ROUNDS=5000)
gossamer_long(stops COMMAND $<TARGET_FILE:server_test> --gtest_filter=UncleanStop.IsSafeAtAnyMomentUnderAnyLoad ENVIRONMENT GOSSAMER_STOPS=1000)
gossamer_long(simulation_nodes COMMAND $<TARGET_FILE:simulation> --count 10000 --minutes 0.5 --threads 0)
gossamer_long(simulation_membership COMMAND $<TARGET_FILE:simulation> --of membership --count 50000 --threads 0)
gossamer_long(debian_13 COMMAND ${CMAKE_CURRENT_SOURCE_DIR}/debian.sh trixie TIMEOUT 28800)
gossamer_long(packages COMMAND ${CMAKE_CURRENT_SOURCE_DIR}/packages.sh)
gossamer_long(systemd COMMAND ${python} units.py)
