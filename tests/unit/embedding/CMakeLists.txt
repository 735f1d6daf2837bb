gossamer_test(embedding_test ask_actor_caf.cpp chat_test.cpp own_system_caf.cpp pages_test.cpp polled.cpp shared_state.cpp
  LIBS gossamer_testing OpenSSL::SSL LABEL gateway)
gossamer_suite(code_in_pages COMMAND ${python} pages.py LABEL unit)
