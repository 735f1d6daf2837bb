# What travels through Redis, for servers and for programs that are none.
add_library(gossamer_redis_wire STATIC dialect.cpp msgpack_js.cpp packed.cpp)
gossamer_library(gossamer_redis_wire)
target_link_libraries(gossamer_redis_wire PUBLIC gossamer_socketio gossamer_cluster)
target_include_directories(gossamer_redis_wire SYSTEM PRIVATE $<TARGET_PROPERTY:gossamer_msgpack,INTERFACE_INCLUDE_DIRECTORIES>)

add_library(gossamer_redis_emitter STATIC ../server/redis_emitter.cpp)
gossamer_library(gossamer_redis_emitter SEPARATE)
target_link_libraries(gossamer_redis_emitter PUBLIC gossamer_socketio
  PRIVATE gossamer_redis_wire gossamer_redis_publisher)

add_library(gossamer_redis_bridge STATIC bridge.cpp bridged_adapter.cpp fleet_mac_openssl.cpp requester.cpp writer.cpp)
gossamer_library(gossamer_redis_bridge)
target_link_libraries(gossamer_redis_bridge
  PUBLIC gossamer_actors gossamer_redis gossamer_redis_wire PRIVATE OpenSSL::Crypto)
