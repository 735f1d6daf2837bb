gossamer_fuzz(store_url_fuzz store_url_fuzz.cpp ${PROJECT_SOURCE_DIR}/gateway/store/postgresql_url.cpp LIBS gossamer_base)
