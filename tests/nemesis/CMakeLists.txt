# Clusters of real programs under overlapping faults.
gossamer_suite(nemesis_checker
  COMMAND ${node_test} checker.test.mjs room_logs.test.mjs copied_entities.test.mjs store.test.mjs affinity.test.mjs
  fleet.test.mjs jobs.test.mjs shortages.test.mjs)

set(program GOSSAMER_PROGRAM=$<TARGET_FILE:gossamer>)
gossamer_suite(nemesis_node COMMAND node nemesis.mjs --node mixed_faults ENVIRONMENT ${program} TIER extended LABEL cluster)
set_tests_properties(nemesis_node PROPERTIES RUN_SERIAL TRUE)
gossamer_long(nemesis_node PART nemesis_node COMMAND node nemesis.mjs --node {filter} --minutes 30 --first-seed {seed}
  ENVIRONMENT ${program})

gossamer_suite(nemesis_affinity COMMAND node nemesis.mjs --affinity mixed_faults ENVIRONMENT ${program} TIER extended LABEL cluster)
set_tests_properties(nemesis_affinity PROPERTIES RUN_SERIAL TRUE)
gossamer_long(nemesis_affinity PART affinity COMMAND node nemesis.mjs --affinity {filter} --jobs 2 --minutes 20 --first-seed {seed}
  ENVIRONMENT ${program})

gossamer_suite(nemesis_fleet COMMAND node fleet.mjs slow_host.nginx frozen_worker.nginx replacement.haproxy frozen_worker.backend
  --jobs 2 ENVIRONMENT ${program} TIER full LABEL cluster)
set_tests_properties(nemesis_fleet PROPERTIES RUN_SERIAL TRUE)
gossamer_long(nemesis_fleet PART nemesis_fleet COMMAND node fleet.mjs {filter} ENVIRONMENT ${program})

add_executable(jobs_node jobs/jobs_node.cpp)
target_link_libraries(jobs_node PRIVATE gossamer_gateway)
gossamer_test_options(jobs_node)
gossamer_suite(nemesis_jobs COMMAND node jobs.mjs replacement power_loss partition --jobs 1
  ENVIRONMENT JOBS_NODE=$<TARGET_FILE:jobs_node> TIER extended LABEL cluster PROCESSORS 4)
gossamer_threads(nemesis_jobs)
set(voters ${program} JOBS_NODE=$<TARGET_FILE:jobs_node>)
gossamer_suite(nemesis_votes COMMAND node votes.mjs restart_in_partition tie_of_two freeze no_operator default_folder --jobs 2
  ENVIRONMENT ${voters} TIER extended LABEL cluster PROCESSORS 4)
gossamer_threads(nemesis_votes)
gossamer_long(nemesis_votes PART nemesis COMMAND node votes.mjs {filter} --jobs 2 ENVIRONMENT ${voters})
gossamer_long(nemesis_jobs PART nemesis COMMAND node jobs.mjs {filter} --jobs 2 ENVIRONMENT JOBS_NODE=$<TARGET_FILE:jobs_node>)

if(NOT TARGET documents)
  gossamer_skipped(nemesis "a library of tests/cluster/documents is missing" TIER extended)
  gossamer_skipped(nemesis_shortages "a library of tests/cluster/documents is missing" TIER extended)
  gossamer_skipped(nemesis_store "a library of tests/cluster/documents is missing" TIER extended)
  return()
endif()
set(programs ${program} DOCUMENTS_BIN=$<TARGET_FILE:documents>)
# The three rounds of this seed have a pause, all kinds of cuts, a kill, a removed host and an orderly restart of both seeds.
gossamer_suite(nemesis COMMAND node nemesis.mjs seed_3 --rounds 3 ENVIRONMENT ${programs}
  TIER extended LABEL cluster TIMEOUT 1500)
# Its checker excuses no delay, so it has the machine to itself.
set_tests_properties(nemesis PROPERTIES RUN_SERIAL TRUE)
gossamer_long(nemesis PART nemesis COMMAND node nemesis.mjs {filter} --seeds 0 --jobs 2 ENVIRONMENT ${programs})
gossamer_long(nemesis_seeds PART nemesis_seeds COMMAND node nemesis.mjs seed_ --jobs 2 --minutes 25 --first-seed {seed}
  ENVIRONMENT ${programs})

gossamer_suite(nemesis_shortages COMMAND node nemesis.mjs short_of_ --jobs 1 ENVIRONMENT ${programs} TIER extended LABEL cluster)
set_tests_properties(nemesis_shortages PROPERTIES RUN_SERIAL TRUE)

gossamer_suite(nemesis_store COMMAND node nemesis.mjs --store postgres mixed_faults ENVIRONMENT ${programs}
  TIER extended LABEL cluster)
set_tests_properties(nemesis_store PROPERTIES RUN_SERIAL TRUE)
foreach(store postgres sqlite)
  gossamer_long(nemesis_${store} PART nemesis_${store}
    COMMAND node nemesis.mjs --store ${store} {filter} --jobs 2 --minutes 25 --first-seed {seed} ENVIRONMENT ${programs})
endforeach()
