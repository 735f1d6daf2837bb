// Compares each node's report with its previous report, and turns the differences into the events
// that Socket.IO's Admin UI expects. Names that may be secret are shown as hashes (aliases).
#include "gateway/admin_ui/overview.hpp"

#include "gateway/admin_ui/redaction.hpp"

#include <boost/json/parse.hpp>

#include <algorithm>
#include <ctime>
#include <fmt/chrono.h>

namespace gossamer::admin_ui {
namespace {

namespace json = boost::json;

/// Parses JSON that another node has sent. Returns null if the text is malformed.
json::value parse_or_null(std::string_view text) {
  json::parse_options options;
  options.max_depth = 2 * redaction::values_max;
  boost::system::error_code ignored;
  return json::parse(text, ignored, {}, options);
}

template <class... Ts>
ui_event ui_event_of(std::string_view name, Ts&&... values) {
  ui_event event{name, json::array()};
  (event.arguments.emplace_back(std::forward<Ts>(values)), ...);
  return event;
}

/// Returns how much each counter of a node has grown between two reports, in the UI's format.
json::array increases(const node_report& before, const node_report& after, std::uint64_t now) {
  json::array entries;
  for (const auto& [name, count] : after.totals) {
    const auto earlier = std::ranges::find(before.totals, name, &named_count::name);
    if (earlier == before.totals.end() || earlier->count >= count) continue;
    const std::size_t colon = name.find(':');
    json::object entry{{"timestamp", now - now % 1000},
                       {"type", name.substr(0, colon)},
                       {"count", count - earlier->count}};
    if (colon != std::string::npos) entry["subType"] = name.substr(colon + 1);
    entries.push_back(std::move(entry));
  }
  return entries;
}

}  // namespace

std::size_t equal_share(std::vector<std::size_t> sizes, std::size_t total) {
  std::ranges::sort(sizes);
  std::size_t share = total;
  for (std::size_t i = 0; i < sizes.size(); ++i) {
    const std::size_t lists = sizes.size() - i;
    share = (total + lists - 1) / lists;
    if (sizes[i] >= share) break;
    total -= sizes[i];
  }
  return share;
}

std::string iso_time(std::uint64_t time_ms) {
  return fmt::format("{:%FT%T}.{:03}Z", fmt::gmtime(static_cast<std::time_t>(time_ms / 1000)),
                     time_ms % 1000);
}

std::map<node_id, report_request> overview::begin_round(const std::vector<node_id>& nodes) {
  if (!nodes.empty()) self_ = nodes.front();
  std::erase_if(nodes_,
                [&](const auto& entry) { return !std::ranges::contains(nodes, entry.first); });
  std::vector<std::size_t> sizes;
  for (const node_id& id : nodes) {
    node_state& node = nodes_[id];
    ++node.silent_rounds;
    sizes.push_back(node.last_report ? 0 : sockets_max_);
    if (!node.last_report) continue;
    if (node.silent_rounds > silent_rounds_max) node.last_report->sockets.clear();
    for (const named_count& nsp : node.last_report->namespaces) sizes.back() += nsp.count;
  }
  const std::size_t share = equal_share(sizes, sockets_max_);
  std::map<node_id, report_request> node_requests;
  for (const auto& [id, node] : nodes_)
    node_requests[id] = {share,
                         node.last_report ? node.last_report->last_trace : ~std::uint64_t{0}};
  return node_requests;
}

std::vector<ui_event> overview::on_report(const node_id& sender, node_report report,
                                          std::uint64_t now) {
  const auto node = nodes_.find(sender);
  if (node == nodes_.end()) return {};
  has_secret_ids_ |= report.has_secret_ids;
  const node_report& before = node->second.last_report ? *node->second.last_report : report;
  json::array namespaces;
  for (const auto& [name, count] : report.namespaces)
    namespaces.push_back(json::object{{"name", display_name(name)}, {"socketsCount", count}});
  // The UI merges this list into the previous list, so a shorter list would leave old items.
  while (namespaces.size() < node->second.most_namespaces)
    namespaces.push_back(json::object{{"name", "/"}, {"socketsCount", 0}});
  std::vector<ui_event> events;
  events.push_back(ui_event_of("server_stats",
                               json::object{{"serverId", server_id(sender, report)},
                                            {"hostname", report.hostname},
                                            {"pid", report.pid},
                                            {"uptime", report.uptime_s},
                                            {"clientsCount", report.clients},
                                            {"pollingClientsCount", report.polling_clients},
                                            {"namespaces", namespaces},
                                            {"aggregatedEvents", increases(before, report, now)}}));
  for (const trace& entry : std::exchange(report.traces, {})) {
    if (entry.number <= before.last_trace) continue;
    if (is_event(entry.kind)) {
      json::value event = parse_or_null(entry.text);
      if (!event.is_array()) continue;
      events.push_back(ui_event_of(entry.kind == trace_kind::sent ? "event_sent" : "event_received",
                                   display_name(entry.nsp), display_name(entry.id),
                                   std::move(event), iso_time(entry.time_ms)));
    } else if (listed_.contains({entry.nsp, entry.id})) {
      reasons_[{entry.nsp, entry.id}] = entry.text;
    }
  }
  node->second = {std::move(report), 0, namespaces.size()};
  return events;
}

// In a rolling restart, two processes have one name. The UI keeps a row for each id. The newer
// process continues the row of the name, and the older process gets an id with its pid.
std::string overview::server_id(const node_id& owner, const node_report& report) const {
  const bool is_replaced = std::ranges::any_of(nodes_, [&](const auto& other) {
    const auto& last = other.second.last_report;
    return other.first != owner && last && last->name == report.name &&
           last->uptime_s < report.uptime_s;
  });
  return is_replaced ? fmt::format("{}#{}", report.name, report.pid) : report.name;
}

std::string overview::display_name(std::string_view name) const {
  return shown_name(name, has_secret_ids_);
}

json::object overview::json_of(const listed_socket& socket) const {
  json::value details = parse_or_null(socket.details);
  json::object object = details.is_object() ? std::move(details.get_object()) : json::object();
  object["id"] = display_name(socket.id);
  object["nsp"] = display_name(socket.nsp);
  json::array& rooms = object["rooms"].emplace_array();
  for (const std::string& room : socket.rooms) rooms.emplace_back(display_name(room));
  return object;
}

ui_event overview::all_sockets() const {
  json::array sockets;
  for (const auto& [key, socket] : listed_) sockets.push_back(json_of(socket));
  return ui_event_of("all_sockets", std::move(sockets));
}

void overview::add_changes(const listed_socket& before, const listed_socket& after,
                           const std::string& time, std::vector<ui_event>& events) const {
  const auto add_rooms = [&](std::string_view event, const listed_socket& socket,
                             const listed_socket& other_version) {
    for (const std::string& room : socket.rooms) {
      if (!std::ranges::contains(other_version.rooms, room))
        events.push_back(ui_event_of(event, display_name(socket.nsp), display_name(room),
                                     display_name(socket.id), time));
    }
  };
  add_rooms("room_left", before, after);
  add_rooms("room_joined", after, before);
  if (before.details == after.details || after.details.empty()) return;
  json::object update = json_of(after);
  // The UI has indexed the socket by these two properties, so an update leaves them out.
  update.erase("rooms");
  update.erase("clientId");
  events.push_back(ui_event_of("socket_updated", std::move(update)));
}

std::vector<ui_event> overview::changes(std::uint64_t now) {
  constexpr std::size_t single_events_max = 500;
  const auto before = std::exchange(listed_, {});
  for (const auto& [id, node] : nodes_) {
    if (!node.last_report) continue;
    for (const listed_socket& socket : node.last_report->sockets) {
      if (listed_.size() < sockets_max_) listed_.try_emplace({socket.nsp, socket.id}, socket);
    }
  }
  const std::string time = iso_time(now);
  std::vector<ui_event> events;
  for (const auto& [key, socket] : before) {
    if (listed_.contains(key)) continue;
    add_changes(socket, {}, time, events);
    const auto reason = reasons_.extract(key);
    events.push_back(ui_event_of("socket_disconnected", display_name(socket.nsp),
                                 display_name(socket.id),
                                 reason ? reason.mapped() : "no longer listed", time));
  }
  for (const auto& [key, socket] : listed_) {
    if (const auto earlier = before.find(key); earlier == before.end()) {
      events.push_back(ui_event_of("socket_connected", json_of(socket), time));
    } else if (earlier->second != socket) {
      add_changes(earlier->second, socket, time, events);
    }
  }
  // Only `all_sockets` makes the UI select a namespace.
  if (events.size() > single_events_max || (before.empty() && !listed_.empty()))
    events.assign(1, all_sockets());
  return events;
}

std::optional<node_id> overview::resolve(admin_command& command) const {
  for (const auto& [key, socket] : listed_) {
    for (const std::string& room : socket.rooms) {
      const std::string name = display_name(room);
      if (command.target == name) command.target = room;
      if (command.room == name) command.room = room;
    }
  }
  const auto rank = [this](const node_id& id) {
    return id == self_ ? -1 : nodes_.at(id).silent_rounds;
  };
  std::optional<node_id> best;
  for (const auto& [id, node] : nodes_) {
    if (!node.last_report || (best && rank(*best) <= rank(id))) continue;
    for (const named_count& nsp : node.last_report->namespaces) {
      if (command.nsp == display_name(nsp.name)) command.nsp = nsp.name;
      if (command.nsp == nsp.name) best = id;
    }
  }
  return best;
}

}  // namespace gossamer::admin_ui
