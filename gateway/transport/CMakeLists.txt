add_library(gossamer_transport STATIC
  answers.cpp engine.cpp engine_base.cpp foreign_pages.cpp front.cpp handshake.cpp lane_sessions.cpp revision_3_frames.cpp
  outbox.cpp relay.cpp session_driver.cpp session_table.cpp websocket_stream.cpp)
gossamer_library(gossamer_transport)
target_link_libraries(gossamer_transport
  PUBLIC gossamer_engineio gossamer_websocket gossamer_http gossamer_lanes gossamer_base)
