# Has two uses. As a folder of gossamer it adds the tests that an external program can use this build. On its own it is
# that program, which finds an installed gossamer, adds its source folder (GOSSAMER_SOURCE) or clones it (GOSSAMER_URL).
cmake_minimum_required(VERSION 4.4)

if(TARGET gossamer::gossamer)
  set(use -D source=${CMAKE_CURRENT_SOURCE_DIR} -D gossamer_source=${PROJECT_SOURCE_DIR}
    -D gossamer_build=${PROJECT_BINARY_DIR} -P use.cmake LABEL slow TIMEOUT 2400 PROCESSORS 2 COST 300)
  gossamer_suite(consumer_find_package COMMAND ${CMAKE_COMMAND} -D way=find_package ${use} TIER full
    NEEDS gossamer installed_gossamer installed_testing installed_redis_emitter installed_tokens installed_store)
  gossamer_suite(consumer_versions COMMAND ${CMAKE_COMMAND} -D version=${PROJECT_VERSION} -D gossamer_build=${PROJECT_BINARY_DIR}
    -P versions.cmake)
  add_executable(consumer_spawn spawn.cpp)
  target_link_libraries(consumer_spawn PRIVATE caf::core)
  target_compile_options(consumer_spawn PRIVATE -O0)
  gossamer_suite(consumer_spawn COMMAND $<TARGET_FILE:consumer_spawn> TIER full)
  gossamer_long(add_subdirectory PART consumers COMMAND ${CMAKE_COMMAND} -D way=add_subdirectory ${use})
  gossamer_long(fetch_content PART consumers COMMAND ${CMAKE_COMMAND} -D way=fetch_content ${use})
  return()
endif()

project(consumer LANGUAGES CXX)
if(GOSSAMER_SOURCE)
  add_subdirectory(${GOSSAMER_SOURCE} gossamer)
elseif(GOSSAMER_URL)
  include(FetchContent)
  set(GOSSAMER_PROGRAM ON)
  FetchContent_Declare(gossamer GIT_REPOSITORY ${GOSSAMER_URL} GIT_TAG ${GOSSAMER_COMMIT})
  FetchContent_MakeAvailable(gossamer)
else()
  find_package(gossamer 0.8 REQUIRED)
endif()
add_executable(consumer main.cpp)
target_link_libraries(consumer PRIVATE gossamer::gossamer)
add_executable(consumer_spawn_alone spawn.cpp)
target_link_libraries(consumer_spawn_alone PRIVATE gossamer::gossamer)
target_compile_options(consumer_spawn_alone PRIVATE -O0)
# The tests of that program, which need no port.
add_executable(consumer_test test.cpp)
target_link_libraries(consumer_test PRIVATE gossamer::testing)
add_executable(consumer_tokens tokens.cpp)
target_link_libraries(consumer_tokens PRIVATE gossamer::tokens)
add_executable(consumer_store store.cpp)
target_link_libraries(consumer_store PRIVATE gossamer::store)
