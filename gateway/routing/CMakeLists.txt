add_library(gossamer_routing STATIC
    arguments.cpp arguments_text.cpp ready_middleware_compression.cpp disk_files.cpp dispatch.cpp
    error.cpp guards.cpp plan.cpp ready_middleware.cpp responder.cpp route_function.cpp
    route_pattern.cpp router.cpp table.cpp)
gossamer_library(gossamer_routing)
target_link_libraries(gossamer_routing PUBLIC gossamer_actors gossamer_http gossamer_transport)
