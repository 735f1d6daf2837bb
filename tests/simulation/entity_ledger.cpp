#include "tests/simulation/entity_ledger.hpp"

#include <algorithm>
#include <fmt/format.h>

namespace gossamer::simulation {

using entities::call_status;

void entity_ledger::lose_state(const std::string& why) {
  kept_from_ = calls_.size();
  if (!may_lose_) wrong_(why);
}

void entity_ledger::split(const std::string& why) {
  if (!std::exchange(is_split_, true) && !may_lose_) wrong_(why);
}

std::uint64_t entity_ledger::called(std::uint64_t boot, const std::string& key, bool only_reads) {
  calls_.push_back({boot, key, only_reads, is_service_due_});
  return calls_.size() - 1;
}

void entity_ledger::applied(std::uint64_t number, const state& before) {
  call& one = calls_.at(number);
  if (std::exchange(one.is_applied, true)) wrong_(fmt::format("call {} is applied twice", number));
  check_refusal(number);
  one.precedes_split = !is_split_;
  const auto is_later = [&](std::uint64_t n) { return n > number && calls_[n].boot == one.boot; };
  const std::uint64_t last = std::exchange(last_applied_[{one.boot, one.key}], number);
  if (std::ranges::any_of(before, is_later) || (last > number && !is_split_)) {
    wrong_(fmt::format("call {} is applied after a later one of its node", number));
  }
}

void entity_ledger::finished(std::uint64_t number, call_status status) {
  call& one = calls_.at(number);
  if (std::exchange(one.status, status)) wrong_(fmt::format("call {} ends twice", number));
  check_refusal(number);
  if (status == call_status::done) {
    ++counted.done;
    if (!one.is_applied) wrong_(fmt::format("call {} is done but not applied", number));
  } else if (!may_fail_ || one.is_due || status == call_status::wrong_term) {
    wrong_(fmt::format("call {} ends with status {}", number, static_cast<int>(status)));
  }
}

void entity_ledger::check_refusal(std::uint64_t number) const {
  const call& one = calls_[number];
  if (one.is_applied && one.status && is_refusal(*one.status)) {
    wrong_(fmt::format("call {} is refused and applied", number));
  }
}

void entity_ledger::serves(shards::shard_index shard, std::size_t machine, std::uint64_t term) {
  auto& servers = servers_[shard];
  servers.erase(machine);
  if (term == 0) return;
  const bool is_sole = has_votes_ || !is_split_;
  if (is_sole && !servers.empty()) {
    wrong_(fmt::format("n{} and n{} serve shard {}", *servers.begin(), machine, shard));
  }
  if (is_sole && has_true_clocks_ && term <= terms_[shard]) {
    wrong_(fmt::format("n{} serves shard {} in a term that does not rise", machine, shard));
  }
  servers.insert(machine);
  terms_[shard] = term;
}

void entity_ledger::place(std::span<const std::uint64_t> unsaved, fate now) {
  for (const std::uint64_t number : unsaved) calls_.at(number).is = now;
  if (now == fate::given_way && !unsaved.empty() && !is_split_ && !has_votes_)
    wrong_(fmt::format("call {} gives way without a split", unsaved.front()));
}

void entity_ledger::merged(const state& kept, const state& dropped) {
  if (dropped.empty()) return;
  if (kept.empty() || (has_true_clocks_ && calls_.at(dropped.front()).precedes_split))
    wrong_(fmt::format("a merge destroys the real state of {}", calls_.at(dropped.front()).key));
}

void entity_ledger::audit_calm(const std::multiset<std::uint64_t>& kept) {
  for (std::size_t shard = 0; shard < servers_.size(); ++shard) {
    const std::size_t count = servers_[shard].size();
    if (count != 1) wrong_(fmt::format("{} nodes serve shard {} at the end", count, shard));
  }
  for (std::size_t number = 1; number < calls_.size(); ++number) {
    const call& one = calls_[number];
    const bool may_be_lost = one.is == fate::ended_with_node ||
                             (one.is != fate::on_a_node && is_split_) ||
                             (one.is == fate::moving && number < kept_from_);
    const bool must_be_kept = !may_be_lost && !one.only_reads && one.status == call_status::done;
    counted.kept += must_be_kept ? 1 : 0;
    if (const auto count = kept.count(number); count > 1 || (must_be_kept && count == 0)) {
      wrong_(fmt::format("call {} of shard {} is {} times in the final state, with fate {}", number,
                         shards::shard_of(one.key), count, static_cast<int>(one.is)));
    }
  }
}

}  // namespace gossamer::simulation
