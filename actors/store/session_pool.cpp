#include "actors/store/session_pool.hpp"

#include <algorithm>

namespace gossamer::detail {

void session_pool::use(const work& what) {
  // A start, or the loss of a single connection, should fail no call.
  constexpr seconds patience{2};
  std::unique_lock lock(mutex_);
  changed_.wait_until(lock, (outage_ ? outage_began_ : clock::now()) + patience,
                      [this] { return is_admitted_ && (status_.is_up || !*is_admitted_); });
  if (outage_) throw storage::error(*outage_);
  if (is_admitted_ != true)
    throw storage::error(storage::fault::unreachable,
                         "this node has not joined a cluster with this store");
  lock.unlock();
  run(what);
}

std::unique_ptr<storage::session> session_pool::take_idle() {
  for (std::unique_lock lock(mutex_); !idle_.empty(); ++status_.lost_sessions) {
    auto last = std::move(idle_.back());
    idle_.pop_back();
    lock.unlock();
    if (last->is_open()) return last;
    last.reset();
    lock.lock();
  }
  return nullptr;
}

void session_pool::run(const work& what) try {
  auto session = take_idle();
  if (session == nullptr) session = database_->connect();
  const auto put_back = [&] {
    const std::lock_guard lock(mutex_);
    ++status_.queries;
    idle_.push_back(std::move(session));
  };
  try {
    what(*session);
  } catch (const storage::error&) {
    put_back();
    throw;
  }
  put_back();
} catch (const storage::error& failed) {
  note(failed);
  throw;
}

// The other sessions of a database that has gone silent would each take a timeout to fail.
void session_pool::note(const storage::error& failed) {
  using storage::fault;
  std::unique_lock lock(mutex_);
  ++status_.errors;
  const bool was_up = status_.is_up;
  const bool is_outage =
      !was_up || failed.kind <= fault::interrupted || failed.kind == fault::unusable;
  if (is_outage) {
    if (was_up) outage_began_ = clock::now();
    status_.is_up = false;
    ++status_.lost_sessions;
    outage_ = failed;
    if (failed.kind == fault::interrupted) outage_->kind = fault::unreachable;
  }
  lock.unlock();
  if (is_outage) clear();
  if (log_limiter_.lets(text_of(failed.kind), clock::now())) log_.warn("{}", failed.what());
}

void session_pool::probe() try {
  constexpr std::size_t samples_max = 4;
  storage::identity found;
  run([&](storage::session& in) {
    found = in.identify();
    if (found.id != database_->id)
      throw storage::error(storage::fault::unusable, "the database now has another store");
  });
  const std::lock_guard lock(mutex_);
  if (std::exchange(outage_, std::nullopt)) {
    if (log_limiter_.lets("back", clock::now())) log_.info("the store answers again");
    clock_leads_.clear();
  }
  if (clock_leads_.size() == samples_max) clock_leads_.pop_front();
  clock_leads_.push_back(static_cast<std::int64_t>(found.now - wall_microseconds()));
  status_.clock_lead = std::ranges::max(clock_leads_);
  status_.is_up = true;
  changed_.notify_all();
} catch (const storage::error& failed) {
  const std::lock_guard lock(mutex_);
  if (std::exchange(status_.is_up, false)) outage_ = storage::error(failed);
}

void session_pool::set_admitted(bool is_admitted) {
  const std::lock_guard lock(mutex_);
  is_admitted_ = is_admitted;
  changed_.notify_all();
}

void session_pool::clear() {
  std::unique_lock lock(mutex_);
  const auto ended = std::exchange(idle_, {});
  lock.unlock();
}

store_status session_pool::status() const {
  const std::lock_guard lock(mutex_);
  return status_;
}

}  // namespace gossamer::detail
