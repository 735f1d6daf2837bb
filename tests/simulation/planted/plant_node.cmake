# Plants defects into copies of the sources of runtime/node, to test that the simulator finds them. Each is inactive
# until `gossamer::planted_defect` has its number. Those above 300 need sessions or entities.
#
#   cmake -DFROM=<runtime/node> -DTO=<folder> -P plant_node.cmake
cmake_minimum_required(VERSION 4.4)

include(${CMAKE_CURRENT_LIST_DIR}/planting.cmake)

# 251: a late first meeting is no gap
plant(gap_detector.cpp "if (first_client_at_ <=" "if (!planted(251) && first_client_at_ <=")
# 252: an event that a late join has missed is no gap
plant(gap_detector.cpp "if (had_joined(" "if (!planted(252) && had_joined(")
# 253: events do not go to members that are down
plant(target_selector.cpp "targets.insert(targets.end(), exchange_.absent()" "if (!planted(253)) targets.insert(targets.end(), exchange_.absent()")
# 351: two new nodes that meet have joined
plant(join_rule.cpp "has_joined_member |= " "has_joined_member |= planted(351) || ")
