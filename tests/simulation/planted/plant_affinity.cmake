# Plants defects into copies of the sources of runtime/affinity, as plant_recovery.cmake does.
cmake_minimum_required(VERSION 4.4)

include(${CMAKE_CURRENT_LIST_DIR}/planting.cmake)

# 501: the keys of a restarting child are free at once
plant(key_table.cpp "now < entry->second.time + wait" "now < entry->second.time + wait && !planted(501)")
# 502: an older unused key wins over a used key
plant(key_table.cpp "!entry.terms.is_used," "!entry.terms.is_used && !planted(502),")
# 503: a minority takes keys
plant(key_table.cpp "= members.has_quorum" "= members.has_quorum || planted(503)")
plant(key_table.cpp "- peer_count >= members_min_" "- peer_count >= (planted(503) ? 0 : members_min_)")
# 504: a claimant waits for no vote
plant(key_table.cpp "(has_won(key, pending))" "(has_won(key, pending) || planted(504))")
# 505: a node without a lease goes on holding its keys
plant(key_table.cpp "(lacks_lease_ && !lacked_lease)" "(lacks_lease_ && !lacked_lease && !planted(505))")
# 506: the keys of an absent node are free although it may return
plant(key_table.cpp "  if (keeps_orphans()) return" "  if (keeps_orphans() && !planted(506)) return")
# 507: a side takes keys without the votes of most hosts
plant(key_table.cpp "  const auto counts = " "  if (planted(507)) return true;\n  const auto counts = ")
