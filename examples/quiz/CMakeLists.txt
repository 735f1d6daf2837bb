add_executable(quiz main.cpp)
target_link_libraries(quiz PRIVATE gossamer_gateway)
target_compile_options(quiz PRIVATE -Wall -Wextra -Wpedantic)
target_compile_definitions(quiz PRIVATE QUIZ_WEB_DIR="${CMAKE_CURRENT_SOURCE_DIR}/web")
