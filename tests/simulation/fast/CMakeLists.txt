# The simulator, and tests that need thousands of runs. They are optimised and have no sanitizers,
# whatever the build uses. So the pure folders are compiled again here.
set_directory_properties(PROPERTIES COMPILE_OPTIONS "${gossamer_prefix_map}" LINK_OPTIONS "")
if(GOSSAMER_MOLD)
  add_link_options(-fuse-ld=mold)
endif()
set(CMAKE_CXX_FLAGS_DEBUG "-O1")

set(product_sources "")
foreach(folder base membership directory quorum cluster links_crypto recovery shards entities presence history affinity)
  gossamer_sources_of(files gossamer_${folder})
  list(APPEND product_sources ${files})
endforeach()
foreach(file final_messages gap_detector join_rule metadata_publisher node_core node_metadata node_votes partial_partition service_hub
    interest_confirmations removal_ledger service_hub_tunnels service_tunnel target_selector)
  list(APPEND product_sources ${PROJECT_SOURCE_DIR}/runtime/node/${file}.cpp)
endforeach()

# The product is one object of the archive. The test with planted defects brings its own, so the linker leaves this one out.
add_library(simulation_fast STATIC ${product_sources} ${simulation_sources} ${history_sources})
set_target_properties(simulation_fast PROPERTIES UNITY_BUILD ON UNITY_BUILD_MODE GROUP)
set_source_files_properties(${product_sources} PROPERTIES UNITY_GROUP product)
set_source_files_properties(${simulation_sources} ${history_sources} PROPERTIES UNITY_GROUP simulator)
list(TRANSFORM gossamer_public_folders PREPEND ${PROJECT_SOURCE_DIR}/ OUTPUT_VARIABLE public)
target_include_directories(simulation_fast PUBLIC ${PROJECT_SOURCE_DIR} ${public})
target_include_directories(simulation_fast SYSTEM PRIVATE ${CEREAL_INCLUDE_DIR})
target_compile_options(simulation_fast PRIVATE -Wall -Wextra)
target_link_libraries(simulation_fast PUBLIC Boost::headers fmt::fmt PRIVATE OpenSSL::Crypto)

add_library(simulation_scale STATIC ../scale.cpp ../scale_node.cpp)
gossamer_unity(simulation_scale)
target_compile_options(simulation_scale PRIVATE -Wall -Wextra)
target_link_libraries(simulation_scale PUBLIC simulation_fast)

add_executable(simulation ../main.cpp)
find_package(Threads REQUIRED)
target_link_libraries(simulation PRIVATE simulation_scale Threads::Threads)

# The runs that every change must pass.
function(simulation_run name)
  gossamer_suite(${name} COMMAND $<TARGET_FILE:simulation> ${ARGN} --threads 1 TIER full LABEL slow TIMEOUT 1800 COST 250)
endfunction()
simulation_run(simulation_nodes --count 50 --minutes 0.5)
simulation_run(simulation_membership --of membership --count 350)
gossamer_suite(simulation_handover COMMAND $<TARGET_FILE:simulation> --of handover --count 50 --minutes 0.25
  TIER full LABEL slow COST 10)
gossamer_suite(simulation_presence COMMAND $<TARGET_FILE:simulation> --of presence --count 100 --minutes 0.5
  TIER full LABEL slow COST 10)
gossamer_suite(simulation_affinity COMMAND $<TARGET_FILE:simulation> --of affinity --count 40 --minutes 0.25
  TIER full LABEL slow COST 5)
gossamer_suite(simulation_history COMMAND $<TARGET_FILE:simulation> --of history --count 100 --minutes 0.25
  TIER full LABEL slow COST 15)

gossamer_suite(simulation_copies COMMAND $<TARGET_FILE:simulation> --of copies --count 40 --minutes 1
  TIER full LABEL slow COST 15)
gossamer_suite(simulation_singleton COMMAND $<TARGET_FILE:simulation> --of singleton --count 100 --minutes 0.25
  TIER full LABEL slow COST 10)
gossamer_suite(simulation_callers COMMAND $<TARGET_FILE:simulation> --of handover --callers --count 30 --minutes 0.25
  TIER full LABEL slow COST 10)
gossamer_suite(simulation_copies_callers COMMAND $<TARGET_FILE:simulation> --of copies --callers --count 20 --minutes 1
  TIER full LABEL slow COST 10)
gossamer_test(simulation_figures_test ../figures_test.cpp LIBS simulation_scale LABEL slow TIER full COST 60)
add_subdirectory(../planted planted)
