add_executable(http_app admin.cpp auth.cpp main.cpp sockets.cpp users.cpp)
target_link_libraries(http_app PRIVATE gossamer_gateway)
target_compile_options(http_app PRIVATE -Wall -Wextra -Wpedantic)
