# The bridge with a real Redis, official emitters and Node servers. The packages come from `npm ci --prefix tests/redis`.
add_executable(emitter_calls emitter_calls.cpp)
target_link_libraries(emitter_calls PRIVATE gossamer::redis_emitter)

set(servers SERVER_BIN=$<TARGET_FILE:conformance> GOSSAMER_PROGRAM=$<TARGET_FILE:gossamer>)
# They start their own clusters, whatever NODES says.
set(environment NODES=1 ${servers} EMITTER_BIN=$<TARGET_FILE:emitter> EMITTER_CALLS_BIN=$<TARGET_FILE:emitter_calls>)
gossamer_suite(redis COMMAND ${node_test} redis.test.mjs slow_redis.test.mjs ENVIRONMENT ${environment} LABEL conformance COST 100)
gossamer_suite(redis_setups COMMAND ${node_test} connections.test.mjs messages.test.mjs ENVIRONMENT ${environment} LABEL conformance COST 60
  TIER extended)
gossamer_suite(redis_migration COMMAND node migration.mjs ENVIRONMENT ${servers} LABEL conformance PROCESSORS 2 COST 30
  TIER extended)
gossamer_long(redis_adapters PART clients COMMAND ${node_test} redis.test.mjs ENVIRONMENT ${environment} REDIS_ADAPTERS=all)
