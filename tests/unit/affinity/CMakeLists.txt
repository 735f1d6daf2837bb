gossamer_test(affinity_test key_quota_test.cpp key_spread_test.cpp key_table_property_test.cpp key_table_test.cpp
  key_table_votes_test.cpp
  LIBS gossamer_affinity TIER extended)
