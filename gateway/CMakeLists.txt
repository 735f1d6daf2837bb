add_library(gossamer_gateway STATIC
  cluster/cluster_actors_caf.cpp cluster/cluster_side.cpp cluster/control_socket.cpp cluster/forward_codec.cpp cluster/forwarded_requests.cpp cluster/inventory.cpp
  cluster/members_text.cpp cluster/node_host.cpp cluster/parted_bodies.cpp cluster/relayed_websockets.cpp
  cluster/server_inventory.cpp cluster/session_forwarder.cpp cluster/session_forwarder_serving.cpp
  cluster/sought_sessions.cpp cluster/terms.cpp cluster/text_table.cpp
  blocking_pool.cpp delayed_calls.cpp launched.cpp listen_address.cpp option_table.cpp option_table_texts.cpp server.cpp server_life.cpp server_notices.cpp server_polling.cpp signal_wakes.cpp)
gossamer_library(gossamer_gateway)
target_compile_definitions(gossamer_gateway PRIVATE GOSSAMER_VERSION="${gossamer_VERSION}")
target_link_libraries(gossamer_gateway PUBLIC gossamer_actors gossamer_transport gossamer_http gossamer_ops gossamer_redis_bridge)
if(CMAKE_BUILD_TYPE STREQUAL Debug)
  set_target_properties(gossamer_gateway PROPERTIES UNITY_BUILD_BATCH_SIZE 12)  # less to compile after an edit
endif()
