gossamer_test(base_test accounts_test.cpp base64_test.cpp ids_test.cpp json_special_test.cpp log_test.cpp plain_function_test.cpp
  shared_frame_test.cpp small_file_test.cpp units_test.cpp utf8_test.cpp LIBS gossamer_base)
