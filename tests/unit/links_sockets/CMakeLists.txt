gossamer_test(links_address_test node_address_test.cpp reach_rule_test.cpp LIBS gossamer_node)
gossamer_test(links_sockets_test gossip_socket_test.cpp link_sockets_test.cpp local_routes_test.cpp
  LIBS gossamer_net LABEL gateway TIER extended)
