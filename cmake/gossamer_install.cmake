# The umbrella gossamer::gossamer, `cmake --install`, find_package(gossamer), pkg-config, and the Debian packages.
# Included once all libraries exist.

get_property(libraries GLOBAL PROPERTY gossamer_libraries)
add_library(gossamer_everything INTERFACE)
target_link_libraries(gossamer_everything INTERFACE ${libraries})
add_library(gossamer::gossamer ALIAS gossamer_everything)

if(NOT GOSSAMER_INSTALL)
  return()
endif()

include(CMakePackageConfigHelpers)
set(package ${CMAKE_INSTALL_LIBDIR}/cmake/gossamer)

# gossamer_installed(NAME LINKS libraries... WITHOUT libraries... FROM libraries...): one library with the objects of those in FROM and of
# what they need, except of those in WITHOUT. Installed as gossamer::NAME: an archive, or with BUILD_SHARED_LIBS a shared library.
function(gossamer_installed name)
  cmake_parse_arguments(arg "" "" "FROM;WITHOUT;LINKS" ${ARGN})
  gossamer_parts_of(parts others ${arg_FROM})
  if(arg_WITHOUT)
    gossamer_parts_of(not_here none ${arg_WITHOUT})
    list(REMOVE_ITEM parts ${not_here})
  endif()
  list(TRANSFORM parts REPLACE "(.+)" "$<TARGET_OBJECTS:\\1>")
  set(target installed_${name})
  add_library(${target} ${parts})
  # Releases are compatible in source only, so each one has its own soname.
  set_target_properties(${target} PROPERTIES LINKER_LANGUAGE CXX EXPORT_NAME ${name} VERSION ${PROJECT_VERSION}
    SOVERSION ${PROJECT_VERSION_MAJOR}.${PROJECT_VERSION_MINOR})
  if(name STREQUAL gossamer)
    set_target_properties(${target} PROPERTIES OUTPUT_NAME gossamer)
  else()
    set_target_properties(${target} PROPERTIES OUTPUT_NAME gossamer_${name})
    # A program's RUNPATH does not apply to what its libraries need, so each finds libgossamer beside itself.
    set_property(TARGET ${target} APPEND PROPERTY INSTALL_RPATH $ORIGIN)
  endif()
  set(public ${gossamer_public_folders} gateway/testing/include)
  list(TRANSFORM public PREPEND ${PROJECT_SOURCE_DIR}/)
  target_include_directories(${target} INTERFACE "$<BUILD_INTERFACE:${public}>" $<INSTALL_INTERFACE:${CMAKE_INSTALL_INCLUDEDIR}>)
  target_compile_features(${target} INTERFACE cxx_std_23)
  # What public headers include. A program that links a shared library needs nothing else.
  set(in_headers Threads::Threads Boost::headers Boost::json fmt::fmt caf::core caf::io)
  foreach(one IN LISTS others)
    if(one IN_LIST in_headers OR NOT BUILD_SHARED_LIBS)
      target_link_libraries(${target} PUBLIC ${one})
    else()
      target_link_libraries(${target} PRIVATE ${one})
    endif()
  endforeach()
  target_link_libraries(${target} PUBLIC ${arg_LINKS})
  install(TARGETS ${target} EXPORT gossamer COMPONENT dev
    ARCHIVE DESTINATION ${CMAKE_INSTALL_LIBDIR} LIBRARY DESTINATION ${CMAKE_INSTALL_LIBDIR})
endfunction()

gossamer_installed(gossamer FROM ${libraries})
gossamer_installed(testing FROM gossamer_testing WITHOUT ${libraries} LINKS installed_gossamer)
gossamer_installed(redis_emitter FROM gossamer_redis_emitter)  # brings no server
if(TARGET gossamer_store)
  gossamer_installed(store FROM gossamer_store WITHOUT ${libraries} LINKS installed_gossamer)
endif()
if(TARGET gossamer_tokens)
  gossamer_installed(tokens FROM gossamer_tokens WITHOUT ${libraries} LINKS installed_gossamer)
endif()

install(EXPORT gossamer NAMESPACE gossamer:: DESTINATION ${package} FILE gossamer-targets.cmake COMPONENT dev)
configure_package_config_file(${CMAKE_CURRENT_LIST_DIR}/gossamer-config.cmake.in
  ${PROJECT_BINARY_DIR}/gossamer-config.cmake INSTALL_DESTINATION ${package})
# A program that asks for one release works with every later one.
write_basic_package_version_file(${PROJECT_BINARY_DIR}/gossamer-config-version.cmake
  COMPATIBILITY AnyNewerVersion)
install(FILES ${PROJECT_BINARY_DIR}/gossamer-config.cmake
  ${PROJECT_BINARY_DIR}/gossamer-config-version.cmake
  ${CMAKE_CURRENT_LIST_DIR}/gossamer_dependencies.cmake ${CMAKE_CURRENT_LIST_DIR}/FindCAF.cmake
  DESTINATION ${package} COMPONENT dev)
install(DIRECTORY ${CMAKE_CURRENT_LIST_DIR}/caf_patch DESTINATION ${package} COMPONENT dev)

# For builds without CMake.
file(RELATIVE_PATH to_prefix /${CMAKE_INSTALL_LIBDIR}/pkgconfig /)
string(REGEX REPLACE "/$" "" to_prefix ${to_prefix})
configure_file(${CMAKE_CURRENT_LIST_DIR}/gossamer.pc.in ${PROJECT_BINARY_DIR}/gossamer.pc @ONLY)
install(FILES ${PROJECT_BINARY_DIR}/gossamer.pc DESTINATION ${CMAKE_INSTALL_LIBDIR}/pkgconfig COMPONENT dev)

foreach(folder ${gossamer_public_folders} gateway/testing/include)
  install(DIRECTORY ${PROJECT_SOURCE_DIR}/${folder}/ DESTINATION ${CMAKE_INSTALL_INCLUDEDIR} COMPONENT dev FILES_MATCHING PATTERN *.hpp)
endforeach()

# The server program, when this build has it.
if(TARGET gossamer)
  set(GOSSAMER_OPTIMIZED_PROGRAM "" CACHE FILEPATH "A program from deploy/optimize.sh, to install in the place of this build's")
  if(GOSSAMER_OPTIMIZED_PROGRAM)
    install(PROGRAMS ${GOSSAMER_OPTIMIZED_PROGRAM} DESTINATION ${CMAKE_INSTALL_BINDIR} RENAME gossamer COMPONENT program)
  else()
    install(TARGETS gossamer RUNTIME DESTINATION ${CMAKE_INSTALL_BINDIR} COMPONENT program)
  endif()
  # deploy/make-archive.sh takes the addon for Node from this folder, which is the same on every architecture.
  install(TARGETS gossamer_descriptors LIBRARY DESTINATION lib/gossamer COMPONENT program)
  get_target_property(man_page gossamer GOSSAMER_MAN_PAGE)
  if(man_page)
    install(FILES ${man_page} DESTINATION ${CMAKE_INSTALL_MANDIR}/man1 COMPONENT program)
  endif()
  set(units ${PROJECT_SOURCE_DIR}/deploy/systemd)
  configure_file(${units}/gossamer@.service.in ${PROJECT_BINARY_DIR}/gossamer@.service @ONLY)
  install(FILES ${PROJECT_BINARY_DIR}/gossamer@.service ${units}/gossamer@.socket DESTINATION lib/systemd/system COMPONENT program)
  install(FILES ${units}/90-gossamer.conf DESTINATION ${CMAKE_INSTALL_DATADIR}/gossamer COMPONENT program)
  install(FILES ${PROJECT_SOURCE_DIR}/LICENSE DESTINATION ${CMAKE_INSTALL_DATADIR}/doc/gossamer COMPONENT program)
  install(DIRECTORY ${PROJECT_SOURCE_DIR}/examples/chat/web DESTINATION ${CMAKE_INSTALL_DATADIR}/gossamer COMPONENT program)
  option(GOSSAMER_BROWSER_CLIENT "Fetch the browser client and the Admin UI from npm, and install them" OFF)
  if(GOSSAMER_BROWSER_CLIENT)
    add_custom_target(browser_client ALL COMMAND ${PROJECT_SOURCE_DIR}/deploy/client/fetch.sh ${PROJECT_BINARY_DIR}/client)
    install(DIRECTORY ${PROJECT_BINARY_DIR}/client DESTINATION ${CMAKE_INSTALL_DATADIR}/gossamer COMPONENT program
      PATTERN .lock EXCLUDE)
  endif()
endif()
install(FILES ${PROJECT_SOURCE_DIR}/LICENSE DESTINATION ${CMAKE_INSTALL_DATADIR}/doc/gossamer-dev COMPONENT dev)

include(${CMAKE_CURRENT_LIST_DIR}/gossamer_packages.cmake)
