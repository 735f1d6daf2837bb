gossamer_test(engineio_test codec_test.cpp request_test.cpp session_test.cpp interleaving_test.cpp
  old_codec_test.cpp old_session_test.cpp
  LIBS gossamer_engineio)
gossamer_compile_alone(old_session_test.cpp)
