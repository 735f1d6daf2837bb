# Plants defects into copies of the sources of runtime/directory, to test that the simulator finds
# them. Each is inactive until `gossamer::planted_defect` has its number.
#
#   cmake -DFROM=<runtime/directory> -DTO=<folder> -P plant_directory.cmake
cmake_minimum_required(VERSION 4.4)
include(${CMAKE_CURRENT_LIST_DIR}/planting.cmake)

# 101: a room is withdrawn as soon as its last member leaves
plant(local_interest.cpp "lingering_.push_back({now + hysteresis_, hash});"
  "lingering_.push_back({planted(101) ? now : now + hysteresis_, hash});")
plant(local_interest.cpp "if (state->members == 0 && since < hysteresis_) {"
  "if (!planted(101) && state->members == 0 && since < hysteresis_) {")
# 102: a different digest causes no repair
plant(room_directory_reader.cpp "if (!reads.is_complete || incoming.root == "
  "if (planted(102) || !reads.is_complete || incoming.root == ")
# 103: the table of a replaced boot is kept, like that of a dead node
plant(room_directory_members.cpp "    case member_change::replaced: purge(identity.id); break;"
  "    case member_change::replaced: if (!planted(103)) purge(identity.id); else if (entry != peers_.end() && entry->second.is_up) lose(now, entry->second); break;")
# 104: a table is trusted before its sync has ended
plant(room_directory_reader.cpp "  reads.is_complete = false;\n  for (const section& bucket_section : incoming.sections) {"
  "  reads.is_complete = planted(104);\n  reads.current |= reads.is_complete;\n  for (const section& bucket_section : incoming.sections) {")
# 106: dead nodes remain targets
plant(room_directory_members.cpp "  if (peer_state.reads.slot) remote_.set_counting(*peer_state.reads.slot, false);\n  refresh(peer_state);"
  "  if (peer_state.reads.slot && !planted(111)) remote_.set_counting(*peer_state.reads.slot, false);\n  if (!planted(106)) refresh(peer_state);")
# 107: a suspicion purges the table of the node
plant(room_directory_members.cpp "    case member_change::suspected:\n"
  "    case member_change::suspected: if (planted(107)) purge(identity.id); break;\n")
# 108: the tables of dead nodes are kept forever
plant(room_directory_members.cpp "  peer_state.purge_at = now + settings_.dead_hold;"
  "  peer_state.purge_at = planted(108) ? never : now + settings_.dead_hold;")
# 109: interest is not flushed before data
plant(room_directory.cpp "  if (ask || flush_at_ != never || now >= counts_at_) publish("
  "  if (!planted(109) && (ask || flush_at_ != never || now >= counts_at_)) publish(")
# 110: the changes that data depends on are ignored
plant(room_directory_reader.cpp "  if (reads.slot && seq > std::max(reads.applied, reads.needed)) {"
  "  if (!planted(110) && reads.slot && seq > std::max(reads.applied, reads.needed)) {")
# 111 (above): the sockets of dead nodes still count
# 112: a stream that resumes skips one change
plant(room_directory_writer.cpp "    writes.sent = writes.acked = request.seq;"
  "    writes.sent = writes.acked = request.seq + (planted(112) && request.seq < log_.head() ? 1 : 0);")
# 113: an incomplete table is trusted
plant(room_directory_members.cpp "is_filtered = synced &&" "is_filtered = (synced || planted(113)) &&")
# 114: old entries of a bucket stay after its sync
plant(room_directory_reader.cpp "  if (bucket_section.fresh) remote_" "  if (bucket_section.fresh && !planted(114)) remote_")
# 115: other nodes only learn of growing counts
plant(own_counts.cpp "    if (current == before) continue;"
  "    if (current == before || (planted(115) && current < before)) continue;")
# 116: a node that was asked to join does not count before it publishes its interest
plant(expected_interest.cpp "  expire(now);\n  const time_point until" "  if (planted(116)) return;\n  expire(now);\n  const time_point until")
# 117: each of several updates claims to be the last
plant(room_directory_writer.cpp "has_more || left > 0" "has_more || (!planted(117) && left > 0)")
# 118: a node filters for a peer although it has told that peer that it sends everything
plant(room_directory_members.cpp "&& peer_state.reads.choice.filters();" "&& (planted(118) || peer_state.reads.choice.filters());")
# 119: a node filters again without asking for the deferred joins
plant(room_directory_reader.cpp "  ask(peer_state, now);\n  return true;"
  "  if (planted(119) && reads.choice.filters()) refresh(peer_state); else ask(peer_state, now);\n  return true;")
