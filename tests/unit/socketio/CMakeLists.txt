gossamer_test(socketio_test
  ack_test.cpp args_test.cpp codec_test.cpp connect_query_test.cpp decoder_test.cpp encode_test.cpp json_test.cpp
  msgpack_test.cpp parser_test.cpp unknown_members_test.cpp
  LIBS gossamer_socketio)
target_compile_definitions(socketio_test PRIVATE
  GOSSAMER_GOLDEN_MSGPACK="${CMAKE_CURRENT_SOURCE_DIR}/golden/msgpack.txt")
