# Profile-guided and link-time optimisation of the program. deploy/optimize.sh builds both steps in one folder, because
# the compiler looks for each profile beside its object file.
set(GOSSAMER_PROFILE "" CACHE STRING "generate: the program records a profile; use: it is optimised with that profile")
if(NOT GOSSAMER_PROFILE)
  return()
endif()
if(NOT GOSSAMER_PROFILE MATCHES "^(generate|use)$")
  message(FATAL_ERROR "GOSSAMER_PROFILE is generate or use; got '${GOSSAMER_PROFILE}'")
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
# A lone event finds the caches cold, so its code should lie on few pages. Unlike mold, GNU ld puts the hot functions together.
add_compile_options(${profile_options} -fno-plt)
add_link_options(${profile_options} -fno-plt -fuse-ld=bfd)

# Each message between nodes passes through CAF, so CAF is compiled into the program, and optimised with it.
set(GOSSAMER_CAF_SOURCE "" CACHE PATH "The folder that `deploy/build-caf.sh --unpack` has made")
if(NOT EXISTS ${GOSSAMER_CAF_SOURCE}/libcaf_core/src)
  message(FATAL_ERROR "GOSSAMER_PROFILE needs the source of CAF in GOSSAMER_CAF_SOURCE; got '${GOSSAMER_CAF_SOURCE}'")
endif()
find_package(Threads REQUIRED)
set(CAF_LOG_LEVEL QUIET)
configure_file(${GOSSAMER_CAF_SOURCE}/cmake/build_config.hpp.in caf_config/caf/detail/build_config.hpp @ONLY)
foreach(part core io)
  file(GLOB_RECURSE sources ${GOSSAMER_CAF_SOURCE}/libcaf_${part}/src/*.cpp)
  add_library(caf_${part} STATIC ${sources})
  add_library(caf::${part} ALIAS caf_${part})
  target_include_directories(caf_${part} SYSTEM PUBLIC ${GOSSAMER_CAF_SOURCE}/libcaf_${part} ${PROJECT_BINARY_DIR}/caf_config)
  set_target_properties(caf_${part} PROPERTIES CXX_STANDARD 11 UNITY_BUILD_BATCH_SIZE 0)
endforeach()
target_link_libraries(caf_core PUBLIC Threads::Threads)
target_link_libraries(caf_io PUBLIC caf_core)
# The private names of these two clash with those of other files.
set_source_files_properties(${GOSSAMER_CAF_SOURCE}/libcaf_core/src/detail/ripemd_160.cpp
  ${GOSSAMER_CAF_SOURCE}/libcaf_io/src/io/network/native_socket.cpp PROPERTIES SKIP_UNITY_BUILD_INCLUSION ON)
