option(GOSSAMER_PROGRAM "Build the gossamer program" ${PROJECT_IS_TOP_LEVEL})
if(NOT GOSSAMER_PROGRAM)
  return()
endif()
find_package(CLI11 REQUIRED)
find_package(spdlog REQUIRED)
find_package(tomlplusplus REQUIRED)

# `gossamer compat-check` knows the tables of these pages.
set(docs ${PROJECT_SOURCE_DIR}/docs)
set_property(DIRECTORY APPEND PROPERTY CMAKE_CONFIGURE_DEPENDS ${docs}/migrating-from-node.md ${docs}/reference/parity.md)
file(READ ${docs}/migrating-from-node.md packages_page)
file(READ ${docs}/reference/parity.md options_page)
configure_file(compat_pages.cpp.in compat_pages.cpp @ONLY)

add_subdirectory(../backend ${PROJECT_BINARY_DIR}/gateway/backend)

# What of it can be tested alone.
add_library(gossamer_config STATIC ${CMAKE_CURRENT_BINARY_DIR}/compat_pages.cpp arguments.cpp compat_check.cpp config.cpp config_names.cpp config_options.cpp config_backend.cpp
  doctor.cpp
  fleet.cpp fleet_roll.cpp rebalance_plan.cpp launch_plan.cpp launch_settings.cpp node_commands.cpp rebalance_command.cpp program_log.cpp screen.cpp)
target_link_libraries(gossamer_config PUBLIC gossamer_gateway gossamer_backend_formats
  PRIVATE CLI11::CLI11 spdlog::spdlog tomlplusplus::tomlplusplus)

add_subdirectory(../load ${PROJECT_BINARY_DIR}/gateway/load)

set(chat ${PROJECT_SOURCE_DIR}/examples/chat)
add_executable(gossamer main.cpp bench_command.cpp bench_options.cpp cluster_command.cpp command_line.cpp emit_command.cpp supervisor.cpp
  ${chat}/chat_app.cpp ${chat}/hall.cpp ${chat}/words.cpp)
target_link_libraries(gossamer PRIVATE gossamer_config gossamer_backend gossamer_load gossamer_redis_emitter CLI11::CLI11)
target_compile_definitions(gossamer PRIVATE GOSSAMER_VERSION="${gossamer_VERSION}")
gossamer_use_jemalloc(gossamer)
set_target_properties(gossamer PROPERTIES RUNTIME_OUTPUT_DIRECTORY ${PROJECT_BINARY_DIR}/gateway)
foreach(target gossamer_config gossamer)
  target_compile_options(${target} PRIVATE -Wall -Wextra -Wpedantic)
endforeach()
