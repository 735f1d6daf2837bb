if(NOT sqlite_FOUND OR NOT libpq_FOUND)
  message(STATUS "gossamer::store is not built: it needs SQLite 3.35 and libpq 14, or later ones")
  return()
endif()
add_library(gossamer_store STATIC sql_connection_libpq.cpp sql_connection_sqlite.cpp store.cpp postgresql_functions.cpp
  schema.cpp sql_session.cpp)
gossamer_library(gossamer_store SEPARATE)
target_link_libraries(gossamer_store PUBLIC gossamer_gateway PRIVATE PkgConfig::sqlite PkgConfig::libpq)
