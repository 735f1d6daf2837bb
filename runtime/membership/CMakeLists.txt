add_library(gossamer_membership STATIC
  action.cpp address.cpp codec.cpp envelope.cpp errc.cpp key_ring.cpp member_table.cpp probe_order.cpp profile.cpp
  record.cpp rumours.cpp suspicion.cpp swim.cpp swim_join.cpp swim_name.cpp swim_probe.cpp swim_rules.cpp swim_self.cpp swim_sync.cpp)
gossamer_library(gossamer_membership)
target_link_libraries(gossamer_membership PUBLIC gossamer_base)
