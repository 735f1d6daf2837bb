// Spreads a `gossamer trace` to all nodes, and gathers their lines at the poller, the node that the
// command polls.
#include "gateway/trace/trace_service.hpp"

#include "gossamer/json_codec.hpp"
#include "runtime/base/field_codec.hpp"
#include "runtime/base/log_alias.hpp"

namespace gossamer::tracing {

struct trace_lines {
  std::string id;
  std::string text;
};

template <class Io>
void fields(Io& io, trace_lines& message) {
  io(message.id, message.text);
}

using trace_message = std::variant<trace_filter, trace_lines>;

namespace {

void hide_socket_ids(boost::json::value& names) {
  if (auto* const list = names.if_array()) std::ranges::for_each(*list, hide_socket_ids);
  if (!names.is_string()) return;
  const std::string_view id = names.get_string().subview(names.get_string().rfind('#') + 1);
  if (short_id::looks_like(id)) names = log_alias(id);
}

}  // namespace

trace_service::trace_service(detail::server_core& server, std::function<std::string()> node_name,
                             bool has_secret_ids)
    : service_driver("trace", server.lanes(), server.services),
      events(server),
      server_(server),
      node_name_(std::move(node_name)),
      has_secret_ids_(has_secret_ids) {}

void trace_service::close() {
  is_closed_ = true;
  end_turns();
}

std::optional<std::string> trace_service::poll(const trace_filter& filter) {
  if (is_closed_ || !renew(filter, roster_.self)) return std::nullopt;
  const time_point now = service_lane().now();
  polled_trace& trace = polled_[filter.id];
  trace.until = now + lease_time;
  std::erase_if(trace.renew_at, [&](const auto& entry) {
    const bool has_gone = roster_.find(entry.first) == nullptr;
    if (has_gone) trace.lines += missing_line(entry.first, "it has left, or cannot be reached");
    return has_gone;
  });
  for (const auto& peer : roster_.peers) {
    if (peer.state == cluster::service_state::unknown) continue;
    const auto [due, is_new] = trace.renew_at.try_emplace(peer.id, now);
    if (is_new && !peer.serves())
      trace.lines += missing_line(peer.id, "it is starting, or has another path or cluster_scope");
    if (!peer.serves() || now < due->second) continue;
    due->second = now + lease_time / 3;
    send(peer.id, wire::write_message(trace_message(filter)));
  }
  if (trace.skipped_count != 0)
    trace.lines +=
        text_of({wall_microseconds(),
                 {{"kind", "skipped"}, {"lines", std::exchange(trace.skipped_count, 0)}}});
  return std::exchange(trace.lines, {});
}

bool trace_service::renew(const trace_filter& filter, const node_id& poller) {
  if (!local_.contains(filter.id) && local_.size() >= traces_max) return false;
  local_trace& trace = local_[filter.id];
  const bool has_moved = std::exchange(trace.poller, poller) != poller;
  trace.until = service_lane().now() + lease_time;
  if (trace.lines != nullptr) {
    // The former poller may have ended with lines that nobody has fetched.
    if (has_moved) trace.lines->add(trace_note{"start"});
    return true;
  }
  trace.lines = std::make_shared<watch>(filter);
  trace.lines->add(trace_note{"start"});
  publish_watches();
  for (std::size_t i = 0; i < server_.lanes().size(); ++i) {
    (void)server_.lanes().at(i).post(
        [this, self = shared_from_this(), new_watch = trace.lines](lane& current_lane) {
          if (!is_closed_) events.list_sockets(*new_watch, current_lane.index());
        });
  }
  request_turn();
  return true;
}

void trace_service::publish_watches() {
  watch_list watches;
  for (const auto& [id, trace] : local_) watches.push_back(trace.lines);
  events.set_watches(watches);
}

void trace_service::on_message(const node_id& sender, bytes message) {
  const auto incoming = wire::read_message<trace_message>(message.view());
  if (!incoming || is_closed_) return;
  if (const auto* const lines = std::get_if<trace_lines>(&*incoming))
    return keep(lines->id, lines->text);
  if (const auto& filter = std::get<trace_filter>(*incoming); filter.is_valid())
    (void)renew(filter, sender);
}

void trace_service::keep(const std::string& id, std::string_view lines) {
  const auto entry = polled_.find(id);
  if (entry == polled_.end()) return;
  if (entry->second.lines.size() < kept_bytes_max) {
    entry->second.lines += lines;
  } else {
    entry->second.skipped_count += static_cast<std::uint64_t>(std::ranges::count(lines, '\n'));
  }
}

std::string trace_service::missing_line(const node_id& peer_id, const char* reason) const {
  return text_of(
      {wall_microseconds(),
       {{"kind", "missing"}, {"member", server_.nodes->name_of(peer_id)}, {"reason", reason}}});
}

// The other nodes with receivers are counted here, because only the cluster's own thread, which
// runs this function, knows their rooms.
std::string trace_service::text_of(trace_line line) const {
  std::set<node_id> other_nodes;
  for (const std::string& room : line.rooms) {
    for (const node_id& id : nodes_with_room(line.nsp, room)) other_nodes.insert(id);
  }
  boost::json::object members{{"time_us", line.time_us}, {"node", node_name_()}};
  for (auto& field : line.fields) {
    if (has_secret_ids_ && (field.key() == "socket" || field.key() == "rooms"))
      hide_socket_ids(field.value());
    if (other_nodes.empty() || field.key() != "reason" || field.value() == "volatile")
      members.emplace(field.key(), std::move(field.value()));
  }
  if (!other_nodes.empty()) members["other_nodes"] = other_nodes.size();
  return to_json(members) + '\n';
}

// Runs periodically: ends the traces that were not renewed, and sends new lines to their pollers.
time_point trace_service::turn(time_point now) {
  if (is_closed_) return time_point::max();
  const auto has_ended = [now](const auto& entry) { return entry.second.until < now; };
  std::erase_if(polled_, has_ended);
  if (std::erase_if(local_, has_ended) != 0) publish_watches();
  for (const auto& [id, trace] : local_) {
    std::string text;
    for (trace_line& line : trace.lines->take()) text += text_of(std::move(line));
    if (text.empty()) continue;
    if (trace.poller == roster_.self) {
      keep(id, text);
    } else {
      send(trace.poller, wire::write_message(trace_message(trace_lines{id, std::move(text)})));
    }
  }
  return local_.empty() ? time_point::max() : now + flush_interval;
}

}  // namespace gossamer::tracing
