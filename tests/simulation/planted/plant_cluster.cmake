# Plants defects into copies of the sources of runtime/cluster, to test that the simulator finds them. Each is inactive
# until `gossamer::planted_defect` has its number.
#
#   cmake -DFROM=<runtime/cluster> -DTO=<folder> -P plant_cluster.cmake
cmake_minimum_required(VERSION 4.4)

include(${CMAKE_CURRENT_LIST_DIR}/planting.cmake)

# 201: a request waits for a member that is held
plant(request_tracker.cpp "  requests_.member_silent(" "  if (!planted(201)) requests_.member_silent(")
# 202: a broadcast waits for the acks of a member that is held
plant(request_tracker.cpp "  acks_.member_silent(" "  if (!planted(202)) acks_.member_silent(")
# 203: a second ack of a socket counts again
plant(ack_gatherer.cpp "if (node.settled.contains(socket)) {" "if (!planted(203) && node.settled.contains(socket)) {")
# 204: an idle link has no heartbeats
plant(outgoing_link.cpp "time_point::min() : heartbeat_at();"
  "time_point::min() : planted(204) && !resuming_ ? time_point::max() : heartbeat_at();")
# 205: a receiver skips a missing batch without a gap
plant(incoming_link.cpp "  if (decoded.head.sequence > expected_)"
  "  if (planted(205)) (void)advance_over(decoded.head.sequence, decoded.head.bytes_before);\n  if (decoded.head.sequence > expected_)")
# 206: the messages of a repeated batch are delivered twice
plant(incoming_link.cpp "|| end <= expected_" "|| (!planted(206) && end <= expected_)")
plant(incoming_link.cpp "return numbered.sequence < expected_;" "return !planted(206) && numbered.sequence < expected_;")
# 207: a receiver does not notice discarded messages
plant(peer_channel.cpp "if (losses.lost != 0 ||" "if ((losses.lost != 0 && !planted(207)) ||")
# 208: a broken connection discards what is not confirmed
plant(outgoing_link.cpp "  resuming_ = true;\n"
  "  if (planted(208) && !resuming_) (void)discard(gap_cause::reset);\n  resuming_ = true;\n")
# 209: a request has no timeout
plant(request_tracker.cpp "  requests_.expire(now);" "  if (!planted(209)) requests_.expire(now);")
plant(request_tracker.cpp "std::min(requests_.deadline()," "std::min(planted(209) ? time_point::max() : requests_.deadline(),")
# 210: nothing is held for a member that is down
plant(peer_channel.cpp "  reset(gap_cause::partition);"
  "  if (planted(210)) discard(gap_cause::partition);\n  reset(gap_cause::partition);")
# 211: a sender ignores the size of the window
plant(outgoing_link.cpp "return flying_bytes() == 0 ||" "return planted(211) || flying_bytes() == 0 ||")
# 212: acks count as complete when the nodes have reported their numbers of sockets
plant(ack_gatherer.cpp "  node->expected = report.count;\n" "  node->expected = planted(212) ? 0 : report.count;\n")
# 213: a reset is a gap although nothing is lost
plant(peer_channel.cpp "if (worst != retention::transient)" "if (planted(213) || worst != retention::transient)")
# 214: a node uses its own window for what it sends
plant(peer_channel.cpp "open(*version, greeting->window_bytes)"
  "open(*version, planted(214) ? context_.settings.link.window_bytes : greeting->window_bytes)")
# 216: a reset also drops the held messages
plant(peer_channel.cpp "if (kind != retention::held)" "if (planted(216) || kind != retention::held)")
# 217: answers do not name the members that are down
plant(exchange.cpp "if (is_held(id)) members" "if (!planted(217) && is_held(id)) members")
# 219: what a peer must do later is forgotten
plant(peer_schedule.cpp "if (load.due != time_point::max()) dues_.emplace" "if (!planted(219) && load.due != time_point::max()) dues_.emplace")
