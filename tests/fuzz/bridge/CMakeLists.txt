if(TARGET gossamer_bridge_formats)
  gossamer_fuzz(node_link_fuzz node_link_fuzz.cpp LIBS gossamer_bridge_formats)
endif()
