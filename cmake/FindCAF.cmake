# CAF 0.17 as distributions ship it: without a package file of its own.
#
# Defines caf::core and caf::io. Looks in CAF_ROOT first, e.g. for a CAF built with a sanitizer.
# Without CAF_ROOT and without a CAF 0.17 in the system, it takes the one that deploy/build-caf.sh has built.
# Refuses to go on beside another CAF: two of them in one program would mix their type tables.

include(FindPackageHandleStandardArgs)
if(TARGET CAF::core OR TARGET CAF::caf)
  set(caf_alone "caf_alone-NOTFOUND")
  find_package_handle_standard_args(CAF REQUIRED_VARS caf_alone HANDLE_VERSION_RANGE
    REASON_FAILURE_MESSAGE "this build already uses another CAF (target CAF::core, version 0.18 or later). gossamer needs CAF 0.17, and a program cannot link two of them.")
  return()
endif()

# gossamer_find_caf([options of find_path]): leaves no other version in the cache, so that the next search starts afresh.
macro(gossamer_find_caf)
  find_path(CAF_INCLUDE_DIR caf/all.hpp ${ARGN})
  find_library(CAF_CORE_LIBRARY caf_core ${ARGN})
  find_library(CAF_IO_LIBRARY caf_io ${ARGN})
  set(caf_definition "")
  if(EXISTS "${CAF_INCLUDE_DIR}/caf/config.hpp")
    file(STRINGS "${CAF_INCLUDE_DIR}/caf/config.hpp" caf_definition REGEX "#define CAF_VERSION +[0-9]+")
  endif()
  if(caf_definition MATCHES " 170([0-9])$")
    set(CAF_VERSION 0.17.${CMAKE_MATCH_1})
  else()
    if(CAF_INCLUDE_DIR)
      string(APPEND caf_advice " The CAF in ${CAF_INCLUDE_DIR} has another version.")
    endif()
    foreach(caf_result CAF_VERSION CAF_INCLUDE_DIR CAF_CORE_LIBRARY CAF_IO_LIBRARY)
      unset(${caf_result})
      unset(${caf_result} CACHE)
    endforeach()
  endif()
endmacro()

set(caf_advice "gossamer needs CAF 0.17. Run deploy/build-caf.sh, which builds it from source without root, and try again.")
gossamer_find_caf()
if(NOT CAF_VERSION AND NOT CAF_ROOT AND gossamer_user_folder)
  gossamer_find_caf(PATHS "${gossamer_user_folder}/caf" PATH_SUFFIXES include lib NO_DEFAULT_PATH)
endif()

find_package_handle_standard_args(CAF
  REQUIRED_VARS CAF_CORE_LIBRARY CAF_IO_LIBRARY CAF_INCLUDE_DIR
  VERSION_VAR CAF_VERSION HANDLE_VERSION_RANGE REASON_FAILURE_MESSAGE "${caf_advice}")
mark_as_advanced(CAF_INCLUDE_DIR CAF_CORE_LIBRARY CAF_IO_LIBRARY)

if(CAF_FOUND AND NOT TARGET caf::core)
  find_package(Threads QUIET REQUIRED)
  add_library(caf::core UNKNOWN IMPORTED)
  set_target_properties(caf::core PROPERTIES IMPORTED_LOCATION ${CAF_CORE_LIBRARY}
                        INTERFACE_INCLUDE_DIRECTORIES ${CAF_INCLUDE_DIR})
  target_link_libraries(caf::core INTERFACE Threads::Threads)
  # CAF includes its own headers with quotes, so this folder comes first in any order of the other folders.
  target_compile_options(caf::core INTERFACE "-iquote${CMAKE_CURRENT_LIST_DIR}/caf_patch")
  if(CAF_INCLUDE_DIR STREQUAL "${gossamer_user_folder}/caf/include")
    # The loader does not search this folder, and CMake removes its own run path from a program that it installs.
    target_link_options(caf::core INTERFACE "LINKER:-rpath,${gossamer_user_folder}/caf/lib")
  endif()
  add_library(caf::io UNKNOWN IMPORTED)
  set_target_properties(caf::io PROPERTIES IMPORTED_LOCATION ${CAF_IO_LIBRARY})
  target_link_libraries(caf::io INTERFACE caf::core)
endif()
