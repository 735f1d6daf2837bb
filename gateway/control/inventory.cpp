// Formats the answers of `gossamer counts`, `gossamer rooms` and `gossamer explain emit`, as tables
// or as JSON.
#include "gateway/control/inventory.hpp"

#include "gateway/control/text_table.hpp"
#include "runtime/links/verdict.hpp"

#include <boost/json/parse.hpp>
#include <boost/json/serialize.hpp>
#include <boost/json/value_from.hpp>
#include <boost/json/value_to.hpp>

#include <algorithm>
#include <fmt/format.h>
#include <fmt/ranges.h>

namespace gossamer::control {
namespace {

using cause = directory::room_directory::cause;
std::string_view reason_of(cause reason) {
  switch (reason) {
    case cause::none: return "it has no sockets there";
    case cause::interest: return "it has sockets or actors there";
    case cause::tag: return "it made the id of that socket";
    case cause::expected: return "it was told to let sockets join";
    case cause::unfiltered: return "this node seldom broadcasts, so it sends that node everything";
    case cause::unsynced: break;
  }
  return "this node does not know its rooms yet, so it gets everything";
}

struct explanation {
  std::string node;
  bool gets_it = false;
  std::string reason;
};

explanation explain_this_node(const broadcast_target& target, const std::string& self,
                              std::span<const room_entry> local_rooms) {
  std::vector<std::size_t> lanes;
  std::size_t sockets = 0;
  for (const room_entry& room : local_rooms) {
    const bool is_meant =
        room.nsp == target.nsp &&
        (target.rooms.empty() ||
         std::find(target.rooms.begin(), target.rooms.end(), room.name) != target.rooms.end());
    if (!is_meant) continue;
    lanes.insert(lanes.end(), room.lanes.begin(), room.lanes.end());
    sockets += room.sockets;
  }
  std::sort(lanes.begin(), lanes.end());
  lanes.erase(std::unique(lanes.begin(), lanes.end()), lanes.end());
  if (lanes.empty() && sockets == 0)
    return {self, /*gets_it=*/false, "this node has no sockets there"};
  // A socket may be in several of the rooms.
  const char* const qualifier = target.rooms.size() > 1 ? "up to " : "";
  auto reason = fmt::format("this node has {}{} sockets there", qualifier, sockets);
  if (!lanes.empty()) {
    reason += fmt::format(", on lane{} {}", lanes.size() == 1 ? "" : "s", fmt::join(lanes, ", "));
  }
  return {self, /*gets_it=*/true, std::move(reason)};
}

}  // namespace

std::string counts_text(std::span<const nsp_entry> namespaces, const std::string& self,
                        bool as_json) {
  if (as_json) {
    boost::json::array list;
    for (const nsp_entry& nsp : namespaces) {
      list.push_back({{"namespace", nsp.name},
                      {"sockets", nsp.sockets + nsp.elsewhere},
                      {"sockets_here", nsp.sockets},
                      {"rooms_here", nsp.rooms}});
    }
    return boost::json::serialize(list) + "\n";
  }
  std::vector<std::vector<std::string>> rows{
      {"NAMESPACE", "SOCKETS", "ON " + self, "ROOMS ON " + self}};
  for (const nsp_entry& nsp : namespaces) {
    rows.push_back({links::printable(nsp.name), std::to_string(nsp.sockets + nsp.elsewhere),
                    std::to_string(nsp.sockets), std::to_string(nsp.rooms)});
  }
  return table_of(rows);
}

std::string rooms_text(std::vector<room_entry> rooms, const std::string& self, bool as_json) {
  const auto count = std::min(rooms.size(), rooms_shown_max);
  std::partial_sort(rooms.begin(), rooms.begin() + static_cast<std::ptrdiff_t>(count), rooms.end(),
                    [](const room_entry& a, const room_entry& b) {
                      return std::tie(b.sockets, a.nsp, a.name) <
                             std::tie(a.sockets, b.nsp, b.name);
                    });
  const auto left_out = rooms.size() - count;
  rooms.resize(count);
  if (as_json) {
    boost::json::array list;
    for (const room_entry& room : rooms) {
      list.push_back({{"namespace", room.nsp}, {"room", room.name}, {"sockets", room.sockets}});
    }
    return boost::json::serialize(list) + "\n";
  }
  std::vector<std::vector<std::string>> rows{{"NAMESPACE", "ROOM", "SOCKETS ON " + self}};
  for (const room_entry& room : rooms) {
    rows.push_back(
        {links::printable(room.nsp), links::printable(room.name), std::to_string(room.sockets)});
  }
  auto text = table_of(rows);
  if (left_out != 0) text += fmt::format("and {} smaller ones\n", left_out);
  return text;
}

std::optional<broadcast_target> read_broadcast_target(std::string_view json) {
  boost::system::error_code error;
  const auto document = boost::json::parse(json, error);
  const auto* const object = error ? nullptr : document.if_object();
  if (object == nullptr) return std::nullopt;
  const auto texts = [&](std::string_view name) {
    const auto* const list = object->if_contains(name);
    if (list == nullptr) return std::vector<std::string>();
    const auto items = boost::json::try_value_to<std::vector<std::string>>(*list);
    return items ? *items : std::vector<std::string>();
  };
  broadcast_target target;
  if (const auto* nsp = object->if_contains("nsp"); nsp != nullptr && nsp->is_string()) {
    target.nsp = std::string(nsp->get_string());
  }
  if (!target.nsp.starts_with('/')) target.nsp.insert(0, 1, '/');
  target.rooms = texts("to");
  target.except = texts("except");
  return target;
}

std::string explain_emit(const broadcast_target& target, const std::string& self,
                         std::span<const room_entry> local_rooms,
                         std::span<const node::node_port::routing_reason> peer_reasons,
                         bool as_json) {
  std::vector<explanation> explanations{explain_this_node(target, self, local_rooms)};
  for (const auto& peer : peer_reasons) {
    explanations.push_back(
        {peer.name, peer.cause != cause::none, std::string(reason_of(peer.cause))});
  }
  if (as_json) {
    boost::json::array list;
    for (const explanation& entry : explanations) {
      list.push_back({{"node", entry.node}, {"gets_it", entry.gets_it}, {"why", entry.reason}});
    }
    return boost::json::serialize(list) + "\n";
  }
  std::vector<std::vector<std::string>> rows{{"NODE", "GETS IT", "WHY"}};
  for (const explanation& entry : explanations) {
    rows.push_back({links::printable(entry.node), entry.gets_it ? "yes" : "no", entry.reason});
  }
  auto text = table_of(rows);
  if (!target.except.empty()) {
    text += "Each node leaves out its sockets in the rooms of --except.\n";
  }
  return text;
}

}  // namespace gossamer::control
