// Plans each second of `gossamer rebalance`. The excess is the number of clients that nodes have
// above the mean, and the lack the number below it. Nodes close clients in proportion to their
// excess.
#include "gateway/program/cli/rebalance_plan.hpp"

#include <algorithm>

namespace gossamer::cli {
namespace {

// The plan is stuck after this many closes for each node without progress. The limit grows with the
// cluster, because round robin over N nodes sends only one of N clients to a given node.
constexpr std::size_t vain_closes_per_node = 10;

std::size_t distance(std::size_t a, std::size_t b) {
  return std::max(a, b) - std::min(a, b);
}

}  // namespace

rebalance_plan::round rebalance_plan::next(const control::clients_by_node& clients) {
  if (clients.empty()) return {verdict::even};
  std::size_t total = 0;
  for (const auto& [name, count] : clients) total += count;
  total_ = std::max(total_, total);
  const auto mean_of = [&](std::size_t sum) { return (sum + clients.size() - 1) / clients.size(); };
  const auto are_near = [&](std::size_t level) {
    const std::size_t slack = std::max<std::size_t>(1, level * tolerance_percent_ / 100);
    return std::ranges::all_of(
        clients, [&](const auto& node) { return distance(node.second, level) <= slack; });
  };
  const std::size_t mean = mean_of(total_);
  std::size_t excess = 0;
  std::size_t lack = 0;
  for (const auto& [name, count] : clients) {
    if (count > mean) {
      excess += count - mean;
    } else {
      lack += mean - count;
    }
  }
  if (lack < least_lack_) {
    least_lack_ = lack;
    rounds_since_progress_ = 0;
    closed_at_progress_ = closed_;
  }
  if (are_near(mean) || (excess == 0 && are_near(mean_of(total)))) {
    return {closed_ == 0 || ++quiet_rounds_ >= settling_rounds ? verdict::even : verdict::goes_on};
  }
  if (excess == 0) return {++quiet_rounds_ >= returning_rounds ? verdict::away : verdict::goes_on};
  quiet_rounds_ = 0;
  if (++rounds_since_progress_ > settling_rounds + 1 &&
      closed_ - closed_at_progress_ >= vain_closes_per_node * clients.size()) {
    return {verdict::stuck};
  }
  round planned;
  const std::size_t budget = std::min(rate_, excess);
  std::size_t excess_so_far = 0;
  std::size_t assigned_count = 0;
  for (const auto& [name, count] : clients) {
    excess_so_far += count - std::min(count, mean);
    const std::size_t sum = budget * excess_so_far / excess;
    if (sum != assigned_count) planned.to_close[name] = sum - assigned_count;
    assigned_count = sum;
  }
  closed_ += budget;
  return planned;
}

}  // namespace gossamer::cli
