# The commands `gossamer run` and `gossamer reload`, and the help of the package's command.
foreach(name start stop reload help work habits exit_codes)
  gossamer_node_test(run_${name} COMMAND ${node_test} ${name}.test.mjs ENVIRONMENT ${program})
endforeach()
gossamer_node_test(run_exit_codes_control COMMAND ${node_test} exit_codes.test.mjs ENVIRONMENT CONTROL=1)
gossamer_long(node_run_hangs PART node_affinity COMMAND ${node_test} hangs.test.mjs ENVIRONMENT ${program} LABEL conformance)
foreach(version 18 26)
  gossamer_long(node_run_deploys_${version} PART node_affinity COMMAND ${node_test} deploys.test.mjs
    ENVIRONMENT ${program} TEST_NODE=${version} LABEL conformance)
endforeach()
