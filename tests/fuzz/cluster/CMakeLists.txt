gossamer_fuzz(cluster_codec_fuzz cluster_codec_fuzz.cpp LIBS gossamer_cluster)
gossamer_fuzz(cluster_exchange_fuzz exchange_fuzz.cpp LIBS gossamer_cluster)
gossamer_fuzz(tunnel_fuzz tunnel_fuzz.cpp LIBS gossamer_node_core)
gossamer_fuzz(singleton_fuzz singleton_fuzz.cpp LIBS gossamer_shards)
# The two decoders are listed, because their library would bring nearly the whole server.
gossamer_fuzz(actor_messages_fuzz actor_messages_fuzz.cpp ${PROJECT_SOURCE_DIR}/actors/remote/socket_address.cpp
  ${PROJECT_SOURCE_DIR}/actors/sending/message_types_caf.cpp LIBS gossamer_socketio caf::core)
gossamer_fuzz(message_content_fuzz message_content_fuzz.cpp ${PROJECT_SOURCE_DIR}/actors/remote/message_content_caf.cpp
  LIBS gossamer_socketio caf::core)
