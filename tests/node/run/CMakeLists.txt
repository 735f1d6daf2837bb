# The commands `gossamer run` and `gossamer reload`, and the help of the package's command.
foreach(name start stop reload help work habits exit_codes full closes counts ports)
  gossamer_node_test(run_${name} COMMAND ${node_test} ${name}.test.mjs ENVIRONMENT ${program})
endforeach()
gossamer_long(node_run_exit_codes_control PART node_controls COMMAND ${node_test} exit_codes.test.mjs ENVIRONMENT CONTROL=1)
gossamer_long(node_run_disk PART node_affinity COMMAND ${node_test} disk.test.mjs ENVIRONMENT ${program} LABEL conformance)
gossamer_long(node_run_hangs PART node_affinity COMMAND ${node_test} hangs.test.mjs ENVIRONMENT ${program} LABEL conformance)
gossamer_long(node_run_deploys PART node_affinity COMMAND ${node_test} deploys.test.mjs ENVIRONMENT ${program} LABEL conformance)
