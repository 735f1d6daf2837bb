#include "tests/simulation/ledger.hpp"

#include <algorithm>
#include <fmt/format.h>

namespace gossamer::simulation {

std::optional<std::int64_t> ledger::account::pass(std::int64_t number) {
  std::optional<std::int64_t> lost;
  for (; !owed.empty() && owed.front().number <= number; owed.pop_front()) {
    const entry& one = owed.front();
    if (one.number != number && one.sent_at > (one.is_held ? gap_at : reset_at)) lost = one.number;
  }
  return lost;
}

void ledger::owe(const node_id& from, const node_id& to, const entry& what) {
  accounts_[{from, to}].owed.push_back(what);
}

void ledger::owe_gap(const node_id& from, const node_id& to, time_point sent_at) {
  account& a = accounts_[{from, to}];
  a.skipped_at = std::max(a.skipped_at, sent_at);
}

std::string ledger::heard(const node_id& from, const node_id& to, std::int64_t number) {
  account& a = accounts_[{from, to}];
  const auto sender = from.low & 0xffffU;
  if (number <= a.last) return fmt::format("gets {} from {:04x} after {}", number, sender, a.last);
  a.last = number;
  const auto lost = a.pass(number);
  if (!lost) return {};
  return fmt::format("gets {} from {:04x} without {} and without a gap", number, sender, *lost);
}

void ledger::noticed(const node_id& at, const cluster::link_notice& n, time_point now) {
  account& a = accounts_[{n.peer, at}];
  if (n.kind == cluster::link_event::missed) a.reset_at = now;
  if (n.kind == cluster::link_event::gap && n.affects_clients) a.gap_at = now;
}

std::string ledger::settled(const node_id& from, const node_id& to) {
  account& a = accounts_[{from, to}];
  const auto sender = from.low & 0xffffU;
  if (a.skipped_at > a.gap_at) return fmt::format("was skipped by {:04x}, and has no gap", sender);
  const auto lost = a.pass(INT64_MAX);
  if (!lost) return {};
  return fmt::format("never gets {} from {:04x}, and has no gap", *lost, sender);
}

}  // namespace gossamer::simulation
