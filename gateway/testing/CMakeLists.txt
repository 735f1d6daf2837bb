# For tests of programs; not part of gossamer::gossamer.
add_library(gossamer_testing STATIC client.cpp memory_websocket.cpp memory_network.cpp testing_requests.cpp server_caf.cpp wire.cpp world.cpp)
gossamer_library(gossamer_testing SEPARATE)
target_include_directories(gossamer_testing PUBLIC $<BUILD_INTERFACE:${CMAKE_CURRENT_SOURCE_DIR}/include>)
target_link_libraries(gossamer_testing PUBLIC gossamer_gateway)
