gossamer_test(membership_test
  codec_test.cpp envelope_test.cpp parts_test.cpp record_test.cpp swim_clock_test.cpp swim_identity_test.cpp
  swim_probe_test.cpp swim_rows_test.cpp swim_rules_test.cpp swim_unwell_test.cpp
  LIBS gossamer_membership gossamer_links_crypto)
