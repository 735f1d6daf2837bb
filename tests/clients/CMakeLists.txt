# Real clients and handwritten protocol tests against the programs. The packages come from `npm ci --prefix tests/clients`.
set(server SERVER_BIN=$<TARGET_FILE:conformance>)

# These try each feature once. The others are in the tier extended.
set(default_suites engine_io_v4 socket_io_v5 socket_io_v5_of_nodes golden_table clients msgpack compression old_clients recovery
  proxies relays contract chat chat_store client_files express admission admin_ui)

# gossamer_client_test(NAME FILE environment...)
function(gossamer_client_test name file)
  set(tier extended)
  if(name IN_LIST default_suites)
    set(tier default)
  endif()
  gossamer_suite(clients_${name} COMMAND ${node_test} ${file}.test.mjs LABEL conformance TIER ${tier} COST 10 ENVIRONMENT ${ARGN})
endfunction()

# `oracle` compares our app with the same app on Socket.IO's own server.
foreach(name engine_io_v4 socket_io_v5 golden_table clients abuse msgpack compression old_protocol old_clients recovery
    recovery_golden nodes balancers proxies relays oracle)
  gossamer_client_test(${name} ${name} ${server})
endforeach()
set_tests_properties(clients_abuse clients_nodes PROPERTIES PROCESSORS 2)
# Some of our tests run against that server too.
foreach(name socket_io_v5 golden_table old_protocol)
  gossamer_client_test(${name}_of_node ${name} "SERVER_CMD=node ${CMAKE_CURRENT_SOURCE_DIR}/oracle/app.mjs" STRICTER=0)
endforeach()
# The same protocol where every connection reaches another node.
foreach(name engine_io_v4 socket_io_v5)
  gossamer_client_test(${name}_of_nodes ${name} ${server} NODES=3)
endforeach()
# Everything else that a client may notice, on three nodes behind a balancer.
foreach(name clients old_clients msgpack compression abuse old_protocol golden_table)
  gossamer_long(${name}_of_nodes PART clients COMMAND ${node_test} ${name}.test.mjs ENVIRONMENT ${server} NODES=3)
endforeach()
foreach(name clients old_clients msgpack)
  gossamer_long(${name}_behind_nginx PART clients COMMAND ${node_test} ${name}.test.mjs ENVIRONMENT ${server} NODES=3 BALANCER=nginx)
endforeach()

# The distribution's Python, because only that one finds the distribution's packages.
set(python_client /usr/bin/python3 -B python_client_test.py -k{filter})
gossamer_suite(clients_python COMMAND ${python_client} ENVIRONMENT ${server} LABEL conformance COST 10)
gossamer_long(python_of_nodes PART clients COMMAND ${python_client}
  ENVIRONMENT ${server} "SERVER_CMD=node ${CMAKE_CURRENT_SOURCE_DIR}/lib/fleet_program.mjs")

gossamer_client_test(custom_actor custom_actor CUSTOM_ACTOR_BIN=$<TARGET_FILE:custom_actor_front>
  CUSTOM_ACTOR_WORKER_BIN=$<TARGET_FILE:custom_actor_worker>)
foreach(name minimal private_messaging trading game_loop http_app)
  string(TOUPPER ${name}_BIN variable)
  if(TARGET ${name})
    gossamer_client_test(${name} ${name} ${variable}=$<TARGET_FILE:${name}>)
  else()
    gossamer_skipped(clients_${name} "a library of examples/${name} is missing" TIER extended)
  endif()
endforeach()
gossamer_client_test(contract contract TRADING_CONTRACT_BIN=$<TARGET_FILE:trading_contract>)
foreach(name chat chat_store client_files)
  gossamer_client_test(${name} ${name} GOSSAMER_BIN=$<TARGET_FILE:gossamer>)
endforeach()
gossamer_client_test(bench bench ${server} GOSSAMER_BIN=$<TARGET_FILE:gossamer>)
gossamer_suite(clients_bench_once COMMAND ${node_test} "--test-name-pattern=against gossamer over upgrade" bench.test.mjs
  ENVIRONMENT ${server} GOSSAMER_BIN=$<TARGET_FILE:gossamer> LABEL conformance)
gossamer_client_test(http_model http_model REWRITE=0)

add_executable(route_tables express/tables.cpp)
target_link_libraries(route_tables PRIVATE gossamer_gateway)
gossamer_test_options(route_tables)
gossamer_client_test(express express TABLES_BIN=$<TARGET_FILE:route_tables>)
gossamer_client_test(admission admission GOSSAMER_BIN=$<TARGET_FILE:gossamer>)

set(program GOSSAMER_PROGRAM=$<TARGET_FILE:gossamer>)
gossamer_client_test(admin_ui admin_ui ${program} ${server})
gossamer_threads(clients_admin_ui)
gossamer_client_test(relayed_values relayed_values ${program} ${server})
gossamer_client_test(session_balancers session_balancers ${program} ${server})
gossamer_suite(clients_python_backend COMMAND /usr/bin/python3 -B python_backend_test.py -k{filter}
  ENVIRONMENT ${program} LABEL conformance TIER extended COST 10)
