gossamer_bench(fan_out_bench fan_out_bench.cpp LIBS gossamer_actors gossamer_http)
add_executable(actor_workloads actor_workloads.cpp)
target_link_libraries(actor_workloads PRIVATE gossamer_store)
# The workloads instantiate templates of the product, so they must not get the tests' quicker flags.
target_compile_options(actor_workloads PRIVATE $<$<CONFIG:Release>:-O2>)
