#include "tests/simulation/session_ledger.hpp"

#include <fmt/format.h>

namespace gossamer::simulation {

void session_ledger::connected(const session_id& pid, const std::string& room,
                               std::size_t machine) {
  clients_.emplace(pid, client{.room = room, .machine = machine});
  installed(pid, machine);
}

void session_ledger::disconnected(const session_id& pid) {
  if (const auto found = clients_.find(pid); found != clients_.end()) {
    found->second.is_connected = false;
  }
}

void session_ledger::lose(const session_id& pid, const std::string& why) {
  if (clients_.erase(pid) != 0 && !may_lose_) wrong_(fmt::format("{} {}", pid.text(), why));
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

void session_ledger::received(const session_id& pid, const node_id& origin, std::uint64_t number) {
  const auto found = clients_.find(pid);
  if (found == clients_.end()) return;
  const std::uint64_t last = std::exchange(found->second.last[origin], number);
  if (last == 0 || number == last + 1) return;
  wrong_(fmt::format("{} gets event {} of {:04x} after {}", pid.text(), number,
                     origin.low & 0xffffU, last));
}

void session_ledger::audit_calm(const std::function<bool(const node_id&)>& is_dead) const {
  for (const auto& [pid, one] : clients_) {
    if (!one.is_connected) wrong_(fmt::format("{} is still away", pid.text()));
    for (const auto& [origin, last] : one.last) {
      const std::uint64_t sent = sent_.at({origin, one.room});
      if (last == sent || is_dead(origin)) continue;
      wrong_(fmt::format("{} has {} of the {} events of {:04x}", pid.text(), last, sent,
                         origin.low & 0xffffU));
    }
  }
}

}  // namespace gossamer::simulation
