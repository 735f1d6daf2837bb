# Programs and files of the releases, against this tree.
gossamer_suite(compat_program COMMAND ${python} program_test.py -k{filter}
  ENVIRONMENT GOSSAMER_PROGRAM=$<TARGET_FILE:gossamer> PYTHONPATH=${PROJECT_SOURCE_DIR}/tests/program)

# Without unity files and precompiled headers, which would supply what our headers no longer include.
add_executable(compat_headers 0668357/actors_header.cpp 0668357/named_calls.cpp 0668357/server_header.cpp)
target_link_libraries(compat_headers PRIVATE gossamer::testing GTest::gtest_main)
target_compile_options(compat_headers PRIVATE -O0)
set_target_properties(compat_headers PROPERTIES UNITY_BUILD OFF)
gossamer_suite(compat_headers COMMAND $<TARGET_FILE:compat_headers> --gtest_filter=*{filter}* TIER full)

# gossamer_release(COMMIT examples...): the API examples and example programs of that commit, taken from git.
function(gossamer_release commit)
  set(tree ${CMAKE_CURRENT_BINARY_DIR}/${commit})
  if(NOT EXISTS ${tree})
    execute_process(COMMAND git archive -o ${tree}.tar ${commit} examples docs/api/examples tests/unit/api/site.hpp
      WORKING_DIRECTORY ${PROJECT_SOURCE_DIR} RESULT_VARIABLE failed ERROR_QUIET)
    if(failed)
      gossamer_skipped(compat_${commit} "needs a git clone with that commit" TIER full)
      return()
    endif()
    file(ARCHIVE_EXTRACT INPUT ${tree}.tar DESTINATION ${tree})
    # One example expects the text of a log line, which the two releases word differently.
    file(READ ${tree}/docs/api/examples/options.cpp text)
    string(REPLACE "'save' held lane" "'save' blocked lane" text "${text}")
    file(WRITE ${tree}/docs/api/examples/options.cpp "${text}")
  endif()

  file(GLOB sources ${tree}/docs/api/examples/*.cpp)
  gossamer_test(compat_${commit} ${sources} LIBS gossamer::testing gossamer::redis_emitter OpenSSL::SSL
    LABEL gateway TIER full)
  target_include_directories(compat_${commit} BEFORE PRIVATE ${tree})
  set_target_properties(compat_${commit} PROPERTIES UNITY_BUILD_BATCH_SIZE 9)  # private names clash in larger batches

  foreach(example IN LISTS ARGN)
    set(target compat_${commit}_${example})
    file(GLOB sources ${tree}/examples/${example}/*.cpp)
    add_executable(${target} ${sources})
    target_include_directories(${target} BEFORE PRIVATE ${tree})
    target_compile_options(${target} PRIVATE -O0)
    target_link_libraries(${target} PRIVATE gossamer::gossamer)
    add_dependencies(suite_compat_${commit} ${target})
    if(example MATCHES "minimal|trading|custom_actor")
      string(TOUPPER ${example}_BIN variable)
      gossamer_suite(${target} COMMAND ${node_test} ../clients/${example}.test.mjs
        ENVIRONMENT ${variable}=$<TARGET_FILE:${target}> TIER full)
    endif()
  endforeach()
endfunction()

gossamer_release(0668357 chat trading custom_actor)
gossamer_release(994e7de minimal matchmaker)
