if(NOT TARGET gossamer_outbound)
  message(STATUS "gossamer::tokens is not built: it needs libcurl 7.87 or later")
  return()
endif()
# What reads input from outside, and needs no server.
add_library(gossamer_token_formats STATIC claims.cpp foreign_json.cpp hmac_key.cpp key_set.cpp option_rules.cpp
  verifying_key.cpp)
gossamer_library(gossamer_token_formats SEPARATE)
target_link_libraries(gossamer_token_formats PUBLIC gossamer_socketio gossamer_outbound PRIVATE OpenSSL::Crypto)

add_library(gossamer_tokens STATIC key_store.cpp socket_expiry.cpp tokens.cpp)
gossamer_library(gossamer_tokens SEPARATE)
target_link_libraries(gossamer_tokens PUBLIC gossamer_token_formats gossamer_gateway)
