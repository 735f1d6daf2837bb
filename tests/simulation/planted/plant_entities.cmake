# Plants defects into copies of the sources of runtime/entities, to test that the simulator finds them. Each is inactive
# until `gossamer::planted_defect` has its number.
#
#   cmake -DFROM=<runtime/entities> -DTO=<folder> -P plant_entities.cmake
cmake_minimum_required(VERSION 4.4)

include(${CMAKE_CURRENT_LIST_DIR}/planting.cmake)

# 304: no node answers that a shard is busy
plant(shard_ownership.cpp "if (message.digest != placement_.digest() || shards_[i].is_busy())"
  "if (!planted(304) && (message.digest != placement_.digest() || shards_[i].is_busy()))")
# 305: a new term ignores the terms of others
plant(shard_ownership.cpp "      state.term = clock_;" "      state.term = planted(305) ? round_ : clock_;")
# 306: a call without an answer is sent again
plant(entity_calls.cpp "    freed_shards.insert(pending.shard);\n"
  "    freed_shards.insert(pending.shard);
    if (planted(306) && is_sent) driver_.send(pending.sent_to.node, pending.message);\n")
# 307: calls of a new term overtake those that will come back
plant(entity_calls.cpp "if (shard_route.earlier.contains(pending.message.key))"
  "if (!planted(307) && shard_route.earlier.contains(pending.message.key))")
# 308: a call that was sent ends as not applied
plant(entity_calls.cpp "is_sent ? call_status::unknown" "is_sent && !planted(308) ? call_status::unknown")
# 309: stored entities do not load again after a merge
plant(shard_ownership.cpp "driver_.reload(" "if (!planted(309)) driver_.reload(")
# 310: a copy that moves forgets when it was created
plant(moved_entities.cpp "writer(entity.copy.created_in," "writer(planted(310) ? 0 : entity.copy.created_in,")
# 311: a shard that nobody holds is served without a majority
plant(shard_ownership.cpp "state.may_serve && !is_sole(state)" "state.may_serve && !planted(311) && !is_sole(state)")
# 312: a majority does not wait for states that have no copy
plant(shard_ownership.cpp "!planted(311) && " "!planted(311) && !(planted(312) && roster_.votes.may_take()) && ")
# 313: a node serves on without its lease
plant(shard_ownership.cpp "if (has_lapsed) state.term = 0;" "if (has_lapsed && !planted(313)) state.term = 0;")
