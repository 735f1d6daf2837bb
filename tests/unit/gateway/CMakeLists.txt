gossamer_test(server_face_test forwarded_requests_test.cpp members_text_test.cpp chunked_bodies_test.cpp
  gap_reporter_test.cpp server_test.cpp session_lookup_test.cpp shared_frames_test.cpp shared_tickets_test.cpp
  LIBS gossamer_gateway LABEL gateway TIER extended)
gossamer_test(own_secret_test own_secret_test.cpp LIBS gossamer_gateway)
gossamer_test(forwarding_test session_forwarder_test.cpp LIBS gossamer_gateway OpenSSL::SSL LABEL gateway TIER extended)
