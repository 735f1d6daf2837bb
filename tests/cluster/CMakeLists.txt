# Clusters of real programs.
if(NOT TARGET gossamer)
  return()
endif()
find_package(Python3 3.9 REQUIRED COMPONENTS Interpreter)

add_executable(held_node held_node.cpp)
target_link_libraries(held_node PRIVATE gossamer_gateway)
target_compile_options(held_node PRIVATE -Wall -Wextra)

add_test(NAME cluster COMMAND ${CMAKE_CURRENT_SOURCE_DIR}/run.sh --ci --seed 1)
set_tests_properties(cluster PROPERTIES LABELS cluster TIMEOUT 1200 RUN_SERIAL TRUE
  ENVIRONMENT "GOSSAMER_PROGRAM=$<TARGET_FILE:gossamer>;GOSSAMER_HELD_NODE=$<TARGET_FILE:held_node>")
if(TARGET conformance AND NODE_PROGRAM)
  set(traffic ${NODE_PROGRAM} ${CMAKE_CURRENT_SOURCE_DIR}/traffic.mjs --seconds 3 --seed 1)
  add_test(NAME cluster_traffic COMMAND ${traffic} --clients 60 --rooms 30)
  add_test(NAME cluster_balanced_traffic COMMAND ${traffic} order kill --balanced --clients 40 --rooms 20)
  set_tests_properties(cluster_traffic cluster_balanced_traffic PROPERTIES LABELS cluster TIMEOUT 900 RUN_SERIAL TRUE
    ENVIRONMENT "SERVER_BIN=$<TARGET_FILE:conformance>")
  gossamer_long(cluster_traffic COMMAND ${NODE_PROGRAM} ${CMAKE_CURRENT_SOURCE_DIR}/traffic.mjs
    --nodes 3,5 --seed 1 --repeat 5 ENVIRONMENT "SERVER_BIN=$<TARGET_FILE:conformance>")
  gossamer_long(forwarded_traffic COMMAND ${CMAKE_CURRENT_SOURCE_DIR}/run.sh forward relay
    --nodes 3,5 --seed 1 --repeat 5 ENVIRONMENT "SERVER_BIN=$<TARGET_FILE:conformance>" TIMEOUT 14400)
endif()
if(TARGET custom_actor AND NODE_PROGRAM)
  set(programs "GOSSAMER_PROGRAM=$<TARGET_FILE:gossamer>;CUSTOM_ACTOR_BIN=$<TARGET_FILE:custom_actor>"
    "MATCHMAKER_BIN=$<TARGET_FILE:matchmaker>")
  set(launch ${NODE_PROGRAM} ${CMAKE_CURRENT_SOURCE_DIR}/launch.mjs)
  add_test(NAME cluster_launch COMMAND ${launch})
  set_tests_properties(cluster_launch PROPERTIES LABELS cluster TIMEOUT 900 RUN_SERIAL TRUE ENVIRONMENT "${programs}")
  gossamer_long(launch COMMAND ${launch} --clients 3000 --rate 500 --seconds 60 --repeat 3 ENVIRONMENT "${programs}")
endif()
gossamer_long(ssh COMMAND ${Python3_EXECUTABLE} -B ${CMAKE_CURRENT_SOURCE_DIR}/ssh.py --repeat 3
  ENVIRONMENT "GOSSAMER_PROGRAM=$<TARGET_FILE:gossamer>")
gossamer_long(cluster COMMAND ${CMAKE_CURRENT_SOURCE_DIR}/run.sh --all --seed 1
  ENVIRONMENT "GOSSAMER_PROGRAM=$<TARGET_FILE:gossamer>;GOSSAMER_HELD_NODE=$<TARGET_FILE:held_node>")
