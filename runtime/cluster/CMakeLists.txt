add_library(gossamer_cluster STATIC
  ack_gatherer.cpp codec.cpp errc.cpp exchange.cpp gap.cpp incoming_link.cpp outgoing_link.cpp
  message.cpp message_routing.cpp peer_channel.cpp peer_link.cpp peer_schedule.cpp pending_requests.cpp
  request_tracker.cpp sent_removals.cpp wall_clocks.cpp watched_rooms.cpp)
gossamer_library(gossamer_cluster)
target_link_libraries(gossamer_cluster PUBLIC gossamer_base gossamer_membership gossamer_quorum)
target_include_directories(gossamer_cluster SYSTEM PRIVATE ${CEREAL_INCLUDE_DIR})
