// Spreads revocations to the other nodes, the file and the store, and checks tokens against them by
// their issue time, `iat`. `core_` is this node's replica of the list.
#include "actors/revocation/revocation_driver.hpp"

#include "actors/table/callback_scope.hpp"
#include "runtime/base/check.hpp"

#include <algorithm>
#include <cmath>
#include <fmt/format.h>
#include <utility>

namespace gossamer::detail {
namespace {

failure stopping_node() {
  return {"unavailable", "this node stops"};
}

}  // namespace

revocation_driver::revocation_driver(const revocation::list_kind& list_kind, std::size_t users_max,
                                     lane_group& lanes,
                                     std::shared_ptr<cluster::service_channel> nodes,
                                     member_source members,
                                     std::shared_ptr<const clock_service> clocks)
    : service_driver(list_kind.name, lanes, std::move(nodes)),
      kind(list_kind),
      first_lane_(lanes.at(std::size_t{0}).shared_from_this()),
      members_(std::move(members)),
      clocks_(std::move(clocks)),
      lanes_(lanes),
      core_(users_max, kind) {}

void revocation_driver::close() {
  std::unique_lock lock(mutex_);
  is_closed_ = true;
  // The handlers are destroyed after the lock is released.
  const auto handlers = std::exchange(handlers_, {});
  const auto calls = std::exchange(calls_, {});
  const auto spread = std::exchange(spread_, {});
  const auto checks = std::exchange(checks_, {});
  lock.unlock();
  for (const auto& call : spread) call.done(stopping_node());
  for (const auto& call : calls) call.done(stopping_node());
  for (const auto& check : checks) check.done();
  end_turns();
}

// Each key is a call of the replica. Calls are confirmed in order, so `done` waits only for the
// last.
void revocation_driver::revoke(std::vector<std::string> keys,
                               std::optional<revocation::wall_time> until, call_handler done) {
  std::unique_lock lock(mutex_);
  std::optional<failure> error;
  for (auto key = keys.begin(); key != keys.end() && !error; ++key) {
    if (is_closed_) {
      error = stopping_node();
    } else if (!core_.takes_calls() || spread_.size() >= revocation::replica::calls_max) {
      error = {"unavailable", "too many revocations wait for other nodes or the store"};
    } else if (!core_.revoke(*key, until, lanes_.now(), wall_microseconds(),
                             clocks_->read().agreed)) {
      error = {"too_many_revocations", fmt::format("the list of {} is full", kind.content)};
    } else {
      calls_.push_back({std::move(*key), [](const auto&) {}});
      request_turn();
    }
  }
  if (!error) return calls_.back().done.swap(done);
  lock.unlock();
  done(*error);
}

std::vector<std::string> revocation_driver::liftable(std::vector<std::string> keys) const {
  const std::lock_guard lock(mutex_);
  if (!core_.is_current()) return keys;
  std::erase_if(keys, [this, now = wall_microseconds()](const std::string& key) {
    return has_unsaved_calls_ ? !core_.table().has(key) : !core_.table().can_lift(key, now);
  });
  return keys;
}

void revocation_driver::note_token(std::optional<double> iat, double exp) {
  // An `iat` before 2001, such as 0, is a placeholder, and would make revocations last for decades.
  constexpr double iat_min = 1e9;
  constexpr auto life_max = static_cast<double>(revocation::entry_table::token_life_max);
  const double now = wall_seconds();
  const double life = (exp - (iat >= iat_min ? std::min(*iat, now) : now)) * 1e6;
  if (!(life > static_cast<double>(revocation::day))) return;
  const std::lock_guard lock(mutex_);
  if (is_closed_) return;
  if (core_.note_token_life(static_cast<revocation::wall_time>(std::min(life, life_max)),
                            wall_microseconds()))
    request_turn();
}

// A token that seems to come from the future is noted, so that a later revocation still covers it.
std::optional<std::vector<std::string>> revocation_driver::covered(
    std::string_view user, std::span<const std::string> keys, std::optional<double> iat) {
  // No clock or time zone is ahead by more than a day. A token from further in the future is not
  // noted, so that it cannot block the user's later tokens.
  const double iat_max = wall_seconds() + 86'400;
  const bool is_cut_off = members_.is_cut_off();
  const auto clocks = clocks_->read();
  // After a pause of the process, this lane may run before the service lane has noticed it.
  if (may_have_paused(lanes_.now())) return std::nullopt;
  const std::lock_guard lock(mutex_);
  if (is_closed_ || !core_.is_current()) return std::nullopt;
  std::vector<std::string> revoked_keys;
  for (const std::string& key : keys) {
    if (core_.table().covers(key, iat, wall_microseconds())) revoked_keys.push_back(key);
  }
  if (iat > static_cast<double>(clocks.slowest) / 1e6 && iat < iat_max &&
      user.size() <= revocation::user_bytes_max)
    core_.note_early_token(user, static_cast<revocation::wall_time>(std::ceil(*iat * 1e6)) + 1,
                           clocks.agreed);
  if (is_cut_off && revoked_keys.size() < keys.size()) return std::nullopt;
  return revoked_keys;
}

bool revocation_driver::has(std::string_view key, std::optional<double> iat) const {
  const std::lock_guard lock(mutex_);
  return core_.table().size() != 0 && core_.table().covers(key, iat, wall_microseconds());
}

void revocation_driver::await_list(std::function<void()> done) {
  std::unique_lock lock(mutex_);
  if (!is_closed_ && checks_.size() < waiting_max) {
    checks_.push_back({lanes_.now() + wait_time_max, std::move(done)});
    return request_turn();
  }
  lock.unlock();
  done();
}

bool revocation_driver::is_fetching(bool is_alone) const {
  const bool is_store_up = store_ != nullptr && store_->sessions.status().is_up;
  const std::lock_guard lock(mutex_);
  if (core_.is_current()) return false;
  return (!is_alone && core_.is_pulling()) || is_store_up ||
         (store_ != nullptr && !has_sync_failed_);
}

bool revocation_driver::awaits_store() const {
  const std::lock_guard lock(mutex_);
  return store_ != nullptr && !core_.is_current();
}

void revocation_driver::add_handler(user_handler handler) {
  const std::lock_guard lock(mutex_);
  if (!is_closed_) handlers_.push_back(std::move(handler));
}

std::size_t revocation_driver::size() const {
  const std::lock_guard lock(mutex_);
  return core_.table().active_count();
}

bool revocation_driver::merge(const std::vector<revocation::entry>& incoming) {
  for (const auto& entry : incoming) {
    const std::lock_guard lock(mutex_);
    core_.merge({entry}, wall_microseconds());
    has_received_ |= !core_.is_current();
  }
  return std::ranges::all_of(incoming, [this](const revocation::entry& entry) {
    const std::lock_guard lock(mutex_);
    return entry.until <= wall_microseconds() || core_.table().has(entry.user);
  });
}

void revocation_driver::set_store(std::shared_ptr<store_service> store, std::size_t users_max) {
  const std::lock_guard lock(mutex_);
  store_ = std::move(store);
  sync_.emplace(*this, users_max);
  sync_at_ = {};
  core_.expect_stored_list();
}

void revocation_driver::set_folder(std::string folder, logger log) {
  file_.emplace(std::move(folder), *this, std::move(log));
}

void revocation_driver::note_saved() {
  const std::lock_guard lock(mutex_);
  if (store_ == nullptr) has_unsaved_calls_ = false;
}

// `left_over` reports a list that has neither a folder nor a store.
bool revocation_driver::finish_saving() {
  if (file_ && file_->finish()) return true;
  const std::lock_guard lock(mutex_);
  return core_.is_handed_over() || (store_ != nullptr ? !has_unsaved_calls_ : !file_);
}

void revocation_driver::set_has_stored_list() {
  const std::lock_guard lock(mutex_);
  core_.set_has_stored_list();
  request_turn();
}

std::vector<revocation::entry> revocation_driver::entries(
    const revocation::entry_table::digest_list* known_digests) const {
  std::vector<revocation::entry> selected;
  for (std::size_t i = 0; i < revocation::entry_table::bucket_count; ++i) {
    const std::lock_guard lock(mutex_);
    if (known_digests == nullptr || known_digests->at(i) != core_.table().digests().at(i))
      core_.table().append_bucket(i, selected);
  }
  return selected;
}

revocation::entry_table::digest_list revocation_driver::digests() const {
  const std::lock_guard lock(mutex_);
  return core_.table().digests();
}

// Tells a stopping node which revocations would be lost, because no file, store or peer has them.
std::optional<node::leftover> revocation_driver::left_over() const {
  const std::lock_guard lock(mutex_);
  const std::size_t count = core_.table().active_count();
  if (file_ || store_ != nullptr || count == 0 || core_.is_handed_over()) return std::nullopt;
  if (others_stay_)
    return node::leftover{fmt::format("{} {}", count, kind.content), /*is_lost=*/true};
  service_lane().log().warn("no other node has taken the {} {}; set cluster_state_dir to keep them",
                            count, kind.content);
  return std::nullopt;
}

bool revocation_driver::has_left() const {
  const std::lock_guard lock(mutex_);
  return core_.may_leave() && spread_.empty();
}

void revocation_driver::run_on_first_lane(callbacks due) {
  if (due.empty()) return;
  (void)first_lane_->post([self = shared_from_this(), due = std::move(due)](lane& current_lane) {
    const callback_scope scope(current_lane);
    for (const auto& callback : due) callback();
  });
}

// -- the service lane -----------------------------------------------------------------------------

// Without a store, a node of another host stands in for the disk of this one.
void revocation_driver::answer_spread(std::size_t count, std::string_view problem, callbacks& due) {
  GOSSAMER_CHECK(count <= spread_.size());
  for (; count != 0; --count, spread_.pop_front()) {
    key_call& call = spread_.front();
    if (problem.empty() || (store_ == nullptr && call.is_on_other_host)) {
      due.emplace_back(
          [this, call = std::move(call)] { call.done(members_.missing_names(call.missing)); });
      continue;
    }
    has_unsaved_calls_ = true;
    const failure error{
        "unavailable",
        fmt::format("{}; the revocation is applied, but may not survive a restart", problem)};
    due.emplace_back([done = std::move(call.done), error] { done(error); });
  }
}

// The calls that come during one save share the next one.
time_point revocation_driver::save_spread(time_point now, callbacks& due) {
  if (saving_since_ && now >= *saving_since_ + save_time_max) {
    answer_spread(spread_.size(), "the disk does not answer", due);
    saving_count_ = 0;
  }
  if (spread_.empty()) return time_point::max();
  if (saving_since_) return *saving_since_ + save_time_max;
  std::vector<revocation::entry> changes;
  const auto add = [&](std::string_view key) {
    if (auto stored = core_.table().entry_of(key)) changes.push_back(std::move(*stored));
  };
  add(revocation::token_life_key);
  for (const key_call& call : spread_) add(call.key);
  saving_count_ = spread_.size();
  saving_since_ = now;
  file_->save_part(std::move(changes), [this](error_code error) {
    const std::lock_guard lock(mutex_);
    if (is_closed_) return;
    callbacks answers;
    answer_spread(std::exchange(saving_count_, 0),
                  error ? "the state folder cannot be written: " + error.message() : "", answers);
    saving_since_.reset();
    run_on_first_lane(std::move(answers));
    request_turn();
  });
  return now + save_time_max;
}

// Peers may extend an entry before they confirm it, so the commit follows their confirmations.
void revocation_driver::begin_sync() {
  static constexpr milliseconds interval{2000};
  static constexpr milliseconds retry_pause{250};
  sync_at_ = time_point::max();
  store_->run(
      [this, answers_calls = !spread_.empty()](storage::session& session) {
        sync_->run(session, store_->sessions.status().lost_sessions, answers_calls);
      },
      [this, self = shared_from_this(),
       count = spread_.size()](std::optional<storage::fault> fault) {
        const std::lock_guard lock(mutex_);
        if (is_closed_) return;
        callbacks due;
        answer_spread(count, fault ? std::string(storage::text_of(*fault)) : "", due);
        has_sync_failed_ = fault.has_value();
        if (!fault) has_unsaved_calls_ = false;
        run_on_first_lane(std::move(due));
        sync_at_ = service_lane().now() + (fault ? retry_pause : interval);
        request_turn();
      });
}

time_point revocation_driver::end_checks(time_point now, callbacks& due) {
  if (std::exchange(has_received_, false)) stalls_at_ = now + wait_time_max;
  const bool was_paused = !checks_.empty() && may_have_paused(lanes_.now());
  const bool is_current = core_.is_current() && !was_paused;
  for (; !checks_.empty(); checks_.pop_front()) {
    const time_point until = std::max(checks_.front().until, stalls_at_);
    if (!is_current && now < until) return was_paused ? now + timer_wheel::tick : until;
    due.push_back(std::move(checks_.front().done));
  }
  return time_point::max();
}

time_point revocation_driver::turn(time_point now) {
  std::unique_lock lock(mutex_);
  if (is_closed_) return time_point::max();
  auto orders = core_.tick(now, wall_microseconds());
  callbacks due;
  if (!orders.revoked.empty()) {
    due.emplace_back([handlers = handlers_, users = std::move(orders.revoked)] {
      for (const auto& handler : handlers) std::ranges::for_each(users, handler);
    });
  }
  GOSSAMER_CHECK(orders.ended_calls.size() <= calls_.size());
  for (auto& missing : orders.ended_calls) {
    key_call& call = spread_.emplace_back(std::move(calls_.front()));
    calls_.pop_front();
    call.is_on_other_host = std::ranges::any_of(
        other_hosts_, [&](const node_id& id) { return !std::ranges::contains(missing, id); });
    call.missing = std::move(missing);
  }
  if (store_ == nullptr && !file_) answer_spread(spread_.size(), "", due);
  if (sync_at_ != time_point::max() && (now >= sync_at_ || !spread_.empty())) begin_sync();
  const time_point save_wake = store_ == nullptr ? save_spread(now, due) : sync_at_;
  const time_point wake = std::min({core_.wake(), save_wake, end_checks(now, due)});
  lock.unlock();
  run_on_first_lane(std::move(due));
  for (const auto& [target, message] : orders.messages) send(target, encode(message));
  return wake;
}

void revocation_driver::on_roster(const cluster::roster& members) {
  const std::lock_guard lock(mutex_);
  others_stay_ = members.others_stay();
  other_hosts_.clear();
  for (const auto& peer : members.peers) {
    if (peer.state == cluster::service_state::present && peer.domain.host != members.domain.host)
      other_hosts_.push_back(peer.id);
  }
  core_.set_roster(members, service_lane().now());
  request_turn();
}

void revocation_driver::on_message(const node_id& sender, bytes message) {
  const auto decoded = revocation::decode(message.view());
  const std::lock_guard lock(mutex_);
  if (!decoded || is_closed_) return;
  if (const auto* const answer = std::get_if<revocation::pull_answer>(&*decoded))
    has_received_ |= !core_.is_current() && !answer->entries.empty();
  core_.receive(sender, *decoded, service_lane().now(), wall_microseconds());
  // All messages that come together share one call of `turn`, because each call looks at every
  // peer.
  request_turn();
}

void revocation_driver::on_lost(const node_id& peer_id) {
  const std::lock_guard lock(mutex_);
  core_.lost(peer_id);
  request_turn();
}

}  // namespace gossamer::detail
