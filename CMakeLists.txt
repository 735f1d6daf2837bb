cmake_minimum_required(VERSION 4.4)
project(gossamer VERSION 0.9.0 LANGUAGES CXX DESCRIPTION "A Socket.IO server and cluster on actors")

set(CMAKE_CXX_STANDARD 23)
set(CMAKE_CXX_STANDARD_REQUIRED ON)
set(CMAKE_CXX_EXTENSIONS OFF)
set(CMAKE_CXX_SCAN_FOR_MODULES OFF)  # There are no modules, and a scanned file cannot join a unity build.
set(CMAKE_EXPORT_COMPILE_COMMANDS ON)
set(CMAKE_POSITION_INDEPENDENT_CODE ON)

option(GOSSAMER_TESTS "Build the tests" ${PROJECT_IS_TOP_LEVEL})
option(GOSSAMER_EXAMPLES "Build the examples" ${PROJECT_IS_TOP_LEVEL})
option(GOSSAMER_BENCH "Build the benchmarks" OFF)
option(GOSSAMER_FUZZ "Build the libFuzzer targets (needs clang 22)" OFF)
option(GOSSAMER_INSTALL "Make `cmake --install` install the library" ${PROJECT_IS_TOP_LEVEL})
set(GOSSAMER_SANITIZE "" CACHE STRING "Sanitizers to build with, e.g. address,undefined or thread")
set(GOSSAMER_TEST_FLAGS "" CACHE STRING "Further compiler flags for the tests and the examples alone, e.g. -Og")

if(GOSSAMER_FUZZ)
  include(cmake/gossamer_fuzz.cmake)
elseif(NOT CMAKE_CXX_COMPILER_ID STREQUAL GNU OR CMAKE_CXX_COMPILER_VERSION VERSION_LESS 16)
  message(FATAL_ERROR "gossamer needs GCC 16, but ${CMAKE_CXX_COMPILER} is ${CMAKE_CXX_COMPILER_ID} ${CMAKE_CXX_COMPILER_VERSION}. "
    "`deploy/toolchain.sh --install` installs it. A build folder keeps its first compiler, so delete ${CMAKE_BINARY_DIR} too.")
endif()

find_program(GOSSAMER_CCACHE ccache)
if(GOSSAMER_CCACHE AND PROJECT_IS_TOP_LEVEL)
  # Build folders and clones share what they compiled: BASEDIR makes the paths in commands relative, and the prefix map those
  # that unity files include. The sloppiness is what precompiled headers need.
  set(base_folder ${PROJECT_BINARY_DIR})
  cmake_path(IS_PREFIX PROJECT_SOURCE_DIR ${PROJECT_BINARY_DIR} is_inside)
  if(is_inside)
    set(base_folder ${PROJECT_SOURCE_DIR})
    file(RELATIVE_PATH way_up ${PROJECT_BINARY_DIR} ${PROJECT_SOURCE_DIR})
    set(gossamer_prefix_map -ffile-prefix-map=${PROJECT_SOURCE_DIR}/=${way_up})
    add_compile_options(${gossamer_prefix_map})
  endif()
  set(CMAKE_CXX_COMPILER_LAUNCHER ${CMAKE_COMMAND} -E env CCACHE_NOHASHDIR=1 CCACHE_BASEDIR=${base_folder}
      CCACHE_SLOPPINESS=pch_defines,time_macros ${GOSSAMER_CCACHE})
endif()
# Position-independent code would otherwise keep g++ from inlining any function with external linkage.
add_compile_options($<$<NOT:$<CONFIG:Debug>>:-fno-semantic-interposition>)
# In C++23, the temporaries in the range of a for loop live as long as the loop. g++ 16.2 then never destroys them if that
# expression throws. So no source may rely on the longer life.
if(CMAKE_CXX_COMPILER_ID STREQUAL GNU)
  add_compile_options(-fno-range-for-ext-temps)
endif()
find_program(GOSSAMER_MOLD mold)
if(GOSSAMER_MOLD AND PROJECT_IS_TOP_LEVEL AND NOT GOSSAMER_FUZZ)
  add_link_options(-fuse-ld=mold)
endif()

if(GOSSAMER_SANITIZE)
  add_compile_options(-fsanitize=${GOSSAMER_SANITIZE} -fno-omit-frame-pointer)
  add_link_options(-fsanitize=${GOSSAMER_SANITIZE})
  if(GOSSAMER_SANITIZE MATCHES undefined)
    add_compile_options(-fno-sanitize-recover=undefined)
    # UBSan's checks of pointers cost as much compile time as all else, and most of what they would find stops
    # AddressSanitizer too. They are on in the fuzz targets, which run all code that reads bytes from outside.
    # CAF 0.17.6 also binds a null reference when it spawns an actor from a function without arguments.
    if(NOT GOSSAMER_FUZZ)
      add_compile_options(
        -fno-sanitize=null,alignment,object-size,vptr,pointer-overflow,nonnull-attribute,returns-nonnull-attribute)
    endif()
  endif()
endif()

if(CMAKE_UNITY_BUILD AND CMAKE_CXX_COMPILER_ID STREQUAL GNU)
  add_compile_options(-Wno-subobject-linkage)  # GCC takes the sources in a unity file for headers
  if(PROJECT_IS_TOP_LEVEL)
    add_compile_options(--param=ggc-min-heapsize=1048576)  # saves GCC's garbage collections below 1 GiB
  endif()
endif()

include(GNUInstallDirs)
include(cmake/gossamer_profile.cmake)  # It may define the targets of CAF, which FindCAF then keeps.
include(cmake/gossamer_dependencies.cmake)
include(cmake/gossamer_library.cmake)
include(cmake/gossamer_allocator.cmake)

foreach(folder
    runtime/base runtime/membership runtime/directory runtime/quorum runtime/cluster runtime/recovery runtime/presence runtime/revocation
    runtime/shards runtime/entities runtime/history runtime/affinity
    runtime/lanes runtime/net runtime/discovery runtime/links runtime/node runtime/redis
    actors/socketio actors/rooms actors
    gateway/engineio gateway/websocket gateway/http gateway/transport gateway/routing gateway/redis gateway/ops gateway
    gateway/outbound gateway/tokens gateway/store gateway/testing gateway/program)
  add_subdirectory(${folder})
endforeach()
include(cmake/gossamer_units.cmake)
include(cmake/gossamer_install.cmake)

# The product's commands stay those of a build without tests, so ccache gives the tests the objects of the quickstart.
if(GOSSAMER_TEST_FLAGS)
  add_compile_options("SHELL:${GOSSAMER_TEST_FLAGS}")
endif()
if(GOSSAMER_EXAMPLES)
  add_subdirectory(examples)
endif()
if(GOSSAMER_TESTS OR GOSSAMER_BENCH OR GOSSAMER_FUZZ)
  enable_testing()
  add_subdirectory(tests)
endif()
