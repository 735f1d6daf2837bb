add_library(gossamer_links_crypto STATIC crypto/aead_openssl.cpp)
gossamer_library(gossamer_links_crypto)
target_link_libraries(gossamer_links_crypto PUBLIC gossamer_membership PRIVATE OpenSSL::Crypto)

add_library(gossamer_links_pure STATIC
  errc.cpp link_frame.cpp link_table.cpp peer_info.cpp tls_handshake.cpp verdict.cpp
  crypto/hkdf.cpp crypto/link_keys.cpp crypto/tls_stream.cpp)
gossamer_library(gossamer_links_pure)
target_link_libraries(gossamer_links_pure PUBLIC gossamer_cluster gossamer_membership PRIVATE OpenSSL::SSL OpenSSL::Crypto)

add_library(gossamer_links STATIC
  link_attempt.cpp node_links.cpp
  basp/guarded_scribe_caf.cpp basp/lane_multiplexer_caf.cpp basp/node_hub_caf.cpp basp/node_identity_caf.cpp)
gossamer_library(gossamer_links)
target_link_libraries(gossamer_links PUBLIC gossamer_links_pure gossamer_net caf::io)
