// Formats the answer of `gossamer members`, as a table or as JSON.
#include "gateway/control/members_text.hpp"

#include "gateway/control/text_table.hpp"
#include "gossamer/json_string.hpp"
#include "runtime/links/verdict.hpp"
#include "runtime/node/cluster_view.hpp"
#include "runtime/node/membership_log.hpp"
#include "runtime/node/node_metadata.hpp"

#include <algorithm>
#include <fmt/format.h>
#include <vector>

namespace gossamer::control {
namespace {

std::string in_quotes(std::string_view text) {
  std::string output;
  append_json_string(output, text);
  return output;
}

std::string json_of(const member& peer) {
  const auto since =
      std::chrono::duration_cast<std::chrono::milliseconds>(peer.since.time_since_epoch());
  return fmt::format(
      R"({{"name":{},"id":"{}","address":"{}","state":"{}","leaving":{},"link":{},"since":{},"version":{},)"
      R"("round_trip_us":{},"queued_bytes":{}}})",
      in_quotes(peer.name), peer.id, peer.address, text(peer.state), peer.leaving, peer.linked,
      since.count(), in_quotes(peer.version), peer.round_trip.count(), peer.queued_bytes);
}

std::string bytes_text(std::size_t bytes) {
  constexpr std::size_t kib = 1024;
  if (bytes >= kib * kib) return fmt::format("{} MiB", bytes / (kib * kib));
  return bytes >= kib ? fmt::format("{} KiB", bytes / kib) : fmt::format("{} B", bytes);
}

std::string round_trip_text(std::chrono::microseconds time) {
  if (time.count() == 0) return "-";
  return fmt::format("{:.1f} ms", static_cast<double>(time.count()) / 1000);
}

std::vector<std::string> row_of_member(const member& peer,
                                       std::chrono::system_clock::time_point now, bool is_self) {
  const bool is_alive = peer.state == member_state::up || peer.state == member_state::suspect;
  const auto age = std::chrono::duration_cast<std::chrono::seconds>(now - peer.since);
  const std::string link = is_self ? "this node" : peer.linked ? "open" : is_alive ? "none" : "-";
  return {
      links::printable(peer.name),
      peer.address,
      peer.leaving && peer.state == member_state::up ? "leaving" : std::string(text(peer.state)),
      node::rough_time(std::max(age, std::chrono::seconds(0))),
      links::printable(peer.version),
      round_trip_text(peer.round_trip),
      link,
      is_self || (!is_alive && peer.queued_bytes == 0) ? "-" : bytes_text(peer.queued_bytes)};
}

member_state state_of(membership::status status) {
  switch (status) {
    case membership::status::alive: return member_state::up;
    case membership::status::suspect: return member_state::suspect;
    case membership::status::dead: return member_state::down;
    case membership::status::left: break;
  }
  return member_state::left;
}

}  // namespace

member public_member(const node::member_view& view) {
  const auto age =
      std::chrono::duration_cast<std::chrono::system_clock::duration>(clock::now() - view.since);
  return {view.record.name,
          view.record.id.text(),
          view.record.endpoint.text(),
          state_of(view.state),
          std::chrono::system_clock::now() - age,
          std::string(node::version_in(view.record.metadata)),
          view.linked,
          view.queued_bytes,
          std::chrono::duration_cast<std::chrono::microseconds>(view.round_trip),
          view.record.leaving};
}

std::string members_json(std::span<const member> members) {
  if (members.empty()) return R"({"self":null,"members":[]})";
  std::string list;
  for (const member& peer : members) list += (list.empty() ? "" : ",") + json_of(peer);
  return fmt::format(R"({{"self":{},"members":[{}]}})", json_of(members.front()), list);
}

std::string members_table(std::span<const member> members,
                          std::chrono::system_clock::time_point now) {
  std::vector<std::vector<std::string>> rows{
      {"NAME", "ADDRESS", "STATE", "SINCE", "VERSION", "ROUND TRIP", "LINK", "QUEUED"}};
  for (const member& peer : members)
    rows.push_back(row_of_member(peer, now, &peer == &members.front()));
  return table_of(rows);
}

}  // namespace gossamer::control
