# Profile-guided and link-time optimisation of the program, with g++. deploy/optimize.sh builds both steps in one folder, because
# the compiler looks for each profile beside its object file.
set(GOSSAMER_PROFILE "" CACHE STRING "generate: the program records a profile; use: it is optimised with that profile")
if(NOT GOSSAMER_PROFILE)
  return()
endif()
if(NOT GOSSAMER_PROFILE MATCHES "^(generate|use)$" OR NOT CMAKE_CXX_COMPILER_ID STREQUAL GNU)
  message(FATAL_ERROR "GOSSAMER_PROFILE is generate or use, and needs g++; got '${GOSSAMER_PROFILE}' and ${CMAKE_CXX_COMPILER_ID}")
endif()

set(CMAKE_INTERPROCEDURAL_OPTIMIZATION ON)
if(GOSSAMER_PROFILE STREQUAL generate)
  set(profile_options -fprofile-generate -fprofile-update=prefer-atomic)
else()
  # Code that the training has not run stays optimised for speed. So does all but the rarest thousandth of what it has run,
  # because a lone event runs each instruction far less often than a burst does.
  set(profile_options -fprofile-use -fprofile-partial-training -fprofile-correction -Wno-missing-profile
    --param=hot-bb-count-ws-permille=999)
endif()
add_compile_options(${profile_options})
add_link_options(${profile_options})
