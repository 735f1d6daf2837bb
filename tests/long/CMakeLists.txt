# Tests that take too long for every run.
gossamer_long(ordering PART stress COMMAND $<TARGET_FILE:actors_test> --gtest_filter=Ordering.* ENVIRONMENT GOSSAMER_ORDERING_DELIVERIES=20000000)
gossamer_long(recovery PART stress COMMAND $<TARGET_FILE:actors_test> --gtest_filter=*.SurvivesRacesWithoutGapOrDuplicate ENVIRONMENT GOSSAMER_RECOVERY_ROUNDS=5000)
# Each 50 stops have their own process. Once the kernel reuses thread ids in a process, LeakSanitizer takes the thread-local
# variables of running threads for leaks, and an unclean stop leaves threads running.
gossamer_long(stops PART stress COMMAND sh -c [[seq 0 19 | xargs -I % env GOSSAMER_STOPS_PART=% "$0" "$1"]]
  $<TARGET_FILE:server_test> --gtest_filter=UncleanStop.IsSafeAtAnyMomentUnderAnyLoad)
# The simulator runs in virtual time, so its label keeps the timeouts of the product as they are.
set(seeds --seed {seed} --count 1000000 --budget 300 --threads 0)
gossamer_long(simulation_nodes PART simulation LABEL slow COMMAND $<TARGET_FILE:simulation> --minutes 0.5 ${seeds})
gossamer_long(simulation_membership PART simulation LABEL slow COMMAND $<TARGET_FILE:simulation> --of membership ${seeds})
gossamer_long(simulation_large PART simulation LABEL slow
  COMMAND $<TARGET_FILE:simulation> --of membership --nodes 1000 --count 1 --minutes 0.25)
gossamer_long(simulation_handover PART simulation LABEL slow COMMAND $<TARGET_FILE:simulation> --of handover --minutes 0.25 ${seeds})
gossamer_long(simulation_singleton PART simulation LABEL slow COMMAND $<TARGET_FILE:simulation> --of singleton --minutes 0.25 ${seeds})
gossamer_long(simulation_history PART simulation LABEL slow COMMAND $<TARGET_FILE:simulation> --of history --minutes 0.25 ${seeds})
gossamer_long(simulation_copies PART simulation LABEL slow COMMAND $<TARGET_FILE:simulation> --of copies --minutes 1 ${seeds})
gossamer_long(debian_13 PART debian_13 COMMAND ${CMAKE_CURRENT_SOURCE_DIR}/debian.sh trixie tests/run.sh)
gossamer_long(debian_13_chat PART debian_13 COMMAND ./debian.sh trixie --chat)
gossamer_long(debian_sid PART debian_sid COMMAND ./current-libraries.sh)
gossamer_long(packages PART packaging COMMAND ${CMAKE_CURRENT_SOURCE_DIR}/packages.sh)
gossamer_long(systemd PART packaging COMMAND ${python} units.py)
gossamer_long(optimized PART optimized COMMAND ./optimized.sh)
gossamer_long(arm64 PART arm64 COMMAND ./arm64.sh)
