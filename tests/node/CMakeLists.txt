# Node applications on the package socket.io-gossamer. Their packages come from `npm ci --prefix tests/node`.
set(program GOSSAMER_PROGRAM=$<TARGET_FILE:gossamer>)
set(default_suites formats loading sockets socket_io_v5)

# gossamer_node_test(NAME options of gossamer_suite...)
function(gossamer_node_test name)
  set(tier extended)
  if(name IN_LIST default_suites)
    set(tier default)
  endif()
  gossamer_suite(node_${name} LABEL conformance TIER ${tier} COST 10 ${ARGN})
  # No launcher reads the log of a child whose server runs in the test's own process.
  set_tests_properties(node_${name} PROPERTIES FAIL_REGULAR_EXPRESSION "ERROR: [A-Za-z]+Sanitizer;: runtime error: ")
endfunction()

foreach(name formats loading sockets http exit releases frameworks)
  gossamer_node_test(${name} COMMAND ${node_test} ${name}.test.mjs ENVIRONMENT ${program})
endforeach()

# The suites of tests/clients. Their launchers remove the GOSSAMER_* variables, so the command names the program.
set(server "SERVER_CMD=env ${program} node -r ../../gateway/node/register.cjs apps/conformance.mjs")
foreach(name engine_io_v4 golden_table clients old_clients old_protocol compression recovery)
  gossamer_node_test(${name} COMMAND ${node_test} ../clients/${name}.test.mjs ENVIRONMENT ${server})
endforeach()
# The stricter cases of these two test gossamer's parsers, and a Node application keeps its own.
foreach(name socket_io_v5 msgpack)
  gossamer_node_test(${name} COMMAND ${node_test} ../clients/${name}.test.mjs ENVIRONMENT ${server} STRICTER=0)
endforeach()
gossamer_node_test(python COMMAND /usr/bin/python3 -B ../clients/python_client_test.py -k{filter} ENVIRONMENT ${server})

add_subdirectory(cluster)
