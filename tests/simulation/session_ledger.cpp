#include "tests/simulation/session_ledger.hpp"

#include <fmt/format.h>

namespace gossamer::simulation {

void session_ledger::connected(const session_id& pid, const std::string& room,
                               std::size_t machine) {
  client made{.room = room, .machine = machine};
  for (const auto& [stream, count] : sent_) {
    if (stream.second == room) made.sent_before[stream.first] = count;
  }
  clients_.emplace(pid, std::move(made));
  installed(pid, machine);
}

void session_ledger::disconnected(const session_id& pid) {
  if (const auto found = clients_.find(pid); found != clients_.end()) {
    found->second.is_connected = false;
  }
}

void session_ledger::lose(const session_id& pid, const std::string& why) {
  const auto lost = clients_.extract(pid);
  if (lost && !may_lose_ && !lost.mapped().is_excused)
    wrong_(fmt::format("{} {}", pid.text(), why));
}

void session_ledger::excuse(const session_id& pid) {
  if (const auto found = clients_.find(pid); found != clients_.end())
    found->second.is_excused = true;
}

void session_ledger::claim_begins(const session_id& pid) {
  client& one = clients_.at(pid);
  if (one.claims_count++ != 0) {
    ++counted.raced;
  } else {
    one.has_chance = false;
  }
}

void session_ledger::claim_ends(const session_id& pid, claim_end how, std::size_t machine) {
  const auto found = clients_.find(pid);
  if (found == clients_.end()) return;
  client& one = found->second;
  --one.claims_count;
  one.has_chance |= how != claim_end::refused;
  if (how == claim_end::recovered) {
    if (std::exchange(one.is_connected, true)) {
      wrong_(fmt::format("{} is recovered twice", pid.text()));
    }
    one.machine = machine;
    ++counted.recovered;
  }
  if (one.claims_count == 0 && !one.has_chance) lose(pid, "is not recovered");
}

void session_ledger::installed(const session_id& pid, std::size_t machine) {
  const auto [at, is_new] = holders_.try_emplace(pid, machine);
  if (!is_new) wrong_(fmt::format("{} is on n{} and on n{}", pid.text(), at->second, machine));
}

void session_ledger::received(const session_id& pid, const node_id& origin, std::uint64_t number,
                              bool has_cursor) {
  const auto found = clients_.find(pid);
  if (found == clients_.end()) return;
  const std::uint64_t last = std::exchange(found->second.last[origin], number);
  if (last == 0) found->second.first[origin] = number;
  if (last == 0 || number == last + 1) return;
  // Held events may be older than the client, which need not get all of those.
  if (number > last && number <= found->second.sent_before[origin] + 1) return;
  auto what = fmt::format("{} gets event {} of {:04x} after {}", pid.text(), number,
                          origin.low & 0xffffU, last);
  if (number <= last || !has_cursor) return wrong_(what);
  found->second.untold_hole = std::move(what);
}

void session_ledger::audit_calm(const std::function<bool(const node_id&)>& is_dead) const {
  for (const auto& [pid, one] : clients_) {
    if (!one.untold_hole.empty()) wrong_(one.untold_hole);
    if (!one.is_connected) wrong_(fmt::format("{} is still away", pid.text()));
    for (const auto& [stream, sent] : sent_) {
      const node_id& origin = stream.first;
      if (stream.second != one.room || is_dead(origin)) continue;
      const auto in = [&origin](const auto& all) {
        return all.contains(origin) ? all.at(origin) : 0;
      };
      const std::uint64_t before = in(one.sent_before);
      if (in(one.first) <= before + 1 && (in(one.last) == 0 ? before : in(one.last)) == sent)
        continue;
      wrong_(fmt::format("{} has the events {} to {} of {:04x}, not {} to {}", pid.text(),
                         in(one.first), in(one.last), origin.low & 0xffffU, before + 1, sent));
    }
  }
}

}  // namespace gossamer::simulation
