add_library(gossamer_http STATIC
    chunk_decoder.cpp compression.cpp conditions.cpp connection.cpp connection_registry.cpp cookie.cpp cors.cpp
    errc.cpp exchange.cpp fresh_tls.cpp head_scanner.cpp header_fields.cpp http_protocol.cpp lane_server.cpp
    listener.cpp peer_address.cpp percent.cpp proxy_header.cpp proxy_protocol.cpp request.cpp request_head_beast.cpp request_reader.cpp
    address_limits.cpp server_adopter.cpp response.cpp send_queue.cpp server.cpp socket_address.cpp socket_writes.cpp
    static_files.cpp tls_openssl.cpp trusted_proxies.cpp buffer_audit.cpp connection_audit.cpp resource_ledger.cpp)
gossamer_library(gossamer_http)
target_link_libraries(gossamer_http
    PUBLIC gossamer_base gossamer_lanes
    PRIVATE OpenSSL::SSL ZLIB::ZLIB PkgConfig::brotli)
