// Lends database connections, the *sessions*, to threads in the order of their arrival, and tracks
// outages. A *probe* is the periodic query that shows whether the database works.
#include "actors/store/session_pool.hpp"

#include "runtime/base/check.hpp"

#include <algorithm>
#include <limits>

namespace gossamer::detail {
namespace {

bool is_outage(storage::fault kind) {
  return kind == storage::fault::unreachable || kind == storage::fault::interrupted ||
         kind == storage::fault::unusable;
}

}  // namespace

void session_pool::use(const work& action) {
  // Work waits this long for the store, so that a start or a single lost connection fails no call.
  constexpr seconds patience{2};
  std::unique_lock lock(mutex_);
  changed_.wait_until(lock, (outage_ ? outage_began_ : clock::now()) + patience,
                      [this] { return is_admitted_ && (status_.is_up || !*is_admitted_); });
  if (outage_) throw storage::error(*outage_);
  if (is_admitted_ != true)
    throw storage::error(storage::fault::unreachable,
                         "this node has not joined a cluster with this store");
  lock.unlock();
  run(action);
}

session_pool::session_ptr session_pool::acquire() {
  std::unique_lock lock(mutex_);
  const time_point now = clock::now();
  const bool was_up = status_.is_up;
  const auto self = waiters_.emplace_back(std::this_thread::get_id());
  if (waiters_.size() > std::max<std::size_t>(idle_.size(), session_count_ == 0 ? 1 : 0) &&
      now >= limited_until_ && !std::exchange(is_growing_, true))
    (void)connector_.run([this] { grow(); });
  const bool is_in_time = changed_.wait_until(lock, now + storage::query_timeout, [&] {
    return (was_up && outage_) ||
           (waiters_.front() == self && (!idle_.empty() || session_count_ == 0));
  });
  std::erase(waiters_, self);
  if (!waiters_.empty()) changed_.notify_all();
  if (was_up && outage_) throw storage::error(*outage_);
  if (!is_in_time) {
    ++status_.errors;
    throw storage::error(storage::fault::unreachable, "all connections of this node are busy");
  }
  if (idle_.empty()) {
    ++session_count_;
    return nullptr;
  }
  auto session = std::move(idle_.back());
  idle_.pop_back();
  return session;
}

void session_pool::release(session_ptr session) {
  const std::lock_guard lock(mutex_);
  GOSSAMER_CHECK(session_count_ > idle_.size());  // The count includes the caller's session.
  if (session == nullptr) {
    ++status_.lost_sessions;
  } else {
    ++status_.queries;
  }
  if (session == nullptr || (clock::now() < limited_until_ && session_count_ > limited_count_)) {
    --session_count_;
  } else {
    idle_.push_back(std::move(session));
  }
  changed_.notify_all();
}

void session_pool::run(const work& action) {
  session_ptr session;
  while ((session = acquire()) != nullptr && !session->is_open()) {
    session.reset();
    release(nullptr);
  }
  try {
    if (session == nullptr) session = database_->connect();
    action(*session);
  } catch (const storage::error& error) {
    // During an outage each probe logs in anew, because the URL may lead elsewhere by now.
    if (is_outage(error.kind) || !status().is_up) session.reset();
    note_error(error);
    release(std::move(session));
    throw;
  } catch (...) {
    release(nullptr);
    throw;
  }
  release(std::move(session));
}

// Opens further sessions in the background while more threads wait than sessions are idle.
void session_pool::grow() try {
  std::unique_lock lock(mutex_);
  while (waiters_.size() > idle_.size() && clock::now() >= limited_until_) {
    lock.unlock();
    auto session = database_->connect();
    lock.lock();
    idle_.push_back(std::move(session));
    ++session_count_;
    // The next check shows whether the database has a connection left for other nodes.
    checked_at_ = {};
    changed_.notify_all();
  }
  is_growing_ = false;
} catch (const storage::error& refusal) {
  note_refusal(refusal);
  const std::lock_guard lock(mutex_);
  is_growing_ = false;
}

void session_pool::check_server() {
  try {
    database_->check_server();
  } catch (const storage::error& refusal) {
    note_refusal(refusal);
  }
  const std::lock_guard lock(mutex_);
  is_checking_ = false;
  checked_at_ = clock::now();
}

// Limits the pool for a while after a further connection has failed. Poolers refuse a surplus
// connection in many ways, or never answer, so any `unreachable` may mean that the database is
// full.
void session_pool::note_refusal(const storage::error& refusal) {
  const bool may_be_full = refusal.kind == storage::fault::unreachable;
  std::unique_lock lock(mutex_);
  const std::size_t count = std::max<std::size_t>(session_count_ / (may_be_full ? 2 : 1), 1);
  limited_count_ = count;
  limited_until_ = clock::now() + seconds(may_be_full ? 30 : 1);
  const bool is_up = status_.is_up;
  lock.unlock();
  shrink_to(count);
  if (is_up && log_limiter_.allows("refused", clock::now()))
    log_.warn("a further connection has failed, so this node goes on with {}: {}", count,
              refusal.what());
}

// Counts and logs a failed query. An outage closes all idle sessions, because with a silent
// database each of them would take a timeout to fail.
void session_pool::note_error(const storage::error& error) {
  using storage::fault;
  std::unique_lock lock(mutex_);
  ++status_.errors;
  const bool was_up = status_.is_up;
  const bool is_down = !was_up || is_outage(error.kind);
  if (is_down) {
    if (was_up) outage_began_ = clock::now();
    status_.is_up = false;
    ++status_.lost_sessions;
    outage_ = error;
    if (error.kind == fault::interrupted) outage_->kind = fault::unreachable;
  }
  lock.unlock();
  if (is_down) shrink_to(0);
  if (log_limiter_.allows(text_of(error.kind), clock::now())) log_.warn("{}", error.what());
}

void session_pool::probe() try {
  constexpr std::size_t samples_max = 4;
  constexpr seconds check_interval{10};
  drop_lost_sessions();
  // The delay of an answer lowers its sample of the clock's lead, so the highest sample counts.
  // After a start or an outage, there are no earlier samples.
  const std::size_t sample_count = status().is_up ? 1 : samples_max;
  std::int64_t lead = std::numeric_limits<std::int64_t>::min();
  run([&](storage::session& session) {
    for (std::size_t i = 0; i < sample_count; ++i) {
      const storage::identity identity = session.identify();
      lead = std::max(lead, static_cast<std::int64_t>(identity.now - wall_microseconds()));
      if (identity.id != database_->id)
        throw storage::error(storage::fault::unusable, "the database now has another store");
    }
  });
  log_new_warnings();
  const std::lock_guard lock(mutex_);
  if (clock::now() >= checked_at_ + check_interval && !std::exchange(is_checking_, true))
    (void)connector_.run([this] { check_server(); });
  if (std::exchange(outage_, std::nullopt)) {
    if (log_limiter_.allows("back", clock::now())) log_.info("the store answers again");
    clock_leads_.clear();
    limited_until_ = {};
    // The next probe checks the server, because that login cancels the queries that were given up.
    checked_at_ = {};
  }
  if (clock_leads_.size() == samples_max) clock_leads_.pop_front();
  clock_leads_.push_back(lead);
  status_.clock_lead = database_->has_local_clock() ? 0 : std::ranges::max(clock_leads_);
  status_.is_up = true;
  changed_.notify_all();
} catch (const storage::error& error) {
  const std::lock_guard lock(mutex_);
  if (std::exchange(status_.is_up, false)) outage_ = storage::error(error);
}

void session_pool::set_admitted(bool is_admitted) {
  const std::lock_guard lock(mutex_);
  is_admitted_ = is_admitted;
  changed_.notify_all();
}

void session_pool::log_new_warnings() {
  const auto earlier = std::exchange(warnings_, database_->warnings());
  for (const std::string& warning : warnings_) {
    if (!std::ranges::contains(earlier, warning)) log_.warn("store: {}", warning);
  }
}

void session_pool::shrink_to(std::size_t count) {
  std::vector<session_ptr> surplus;  // These sessions close after the mutex is released.
  const std::lock_guard lock(mutex_);
  for (; session_count_ > count && !idle_.empty(); --session_count_) {
    surplus.push_back(std::move(idle_.back()));
    idle_.pop_back();
  }
  changed_.notify_all();
}

// Drops the oldest idle sessions whose connections are lost. Work takes the most recently used
// session, so it might never notice them.
void session_pool::drop_lost_sessions() {
  for (std::unique_lock lock(mutex_); idle_.size() > 1; ++status_.lost_sessions, --session_count_) {
    auto oldest = std::move(idle_.front());
    idle_.erase(idle_.begin());
    lock.unlock();
    if (!oldest->is_open()) oldest.reset();
    lock.lock();
    changed_.notify_all();
    if (oldest == nullptr) continue;
    idle_.insert(idle_.begin(), std::move(oldest));
    return;
  }
}

void session_pool::close() {
  (void)connector_.close(clock::now());
  connector_.clear();
  shrink_to(0);
}

store_status session_pool::status() const {
  const std::lock_guard lock(mutex_);
  return status_;
}

}  // namespace gossamer::detail
