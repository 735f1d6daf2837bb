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
  std::string out;
  append_json_string(out, text);
  return out;
}

std::string json_of(const member& m) {
  const auto since =
      std::chrono::duration_cast<std::chrono::milliseconds>(m.since.time_since_epoch());
  return fmt::format(
      R"({{"name":{},"id":"{}","address":"{}","state":"{}","leaving":{},"link":{},"since":{},"version":{},)"
      R"("round_trip_us":{},"queued_bytes":{}}})",
      in_quotes(m.name), m.id, m.address, text(m.state), m.leaving, m.linked, since.count(),
      in_quotes(m.version), m.round_trip.count(), m.queued_bytes);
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

std::vector<std::string> row_of_member(const member& m, std::chrono::system_clock::time_point now,
                                       bool is_self) {
  const bool lives = m.state == member_state::up || m.state == member_state::suspect;
  const auto age = std::chrono::duration_cast<std::chrono::seconds>(now - m.since);
  const std::string link = is_self ? "this node" : m.linked ? "open" : lives ? "none" : "-";
  return {links::printable(m.name),
          m.address,
          m.leaving && m.state == member_state::up ? "leaving" : std::string(text(m.state)),
          node::rough_time(std::max(age, std::chrono::seconds(0))),
          links::printable(m.version),
          round_trip_text(m.round_trip),
          link,
          is_self || (!lives && m.queued_bytes == 0) ? "-" : bytes_text(m.queued_bytes)};
}

member_state state_of(membership::status s) {
  switch (s) {
    case membership::status::alive: return member_state::up;
    case membership::status::suspect: return member_state::suspect;
    case membership::status::dead: return member_state::down;
    case membership::status::left: break;
  }
  return member_state::left;
}

}  // namespace

member public_member(const node::member_view& from) {
  const auto age =
      std::chrono::duration_cast<std::chrono::system_clock::duration>(clock::now() - from.since);
  return {from.record.name,
          from.record.id.text(),
          from.record.endpoint.text(),
          state_of(from.state),
          std::chrono::system_clock::now() - age,
          std::string(node::version_in(from.record.metadata)),
          from.linked,
          from.queued_bytes,
          std::chrono::duration_cast<std::chrono::microseconds>(from.round_trip),
          from.record.leaving};
}

std::string members_json(std::span<const member> all) {
  if (all.empty()) return R"({"self":null,"members":[]})";
  std::string list;
  for (const member& each : all) list += (list.empty() ? "" : ",") + json_of(each);
  return fmt::format(R"({{"self":{},"members":[{}]}})", json_of(all.front()), list);
}

std::string members_table(std::span<const member> all, std::chrono::system_clock::time_point now) {
  std::vector<std::vector<std::string>> rows{
      {"NAME", "ADDRESS", "STATE", "SINCE", "VERSION", "ROUND TRIP", "LINK", "QUEUED"}};
  for (const member& each : all) rows.push_back(row_of_member(each, now, &each == &all.front()));
  return table_of(rows);
}

}  // namespace gossamer::control
