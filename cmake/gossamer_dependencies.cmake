# Every library gossamer links, found in one place: by its own build and by find_package(gossamer).
# docs/reference/dependencies.md says why each of them.
#
# If one is missing, our own build ends. Programs decide themselves: gossamer is then not found, with the reason.

list(APPEND CMAKE_MODULE_PATH ${CMAKE_CURRENT_LIST_DIR})  # FindCAF
include(CMakeFindDependencyMacro)

# find_dependency returns from this file if the package is missing.
macro(gossamer_needs)
  if(CMAKE_FIND_PACKAGE_NAME STREQUAL gossamer)
    find_dependency(${ARGN})
  else()
    find_package(${ARGN} REQUIRED)
  endif()
endmacro()

# gossamer_needs_module(NAME MODULE...): the same for a library without a package file of CMake.
macro(gossamer_needs_module name)
  pkg_check_modules(${name} QUIET IMPORTED_TARGET ${ARGN})
  if(NOT ${name}_FOUND)
    set(gossamer_missing "gossamer needs a library that pkg-config does not find: ${ARGN}")
    if(NOT CMAKE_FIND_PACKAGE_NAME STREQUAL gossamer)
      message(FATAL_ERROR "${gossamer_missing}")
    endif()
    set(gossamer_NOT_FOUND_MESSAGE "${gossamer_missing}")
    return()
  endif()
endmacro()

# deploy/install-deps.sh and deploy/build-caf.sh put here what the system cannot install. The system's own files come first.
set(gossamer_user_folder "$ENV{HOME}/.local/share/gossamer")
if(NOT "$ENV{XDG_DATA_HOME}" STREQUAL "")
  set(gossamer_user_folder "$ENV{XDG_DATA_HOME}/gossamer")
endif()

gossamer_needs(Threads)
gossamer_needs(Boost 1.81 CONFIG COMPONENTS json PATHS "${gossamer_user_folder}/usr")
gossamer_needs(CAF 0.17...<0.18)
gossamer_needs(fmt)
gossamer_needs(OpenSSL)
gossamer_needs(ZLIB)
find_package(CURL 7.87 QUIET)  # Only gossamer::tokens and the program need it.

gossamer_needs(PkgConfig)
gossamer_needs_module(brotli libbrotlienc libbrotlidec)
gossamer_needs_module(cares libcares>=1.18)
# Not by its own find_package, which wants the parts that we do without and what they need.
gossamer_needs_module(hiredis hiredis>=0.14)
gossamer_needs_module(prometheus_cpp prometheus-cpp-core)
# Only gossamer::store and the program need these two.
pkg_check_modules(sqlite QUIET IMPORTED_TARGET sqlite3>=3.35)
pkg_check_modules(libpq QUIET IMPORTED_TARGET libpq>=14)

# Header-only, and seen by gossamer's own sources alone: programs that use an installed gossamer need not have it.
if(NOT CMAKE_FIND_PACKAGE_NAME AND NOT TARGET gossamer_msgpack)
  find_path(MSGPACK_CXX_INCLUDE_DIR msgpack/v3/parse.hpp PATHS "${gossamer_user_folder}/usr/include"
    DOC "Folder of msgpack-cxx 4.1 or later")
  if(NOT MSGPACK_CXX_INCLUDE_DIR)
    message(FATAL_ERROR "msgpack-cxx is missing (msgpack.hpp): deploy/install-deps.sh brings it, docs/building.md says how")
  endif()
  add_library(gossamer_msgpack INTERFACE IMPORTED GLOBAL)
  target_include_directories(gossamer_msgpack INTERFACE ${MSGPACK_CXX_INCLUDE_DIR})
  target_compile_definitions(gossamer_msgpack INTERFACE MSGPACK_NO_BOOST)
endif()

if(NOT CMAKE_FIND_PACKAGE_NAME)
  find_path(CEREAL_INCLUDE_DIR cereal/cereal.hpp DOC "Folder of cereal 1.3 or later")
  if(NOT CEREAL_INCLUDE_DIR)
    message(FATAL_ERROR "cereal is missing (libcereal-dev): deploy/install-deps.sh brings it")
  endif()
endif()

set(gossamer_has_dependencies TRUE)
