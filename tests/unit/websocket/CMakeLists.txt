# tests/fuzz/websocket uses these files too. Only beast_oracle.cpp includes Beast.
gossamer_test(websocket_test
  beast_oracle.cpp chunking_test.cpp control_frames_test.cpp decoder_harness.cpp
  decoder_memory_test.cpp deflate_streams.cpp deflate_test.cpp extensions_test.cpp
  frame_rules_test.cpp handshake_test.cpp oracle_compare.cpp
  oracle_test.cpp stream_generator.cpp
  LIBS gossamer_websocket ZLIB::ZLIB TIER extended)
gossamer_compile_alone(deflate_test.cpp frame_rules_test.cpp stream_generator.cpp)
