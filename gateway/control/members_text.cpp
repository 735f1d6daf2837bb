// Formats the answer of `gossamer members`, as a table or as JSON.
#include "gateway/control/members_text.hpp"

#include "gateway/control/text_table.hpp"
#include "gateway/control/votes_text.hpp"
#include "gossamer/json_string.hpp"
#include "runtime/links/verdict.hpp"
#include "runtime/node/cluster_view.hpp"
#include "runtime/node/membership_log.hpp"
#include "runtime/node/node_metadata.hpp"

#include <algorithm>
#include <fmt/format.h>
#include <fmt/ranges.h>
#include <ranges>
#include <vector>

namespace gossamer::control {
namespace {

std::string in_quotes(std::string_view text) {
  std::string output;
  append_json_string(output, text);
  return output;
}

const drain_counts* drain_of(const member& peer, const drains_by_id& drains) {
  const auto entry = drains.find(peer.id);
  return entry == drains.end() || peer.state != member_state::up ? nullptr : &entry->second;
}

std::string json_of(const std::vector<std::string>& names) {
  return fmt::format("[{}]", fmt::join(names | std::views::transform(in_quotes), ","));
}

std::string json_of(const member& peer, const drains_by_id& drains, const member_hosts& hosts,
                    const usages_by_id& usages) {
  std::string optional_fields;
  if (const auto host = hosts.names_by_id.find(peer.id); host != hosts.names_by_id.end())
    optional_fields = R"(,"host":)" + in_quotes(host->second);
  if (const auto entry = usages.find(peer.id); entry != usages.end()) {
    const auto& [resident_bytes, restart_count] = entry->second;
    optional_fields +=
        fmt::format(R"(,"worker":{{"resident_bytes":{},"restarts":{}}})", resident_bytes,
                    restart_count ? std::to_string(*restart_count) : "null");
  }
  if (const drain_counts* const drain = drain_of(peer, drains)) {
    optional_fields += fmt::format(R"(,"draining":{{"keys":{},"clients":{}}})", drain->key_count,
                                   drain->client_count);
  }
  const auto since =
      std::chrono::duration_cast<std::chrono::milliseconds>(peer.since.time_since_epoch());
  return fmt::format(
      R"({{"name":{},"id":"{}","address":"{}","state":"{}","leaving":{},"link":{},"since":{},"version":{},)"
      R"("round_trip_us":{},"queued_bytes":{}{}}})",
      in_quotes(peer.name), peer.id, peer.address, text(peer.state), peer.leaving, peer.linked,
      since.count(), in_quotes(peer.version), peer.round_trip.count(), peer.queued_bytes,
      optional_fields);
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

void add_usage(std::vector<std::string>& row, const member& peer, const usages_by_id& usages) {
  const auto entry = usages.find(peer.id);
  if (entry == usages.end()) return row.resize(row.size() + 2, "-");
  const auto& [resident_bytes, restart_count] = entry->second;
  row.push_back(bytes_text(resident_bytes));
  row.push_back(restart_count ? std::to_string(*restart_count) : "-");
}

void add_drain(std::vector<std::string>& row, const drain_counts* drain) {
  constexpr std::size_t state_column = 2;
  if (drain != nullptr) row[state_column] = "draining";
  row.push_back(drain == nullptr ? "-" : std::to_string(drain->key_count));
  row.push_back(drain == nullptr ? "-" : std::to_string(drain->client_count));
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

std::string members_json(std::span<const member> members, const drains_by_id& drains,
                         const member_hosts& hosts, std::size_t members_min,
                         const usages_by_id& usages) {
  if (members.empty()) return R"({"self":null,"members":[]})";
  std::string list;
  for (const member& peer : members)
    list += (list.empty() ? "" : ",") + json_of(peer, drains, hosts, usages);
  const quorum::verdict& votes = hosts.report.votes;
  const std::string hosts_field =
      fmt::format(R"(,"hosts":{{"voters":{},"missing":{},"side":"{}"}})",
                  json_of(votes.list.voters), json_of(hosts.report.missing), side_name(votes.side));
  return fmt::format(R"({{"self":{},"members":[{}],"members_min":{}{}}})",
                     json_of(members.front(), drains, hosts, usages), list, members_min,
                     votes.has_votes ? hosts_field : "");
}

std::string members_table(std::span<const member> members,
                          std::chrono::system_clock::time_point now, const drains_by_id& drains,
                          const member_hosts& hosts, const usages_by_id& usages) {
  std::vector<std::vector<std::string>> rows{
      {"NAME", "ADDRESS", "STATE", "SINCE", "VERSION", "ROUND TRIP", "LINK", "QUEUED"}};
  if (!usages.empty()) rows.front().insert(rows.front().end(), {"MEMORY", "RESTARTS"});
  if (!drains.empty()) rows.front().insert(rows.front().end(), {"KEYS", "CLIENTS"});
  const std::string votes = votes_lines(hosts.report);
  if (!votes.empty()) rows.front().emplace_back("HOST");
  for (const member& peer : members) {
    rows.push_back(row_of_member(peer, now, &peer == &members.front()));
    if (!usages.empty()) add_usage(rows.back(), peer, usages);
    if (!drains.empty()) add_drain(rows.back(), drain_of(peer, drains));
    if (votes.empty()) continue;
    const auto host = hosts.names_by_id.find(peer.id);
    rows.back().push_back(host == hosts.names_by_id.end() ? "-" : links::printable(host->second));
  }
  return table_of(rows) + votes;
}

}  // namespace gossamer::control
