if(NOT sqlite_FOUND OR NOT libpq_FOUND)
  message(STATUS "gossamer::store is not built: it needs SQLite 3.35 and libpq 14, or later ones")
  return()
endif()
add_library(gossamer_store STATIC sql_connector.cpp sql_connector_libpq.cpp sql_connector_sqlite.cpp store.cpp
  postgresql_functions.cpp postgresql_link.cpp postgresql_login.cpp postgresql_setup.cpp postgresql_url.cpp
  schema.cpp sql_session.cpp sqlite_checkpoints.cpp sqlite_files.cpp)
gossamer_library(gossamer_store SEPARATE)
target_link_libraries(gossamer_store PUBLIC gossamer_gateway PRIVATE PkgConfig::sqlite PkgConfig::libpq OpenSSL::SSL)
