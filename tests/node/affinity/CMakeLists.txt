# Affinity by key. Plain socket.io has nothing like it, so these suites have no controls.
set(options ENVIRONMENT GOSSAMER_PROGRAM=$<TARGET_FILE:gossamer> LABEL cluster PROCESSORS 2 COST 15)

gossamer_suite(node_affinity_keys COMMAND ${node_test} keys.test.mjs ${options})
foreach(name life rules requests connections moves clients tapped faults exceptions rolls drains bounds operators loads state partitions)
  gossamer_suite(node_affinity_${name} COMMAND ${node_test} ${name}.test.mjs TIER extended ${options})
endforeach()
gossamer_threads(node_affinity_keys node_affinity_moves)

foreach(name silence pm2 requests connections moves tapped faults rolls bounds loads state)
  gossamer_long(node_affinity_${name} PART node_affinity COMMAND ${node_test} ${name}.test.mjs ${options}
    ENVIRONMENT ALL_LAYOUTS=1)
endforeach()
