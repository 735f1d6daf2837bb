# Clusters of real programs under overlapping faults.
gossamer_suite(nemesis_checker COMMAND ${node_test} checker.test.mjs room_logs.test.mjs copied_entities.test.mjs)

if(NOT TARGET documents)
  gossamer_skipped(nemesis "a library of tests/cluster/documents is missing" TIER extended)
  return()
endif()
set(programs GOSSAMER_PROGRAM=$<TARGET_FILE:gossamer> DOCUMENTS_BIN=$<TARGET_FILE:documents>)
# The three rounds of this seed have a pause, all kinds of cuts, a kill, a removed host and an orderly restart of both seeds.
gossamer_suite(nemesis COMMAND node nemesis.mjs seed_3 --rounds 3 --busy ENVIRONMENT ${programs}
  TIER extended LABEL cluster PROCESSORS 2 COST 100 TIMEOUT 1500)
gossamer_long(nemesis COMMAND node nemesis.mjs {filter} ENVIRONMENT ${programs})
