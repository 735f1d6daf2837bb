gossamer_test(lanes_unit_test cgroup_test.cpp inbox_test.cpp read_share_test.cpp timer_wheel_test.cpp lane_test.cpp lane_bounds_test.cpp silence_test.cpp LIBS gossamer_lanes)
gossamer_test(lanes_actor_test actors_caf_test.cpp actor_runtime_caf_test.cpp scheduler_caf_test.cpp LIBS gossamer_lanes LABEL actor TIER extended)
