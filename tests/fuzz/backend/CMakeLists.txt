if(TARGET gossamer_backend_formats)
  gossamer_fuzz(backend_fuzz backend_fuzz.cpp LIBS gossamer_backend_formats)
endif()
