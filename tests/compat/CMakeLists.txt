# Programs and files of the releases, against this tree.
set(CMAKE_CXX_STANDARD 20)  # The released programs are written in it.
set(CMAKE_DISABLE_PRECOMPILE_HEADERS ON)  # The tests' precompiled header is for C++23.
set(program GOSSAMER_PROGRAM=$<TARGET_FILE:gossamer>)
set(python_path PYTHONPATH=${PROJECT_SOURCE_DIR}/tests/program)
gossamer_suite(compat_program COMMAND ${python} program_test.py -k{filter} ENVIRONMENT ${program} ${python_path})
gossamer_suite(compat_backend COMMAND ${node_test} backend.test.mjs ENVIRONMENT ${program} TIER extended)
gossamer_suite(compat_module COMMAND ${node_test} module.test.mjs ENVIRONMENT ${program} TIER extended)
gossamer_suite(compat_packages COMMAND node packages.mjs {filter} ENVIRONMENT ${program} TIER extended COST 30)
gossamer_suite(compat_games COMMAND node games.mjs {filter} ENVIRONMENT ${program} TIER extended COST 30)
gossamer_suite(compat_run COMMAND node run.mjs {filter} ENVIRONMENT ${program} TIER extended COST 100)
gossamer_test(compat_timers timers_test.cpp LIBS gossamer::testing LABEL gateway TIER full)
target_compile_definitions(compat_timers PRIVATE TIMERS_FILE="${CMAKE_CURRENT_SOURCE_DIR}/355c749/timers.txt")
gossamer_long(roll_backend PART upgrades COMMAND node ../cluster/roll_backend.mjs {filter} ENVIRONMENT ${program})
gossamer_long(roll_backend_0_3 PART upgrades COMMAND node ../cluster/roll_backend.mjs {filter} ENVIRONMENT ${program} RELEASE=0.3)
gossamer_long(roll_backend_0_4 PART upgrades COMMAND node ../cluster/roll_backend.mjs {filter} ENVIRONMENT ${program} RELEASE=0.4)
gossamer_long(roll_backend_0_5 PART upgrades COMMAND node ../cluster/roll_backend.mjs {filter} ENVIRONMENT ${program} RELEASE=0.5)
gossamer_long(roll_backend_0_6 PART upgrades COMMAND node ../cluster/roll_backend.mjs {filter} ENVIRONMENT ${program} RELEASE=0.6)
gossamer_long(reload_node PART upgrades COMMAND node reload.mjs {filter} ENVIRONMENT ${program})
gossamer_long(reload_node_0_5 PART upgrades COMMAND node reload.mjs {filter} ENVIRONMENT ${program} RELEASE=0.5)
gossamer_long(reload_node_0_6 PART upgrades COMMAND node reload.mjs {filter} ENVIRONMENT ${program} RELEASE=0.6)
if(TARGET documents)
  gossamer_suite(compat_documents COMMAND ${python} documents_test.py -k{filter}
    ENVIRONMENT GOSSAMER_PROGRAM=$<TARGET_FILE:documents> ${python_path})
  gossamer_long(roll_copies PART upgrades COMMAND node ../cluster/roll_copies.mjs {filter} --jobs 1
    ENVIRONMENT ${program} DOCUMENTS_BIN=$<TARGET_FILE:documents>)
  gossamer_long(roll_copies_0_4 PART upgrades COMMAND node ../cluster/roll_copies.mjs {filter} --jobs 1
    ENVIRONMENT ${program} DOCUMENTS_BIN=$<TARGET_FILE:documents> RELEASE=0.4)
  gossamer_long(roll_copies_0_5 PART upgrades COMMAND node ../cluster/roll_copies.mjs {filter} --jobs 1
    ENVIRONMENT ${program} DOCUMENTS_BIN=$<TARGET_FILE:documents> RELEASE=0.5)
  gossamer_long(roll_copies_0_6 PART upgrades COMMAND node ../cluster/roll_copies.mjs {filter} --jobs 1
    ENVIRONMENT ${program} DOCUMENTS_BIN=$<TARGET_FILE:documents> RELEASE=0.6)
else()
  gossamer_skipped(compat_documents "a library of tests/cluster/documents is missing")
endif()

# Without unity files and precompiled headers, which would supply what our headers no longer include.
add_executable(compat_headers 0668357/actors_header.cpp 0668357/named_calls.cpp 0668357/server_header.cpp
  9f0c881/actor_messages.cpp)
target_link_libraries(compat_headers PRIVATE gossamer::testing GTest::gtest_main)
target_compile_options(compat_headers PRIVATE -O0)
set_target_properties(compat_headers PROPERTIES UNITY_BUILD OFF)
gossamer_suite(compat_headers COMMAND $<TARGET_FILE:compat_headers> --gtest_filter=*{filter}* TIER full)

# gossamer_is_distinct(VARIABLE files...): says whether no earlier call has had files with this content.
function(gossamer_is_distinct variable)
  set(sums "")
  foreach(file IN LISTS ARGN)
    file(SHA256 ${file} sum)
    string(APPEND sums ${sum})
    cmake_path(IS_PREFIX CMAKE_CURRENT_BINARY_DIR ${file} is_released)
    if(NOT is_released)
      set_property(DIRECTORY APPEND PROPERTY CMAKE_CONFIGURE_DEPENDS ${file})
    endif()
  endforeach()
  get_property(seen GLOBAL PROPERTY gossamer_compat_contents)
  if(sums IN_LIST seen)
    set(${variable} FALSE PARENT_SCOPE)
  else()
    set(${variable} TRUE PARENT_SCOPE)
    set_property(GLOBAL APPEND PROPERTY gossamer_compat_contents ${sums})
  endif()
endfunction()

# gossamer_distinct_api_examples(VARIABLE TREE): the API examples of TREE that no earlier call has had.
function(gossamer_distinct_api_examples variable tree)
  file(GLOB sources ${tree}/docs/api/examples/*.cpp)
  set(distinct "")
  set(index 0)
  foreach(source IN LISTS sources)
    gossamer_is_distinct(is_distinct ${source} ${tree}/tests/unit/api/site.hpp)
    if(is_distinct)
      list(APPEND distinct ${source})
      # Private names clash in larger groups. A file stays in its group, whichever other files are left out.
      math(EXPR group "${index} / 9")
      set_source_files_properties(${source} PROPERTIES UNITY_GROUP ${group})
    endif()
    math(EXPR index "${index} + 1")
  endforeach()
  set(${variable} ${distinct} PARENT_SCOPE)
endfunction()

# gossamer_is_distinct_example(VARIABLE TREE NAME): says whether no earlier call has had this example program.
function(gossamer_is_distinct_example variable tree name)
  file(GLOB files ${tree}/examples/${name}/*.[ch]pp ${tree}/examples/common/*.hpp)
  gossamer_is_distinct(is_distinct ${files})
  set(${variable} ${is_distinct} PARENT_SCOPE)
endfunction()

# gossamer_adapt(FILE OLD NEW): replaces a text that a released example expects, and that is not part of the promise.
function(gossamer_adapt file old new)
  if(EXISTS ${file})
    file(READ ${file} text)
    string(REPLACE "${old}" "${new}" adapted "${text}")
    if(NOT adapted STREQUAL text)
      file(WRITE ${file} "${adapted}")
    endif()
  endif()
endfunction()

# gossamer_released_example(COMMIT TREE NAME): an example program of that commit, with its test if there is one.
function(gossamer_released_example commit tree name)
  set(target compat_${commit}_${name})
  file(GLOB sources ${tree}/examples/${name}/*.cpp)
  add_executable(${target} ${sources})
  target_include_directories(${target} BEFORE PRIVATE ${tree})
  target_compile_options(${target} PRIVATE -O0)
  target_link_libraries(${target} PRIVATE gossamer::gossamer)
  if(name STREQUAL "quiz")
    target_compile_definitions(${target} PRIVATE QUIZ_WEB_DIR="${tree}/examples/quiz/web")
  endif()
  if(name STREQUAL "documents")
    find_package(SQLiteCpp REQUIRED)
    target_link_libraries(${target} PRIVATE SQLiteCpp)
    gossamer_suite(${target} COMMAND ${python} documents_test.py -k{filter}
      ENVIRONMENT GOSSAMER_PROGRAM=$<TARGET_FILE:${target}> ${python_path} TIER full)
  elseif(name MATCHES "minimal|trading|custom_actor|http_app")
    string(TOUPPER ${name}_BIN variable)
    gossamer_suite(${target} COMMAND ${node_test} ../clients/${name}.test.mjs
      ENVIRONMENT ${variable}=$<TARGET_FILE:${target}> TIER full)
  else()
    gossamer_builds(${target} ${target})
  endif()
endfunction()

# gossamer_release(COMMIT examples...): the API examples and example programs of that commit, taken from git. It leaves out those
# that this tree or an earlier release has with the same content, because other suites compile and run them.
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
  endif()
  # One example expects the wording of a log line, and another one the version of its release.
  gossamer_adapt(${tree}/docs/api/examples/options.cpp "'save' held lane" "'save' blocked lane")
  gossamer_adapt(${tree}/docs/api/examples/cluster.cpp [["a (0.1.0) is up]] [["a (" + self.version + ") is up]])

  gossamer_distinct_api_examples(sources ${tree})
  if(sources)
    gossamer_test(compat_${commit} ${sources} LIBS gossamer::testing gossamer::redis_emitter gossamer_tokens gossamer_store
      OpenSSL::SSL LABEL gateway TIER full)
    target_include_directories(compat_${commit} BEFORE PRIVATE ${tree})
    set_target_properties(compat_${commit} PROPERTIES UNITY_BUILD_MODE GROUP)
  endif()

  foreach(name IN LISTS ARGN)
    if(TARGET ${name})
      gossamer_is_distinct_example(ignored ${PROJECT_SOURCE_DIR} ${name})
    endif()
    gossamer_is_distinct_example(is_distinct ${tree} ${name})
    if(is_distinct)
      gossamer_released_example(${commit} ${tree} ${name})
    endif()
  endforeach()
endfunction()

gossamer_distinct_api_examples(ignored ${PROJECT_SOURCE_DIR})  # The suite api_examples_test has these.
gossamer_release(0668357 chat trading custom_actor)
gossamer_release(994e7de minimal matchmaker)
if(TARGET documents)
  gossamer_release(be50522 http_app documents)
else()
  gossamer_release(be50522 http_app)
endif()
gossamer_release(355c749 quiz)
gossamer_release(2d59a98 quiz)
gossamer_release(527b02d http_app quiz)
gossamer_release(9f0c881 matchmaker)
if(TARGET compat_527b02d)
  # Its example of Redis took this header from the precompiled header of that release's tests.
  target_compile_options(compat_527b02d PRIVATE "SHELL:-include boost/describe/class.hpp")
endif()
