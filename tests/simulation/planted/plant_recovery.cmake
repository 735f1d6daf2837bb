# Plants defects into copies of the sources of runtime/recovery, to test that the simulator finds them. Each is inactive
# until `gossamer::planted_defect` has its number.
#
#   cmake -DFROM=<runtime/recovery> -DTO=<folder> -P plant_recovery.cmake
cmake_minimum_required(VERSION 4.4)

include(${CMAKE_CURRENT_LIST_DIR}/planting.cmake)

# 301: a session that moves without a barrier gets no cursor
plant(cursor_table.cpp "} else if (!cut.has_barrier) {" "} else if (!cut.has_barrier && !planted(301)) {")
# 302: a source waits only for its own barrier
plant(session_handover.cpp "|| awaits_barriers(handover, now))"
  "|| (planted(302) ? !handover.stamps.contains(roster_.self) : awaits_barriers(handover, now)))")
# 303: a target keeps the events before the barriers
plant(session_handover.cpp "std::move(handover.states), handover.stamps," "std::move(handover.states), planted(303) ? barrier_stamps{} : handover.stamps,")
