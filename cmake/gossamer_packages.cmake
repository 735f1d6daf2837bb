# `cpack` makes two Debian packages: gossamer, the program, and gossamer-dev, the library. Use the preset `package`.
# Their names have no version, so a later release replaces an earlier one. They share no file, and the program links the library
# statically, so neither package depends on the other's version.
set(CPACK_GENERATOR DEB)
set(CPACK_PACKAGE_NAME gossamer)
set(CPACK_PACKAGE_CONTACT "gossamer developers <gossamer@example.org>")
set(CPACK_PACKAGE_DESCRIPTION_SUMMARY "${PROJECT_DESCRIPTION}")
set(CPACK_RESOURCE_FILE_LICENSE ${PROJECT_SOURCE_DIR}/LICENSE)
set(CPACK_PACKAGING_INSTALL_PREFIX /usr)
set(CPACK_STRIP_FILES ON)
set(CPACK_COMPONENTS_ALL dev program)
set(CPACK_DEB_COMPONENT_INSTALL ON)
set(CPACK_DEBIAN_FILE_NAME DEB-DEFAULT)
set(CPACK_DEBIAN_PROGRAM_PACKAGE_NAME gossamer)
set(CPACK_DEBIAN_PROGRAM_PACKAGE_SECTION net)
set(CPACK_DEBIAN_PROGRAM_PACKAGE_SHLIBDEPS ON)
# The program's package brings the compiler's runtime libraries, which are newer than Debian's.
set(CPACK_PRE_BUILD_SCRIPTS ${CMAKE_CURRENT_LIST_DIR}/bundle_runtime.cmake)
set(CPACK_GOSSAMER_COMPILER ${CMAKE_CXX_COMPILER})
set(CPACK_GOSSAMER_COMPILER_VERSION ${CMAKE_CXX_COMPILER_VERSION})
set(CPACK_DEBIAN_PROGRAM_PACKAGE_DEPENDS "procps, ca-certificates")  # /bin/kill for `systemctl reload`; https hooks
set(CPACK_DEBIAN_DEV_PACKAGE_NAME gossamer-dev)
set(CPACK_DEBIAN_DEV_PACKAGE_SECTION libdevel)
# What its headers and its archive need, except GCC 16, which Debian lacks. The names of Boost's packages have its version.
set(boost ${Boost_VERSION_MAJOR}.${Boost_VERSION_MINOR})
string(JOIN ", " CPACK_DEBIAN_DEV_PACKAGE_DEPENDS
  "libboost${boost}-dev" "libboost-json${boost}-dev" libcaf-dev libfmt-dev libssl-dev zlib1g-dev
  libbrotli-dev libc-ares-dev libhiredis-dev prometheus-cpp-dev pkg-config)
set(CPACK_DEBIAN_DEV_PACKAGE_RECOMMENDS "libcurl4-openssl-dev, libpq-dev, libsqlite3-dev")  # for gossamer::tokens and ::store
include(CPack)
