# Links a program with jemalloc. Lanes often free what other lanes have allocated, and glibc's allocator then waits for
# locks: nodes of a cluster need 40 % more CPU time with it. Sanitizers have an allocator of their own.
function(gossamer_use_jemalloc target)
  if(GOSSAMER_SANITIZE)
    return()
  endif()
  find_package(PkgConfig REQUIRED)
  pkg_check_modules(jemalloc QUIET REQUIRED IMPORTED_TARGET jemalloc)
  target_link_libraries(${target} PRIVATE PkgConfig::jemalloc)
  target_sources(${target} PRIVATE ${CMAKE_CURRENT_FUNCTION_LIST_DIR}/jemalloc_options.cpp)
endfunction()
