# Only clang has libFuzzer. It gets the standard library of the g++ in PATH, instead of the system's older one.
if(NOT CMAKE_CXX_COMPILER_ID STREQUAL Clang OR CMAKE_CXX_COMPILER_VERSION VERSION_LESS 22)
  message(FATAL_ERROR "GOSSAMER_FUZZ needs clang 22, but ${CMAKE_CXX_COMPILER} is ${CMAKE_CXX_COMPILER_ID} ${CMAKE_CXX_COMPILER_VERSION}")
endif()
execute_process(COMMAND g++ -print-libgcc-file-name OUTPUT_VARIABLE libgcc COMMAND_ERROR_IS_FATAL ANY)
cmake_path(GET libgcc PARENT_PATH gcc_folder)
add_compile_options(--gcc-install-dir=${gcc_folder} -fsanitize=fuzzer-no-link)  # The fuzzer sees which branches an input reaches.
add_link_options(--gcc-install-dir=${gcc_folder} LINKER:-rpath,${gcc_folder})
