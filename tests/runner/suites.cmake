# How a command becomes a suite of tests/run.sh.

foreach(tier default extended full deploy long threads)
  add_custom_target(tests_${tier})
endforeach()
add_dependencies(tests_full tests_default tests_extended)

# ThreadSanitizer writes to files, because a test may discard a child's output, or kill it before it can exit with an error.
# CTest adds these two fixtures to any selection of suites.
if(GOSSAMER_SANITIZE MATCHES thread)
  set(tsan_folder ${PROJECT_BINARY_DIR}/tsan-reports)
  add_test(NAME tsan_setup COMMAND sh -c [[rm -rf "$0" && mkdir "$0"]] ${tsan_folder})
  add_test(NAME tsan_reports COMMAND ${PROJECT_SOURCE_DIR}/tests/tsan/reports.sh ${tsan_folder})
  set_tests_properties(tsan_setup PROPERTIES FIXTURES_SETUP tsan)
  set_tests_properties(tsan_reports PROPERTIES FIXTURES_CLEANUP tsan)
endif()

# gossamer_suite(NAME COMMAND program arguments... [TIER default|extended|full|deploy|long] [LABEL label]
#                [ENVIRONMENT A=1...] [NEEDS targets...] [TIMEOUT seconds] [PROCESSORS slots] [COST seconds])
#
# The command runs in the current source folder; exit code 77 means skipped. An argument with {filter} in it takes the
# FILTER of tests/run.sh, and is left out without one. The target suite_NAME builds NEEDS and each target that the
# command or the environment names by $<TARGET_FILE:...>. A core has two slots, because most suites wait more than they
# compute. Suites with a high COST start first. `tests/run.sh --full` runs the tier extended together with the default one, and
# then the tier full, whose compilers and simulations would take the CPU from a server under test.
function(gossamer_suite name)
  cmake_parse_arguments(arg "" "TIER;LABEL;TIMEOUT;PROCESSORS;COST" "COMMAND;ENVIRONMENT;NEEDS"
    TIER default TIMEOUT 900 PROCESSORS 1 COST 1 ${ARGN})
  if(NOT name MATCHES "^[a-z0-9_]+$")  # tests/run.sh uses names as regular expressions.
    message(FATAL_ERROR "The name of the suite ${name} must have only small letters, digits and underscores")
  endif()
  add_test(NAME ${name} COMMAND ${PROJECT_SOURCE_DIR}/tests/runner/filtered.sh ${arg_COMMAND}
    WORKING_DIRECTORY ${CMAKE_CURRENT_SOURCE_DIR})
  if(GOSSAMER_SANITIZE MATCHES thread)
    set(options "suppressions='${PROJECT_SOURCE_DIR}/tests/tsan/suppressions.txt' second_deadlock_stack=1 history_size=5")
    set(slowness 4)
    list(APPEND arg_ENVIRONMENT "TSAN_OPTIONS=${options} log_exe_name=1 log_path='${tsan_folder}/${name}'")
    math(EXPR arg_TIMEOUT "4 * ${arg_TIMEOUT}")
    set_tests_properties(${name} PROPERTIES FIXTURES_REQUIRED tsan)
  elseif(GOSSAMER_SANITIZE)
    set(slowness 2)
  endif()
  if(slowness)
    list(APPEND arg_ENVIRONMENT TEST_SLOWNESS=${slowness})  # stretches the tests' few limits in real time
    # The others run in virtual time, or without peers. See runtime/base/timeouts.hpp.
    if(NOT arg_LABEL MATCHES "^(unit|actor|slow)$")
      list(APPEND arg_ENVIRONMENT GOSSAMER_INTERNAL_TIMEOUT_FACTOR=${slowness})
    endif()
  endif()
  set(labels ${arg_TIER} ${arg_LABEL})
  set_tests_properties(${name} PROPERTIES LABELS "${labels}" TIMEOUT ${arg_TIMEOUT} PROCESSORS ${arg_PROCESSORS}
    COST ${arg_COST} ENVIRONMENT "${arg_ENVIRONMENT}" SKIP_RETURN_CODE 77)

  string(REGEX MATCHALL "TARGET_FILE:[a-z0-9_]+" programs "${arg_COMMAND};${arg_ENVIRONMENT}")
  list(TRANSFORM programs REPLACE "TARGET_FILE:" "")
  add_custom_target(suite_${name})
  foreach(target IN LISTS programs arg_NEEDS)
    add_dependencies(suite_${name} ${target})
  endforeach()
  add_dependencies(tests_${arg_TIER} suite_${name})
endfunction()

# gossamer_threads(NAME...): `tests/run.sh --tsan` also runs these suites of the current folder.
function(gossamer_threads)
  foreach(name IN LISTS ARGN)
    set_property(TEST ${name} APPEND PROPERTY LABELS threads)
    add_dependencies(tests_threads suite_${name})
  endforeach()
endfunction()

# gossamer_skipped(NAME REASON [options of gossamer_suite]): a suite that this build cannot run. It counts as skipped.
function(gossamer_skipped name reason)
  gossamer_suite(${name} ${ARGN} COMMAND sh -c [[echo "$0" && exit 77]] "${reason}")
endfunction()

# gossamer_builds(NAME TARGET): a suite for a program that no test runs. It lets CI check that the program still compiles and links.
function(gossamer_builds name target)
  gossamer_suite(${name} COMMAND test -x $<TARGET_FILE:${target}> TIER full)
endfunction()

# gossamer_long(NAME PART part [options of gossamer_suite]): the suite long_NAME of `tests/run.sh --long part`.
function(gossamer_long name)
  cmake_parse_arguments(arg "" PART "" ${ARGN})
  if(NOT arg_PART)
    message(FATAL_ERROR "long_${name} needs a PART")
  endif()
  gossamer_suite(long_${name} TIER long TIMEOUT 5400 ${arg_UNPARSED_ARGUMENTS})
  set_property(TEST long_${name} APPEND PROPERTY LABELS long_${arg_PART})
  if(NOT TARGET tests_long_${arg_PART})
    add_custom_target(tests_long_${arg_PART})
  endif()
  add_dependencies(tests_long_${arg_PART} suite_long_${name})
endfunction()

# The beginnings of commands. A missing interpreter fails its suites.
set(python python3 -B)
set(node_test node --test --test-reporter=tap --test-name-pattern={filter})
