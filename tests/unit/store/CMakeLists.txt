if(TARGET gossamer_store)
  gossamer_test(stored_history_test stored_history_test.cpp entity_fences_test.cpp postgresql_url_test.cpp session_pool_test.cpp
    sqlite_checkpoints_test.cpp stored_removal_test.cpp stored_rules_test.cpp LIBS gossamer_store PkgConfig::sqlite COST 10)
  gossamer_threads(stored_history_test)
else()
  gossamer_skipped(stored_history_test "needs SQLite and libpq")
endif()
