# The bridge with a real Redis, official emitters and Node servers. The packages come from `npm ci --prefix tests/redis`.
find_program(NODE_PROGRAM NAMES node nodejs)
if(TARGET conformance AND TARGET gossamer AND TARGET emitter AND NODE_PROGRAM)
  add_executable(emitter_calls emitter_calls.cpp)
  target_link_libraries(emitter_calls PRIVATE gossamer::redis_emitter)
  # It starts its own clusters, whatever NODES says.
  add_test(NAME redis COMMAND ${NODE_PROGRAM} --test redis.test.mjs slow_redis.test.mjs WORKING_DIRECTORY ${CMAKE_CURRENT_SOURCE_DIR})
  set_tests_properties(redis PROPERTIES LABELS conformance TIMEOUT 300 ENVIRONMENT
    "NODES=1;SERVER_BIN=$<TARGET_FILE:conformance>;GOSSAMER_PROGRAM=$<TARGET_FILE:gossamer>;EMITTER_BIN=$<TARGET_FILE:emitter>;EMITTER_CALLS_BIN=$<TARGET_FILE:emitter_calls>")
  add_test(NAME redis_migration COMMAND ${NODE_PROGRAM} migration.mjs WORKING_DIRECTORY ${CMAKE_CURRENT_SOURCE_DIR})
  set_tests_properties(redis_migration PROPERTIES LABELS conformance TIMEOUT 300 ENVIRONMENT
    "SERVER_BIN=$<TARGET_FILE:conformance>;GOSSAMER_PROGRAM=$<TARGET_FILE:gossamer>")
endif()
