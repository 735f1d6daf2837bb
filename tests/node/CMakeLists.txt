# Node applications on the package socket.io-gossamer. Their packages come from `npm ci --prefix tests/node`.
set(program GOSSAMER_PROGRAM=$<TARGET_FILE:gossamer>)
set(default_suites units loading options sockets socket_io_v5)

# The other tiers run on the latest release of socket.io.
foreach(release 4.6 4.7)
  string(REPLACE . _ name ${release})
  gossamer_long(node_socket_io_${name} PART node_matrix COMMAND ./matrix.sh ${CMAKE_CURRENT_BINARY_DIR} ${release} NEEDS gossamer)
endforeach()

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

file(GLOB unit_tests CONFIGURE_DEPENDS ${PROJECT_SOURCE_DIR}/gateway/npm_package/test/*.test.mjs)
gossamer_node_test(units COMMAND ${node_test} ${unit_tests})
foreach(name options fallback warnings old_node)
  gossamer_node_test(${name} COMMAND ${node_test} ${name}.test.mjs ENVIRONMENT ${program})
endforeach()
foreach(name loading sockets http exit releases frameworks events upgraded kept_request piped preload exceptions embedding)
  gossamer_node_test(${name} COMMAND ${node_test} ${name}.test.mjs ENVIRONMENT ${program})
  gossamer_long(node_${name}_control PART node_controls COMMAND ${node_test} ${name}.test.mjs ENVIRONMENT CONTROL=1)
endforeach()

# The same cases behind a front, which moves each socket or forwards each request. The long run has the other combinations.
set(extended_fronts events_front_event sockets_front_event sockets_front_connect http_front_request http_front_remote)
foreach(name events sockets http)
  foreach(mode event connect request remote)
    set(arguments COMMAND ${node_test} ${name}.test.mjs ENVIRONMENT ${program} FRONT=${mode})
    if(${name}_front_${mode} IN_LIST extended_fronts)
      gossamer_node_test(${name}_front_${mode} ${arguments})
    else()
      gossamer_long(node_${name}_front_${mode} PART node_affinity ${arguments} LABEL conformance)
    endif()
  endforeach()
endforeach()

# The suites of tests/clients. Their launchers remove the GOSSAMER_* variables, so the command names the program.
set(server "SERVER_CMD=env ${program} node -r ../../gateway/npm_package/register.cjs apps/conformance.mjs")
foreach(name engine_io_v4 clients old_clients compression recovery)
  gossamer_node_test(${name} COMMAND ${node_test} ../clients/${name}.test.mjs ENVIRONMENT ${server})
endforeach()
# These two record the exact answers of the socket.io in tests/clients, and other releases and parsers answer otherwise.
foreach(name golden_table old_protocol)
  gossamer_node_test(${name} COMMAND ${node_test} ../clients/${name}.test.mjs ENVIRONMENT ${server} SOCKET_IO_RELEASE=latest)
endforeach()
# The stricter cases of these two test gossamer's parsers, and a Node application keeps its own.
foreach(name socket_io_v5 msgpack)
  gossamer_node_test(${name} COMMAND ${node_test} ../clients/${name}.test.mjs ENVIRONMENT ${server} STRICTER=0)
endforeach()
gossamer_node_test(python COMMAND /usr/bin/python3 -B ../clients/python_client_test.py -k{filter} ENVIRONMENT ${server})
# tests/clients has further controls, whose names end in _of_node.
foreach(name old_clients recovery)
  gossamer_long(node_${name}_control PART node_controls COMMAND ${node_test} ../clients/${name}.test.mjs
    ENVIRONMENT CONTROL=1 STRICTER=0 "SERVER_CMD=node apps/conformance.mjs")
endforeach()

add_subdirectory(affinity)
add_subdirectory(classic)
add_subdirectory(cluster)
add_subdirectory(differential)
add_subdirectory(run)
