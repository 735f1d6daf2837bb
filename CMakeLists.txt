cmake_minimum_required(VERSION 3.25...4.4)
project(gossamer VERSION 0.9.0 LANGUAGES CXX DESCRIPTION "A Socket.IO server and cluster on actors")

set(CMAKE_CXX_STANDARD 23)  # The public headers ask only for C++20, in which released programs are written.
set(CMAKE_CXX_STANDARD_REQUIRED ON)
set(CMAKE_CXX_EXTENSIONS OFF)
set(CMAKE_CXX_SCAN_FOR_MODULES OFF)  # There are no modules, and a scanned file cannot join a unity build.
set(CMAKE_EXPORT_COMPILE_COMMANDS ON)
set(CMAKE_POSITION_INDEPENDENT_CODE ON)

option(GOSSAMER_TESTS "Build the tests" ${PROJECT_IS_TOP_LEVEL})
option(GOSSAMER_EXAMPLES "Build the examples" ${PROJECT_IS_TOP_LEVEL})
option(GOSSAMER_BENCH "Build the benchmarks" OFF)
option(GOSSAMER_FUZZ "Build the libFuzzer targets (needs clang)" OFF)
option(GOSSAMER_INSTALL "Make `cmake --install` install the library" ${PROJECT_IS_TOP_LEVEL})
set(GOSSAMER_SANITIZE "" CACHE STRING "Sanitizers to build with, e.g. address,undefined or thread")
set(GOSSAMER_TEST_FLAGS "" CACHE STRING "Further compiler flags for the tests and the examples alone, e.g. -Og")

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
# expression throws. No source relies on the longer life, because g++ 12 lacks it.
if(CMAKE_CXX_COMPILER_ID STREQUAL GNU AND CMAKE_CXX_COMPILER_VERSION VERSION_GREATER_EQUAL 15)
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

if(GOSSAMER_FUZZ)
  add_compile_options(-fsanitize=fuzzer-no-link)  # the fuzzer sees which branches an input reaches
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

# A folder joins the build as soon as it has a CMakeLists.txt of its own.
foreach(folder
    runtime/base runtime/membership runtime/directory runtime/cluster runtime/recovery runtime/presence runtime/revocation
    runtime/shards runtime/entities runtime/history runtime/affinity
    runtime/lanes runtime/net runtime/discovery runtime/links runtime/node runtime/redis
    actors/ports actors/socketio actors/rooms actors
    gateway/engineio gateway/websocket gateway/http gateway/transport gateway/routing gateway/redis gateway/ops gateway
    gateway/outbound gateway/tokens gateway/store gateway/testing gateway/program)
  if(EXISTS ${CMAKE_CURRENT_SOURCE_DIR}/${folder}/CMakeLists.txt)
    add_subdirectory(${folder})
  endif()
endforeach()
# Releases up to 0.4 have these names.
add_library(gossamer::handover ALIAS gossamer_recovery)
add_library(gossamer::replication ALIAS gossamer_shards)
add_library(gossamer::tracking ALIAS gossamer_presence)
include(cmake/gossamer_units.cmake)
include(cmake/gossamer_install.cmake)

# The product's commands stay those of a build without tests, so ccache gives the tests the objects of the quickstart.
if(GOSSAMER_TEST_FLAGS)
  add_compile_options("SHELL:${GOSSAMER_TEST_FLAGS}")
endif()
if(GOSSAMER_EXAMPLES AND EXISTS ${CMAKE_CURRENT_SOURCE_DIR}/examples/CMakeLists.txt)
  add_subdirectory(examples)
endif()
if(GOSSAMER_TESTS OR GOSSAMER_BENCH OR GOSSAMER_FUZZ)
  enable_testing()
  add_subdirectory(tests)
endif()
