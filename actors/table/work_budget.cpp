#include "actors/table/work_budget.hpp"

namespace gossamer::detail {

// Small packets get a larger share, so that a client can still cancel what it has begun. Modest
// connections get the largest, because they may only share their address with a greedy one.
bool work_budget::admits(account_id account, std::size_t connection_bytes,
                         std::size_t size_bytes) const {
  const std::size_t held_bytes = bytes_of(account);
  if (held_bytes == 0 && is_roomy(0)) return true;  // No legal packet is too large by itself.
  const std::size_t total_bytes = bytes() + size_bytes;
  if (total_bytes > bytes_max_) return false;
  std::size_t share_per_free_byte = size_bytes <= overhead_bytes ? 3 : 1;
  if (connection_bytes + size_bytes < free_bytes) share_per_free_byte = 31;
  return (held_bytes + size_bytes) / share_per_free_byte <= bytes_max_ - total_bytes;
}

std::size_t work_budget::bytes_of(account_id account) const {
  const std::lock_guard lock(mutex_);
  const auto entry = by_account_.find(account);
  return entry == by_account_.end() ? 0 : entry->second;
}

void work_budget::add(account_id account, std::size_t amount) {
  if (amount == 0) return;
  const std::lock_guard lock(mutex_);
  bytes_ += amount;
  if ((by_account_[account] += amount) == 0) by_account_.erase(account);
}

std::size_t work_holder::bytes() const {
  const std::lock_guard lock(mutex_);
  return bytes_;
}

void work_holder::charge_to(account_id account) {
  const std::lock_guard lock(mutex_);
  if (account == account_) return;
  budget_->add(account, counted_bytes_);
  budget_->add(std::exchange(account_, account), -counted_bytes_);
}

void work_holder::close() {
  const std::lock_guard lock(mutex_);
  is_closed_ = true;
  recount();
}

void work_holder::add(std::size_t amount) {
  const std::lock_guard lock(mutex_);
  bytes_ += amount;
  recount();
}

void work_holder::recount() {
  const std::size_t counted_bytes = is_closed_ ? bytes_ : bytes_ - bytes_ % work_budget::free_bytes;
  budget_->add(account_, counted_bytes - std::exchange(counted_bytes_, counted_bytes));
}

shared_work current_work() {
  work_scope* const scope = work_scope::innermost();
  if (scope == nullptr) return nullptr;
  if (scope->work_ == nullptr && scope->source_ != nullptr) {
    scope->work_ = std::make_shared<work_charge>(scope->holder_of_(scope->source_),
                                                 scope->size_bytes_ + work_budget::overhead_bytes);
  }
  return scope->work_;
}

}  // namespace gossamer::detail
