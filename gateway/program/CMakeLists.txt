add_subdirectory(chat EXCLUDE_FROM_ALL)  # examples/chat links it too

option(GOSSAMER_PROGRAM "Build the gossamer program" ${PROJECT_IS_TOP_LEVEL})
if(NOT GOSSAMER_PROGRAM)
  return()
endif()
find_package(CLI11 REQUIRED)
find_package(tomlplusplus REQUIRED)
if(NOT TARGET gossamer_store)
  message(FATAL_ERROR "The program needs SQLite and libpq (libsqlite3-dev, libpq-dev): deploy/install-deps.sh brings them")
endif()

add_subdirectory(backend)

add_subdirectory(bench)

# All but `main`, so that tests can link it, and CLI11 is compiled once.
add_library(gossamer_config STATIC
  cli/arguments.cpp cli/compat_check.cpp cli/compat_node.cpp cli/compat_table.cpp cli/doctor.cpp cli/help.cpp cli/node_commands.cpp
  cli/rebalance_command.cpp cli/rebalance_plan.cpp
  cli/control_client.cpp cli/doctor_config.cpp cli/init_command.cpp cli/key_command.cpp cli/token_command.cpp cli/trace_command.cpp
  config/config.cpp config/config_backend.cpp config/config_names.cpp config/config_options.cpp
  config/hidden_text.cpp config/option_topics.cpp config/program_log.cpp config/secret_files.cpp config/state_folder.cpp
  supervisor/fleet.cpp supervisor/held_files.cpp supervisor/launch_plan.cpp supervisor/launch_settings.cpp
  supervisor/program_check.cpp supervisor/screen.cpp supervisor/supervisor.cpp
  cli/bench_command.cpp cli/bench_options.cpp cli/cluster_command.cpp cli/command_line.cpp cli/emit_command.cpp)
set_target_properties(gossamer_config PROPERTIES UNITY_BUILD_BATCH_SIZE 0)
target_link_libraries(gossamer_config PUBLIC gossamer_backend gossamer_store
  PRIVATE gossamer_bench gossamer_redis_emitter CLI11::CLI11 CURL::libcurl tomlplusplus::tomlplusplus)

add_subdirectory(npm_child)

add_executable(gossamer main.cpp)
target_link_libraries(gossamer PRIVATE gossamer_npm_child gossamer_config gossamer_chat)
add_dependencies(gossamer gossamer_descriptors)
gossamer_use_jemalloc(gossamer)
if(GOSSAMER_PROFILE STREQUAL generate)
  # A unity file of its own keeps that of main.cpp the same in both steps.
  add_library(gossamer_profile_dump OBJECT ${PROJECT_SOURCE_DIR}/cmake/profile_at_quick_exit.cpp)
  target_link_libraries(gossamer PRIVATE gossamer_profile_dump)
endif()
set_target_properties(gossamer PROPERTIES RUNTIME_OUTPUT_DIRECTORY ${PROJECT_BINARY_DIR}/gateway)
foreach(target gossamer_config gossamer)
  target_compile_definitions(${target} PRIVATE GOSSAMER_VERSION="${gossamer_VERSION}")
  target_compile_options(${target} PRIVATE -Wall -Wextra -Wpedantic)
endforeach()

# The program prints its own man page. A cross build needs an emulator for that, and a build with sanitizers is not for installing.
if(NOT GOSSAMER_SANITIZE AND (NOT CMAKE_CROSSCOMPILING OR CMAKE_CROSSCOMPILING_EMULATOR))
  set(man_page ${PROJECT_BINARY_DIR}/gateway/gossamer.1)
  add_custom_command(TARGET gossamer POST_BUILD BYPRODUCTS ${man_page}
    COMMAND ${CMAKE_CROSSCOMPILING_EMULATOR} $<TARGET_FILE:gossamer> --print-man-page > ${man_page} VERBATIM)
  set_target_properties(gossamer PROPERTIES GOSSAMER_MAN_PAGE ${man_page})
endif()
