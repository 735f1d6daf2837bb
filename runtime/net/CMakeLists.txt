add_library(gossamer_net STATIC address_choice.cpp gossip_socket.cpp ip_socket.cpp link_sockets.cpp local_routes.cpp
  node_address.cpp)
gossamer_library(gossamer_net)
target_link_libraries(gossamer_net PUBLIC gossamer_lanes gossamer_membership)
