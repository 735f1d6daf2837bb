# Tests the compiler's first message for programs that use the library wrongly. Only for g++, because other compilers
# format their messages differently.
set(public ${gossamer_public_folders} gateway/testing/include)
list(TRANSFORM public PREPEND ${PROJECT_SOURCE_DIR}/)
if(CMAKE_CXX_COMPILER_ID STREQUAL GNU)
  gossamer_suite(wrong_programs COMMAND ${python} check.py ${CMAKE_CXX_COMPILER} ${public} TIER full LABEL slow)
else()
  gossamer_skipped(wrong_programs "needs g++" TIER full)
endif()

# Single lines that must not compile, among lines that must.
list(TRANSFORM public PREPEND -I)
gossamer_suite(refused_code COMMAND ${python} refused.py ${CMAKE_CXX_COMPILER} ${public} TIER full LABEL slow)
