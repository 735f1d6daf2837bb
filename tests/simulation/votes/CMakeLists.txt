# The search over the votes of hosts. It is optimised and has no sanitizers, whatever the build uses. It runs a copy of the
# sources, whose planted defects are inactive in all cases but one.
set_directory_properties(PROPERTIES COMPILE_OPTIONS "${gossamer_prefix_map};-O2" LINK_OPTIONS "")

set(from ${PROJECT_SOURCE_DIR}/runtime/quorum)
set(to ${CMAKE_CURRENT_BINARY_DIR}/runtime/quorum)
add_custom_command(OUTPUT ${to}/host_votes.cpp ${to}/list_policy.hpp
  COMMAND ${CMAKE_COMMAND} -DFROM=${from} -DTO=${to} -P ${CMAKE_CURRENT_SOURCE_DIR}/../planted/plant_quorum.cmake
  DEPENDS ../planted/plant_quorum.cmake ../planted/planting.cmake ${from}/host_votes.cpp ${from}/list_policy.hpp VERBATIM)

gossamer_test(vote_search_test vote_search_test.cpp vote_world.cpp ${to}/host_votes.cpp LABEL slow COST 3
  EXTENDED Many/* LONG Most/*)
target_include_directories(vote_search_test PRIVATE ${CMAKE_CURRENT_BINARY_DIR} ${PROJECT_SOURCE_DIR}
  ${PROJECT_SOURCE_DIR}/runtime/base/include)
gossamer_unity(vote_search_test)
