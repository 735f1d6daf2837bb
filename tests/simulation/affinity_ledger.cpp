#include "tests/simulation/affinity_ledger.hpp"

#include <algorithm>
#include <fmt/format.h>

namespace gossamer::simulation {

void affinity_ledger::set_whole(bool is_whole) {
  if (is_whole != is_whole_) world_.trace(is_whole ? "the cluster is whole" : "it may be split");
  is_whole_ = is_whole;
  (is_whole ? whole_at_ : split_at_) = world_.now();
}

void affinity_ledger::fail(std::size_t machine, const std::string& message) const {
  world_.trace("WRONG " + message);
  on_violation_(fmt::format("n{} {}", machine, message));
}

affinity_ledger::key_history& affinity_ledger::change(std::size_t machine, const std::string& key,
                                                      std::string_view verb) {
  world_.trace(fmt::format("n{} {} {}", machine, verb, key));
  key_history& history = keys_[key];
  history.changed_at = world_.now();
  return history;
}

void affinity_ledger::take(std::size_t machine, const std::string& key,
                           const affinity::tenure& terms) {
  key_history& history = change(machine, key, terms.is_used ? "makes" : "takes");
  history.holders[machine] = terms;
  if (history.lapsed.erase(machine) != 0) {
    ++totals.regained_keys;
  } else if (minority.contains(machine)) {
    fail(machine, "takes " + key + " in a minority");
  }
  for (const auto& [other, other_terms] : history.holders) {
    const std::string reason = other == machine ? "" : objection(machine, other, key);
    if (!reason.empty()) fail(machine, fmt::format("takes {} from n{}, {}", key, other, reason));
  }
  history.partial_vote_at = is_whole_ ? time_point::max() : world_.now();
  if (!is_whole_) return;
  ++totals.voted_keys;
  if (history.holders.size() > 1 + history.lapsed.size())
    fail(machine, "is a second holder of " + key);
}

void affinity_ledger::hold(std::size_t machine, const std::string& key,
                           const affinity::tenure& terms) {
  change(machine, key, "holds").holders[machine] = terms;
}

void affinity_ledger::yield(std::size_t machine, const std::string& key) {
  key_history& history = change(machine, key, "yields");
  const auto loser = history.holders.extract(machine);
  if (history.lapsed.erase(machine) != 0) return;  // `take` has judged the winner.
  // An unused key yields to the claim for a made key, which may still fail. The winner of a used
  // key may have ended before the loser could learn of that.
  if (!loser || !loser.mapped().is_used || history.ended_at > whole_at_ - news_time) return;
  const auto is_as_good = [&lost = loser.mapped()](const auto& entry) {
    return entry.second.is_used && entry.second.since_us <= lost.since_us;
  };
  if (history.holders.empty()) return fail(machine, "loses " + key + ", which nobody keeps");
  if (std::ranges::none_of(history.holders, is_as_good))
    fail(machine, "loses " + key + " to a younger or unused claim");
}

void affinity_ledger::end(std::size_t machine, const std::string& key) {
  keys_[key].lapsed.erase(machine);
  if (keys_[key].holders.erase(machine) != 0) change(machine, key, "ends").ended_at = world_.now();
}

}  // namespace gossamer::simulation
