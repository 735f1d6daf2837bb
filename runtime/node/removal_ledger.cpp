// Compares the removals that peers have seen with those that have arrived here.
#include "runtime/node/removal_ledger.hpp"

#include "runtime/cluster/bounds.hpp"

#include <algorithm>

namespace gossamer::node {

using cluster::removal_report;

removal_ledger::source_record& removal_ledger::merge(const removal_report::entry& news) {
  source_record& record = sources_.try_emplace(news.source, source_record{news}).first->second;
  const source_state state = std::max(record.last.state, news.state);
  if (news.serial > record.last.serial) record.last = news;
  // A silent source may have returned.
  const bool has_returned = state == source_state::silent && is_linked_(news.source);
  record.last.state = has_returned ? source_state::living : state;
  return record;
}

void removal_ledger::applied(const node_id& source, std::uint64_t serial, time_point issued_at) {
  source_record& record = merge({source, serial, issued_at});
  record.covered = std::max(record.covered, serial);
}

void removal_ledger::hear(time_point now, const node_id& sender, const removal_report& report,
                          time_point covered_until) {
  for (const removal_report::entry& news : report.entries) {
    const bool is_forgotten = !sources_.contains(news.source) && news.issued_at <= forgotten_until_;
    if (is_forgotten && news.state != source_state::living) continue;
    source_record& record = merge(news);
    // The sender's own removals are on the same link as its report.
    if (is_forgotten || news.source == sender || news.issued_at < covered_until)
      record.covered = std::max(record.covered, news.serial);
    plan_check(now, record);
  }
  forget_surplus();
}

std::optional<removal_report> removal_ledger::abandoned_by(time_point now, const node_id& source,
                                                           source_state state) {
  if (!sources_.contains(source)) return std::nullopt;
  source_record& record = merge({.source = source, .state = state});
  plan_check(now, record);
  removal_report news{{record.last}};
  forget_surplus();
  return news;
}

removal_report removal_ledger::report() const {
  removal_report all;
  for (const auto& [source, record] : sources_) all.entries.push_back(record.last);
  return all;
}

void removal_ledger::plan_check(time_point now, source_record& record) {
  if (record.last.state == source_state::living || record.covered >= record.last.serial) return;
  const duration wait = record.last.state == source_state::ended ? ended_wait : silent_wait;
  record.check_at = std::min(record.check_at, now + wait);
  wake_ = std::min(wake_, record.check_at);
}

std::vector<node_id> removal_ledger::take_missed(time_point now, time_point sessions_since) {
  std::vector<node_id> missed;
  if (now < wake_) return missed;
  wake_ = time_point::max();
  for (auto& [source, record] : sources_) {
    if (record.check_at > now) {
      wake_ = std::min(wake_, record.check_at);
      continue;
    }
    record.check_at = time_point::max();
    if (merge(record.last).last.state == source_state::living) continue;
    const bool was_covered =
        std::exchange(record.covered, record.last.serial) >= record.last.serial;
    if (!was_covered && sessions_since <= record.last.issued_at) missed.push_back(source);
  }
  return missed;
}

// A node that has missed a forgotten removal has almost certainly missed a later one too. Sources
// that peers have called living, but that this node never meets, are forgotten only if they are
// more than a cluster can have.
void removal_ledger::forget_surplus() {
  if (sources_.size() <= ended_max) return;
  const bool forgets_living = sources_.size() > cluster::bounds::members_max + ended_max;
  std::vector<std::pair<time_point, node_id>> candidates;
  for (const auto& [source, record] : sources_) {
    if (record.last.state != source_state::living || (forgets_living && !is_linked_(source)))
      candidates.emplace_back(record.last.issued_at, source);
  }
  std::ranges::sort(candidates, std::greater());
  for (std::size_t i = ended_max; i < candidates.size(); ++i) {
    forgotten_until_ = std::max(forgotten_until_, candidates[i].first);
    sources_.erase(candidates[i].second);
  }
}

}  // namespace gossamer::node
