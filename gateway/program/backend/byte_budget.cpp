#include "gateway/program/backend/byte_budget.hpp"

namespace gossamer::backend {

bool byte_budget::usage::fits(std::size_t cost, account_id account, std::size_t bytes_max) const {
  if (bytes + cost > bytes_max) return false;
  const auto account_usage = by_account.find(account);
  return account_usage == by_account.end() ||
         account_usage->second + cost <= account_share_per_free_byte * (bytes_max - bytes - cost);
}

void byte_budget::usage::add(std::size_t amount, account_id account) {
  bytes += amount;
  if ((by_account[account] += amount) == 0) by_account.erase(account);
}

std::shared_ptr<void> byte_budget::reserve(std::size_t cost, account_id account,
                                           const share& socket_share, bool is_optional) const {
  const auto add = [sums = totals_, account, socket_share, is_optional](std::size_t amount) {
    sums->total.add(amount, account);
    if (is_optional) sums->optional.add(amount, account);
    if (socket_share) *socket_share += amount;
  };
  {
    const std::lock_guard lock(totals_->mutex);
    if (!totals_->total.fits(cost, account, bytes_max_)) return nullptr;
    if (is_optional && !totals_->optional.fits(cost, account, bytes_max_ / 2)) return nullptr;
    if (socket_share) {
      const std::size_t socket_bytes = *socket_share + cost;
      const std::size_t free_bytes = bytes_max_ - totals_->total.bytes - cost;
      if (socket_bytes > share_per_free_byte * free_bytes ||
          (socket_bytes > small_share_bytes && free_bytes < bytes_max_ / 16))
        return nullptr;
    }
    add(cost);
  }
  return {totals_.get(), [add, cost](totals* sums) {
            const std::lock_guard lock(sums->mutex);
            add(-cost);
          }};
}

}  // namespace gossamer::backend
