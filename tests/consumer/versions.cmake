# Checks which requests of find_package this build's version file accepts. `version` is the project's version.
cmake_minimum_required(VERSION 4.4)

# An empty package file stands in for the real one, which needs a compiler and an installation.
set(package ${gossamer_build}/tests/consumer/versions)
file(WRITE ${package}/gossamer-config.cmake "")
file(COPY_FILE ${gossamer_build}/gossamer-config-version.cmake ${package}/gossamer-config-version.cmake)

function(expect wanted)
  set(gossamer_DIR ${package})
  find_package(gossamer ${ARGN} QUIET CONFIG NO_DEFAULT_PATH PATHS ${package})
  list(JOIN ARGN " " request)
  if(wanted AND NOT (gossamer_FOUND AND gossamer_VERSION STREQUAL version))
    message(FATAL_ERROR "find_package(gossamer ${request}) does not find ${version}")
  elseif(gossamer_FOUND AND NOT wanted)
    message(FATAL_ERROR "find_package(gossamer ${request}) accepts ${version}")
  endif()
endfunction()

foreach(request 0.8 0.8.0 ${version} 0.8...${version})
  expect(TRUE ${request})
endforeach()
expect(TRUE)
expect(TRUE ${version} EXACT)

string(REPLACE "." ";" parts ${version})
list(POP_FRONT parts major minor patch)
foreach(part major minor patch)
  math(EXPR next_${part} "${${part}} + 1")
endforeach()
foreach(request ${major}.${minor}.${next_patch} ${major}.${next_minor} ${next_major}.0 0.8...<0.9)
  expect(FALSE ${request})
endforeach()
