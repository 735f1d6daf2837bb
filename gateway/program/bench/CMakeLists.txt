# Only the gossamer program uses it, and adds this folder.
add_library(gossamer_bench STATIC
  capacity.cpp client.cpp client_session.cpp connection.cpp client_pool.cpp event_loop.cpp http_channel_beast.cpp latencies.cpp
  network.cpp numbered_events.cpp operation_pool.cpp operation_pool_churn.cpp operation_pool_http.cpp outcome.cpp plot.cpp
  report.cpp report_html.cpp script.cpp script_player.cpp script_values.cpp scripted_pool.cpp sequence_check.cpp
  server_probe.cpp stamp.cpp tally.cpp test_run.cpp url.cpp worker.cpp)
set_target_properties(gossamer_bench PROPERTIES UNITY_BUILD_BATCH_SIZE 0)
target_compile_options(gossamer_bench PRIVATE -Wall -Wextra -Wpedantic -Wshadow=local)
target_link_libraries(gossamer_bench PUBLIC gossamer_gateway PRIVATE gossamer_outbound OpenSSL::SSL tomlplusplus::tomlplusplus)
