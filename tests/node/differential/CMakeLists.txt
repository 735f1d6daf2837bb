# Generated applications on gossamer and on plain socket.io.
set(program GOSSAMER_PROGRAM=$<TARGET_FILE:gossamer>)
set(options LABEL conformance PROCESSORS 2)

gossamer_suite(node_differential COMMAND ${node_test} gossamer.test.mjs ENVIRONMENT ${program} SEED_COUNT=2 ${options} COST 5)
gossamer_suite(node_differential_extended COMMAND ${node_test} gossamer.test.mjs
  ENVIRONMENT ${program} SEED_OFFSET=2 SEED_COUNT=6 ${options} TIER extended COST 20)

gossamer_long(node_differential PART clients COMMAND ${node_test} gossamer.test.mjs ENVIRONMENT ${program} SEED_COUNT=150 ${options})
gossamer_long(node_differential_control PART node_controls COMMAND ${node_test} plain.test.mjs ENVIRONMENT SEED_COUNT=50 ${options})
gossamer_long(node_differential_defects_control PART node_controls COMMAND ${node_test} defects.test.mjs ${options})

# Applications with state in their variables: three workers with rules of affinity against one plain process.
gossamer_suite(node_differential_stateful COMMAND ${node_test} stateful.test.mjs
  ENVIRONMENT ${program} SEED_COUNT=4 ${options} TIER extended COST 12)
gossamer_suite(node_differential_missing_rules COMMAND ${node_test} missing_rules.test.mjs
  ENVIRONMENT ${program} ${options} TIER extended COST 4)

# All seeds together would come near the time limit of one suite.
gossamer_long(node_differential_stateful PART affinity COMMAND ${node_test} stateful.test.mjs
  ENVIRONMENT ${program} SEED_COUNT=75 ${options})
gossamer_long(node_differential_stateful_more PART affinity COMMAND ${node_test} stateful.test.mjs
  ENVIRONMENT ${program} SEED_OFFSET=75 SEED_COUNT=75 ${options})
gossamer_long(node_differential_missing_rules PART affinity COMMAND ${node_test} missing_rules.test.mjs
  ENVIRONMENT ${program} EACH_RULE=1 ${options})
gossamer_long(node_differential_stateful_control PART affinity COMMAND ${node_test} stateful_plain.test.mjs
  ENVIRONMENT SEED_COUNT=50 ${options})
