#include "gateway/admin_ui/overview.hpp"

#include "gateway/admin_ui/redaction.hpp"

#include <boost/json/parse.hpp>

#include <algorithm>
#include <ctime>
#include <fmt/chrono.h>

namespace gossamer::admin_ui {
namespace {

namespace json = boost::json;

/// Null if another node has sent no JSON.
json::value parsed(std::string_view text) {
  json::parse_options how;
  how.max_depth = 2 * redaction::values_max;
  json::error_code ignored;
  return json::parse(text, ignored, {}, how);
}

template <class... Ts>
ui_event ui_event_of(std::string_view name, Ts&&... values) {
  ui_event made{name, json::array()};
  (made.arguments.emplace_back(std::forward<Ts>(values)), ...);
  return made;
}

json::array increases(const node_report& before, const node_report& after, std::uint64_t now) {
  json::array all;
  for (const auto& [name, count] : after.totals) {
    const auto earlier = std::ranges::find(before.totals, name, &named_count::name);
    if (earlier == before.totals.end() || earlier->count >= count) continue;
    const std::size_t colon = name.find(':');
    json::object one{{"timestamp", now - now % 1000},
                     {"type", name.substr(0, colon)},
                     {"count", count - earlier->count}};
    if (colon != std::string::npos) one["subType"] = name.substr(colon + 1);
    all.push_back(std::move(one));
  }
  return all;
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

std::map<node_id, report_request> overview::requests(const std::vector<node_id>& nodes) {
  if (!nodes.empty()) self_ = nodes.front();
  std::erase_if(nodes_, [&](const auto& one) { return std::ranges::count(nodes, one.first) == 0; });
  std::vector<std::size_t> sizes;
  for (const node_id& id : nodes) {
    node_state& one = nodes_[id];
    ++one.silent_rounds;
    sizes.push_back(one.last ? 0 : sockets_max_);
    if (!one.last) continue;
    if (one.silent_rounds > silent_rounds_max) one.last->sockets.clear();
    for (const named_count& nsp : one.last->namespaces) sizes.back() += nsp.count;
  }
  const std::size_t share = equal_share(sizes, sockets_max_);
  std::map<node_id, report_request> all;
  for (const auto& [id, one] : nodes_)
    all[id] = {share, one.last ? one.last->last_trace : ~std::uint64_t{0}};
  return all;
}

std::vector<ui_event> overview::take(const node_id& from, node_report report, std::uint64_t now) {
  const auto node = nodes_.find(from);
  if (node == nodes_.end()) return {};
  has_secret_ids_ |= report.has_secret_ids;
  const node_report& before = node->second.last ? *node->second.last : report;
  json::array namespaces;
  for (const auto& [name, count] : report.namespaces)
    namespaces.push_back(json::object{{"name", shown(name)}, {"socketsCount", count}});
  // The UI merges this list into the earlier one, so a shorter one would leave old items.
  while (namespaces.size() < node->second.most_namespaces)
    namespaces.push_back(json::object{{"name", "/"}, {"socketsCount", 0}});
  std::vector<ui_event> events;
  events.push_back(ui_event_of("server_stats",
                               json::object{{"serverId", server_id(from, report)},
                                            {"hostname", report.hostname},
                                            {"pid", report.pid},
                                            {"uptime", report.uptime_s},
                                            {"clientsCount", report.clients},
                                            {"pollingClientsCount", report.polling_clients},
                                            {"namespaces", namespaces},
                                            {"aggregatedEvents", increases(before, report, now)}}));
  for (const trace& one : std::exchange(report.traces, {})) {
    if (one.number <= before.last_trace) continue;
    if (one.kind < trace_kind::disconnect) {
      json::value event = parsed(one.text);
      if (!event.is_array()) continue;
      events.push_back(ui_event_of(one.kind == trace_kind::sent ? "event_sent" : "event_received",
                                   shown(one.nsp), shown(one.id), std::move(event),
                                   iso_time(one.time_ms)));
    } else if (listed_.contains({one.nsp, one.id})) {
      reasons_[{one.nsp, one.id}] = one.text;
    }
  }
  node->second = {std::move(report), 0, namespaces.size()};
  return events;
}

// In a roll, two processes have one name. The UI keeps a row for each id, so the row of the name
// goes on with the newer process.
std::string overview::server_id(const node_id& of, const node_report& report) const {
  const bool is_replaced = std::ranges::any_of(nodes_, [&](const auto& other) {
    const auto& last = other.second.last;
    return other.first != of && last && last->name == report.name &&
           last->uptime_s < report.uptime_s;
  });
  return is_replaced ? fmt::format("{}#{}", report.name, report.pid) : report.name;
}

std::string overview::shown(std::string_view name) const {
  return shown_name(name, has_secret_ids_);
}

json::object overview::json_of(const listed_socket& one) const {
  json::value details = parsed(one.details);
  json::object made = details.is_object() ? std::move(details.get_object()) : json::object();
  made["id"] = shown(one.id);
  made["nsp"] = shown(one.nsp);
  json::array& rooms = made["rooms"].emplace_array();
  for (const std::string& room : one.rooms) rooms.emplace_back(shown(room));
  return made;
}

ui_event overview::all_sockets() const {
  json::array all;
  for (const auto& [key, one] : listed_) all.push_back(json_of(one));
  return ui_event_of("all_sockets", std::move(all));
}

void overview::add_changes(const listed_socket& before, const listed_socket& after,
                           const std::string& time, std::vector<ui_event>& to) const {
  const auto add_rooms = [&](std::string_view event, const listed_socket& in,
                             const listed_socket& not_in) {
    for (const std::string& room : in.rooms) {
      if (std::ranges::count(not_in.rooms, room) == 0)
        to.push_back(ui_event_of(event, shown(in.nsp), shown(room), shown(in.id), time));
    }
  };
  add_rooms("room_left", before, after);
  add_rooms("room_joined", after, before);
  if (before.details == after.details || after.details.empty()) return;
  json::object changed = json_of(after);
  // The UI has indexed the socket by these.
  changed.erase("rooms");
  changed.erase("clientId");
  to.push_back(ui_event_of("socket_updated", std::move(changed)));
}

std::vector<ui_event> overview::changes(std::uint64_t now) {
  constexpr std::size_t single_events_max = 500;
  const auto before = std::exchange(listed_, {});
  for (const auto& [id, node] : nodes_) {
    if (!node.last) continue;
    for (const listed_socket& one : node.last->sockets) {
      if (listed_.size() < sockets_max_) listed_.try_emplace({one.nsp, one.id}, one);
    }
  }
  const std::string time = iso_time(now);
  std::vector<ui_event> events;
  for (const auto& [key, one] : before) {
    if (listed_.contains(key)) continue;
    add_changes(one, {}, time, events);
    const auto reason = reasons_.extract(key);
    events.push_back(ui_event_of("socket_disconnected", shown(one.nsp), shown(one.id),
                                 reason ? reason.mapped() : "no longer listed", time));
  }
  for (const auto& [key, one] : listed_) {
    if (const auto earlier = before.find(key); earlier == before.end()) {
      events.push_back(ui_event_of("socket_connected", json_of(one), time));
    } else if (earlier->second != one) {
      add_changes(earlier->second, one, time, events);
    }
  }
  // Only `all_sockets` makes the UI select a namespace.
  if (events.size() > single_events_max || (before.empty() && !listed_.empty()))
    events.assign(1, all_sockets());
  return events;
}

std::optional<node_id> overview::resolve(admin_command& command) const {
  for (const auto& [key, one] : listed_) {
    for (const std::string& room : one.rooms) {
      const std::string name = shown(room);
      if (command.target == name) command.target = room;
      if (command.room == name) command.room = room;
    }
  }
  const auto rank = [this](const node_id& id) {
    return id == self_ ? -1 : nodes_.at(id).silent_rounds;
  };
  std::optional<node_id> best;
  for (const auto& [id, node] : nodes_) {
    if (!node.last || (best && rank(*best) <= rank(id))) continue;
    for (const named_count& nsp : node.last->namespaces) {
      if (command.nsp == shown(nsp.name)) command.nsp = nsp.name;
      if (command.nsp == nsp.name) best = id;
    }
  }
  return best;
}

}  // namespace gossamer::admin_ui
