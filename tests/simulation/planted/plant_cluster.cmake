# Plants defects into copies of the sources of runtime/cluster, to test that the simulator finds them. Each is inactive
# until `gossamer::planted_defect` has its number.
#
#   cmake -DFROM=<runtime/cluster> -DTO=<folder> -P plant_cluster.cmake
cmake_minimum_required(VERSION 3.25)

include(${CMAKE_CURRENT_LIST_DIR}/planting.cmake)

# 201: a death does not end the wait of a request
plant(exchange.cpp "  requests_.member_gone(who);\n  acks_" "  if (!planted(201)) requests_.member_gone(who);\n  acks_")
# 202: a death does not end the wait for acks
plant(exchange.cpp "  acks_.member_gone(who);\n  owed_" "  if (!planted(202)) acks_.member_gone(who);\n  owed_")
# 203: a second ack of a socket counts again
plant(ack_gatherer.cpp "if (n.settled.contains(socket)) {" "if (!planted(203) && n.settled.contains(socket)) {")
# 204: lost credit is not requested again, so lost messages fill the window
plant(outgoing_link.cpp "if (settled()) query_at_ = now + settings_.query_after;"
  "if (settled()) query_at_ = planted(204) ? time_point::max() : now + settings_.query_after;")
plant(outgoing_link.cpp "    query_at_ = now + settings_.query_after;\n  }\n  if (settled())"
  "    query_at_ = planted(204) ? time_point::max() : now + settings_.query_after;\n  }\n  if (settled())")
# 205: the messages of a batch are in reverse order
plant(batch_queue.cpp "  bytes_ -= e.bytes;\n  return taken;"
  "  bytes_ -= e.bytes;\n  if (planted(205)) for (std::size_t i = 0; i < taken.size() / 2; ++i) std::swap(taken[i], taken[taken.size() - 1 - i]);\n  return taken;")
# 206: the messages of a repeated batch are delivered twice
plant(incoming_link.cpp "b.head.sequence < expected_) {" "(!planted(206) && b.head.sequence < expected_)) {")
# 207: lost messages are not reported to the sender
plant(incoming_link.cpp "assigned_, assigned_lost_, dropped_,"
  "assigned_, planted(207) ? 0 : assigned_lost_, planted(213) ? 0 : dropped_,")
# 208: messages that were lost with a connection are not reported
plant(exchange.cpp "  notice(peer, link_event::unconfirmed, at->second.out->connection_lost(++last_session_));"
  "  const auto gone_with_it = at->second.out->connection_lost(++last_session_);\n  if (!planted(208)) notice(peer, link_event::unconfirmed, gone_with_it);")
# 209: a request has no timeout
plant(exchange_turn.cpp "  requests_.expire(now);" "  if (!planted(209)) requests_.expire(now);")
plant(exchange_turn.cpp "std::min({requests_.deadline()," "std::min({planted(209) ? time_point::max() : requests_.deadline(),")
# 210: a link continues in the same session after its connection broke
plant(exchange.cpp "connection_lost(++last_session_)" "connection_lost(planted(210) ? at->second.out->session() : ++last_session_)")
# 211: a sender ignores the size of the window
plant(outgoing_link.cpp "flying_bytes() + queue_.next_bytes() <= *window_bytes_;"
  "(planted(211) || flying_bytes() + queue_.next_bytes() <= *window_bytes_);")
# 212: acks count as complete when the nodes have reported their numbers of sockets
plant(ack_gatherer.cpp "  n->expected = m.count;\n" "  n->expected = planted(212) ? 0 : m.count;\n")
# 213 (above): messages that were dropped for a held lane are not reported
# 214: a node uses its own window for what it sends
plant(exchange.cpp "open(*version, p.its_hello->window_bytes)"
  "open(*version, planted(214) ? settings_.link.window_bytes : p.its_hello->window_bytes)")
# 215: a node uses its newest version, even if the peer does not know it
plant(exchange.cpp "if (version) p.out->open(*version," "if (version) p.out->open(planted(215) ? settings_.versions.newest : *version,")
# 216: a lane that stands still may use the whole window
plant(incoming_link.cpp "return b.size_bytes != 0 &&" "return !planted(216) && b.size_bytes != 0 &&")
# 217: messages do not say on which change of the directory they depend
plant(exchange.cpp "link.push(*record, head_, how, now)" "link.push(*record, planted(217) ? 0 : head_, how, now)")
# 218: a node sends its hello only once
plant(exchange.cpp "asks ? now + settings_.link.query_after : time_point::max()"
  "asks && !planted(218) ? now + settings_.link.query_after : time_point::max()")
# 219: what a peer must do later is forgotten
plant(exchange_turn.cpp "if (due != time_point::max()) dues_.emplace" "if (!planted(219) && due != time_point::max()) dues_.emplace")
