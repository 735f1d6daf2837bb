if(TARGET gossamer_npm_child_formats)
  gossamer_fuzz(node_link_fuzz node_link_fuzz.cpp LIBS gossamer_npm_child_formats)
  gossamer_fuzz(worker_messages_fuzz worker_messages_fuzz.cpp LIBS gossamer_npm_child_formats gossamer_affinity)
endif()
