# Runs an example of every public method. The pages of docs/api show these examples.
set(examples ${PROJECT_SOURCE_DIR}/docs/api/examples)
gossamer_test(api_examples_test
  ${examples}/acks.cpp ${examples}/actors.cpp ${examples}/attach.cpp ${examples}/broadcast.cpp
  ${examples}/cluster.cpp ${examples}/entities.cpp
  ${examples}/engine_options.cpp ${examples}/events.cpp ${examples}/http.cpp ${examples}/listeners.cpp
  ${examples}/middleware.cpp ${examples}/namespace.cpp ${examples}/options.cpp
  ${examples}/parsers.cpp ${examples}/polling.cpp ${examples}/redis.cpp ${examples}/routers.cpp
  ${examples}/server.cpp ${examples}/socket.cpp
  ${examples}/waiting.cpp ${examples}/presence.cpp
  ${examples}/testing.cpp ${examples}/tokens.cpp ${examples}/volatile.cpp ${examples}/history.cpp
  ${examples}/entity_lifecycle.cpp ${examples}/admin_ui.cpp
  LIBS gossamer_testing gossamer_redis_emitter gossamer_tokens gossamer_store OpenSSL::SSL LABEL gateway TIER extended)
set_target_properties(api_examples_test PROPERTIES UNITY_BUILD_BATCH_SIZE 10)
