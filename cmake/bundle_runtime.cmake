# cpack runs this on the files of the program's package. It adds the compiler's runtime libraries and their licence.
# The program names both libraries itself, so the loader gives the same copies to CAF and to the system's other C++ libraries.
set(prefix ${CPACK_TEMPORARY_DIRECTORY}/program/usr)
set(folder ${prefix}/lib/gossamer)
set(CMAKE_EXECUTE_PROCESS_COMMAND_ERROR_IS_FATAL ANY)

foreach(library libstdc++.so.6 libgcc_s.so.1)
  execute_process(COMMAND ${CPACK_GOSSAMER_COMPILER} -print-file-name=${library} OUTPUT_VARIABLE file OUTPUT_STRIP_TRAILING_WHITESPACE)
  execute_process(COMMAND strip -o ${folder}/${library} ${file})
  file(CHMOD ${folder}/${library} PERMISSIONS OWNER_READ OWNER_WRITE GROUP_READ WORLD_READ)
endforeach()

# A compiler may have added its own folder as a run path. The loader knows $ORIGIN only where /proc is mounted.
file(GLOB libraries ${folder}/*)
execute_process(COMMAND patchelf --remove-rpath ${libraries})
# Unlike DT_RUNPATH, DT_RPATH comes before an older library in LD_LIBRARY_PATH.
execute_process(COMMAND patchelf --force-rpath --set-rpath $ORIGIN/../lib/gossamer:/usr/lib/gossamer ${prefix}/bin/gossamer)

set(version ${CPACK_GOSSAMER_COMPILER_VERSION})
configure_file(${CMAKE_CURRENT_LIST_DIR}/gcc-runtime.txt.in ${prefix}/share/doc/gossamer/gcc-runtime.txt @ONLY)
