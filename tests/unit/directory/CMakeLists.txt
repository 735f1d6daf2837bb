gossamer_test(directory_test codec_test.cpp expected_test.cpp key_owner_test.cpp own_ids_test.cpp parts_test.cpp property_test.cpp rules_test.cpp
  stream_test.cpp LIBS gossamer_directory)
gossamer_compile_alone(stream_test.cpp)
