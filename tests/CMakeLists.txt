find_package(GTest REQUIRED)
include(runner/suites.cmake)

# Parses the headers that most tests include only once. Without this, std, Boost, GoogleTest and CAF take two thirds of
# a test's compile time. Each file must still include what it uses; -DGOSSAMER_PRECOMPILED=OFF checks this.
# All targets that use the header need the same definitions, optimisation and sanitizers.
option(GOSSAMER_PRECOMPILED "Precompiled headers for the tests" ON)
if(GOSSAMER_TESTS AND GOSSAMER_PRECOMPILED)
  add_executable(tests_precompiled EXCLUDE_FROM_ALL precompiled.cpp)
  target_precompile_headers(tests_precompiled PRIVATE precompiled.hpp)
endif()

# gossamer_test_options(TARGET [OPTIMISED]): sets the compile options of a test program.
function(gossamer_test_options target)
  target_compile_options(${target} PRIVATE -Wall -Wextra)
  if("OPTIMISED" IN_LIST ARGN)
    return()
  endif()
  if(GOSSAMER_SANITIZE)
    target_compile_options(${target} PRIVATE -O0)  # the code under test is in the libraries, which are optimised
  endif()
  if(TARGET tests_precompiled)
    # For all targets, because the headers depend on the definitions of these libraries.
    target_link_libraries(${target} PRIVATE gossamer_base Boost::json caf::core fmt::fmt GTest::gtest GTest::gmock)
    target_compile_options(${target} PRIVATE $<$<CXX_COMPILER_ID:GNU>:-fpch-preprocess>)  # for ccache
    if(NOT target STREQUAL tests_precompiled)
      target_precompile_headers(${target} REUSE_FROM tests_precompiled)
    endif()
  endif()
endfunction()
if(TARGET tests_precompiled)
  gossamer_test_options(tests_precompiled)
endif()

# gossamer_test(NAME sources... LIBS libraries... [LABEL unit|actor|gateway|slow] [TIER tier] [COST seconds]
#               [EXTENDED patterns...] [LONG patterns...])
#
# A GoogleTest program and its suite. The cases that match EXTENDED form the suite NAME_extended, and those that match LONG the
# suite long_NAME. The suite NAME leaves both out, unless it is given a filter.
function(gossamer_test name)
  cmake_parse_arguments(arg "" "LABEL;TIER;COST" "LIBS;EXTENDED;LONG" LABEL unit TIER default COST 1 ${ARGN})
  add_executable(${name} ${arg_UNPARSED_ARGUMENTS})
  target_link_libraries(${name} PRIVATE ${arg_LIBS} GTest::gtest GTest::gmock GTest::gtest_main)
  if(arg_LABEL STREQUAL slow)
    gossamer_test_options(${name} OPTIMISED)
  else()
    gossamer_test_options(${name})
  endif()
  set(run COMMAND $<TARGET_FILE:${name}>)
  set(filter --gtest_filter=*{filter}*)  # the last filter on the command line counts
  string(JOIN : elsewhere ${arg_EXTENDED} ${arg_LONG})
  gossamer_suite(${name} ${run} --gtest_filter=*-${elsewhere} ${filter} LABEL ${arg_LABEL} TIER ${arg_TIER} COST ${arg_COST})
  set(suites ${name})
  if(arg_EXTENDED)
    string(JOIN : cases ${arg_EXTENDED})
    gossamer_suite(${name}_extended ${run} --gtest_filter=${cases} ${filter} TIER extended COST ${arg_COST})
    list(APPEND suites ${name}_extended)
  endif()
  if(arg_LONG)
    string(JOIN : cases ${arg_LONG})
    gossamer_long(${name} ${run} --gtest_filter=${cases} ${filter})
  endif()
  if(arg_TIER MATCHES "default|extended" AND arg_LABEL MATCHES "actor|gateway" OR name MATCHES "^(base|lanes_unit|rooms)_test$")
    gossamer_threads(${suites})
  endif()
endfunction()

# gossamer_compile_alone(source...): for files whose private names clash with others of their unity file.
function(gossamer_compile_alone)
  set_source_files_properties(${ARGN} PROPERTIES SKIP_UNITY_BUILD_INCLUSION ON)
endfunction()

# gossamer_fuzz(NAME sources... LIBS libraries...): a libFuzzer target with its corpus in fuzz/corpus/NAME.
# As a test it runs for GOSSAMER_FUZZ_SECONDS (environment variable, default 5). New inputs stay in the build folder.
function(gossamer_fuzz name)
  cmake_parse_arguments(arg "" "" "LIBS" ${ARGN})
  add_executable(${name} ${arg_UNPARSED_ARGUMENTS})
  target_link_libraries(${name} PRIVATE ${arg_LIBS})
  target_link_options(${name} PRIVATE -fsanitize=fuzzer)
  add_test(NAME ${name} COMMAND ${PROJECT_SOURCE_DIR}/tests/fuzz/run-target.sh
    $<TARGET_FILE:${name}> ${PROJECT_SOURCE_DIR}/tests/fuzz/corpus/${name})
  set_tests_properties(${name} PROPERTIES LABELS fuzz TIMEOUT 7200)
  add_dependencies(fuzz_targets ${name})
endfunction()

# gossamer_bench(NAME sources... LIBS libraries...)
function(gossamer_bench name)
  cmake_parse_arguments(arg "" "" "LIBS" ${ARGN})
  add_executable(${name} ${arg_UNPARSED_ARGUMENTS})
  target_link_libraries(${name} PRIVATE ${arg_LIBS} benchmark::benchmark)
endfunction()

# Each area has its own CMakeLists.txt with its tests.
foreach(kind unit fuzz bench)
  file(GLOB found CONFIGURE_DEPENDS ${CMAKE_CURRENT_SOURCE_DIR}/${kind}/*/CMakeLists.txt)
  set(${kind}_areas ${found})
endforeach()

if(GOSSAMER_TESTS)
  foreach(list IN LISTS unit_areas)
    cmake_path(GET list PARENT_PATH folder)
    add_subdirectory(${folder})
  endforeach()
  foreach(folder runner simulation wrong_programs tidy long)
    add_subdirectory(${folder})
  endforeach()
  foreach(folder clients browser program cluster nemesis redis deploy readme consumer compat openapi)
    if(GOSSAMER_PROGRAM AND GOSSAMER_EXAMPLES AND GOSSAMER_INSTALL)
      add_subdirectory(${folder})
    else()
      gossamer_skipped(${folder} "needs GOSSAMER_PROGRAM, GOSSAMER_EXAMPLES and GOSSAMER_INSTALL")
    endif()
  endforeach()
endif()
if(GOSSAMER_FUZZ)
  add_custom_target(fuzz_targets)
  foreach(list IN LISTS fuzz_areas)
    cmake_path(GET list PARENT_PATH folder)
    add_subdirectory(${folder})
  endforeach()
endif()
if(GOSSAMER_BENCH)
  find_package(benchmark REQUIRED)
  if(GOSSAMER_SANITIZE)
    add_compile_options(-O0)  # they only have to compile
  endif()
  foreach(list IN LISTS bench_areas)
    cmake_path(GET list PARENT_PATH folder)
    add_subdirectory(${folder})
  endforeach()
endif()
