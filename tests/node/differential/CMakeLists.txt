# Generated applications on gossamer and on plain socket.io.
set(program GOSSAMER_PROGRAM=$<TARGET_FILE:gossamer>)
set(options LABEL conformance PROCESSORS 2)

gossamer_suite(node_differential COMMAND ${node_test} gossamer.test.mjs ENVIRONMENT ${program} SEED_COUNT=2 ${options} COST 5)
gossamer_suite(node_differential_extended COMMAND ${node_test} gossamer.test.mjs
  ENVIRONMENT ${program} SEED_OFFSET=2 SEED_COUNT=6 ${options} TIER extended COST 20)
gossamer_suite(node_differential_control COMMAND ${node_test} plain.test.mjs ENVIRONMENT SEED_COUNT=3 ${options} TIER extended COST 10)
gossamer_suite(node_differential_defects_control COMMAND ${node_test} defects.test.mjs ${options} TIER extended COST 10)

gossamer_long(node_differential PART clients COMMAND ${node_test} gossamer.test.mjs ENVIRONMENT ${program} SEED_COUNT=150 ${options})
gossamer_long(node_differential_control PART clients COMMAND ${node_test} plain.test.mjs ENVIRONMENT SEED_COUNT=50 ${options})
