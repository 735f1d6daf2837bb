# Tests that take too long for every run.
gossamer_long(ordering COMMAND $<TARGET_FILE:actors_test> --gtest_filter=Ordering.* ENVIRONMENT GOSSAMER_ORDERING_DELIVERIES=20000000)
gossamer_long(recovery COMMAND $<TARGET_FILE:actors_test> --gtest_filter=*.SurvivesRacesWithoutGapOrDuplicate ENVIRONMENT GOSSAMER_RECOVERY_ROUNDS=5000)
# Each 50 stops have their own process. Once the kernel reuses thread ids in a process, LeakSanitizer takes the thread-local
# variables of running threads for leaks, and an unclean stop leaves threads running.
gossamer_long(stops COMMAND sh -c [[seq 0 19 | xargs -I % env GOSSAMER_STOPS_PART=% "$0" "$1"]]
  $<TARGET_FILE:server_test> --gtest_filter=UncleanStop.IsSafeAtAnyMomentUnderAnyLoad)
gossamer_long(simulation_nodes COMMAND $<TARGET_FILE:simulation> --count 10000 --minutes 0.5 --threads 0)
gossamer_long(simulation_membership COMMAND $<TARGET_FILE:simulation> --of membership --count 50000 --threads 0)
gossamer_long(simulation_large COMMAND $<TARGET_FILE:simulation> --of membership --nodes 1000 --count 1 --minutes 0.25)
gossamer_long(simulation_handover COMMAND $<TARGET_FILE:simulation> --of handover --count 1200 --minutes 0.25 --threads 0)
gossamer_long(simulation_history COMMAND $<TARGET_FILE:simulation> --of history --count 2000 --minutes 0.25 --threads 0)
gossamer_long(debian_13 COMMAND ${CMAKE_CURRENT_SOURCE_DIR}/debian.sh trixie TIMEOUT 28800)
gossamer_long(packages COMMAND ${CMAKE_CURRENT_SOURCE_DIR}/packages.sh)
gossamer_long(systemd COMMAND ${python} units.py)
