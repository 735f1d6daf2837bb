#include "tests/simulation/ledger.hpp"

#include <fmt/format.h>

namespace gossamer::simulation {

void ledger::owe(const node_id& from, const node_id& to, std::int64_t number) {
  accounts_[{from, to}].owed.push_back(number);
}

std::string ledger::heard(const node_id& from, const node_id& to, std::int64_t number) {
  account& a = accounts_[{from, to}];
  const auto sender = from.low & 0xffffU;
  if (number <= a.last) return fmt::format("gets {} from {:04x} after {}", number, sender, a.last);
  a.last = number;
  const bool excused = std::exchange(a.excused, false);
  const std::int64_t first = a.owed.empty() ? number : a.owed.front();
  while (!a.owed.empty() && a.owed.front() <= number) a.owed.pop_front();
  if (first >= number || excused) return {};
  return fmt::format("gets {} from {:04x} without {} and without a gap", number, sender, first);
}

void ledger::noticed(const node_id& at, const cluster::link_notice& n) {
  account& a = accounts_[{n.peer, at}];
  if (n.what == cluster::link_event::missed) a.excused = a.gap_is_due = true;
  if (n.what == cluster::link_event::gap) a.gap_is_due = false;
}

std::string ledger::settled(const node_id& from, const node_id& to) {
  const account& a = accounts_[{from, to}];
  const auto sender = from.low & 0xffffU;
  if (a.gap_is_due) return fmt::format("never reports its gap from {:04x}", sender);
  if (a.owed.empty() || a.excused) return {};
  return fmt::format("never gets {} from {:04x}, and has no gap", a.owed.front(), sender);
}

}  // namespace gossamer::simulation
