add_library(gossamer_chat STATIC chat_app.cpp hall.cpp transcript.cpp words.cpp)
target_link_libraries(gossamer_chat PUBLIC gossamer_gateway)
target_include_directories(gossamer_chat PUBLIC ${CMAKE_CURRENT_SOURCE_DIR})
target_compile_options(gossamer_chat PRIVATE -Wall -Wextra -Wpedantic)
