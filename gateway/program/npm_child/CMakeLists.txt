# What reads the link, and needs no server.
add_library(gossamer_npm_child_formats STATIC event_parts.cpp link_codec.cpp merged_metrics.cpp opaque_events.cpp)
gossamer_library(gossamer_npm_child_formats SEPARATE)
target_link_libraries(gossamer_npm_child_formats PUBLIC gossamer_socketio)

add_library(gossamer_npm_child STATIC app_cluster.cpp app_driver.cpp app_link.cpp app_sessions.cpp app_sockets.cpp child.cpp
  app_affinity.cpp front_sessions.cpp guest_sessions.cpp worker_channel.cpp worker_socket.cpp
  descriptor_exchange.cpp host_ops.cpp operator_events.cpp pipe_links.cpp redis_messages.cpp
  passed_websockets.cpp piped_websockets.cpp relayed_requests.cpp room_reports.cpp session_gate.cpp worker_group.cpp
  worker_usage.cpp)
target_compile_options(gossamer_npm_child PRIVATE -Wall -Wextra -Wpedantic)
target_link_libraries(gossamer_npm_child PUBLIC gossamer_npm_child_formats gossamer_affinity gossamer_config)

# Node loads this addon from the folder of the program. It needs only the C library, and no sanitizer's.
add_library(gossamer_descriptors MODULE descriptors_addon.cpp)
target_include_directories(gossamer_descriptors PRIVATE ${PROJECT_SOURCE_DIR})
set_target_properties(gossamer_descriptors PROPERTIES PREFIX "" OUTPUT_NAME gossamer-descriptors SUFFIX .node
  LIBRARY_OUTPUT_DIRECTORY ${PROJECT_BINARY_DIR}/gateway COMPILE_OPTIONS "-Wall;-Wextra;-fno-exceptions" LINK_OPTIONS -Wl,--as-needed)
