add_library(gossamer_redis_url STATIC url.cpp)
gossamer_library(gossamer_redis_url)

add_library(gossamer_redis_tls STATIC tls_hiredis.cpp)
gossamer_library(gossamer_redis_tls)
target_link_libraries(gossamer_redis_tls PRIVATE PkgConfig::hiredis)
if(TARGET PkgConfig::hiredis_ssl)
  target_compile_definitions(gossamer_redis_tls PRIVATE GOSSAMER_HIREDIS_HAS_TLS)
  target_link_libraries(gossamer_redis_tls PRIVATE PkgConfig::hiredis_ssl)
endif()

add_library(gossamer_redis_publisher STATIC publisher_hiredis.cpp)
gossamer_library(gossamer_redis_publisher SEPARATE)
target_link_libraries(gossamer_redis_publisher
  PUBLIC gossamer_redis_url gossamer_base PRIVATE gossamer_redis_tls PkgConfig::hiredis)

add_library(gossamer_redis STATIC connection_hiredis.cpp)
gossamer_library(gossamer_redis)
target_link_libraries(gossamer_redis
  PUBLIC gossamer_redis_url gossamer_base gossamer_lanes gossamer_discovery
  PRIVATE gossamer_redis_tls PkgConfig::hiredis)
