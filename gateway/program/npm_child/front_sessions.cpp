// Routes the packets of this child's clients by namespace. A guest is a session of another child,
// which stands for the client at the worker that holds its key.
#include "gateway/program/npm_child/front_sessions.hpp"

#include "gateway/program/npm_child/limit_log.hpp"

#include <algorithm>

namespace gossamer::npm_child {
namespace {

using to_worker::session_event;

/// Each frame counts with this size besides its data, so that a flood of small frames is slowed.
constexpr std::size_t routed_frame_cost = 128;
/// Up to this amount may wait for a client, for a paused route or for a peer without any effect.
constexpr std::size_t routed_window_bytes = 64U << 10U;
/// A client that is charged this size waits until its queue has space again.
constexpr std::size_t endless_charge_bytes = std::size_t{1} << 30U;

/// Returns the namespace of a packet such as `2["move"]` or `51-/board,7["draw"]`.
std::string_view namespace_of_packet(std::string_view packet, int revision) {
  const bool has_attachments = packet.starts_with('5') || packet.starts_with('6');
  packet.remove_prefix(std::min(packet.size(), has_attachments ? packet.find('-') + 1 : 1));
  if (!packet.starts_with('/')) return "/";
  return packet.substr(0, packet.find_first_of(revision == 3 ? ",?" : ","));
}

void close_undeliverable(const std::shared_ptr<session_gate>& gate) {
  log_limit(gate->home(), "a client is closed, because another worker does not take its packets");
  gate->close(disconnect_reason::transport_error);
}

}  // namespace

front_sessions::routed_session* front_sessions::find(std::uint64_t number) {
  const auto entry = routed_.find(number);
  return entry == routed_.end() ? nullptr : &entry->second;
}

bool front_sessions::has_routes(std::uint64_t number) const {
  const auto entry = routed_.find(number);
  return entry != routed_.end() && !entry->second.routes.empty();
}

void front_sessions::notify(const guest_address& guest, session_event event,
                            disconnect_reason reason) {
  if (guest.number != 0)
    channel_.send(guest.node, to_worker::session_news{guest.number, event, reason});
}

// -- routes ---------------------------------------------------------------------------------------

void front_sessions::on_open(std::uint64_t number, const engine_session& session) {
  if (session.handshake()->header(guest_header)) pause_own(number, "");
}

void front_sessions::execute(const from_app::route_socket& message) {
  if (message.action != route_action::pause) return;
  pause_own(message.session, message.nsp);
  link_.send(to_app::outcome{message.number, /*is_complete=*/true});
}

void front_sessions::pause_own(std::uint64_t number, std::string_view nsp) {
  const app_session* const own_session = sessions_.find(number);
  if (own_session == nullptr) return;
  const auto gate = own_session->gate;
  routed_session& session = routed_.try_emplace(number, routed_session{gate}).first->second;
  if (session.routes.size() == routes_max) {
    log_limit(gate->home(), "a client is closed, because 1,024 of its sockets have moved");
    return gate->close(disconnect_reason::transport_error);
  }
  session.routes[std::string(nsp)].paused_at = gate->home().now();
}

void front_sessions::receive(const node_id& sender, const to_worker::route& message) {
  const guest_address guest{sender, message.guest};
  routed_session* const session = find(message.session);
  if (session == nullptr || !session->routes.contains(message.nsp))
    return notify(guest, session_event::closed, disconnect_reason::transport_close);
  route& nsp_route = session->routes.find(message.nsp)->second;
  if (message.action == route_action::take && nsp_route.paused_at)
    return resume(message.session, message.nsp, guest);
  if (nsp_route.guest != guest)
    return notify(guest, session_event::closed, disconnect_reason::transport_close);
  if (message.action == route_action::give_back) return resume(message.session, message.nsp, {});
  nsp_route.paused_at = session->gate->home().now();
  notify(guest, session_event::paused);
}

void front_sessions::resume(std::uint64_t number, std::string_view nsp,
                            const guest_address& guest) {
  routed_session& session = *find(number);
  const auto entry = session.routes.find(nsp);
  const route paused_route = std::exchange(entry->second, {guest, std::nullopt, {}});
  if (session.last_paused == &entry->second) {
    session.last_paused = nullptr;
    session.last_guest = guest;
  }
  if (guest.number == 0) session.routes.erase(entry);
  if (session.gate->transport() == transport_kind::websocket)
    notify(guest, session_event::upgraded);
  if (session.is_congested) {
    // The former guest gets no further news, so it must not keep its late answers for a drain.
    notify(paused_route.guest, session_event::drained);
    notify(guest, session_event::congested);
  }
  bool is_complete = true;
  for (const auto& [is_binary, data] : paused_route.kept_frames) {
    session.kept_bytes -= data.size() + routed_frame_cost;
    if (guest.number != 0) {
      is_complete = is_complete && send_input(guest, {is_binary, data});
    } else if (is_binary) {
      link_.send_input(to_app::binary{number, data});
    } else {
      link_.send_input(to_app::text{number, data});
    }
  }
  ++*session.reliefs;
  if (session.close_reason) return on_close(number, *session.close_reason);
  if (!is_complete) close_undeliverable(std::shared_ptr(session.gate));
}

// -- from the client ------------------------------------------------------------------------------

bool front_sessions::takes_input(std::uint64_t number, const frame_view& frame) {
  routed_session* const session = find(number);
  if (session == nullptr) return false;
  if (session->routes.contains("")) {
    select(*session, "");
  } else if (!has_default_parser_) {
    return false;
  } else if (!frame.is_binary) {
    select(*session, namespace_of_packet(frame.data, session->gate->revision()));
  }
  return pass(*session, frame);
}

void front_sessions::execute(const from_app::route_input& message) {
  for (const frame_view& frame : message.frames) {
    routed_session* const session = find(message.session);
    if (session == nullptr) return;
    select(*session, message.nsp);
    pass(*session, frame);
  }
}

void front_sessions::select(routed_session& session, std::string_view nsp) {
  const auto entry = session.routes.find(nsp);
  const bool has_route = entry != session.routes.end();
  session.last_paused = has_route && entry->second.paused_at ? &entry->second : nullptr;
  session.last_guest = has_route ? entry->second.guest : guest_address();
}

bool front_sessions::pass(routed_session& session, const frame_view& frame) {
  if (session.last_paused == nullptr && session.last_guest.number == 0) return false;
  if (session.last_paused == nullptr) {
    if (send_input(session.last_guest, frame)) return true;
  } else if (session.kept_bytes < waiting_bytes_max) {
    session.last_paused->kept_frames.push_back({frame.is_binary, std::string(frame.data)});
    session.kept_bytes += frame.data.size() + routed_frame_cost;
    source_scope* const source = source_scope::current();
    if (source != nullptr && session.kept_bytes > routed_window_bytes)
      source->charge(endless_charge_bytes, session.reliefs);
    return true;
  }
  close_undeliverable(std::shared_ptr(session.gate));
  return true;
}

// Returns false if too much waits for the guest's node. While that node's application is behind,
// each client is slowed in proportion to what it sends, as in `app_link::send_input`.
bool front_sessions::send_input(const guest_address& guest, const frame_view& frame) {
  if (!channel_.has_room(guest.node, frame.data.size())) return false;
  peer_flow& flow = flows_[guest.node];
  source_scope* const source = source_scope::current();
  const std::size_t cost_bytes = frame.data.size() + routed_frame_cost;
  if (source == nullptr && flow.unconfirmed_bytes > waiting_bytes_max) return false;
  if (source != nullptr && flow.unconfirmed_bytes > 2 * routed_window_bytes) {
    const bool is_full = flow.unconfirmed_bytes > app_link::input_bytes_max;
    source->charge(is_full ? endless_charge_bytes : cost_bytes, flow.reliefs);
  }
  channel_.send(guest.node, to_worker::input{guest.number, frame});
  flow.unconfirmed_bytes += cost_bytes;
  probe_if_due(guest.node, flow);
  return true;
}

void front_sessions::probe_if_due(const node_id& peer_id, peer_flow& flow) {
  if (flow.probed_bytes != 0 || flow.unconfirmed_bytes < routed_window_bytes) return;
  flow.probed_bytes = flow.unconfirmed_bytes;
  channel_.send(peer_id, to_worker::input_probe{});
}

void front_sessions::receive(const node_id& sender, const to_worker::input_confirmed&) {
  peer_flow& flow = flows_[sender];
  flow.unconfirmed_bytes -= std::exchange(flow.probed_bytes, 0);
  ++*flow.reliefs;
  probe_if_due(sender, flow);
}

// -- to the client --------------------------------------------------------------------------------

// A former guest may still send, because a handler can answer after its socket has moved on.
void front_sessions::receive(const node_id& sender, const to_worker::output& message) {
  std::vector<shared_frame>& frames = flows_[sender].last_output;
  if (!message.frames.empty()) frames.clear();
  for (const auto& [is_binary, data] : message.frames) {
    frames.push_back(shared_frame::make(is_binary ? frame_kind::binary : frame_kind::text, {data}));
    if (!message.compress) frames.back().set_plain_only();
  }
  routed_session* const session = find(message.session);
  if (session == nullptr || frames.empty()) return;
  const auto gate = session->gate;
  const send_status status = gate->write(frames);
  if (gate->queued_bytes() > routed_window_bytes && !std::exchange(session->is_congested, true))
    on_event(message.session, session_event::congested);
  if (status == send_status::over_limit) gate->check_budget();
}

void front_sessions::on_event(std::uint64_t number, session_event event) {
  routed_session* const session = find(number);
  if (session == nullptr) return;
  if (event == session_event::drained && !std::exchange(session->is_congested, false)) return;
  for (const auto& [nsp, nsp_route] : session->routes) notify(nsp_route.guest, event);
}

// -- the end --------------------------------------------------------------------------------------

// A paused route stays, because the client's last packets must still reach the next guest.
void front_sessions::on_close(std::uint64_t number, disconnect_reason reason) {
  routed_session* const session = find(number);
  if (session == nullptr) return;
  session->close_reason = reason;
  std::erase_if(session->routes, [&](const auto& entry) {
    if (!entry.second.paused_at) notify(entry.second.guest, session_event::closed, reason);
    return !entry.second.paused_at;
  });
  if (session->routes.empty()) routed_.erase(number);
}

void front_sessions::receive(const node_id& sender, const to_worker::guest_closed& message) {
  const routed_session* const session = find(message.session);
  const auto is_its_route = [guest = guest_address{sender, message.guest}](const auto& entry) {
    return entry.second.guest == guest;
  };
  if (session != nullptr && std::ranges::any_of(session->routes, is_its_route))
    std::shared_ptr(session->gate)->close(known_reason(message.reason));
}

void front_sessions::lose(const node_id& peer_id) {
  std::vector<std::shared_ptr<session_gate>> gates;
  for (const auto& [number, session] : routed_) {
    for (const auto& [nsp, nsp_route] : session.routes) {
      if (nsp_route.guest.number != 0 && nsp_route.guest.node == peer_id)
        gates.push_back(session.gate);
    }
  }
  for (const auto& gate : gates) gate->close(disconnect_reason::transport_close);
  if (const auto entry = flows_.extract(peer_id)) ++*entry.mapped().reliefs;
}

void front_sessions::expire(time_point now) {
  std::map<std::uint64_t, std::shared_ptr<session_gate>> overdue_sessions;
  for (auto& [number, session] : routed_) {
    for (auto& [nsp, nsp_route] : session.routes) {
      if (!nsp_route.paused_at || now < *nsp_route.paused_at + pause_max) continue;
      nsp_route.paused_at.reset();
      overdue_sessions[number] = session.gate;
      if (session.close_reason) continue;  // Only its paused route has stayed; see `on_close`.
      log_limit(session.gate->home(),
                "a client is closed, because the move of its socket has taken 60 s");
    }
  }
  for (const auto& [number, gate] : overdue_sessions) {
    on_close(number, disconnect_reason::transport_close);
    gate->close(disconnect_reason::transport_close);
  }
}

}  // namespace gossamer::npm_child
