add_library(gossamer_lanes STATIC acceptor.cpp actor_census_caf.cpp actor_clock_caf.cpp actor_faults.cpp actor_runtime_caf.cpp actors_caf.cpp
  cgroup.cpp current_handler.cpp drain.cpp errc.cpp inbox.cpp lane.cpp lane_core.cpp lane_group.cpp lane_pause.cpp
  lane_report.cpp lane_times.cpp lane_unit_caf.cpp lane_wake.cpp lane_watch.cpp left_behind.cpp poller.cpp
  printer_filter_caf.cpp running_actor_caf.cpp scheduler_caf.cpp silence.cpp silence_checks.cpp socket_address.cpp
  steal_timer.cpp timer_wheel.cpp watchdog.cpp)
gossamer_library(gossamer_lanes)
target_link_libraries(gossamer_lanes PUBLIC gossamer_base Boost::headers Threads::Threads caf::core)
