set(forwarding ${PROJECT_SOURCE_DIR}/gateway/forwarding)
gossamer_fuzz(redis_dialect_fuzz redis_dialect_fuzz.cpp LIBS gossamer_redis_wire)
gossamer_fuzz(redis_url_fuzz redis_url_fuzz.cpp LIBS gossamer_redis_client)
if(NOT GOSSAMER_FUZZ AND NOT FUZZER_INCLUDE_DIR)
  gossamer_skipped(forward_fuzz "needs the headers of libFuzzer" TIER full)
  gossamer_skipped(shared_frames_fuzz "needs the headers of libFuzzer" TIER full)
  return()
endif()
gossamer_fuzz(forward_fuzz
  forward_fuzz.cpp ${forwarding}/forward_codec.cpp ${forwarding}/forwarded_requests.cpp ${forwarding}/chunked_bodies.cpp
  LIBS gossamer_http gossamer_engineio gossamer_cluster)
gossamer_fuzz(shared_frames_fuzz shared_frames_fuzz.cpp ${forwarding}/shared_frames.cpp LIBS gossamer_cluster)
