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
std::string_view reason_of(cause why) {
  switch (why) {
    case cause::none: return "it has no sockets there";
    case cause::interest: return "it has sockets or actors there";
    case cause::tag: return "it made the id of that socket";
    case cause::expected: return "it was told to let sockets join";
    case cause::unsynced: break;
  }
  return "this node does not know its rooms yet, so it gets everything";
}

struct explanation {
  std::string node;
  bool gets_it = false;
  std::string why;
};

explanation of_this_node(const broadcast_target& what, const std::string& self,
                         std::span<const room_entry> here) {
  std::vector<std::size_t> lanes;
  std::size_t sockets = 0;
  for (const room_entry& room : here) {
    const bool is_meant =
        room.nsp == what.nsp &&
        (what.to.empty() || std::find(what.to.begin(), what.to.end(), room.name) != what.to.end());
    if (!is_meant) continue;
    lanes.insert(lanes.end(), room.lanes.begin(), room.lanes.end());
    sockets += room.sockets;
  }
  std::sort(lanes.begin(), lanes.end());
  lanes.erase(std::unique(lanes.begin(), lanes.end()), lanes.end());
  if (lanes.empty() && sockets == 0) return {self, false, "this node has no sockets there"};
  // A socket may be in several of the rooms.
  const char* const at_most = what.to.size() > 1 ? "up to " : "";
  auto why = fmt::format("this node has {}{} sockets there", at_most, sockets);
  if (!lanes.empty()) {
    why += fmt::format(", on lane{} {}", lanes.size() == 1 ? "" : "s", fmt::join(lanes, ", "));
  }
  return {self, true, std::move(why)};
}

}  // namespace

std::string counts_text(std::span<const nsp_entry> all, const std::string& self, bool json) {
  if (json) {
    boost::json::array list;
    for (const nsp_entry& one : all) {
      list.push_back({{"namespace", one.name},
                      {"sockets", one.sockets + one.elsewhere},
                      {"sockets_here", one.sockets},
                      {"rooms_here", one.rooms}});
    }
    return boost::json::serialize(list) + "\n";
  }
  std::vector<std::vector<std::string>> rows{
      {"NAMESPACE", "SOCKETS", "ON " + self, "ROOMS ON " + self}};
  for (const nsp_entry& one : all) {
    rows.push_back({links::printable(one.name), std::to_string(one.sockets + one.elsewhere),
                    std::to_string(one.sockets), std::to_string(one.rooms)});
  }
  return table_of(rows);
}

std::string rooms_text(std::vector<room_entry> all, const std::string& self, bool json) {
  const auto count = std::min(all.size(), rooms_shown_max);
  std::partial_sort(all.begin(), all.begin() + static_cast<std::ptrdiff_t>(count), all.end(),
                    [](const room_entry& a, const room_entry& b) {
                      return std::tie(b.sockets, a.nsp, a.name) <
                             std::tie(a.sockets, b.nsp, b.name);
                    });
  const auto left_out = all.size() - count;
  all.resize(count);
  if (json) {
    boost::json::array list;
    for (const room_entry& one : all) {
      list.push_back({{"namespace", one.nsp}, {"room", one.name}, {"sockets", one.sockets}});
    }
    return boost::json::serialize(list) + "\n";
  }
  std::vector<std::vector<std::string>> rows{{"NAMESPACE", "ROOM", "SOCKETS ON " + self}};
  for (const room_entry& one : all) {
    rows.push_back(
        {links::printable(one.nsp), links::printable(one.name), std::to_string(one.sockets)});
  }
  auto out = table_of(rows);
  if (left_out != 0) out += fmt::format("and {} smaller ones\n", left_out);
  return out;
}

std::optional<broadcast_target> read_emitted(std::string_view json) {
  boost::system::error_code failed;
  const auto read = boost::json::parse(json, failed);
  const auto* const object = failed ? nullptr : read.if_object();
  if (object == nullptr) return std::nullopt;
  const auto texts = [&](std::string_view name) {
    const auto* const list = object->if_contains(name);
    if (list == nullptr) return std::vector<std::string>();
    const auto items = boost::json::try_value_to<std::vector<std::string>>(*list);
    return items ? *items : std::vector<std::string>();
  };
  broadcast_target what;
  if (const auto* nsp = object->if_contains("nsp"); nsp != nullptr && nsp->is_string()) {
    what.nsp = std::string(nsp->get_string());
  }
  if (!what.nsp.starts_with('/')) what.nsp.insert(0, 1, '/');
  what.to = texts("to");
  what.except = texts("except");
  return what;
}

std::string explain_emit(const broadcast_target& what, const std::string& self,
                         std::span<const room_entry> here,
                         std::span<const node::node_port::routing_reason> others, bool json) {
  std::vector<explanation> all{of_this_node(what, self, here)};
  for (const auto& each : others) {
    all.push_back({each.name, each.cause != cause::none, std::string(reason_of(each.cause))});
  }
  if (json) {
    boost::json::array list;
    for (const explanation& one : all) {
      list.push_back({{"node", one.node}, {"gets_it", one.gets_it}, {"why", one.why}});
    }
    return boost::json::serialize(list) + "\n";
  }
  std::vector<std::vector<std::string>> rows{{"NODE", "GETS IT", "WHY"}};
  for (const explanation& one : all) {
    rows.push_back({links::printable(one.node), one.gets_it ? "yes" : "no", one.why});
  }
  auto out = table_of(rows);
  if (!what.except.empty()) {
    out += "Each node leaves out its sockets in the rooms of --except.\n";
  }
  return out;
}

}  // namespace gossamer::control
