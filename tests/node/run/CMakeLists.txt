# The commands `gossamer run` and `gossamer reload`, and the help of the package's command.
foreach(name start stop reload help work habits)
  gossamer_node_test(run_${name} COMMAND ${node_test} ${name}.test.mjs ENVIRONMENT ${program})
endforeach()
gossamer_long(node_run_hangs PART node_affinity COMMAND ${node_test} hangs.test.mjs ENVIRONMENT ${program} LABEL conformance)
foreach(version 18 26)
  gossamer_long(node_run_deploys_${version} PART node_affinity COMMAND ${node_test} deploys.test.mjs
    ENVIRONMENT ${program} TEST_NODE=${version} LABEL conformance)
endforeach()
