// Starts and stops the threads of all lanes, and chooses the lane for a new connection. A *driven*
// lane has no thread: an embedding program or a test runs it through `poll`.
#include "runtime/lanes/lane_group.hpp"

#include "runtime/base/check.hpp"
#include "runtime/lanes/cgroup.hpp"
#include "runtime/lanes/drain.hpp"
#include "runtime/lanes/lane_core.hpp"
#include "runtime/lanes/manual_clock.hpp"
#include "runtime/lanes/watchdog.hpp"

#include <algorithm>
#include <condition_variable>
#include <fmt/format.h>
#include <mutex>
#include <pthread.h>
#include <sched.h>
#include <system_error>
#include <thread>
#include <tuple>

namespace gossamer {

namespace {

// After the deadline, lanes that are not stuck get this time to end their thread.
constexpr milliseconds exit_grace{500};

std::vector<int> usable_cpus() {
  cpu_set_t set;
  CPU_ZERO(&set);
  std::vector<int> cpus;
  if (::sched_getaffinity(0, sizeof set, &set) != 0) return cpus;
  for (int cpu = 0; cpu < CPU_SETSIZE; ++cpu) {
    if (CPU_ISSET(cpu, &set)) cpus.push_back(cpu);
  }
  return cpus;
}

std::size_t lane_count(const lane_options& options) {
  // A polled group has a single clients' lane, so that one fd signals all its work.
  if (options.drive == lane_drive::polled) return 1;
  if (options.lanes != 0) return std::min(options.lanes, lane_count_max);
  const cgroup_limits usable{read_cgroup_limits().cpus, usable_memory_bytes()};
  return std::min(usable.lanes_for(usable_cpus().size()), lane_count_max);
}

/// Binds the calling thread to a CPU. Returns the error number, or 0.
int pin_to(int cpu) {
  cpu_set_t set;
  CPU_ZERO(&set);
  CPU_SET(cpu, &set);
  return ::pthread_setaffinity_np(::pthread_self(), sizeof set, &set);
}

}  // namespace

struct lane_group::threads {
  bool started = false;
  std::vector<std::thread> running;  // The entry of a lane without a thread is not joinable.
  std::vector<bool> ended;
  std::mutex mutex;
  std::condition_variable changed;

  void end(std::size_t index) {
    const std::lock_guard lock(mutex);
    ended[index] = true;
    changed.notify_all();
  }
  void wait_until(time_point deadline) {
    std::unique_lock lock(mutex);
    changed.wait_until(lock, deadline, [&] {
      return std::all_of(ended.begin(), ended.end(), [](bool done) { return done; });
    });
  }
  [[nodiscard]] bool has_ended(std::size_t index) {
    const std::lock_guard lock(mutex);
    return ended[index];
  }
};

lane_group::lane_group(lane_options options)
    : options_(std::move(options)), threads_(std::make_unique<threads>()) {
  const std::size_t count = lane_count(options_);
  for (std::size_t i = 0; i <= count; ++i) {
    lanes_.push_back(std::make_shared<lane>(lane_index(i), i == count, options_, this));
  }
  watchdog_ = std::make_unique<watchdog>(*this);
}

lane_group::~lane_group() {
  try {
    if (!stopped_) stop(seconds(1));
  } catch (...) {  // There is no memory for the report, but the lanes must still end.
    for (auto& each_lane : lanes_) each_lane->core().request_exit();
  }
  for (auto& thread : threads_->running) {
    if (thread.joinable()) thread.join();
  }
}

void lane_group::start(const run_around& wrapper) {
  GOSSAMER_CHECK(!threads_->started && !stopped_);
  threads_->started = true;
  threads_->ended.assign(lanes_.size(), false);
  for (std::size_t i = 0; i < lanes_.size(); ++i) {
    auto& thread = threads_->running.emplace_back();
    if (!drives(*lanes_[i])) thread = std::thread([this, i, wrapper] { run_thread(i, wrapper); });
  }
  if (options_.drive != lane_drive::stepped) watchdog_->start();
}

void lane_group::run_thread(std::size_t index, const run_around& wrapper) {
  lane& home = *lanes_[index];
  const std::string name = home.is_service() ? "gossamer-svc" : fmt::format("gossamer-{}", index);
  ::pthread_setname_np(::pthread_self(), name.c_str());
  if (options_.pin_cpus && !home.is_service()) {
    const auto cpus = usable_cpus();
    if (const int error = cpus.empty() ? EPERM : pin_to(cpus[index % cpus.size()])) {
      options_.log.warn("pin_cpus has no effect lane={} reason={}", index,
                        std::system_category().message(error));
    }
  }
  const std::function<void()> run = [&home] { home.run(); };
  if (wrapper) {
    wrapper(home, run);
  } else {
    run();
  }
  threads_->end(index);
}

lanes_stopped lane_group::stop(milliseconds deadline) {
  GOSSAMER_CHECK(!stopped_ && lane::current() == nullptr);
  stopped_ = true;
  if (!threads_->started) {
    // Queued deliveries hold actors, and the actors hold the lane. Dropping them breaks the cycle.
    for (auto& each_lane : lanes_) each_lane->core().drop_rest();
    return {};
  }
  const auto end = clock::now() + deadline;
  // Only lanes may post from now on. So the work is finite, unless lanes feed each other for ever.
  for (auto& each_lane : lanes_) each_lane->core().box.close_gate();
  drain_lanes(lanes_, end, driven() ? [this] { wait_a_moment(); } : std::function<void()>());
  for (auto& each_lane : lanes_) each_lane->core().request_exit();
  const auto latest = std::max(end, clock::now() + exit_grace);
  end_driven(latest);
  threads_->wait_until(latest);
  return collect_stopped();
}

lanes_stopped lane_group::collect_stopped() {
  lanes_stopped report;
  for (std::size_t i = 0; i < lanes_.size(); ++i) {
    auto& core = lanes_[i]->core();
    if (threads_->has_ended(i)) {
      if (threads_->running[i].joinable()) threads_->running[i].join();
      report.dropped += core.dropped_at_exit.load();
      continue;
    }
    const auto snapshot = core.activity.read();
    const auto blocked_for = snapshot.busy ? clock::now() - snapshot.since : duration{};
    options_.log.error("{} did not stop: handler '{}' has blocked it for {} ms", core.label,
                       snapshot.name.text(),
                       std::chrono::duration_cast<milliseconds>(blocked_for).count());
    report.stuck.push_back({lanes_[i]->index(), std::string(snapshot.name.text()), blocked_for});
  }
  return report;
}

// -- lanes without threads ------------------------------------------------------------------------

bool lane_group::drives(const lane& candidate) const {
  return options_.drive == lane_drive::stepped ||
         (options_.drive == lane_drive::polled && !candidate.is_service());
}

bool lane_group::poll(duration budget) {
  GOSSAMER_CHECK(lane::current() == nullptr);  // A handler must not call `poll`.
  const std::lock_guard lock(driving_);
  return drive(budget);
}

bool lane_group::drive(duration budget) {
  const auto began = clock::now();
  while (!driven_ended_) {
    bool busy = waiter_ != nullptr && waiter_->run_due() != 0;
    for (auto& each_lane : lanes_) {
      if (drives(*each_lane)) busy = each_lane->turn_once() || busy;
    }
    if (!busy) return false;
    if (clock::now() - began >= budget) return true;
  }
  return false;
}

int lane_group::poll_fd() const noexcept {
  return options_.drive == lane_drive::polled ? lanes_.front()->core().fds.clients_fd() : -1;
}

void lane_group::wait_a_moment() {
  // The lock is only tried: another thread may hold it in a slow handler, and the caller has a
  // deadline.
  if (driven()) {
    const std::unique_lock turn(driving_, std::try_to_lock);
    if (turn.owns_lock() && drive(milliseconds(1))) return;
  }
  if (options_.while_waiting && options_.while_waiting(*this)) return;
  std::this_thread::sleep_for(milliseconds(1));
}

void lane_group::wait_until(time_point deadline) {
  if (!driven()) return std::this_thread::sleep_until(deadline);
  while (clock::now() < deadline) wait_a_moment();
}

bool lane_group::on_each(std::function<void(lane&)> action, time_point until) {
  auto shared = std::make_shared<const std::function<void(lane&)>>(std::move(action));
  std::vector<std::future<void>> futures;
  for (auto& each_lane : lanes_) {
    const auto done = std::make_shared<std::promise<void>>();
    futures.push_back(done->get_future());
    const auto posted = each_lane->post([shared, done](lane& current_lane) mutable {
      (*shared)(current_lane);
      // The action's captures must not be destroyed on this lane after the caller has continued.
      shared.reset();
      done->set_value();
    });
    if (posted != post_result::accepted) return false;
  }
  shared.reset();
  return std::all_of(futures.begin(), futures.end(),
                     [&](const auto& future) { return await(future, until); });
}

bool lane_group::let_pass(time_point until) {
  const auto nothing = [](lane&) {};
  // Two rounds are needed, because a delivery may post to a lane that has passed the first round.
  return on_each(nothing, until) && on_each(nothing, until);
}

std::optional<time_point> lane_group::next_due() {
  const std::lock_guard lock(driving_);
  auto first = waiter_ == nullptr ? std::nullopt : waiter_->next_due();
  for (auto& each_lane : lanes_) {
    if (!drives(*each_lane)) continue;
    const auto due = each_lane->core().next_due();
    if (due && (!first || *due < *first)) first = due;
  }
  return first;
}

// Ends the lanes without threads. If another thread is still in one of their handlers at `until`,
// they do not end, and are reported as stuck.
void lane_group::end_driven(time_point until) {
  driven_ended_ = true;
  std::unique_lock lock(driving_, std::try_to_lock);
  while (!lock.owns_lock()) {
    if (clock::now() >= until) return;
    std::this_thread::sleep_for(milliseconds(1));
    (void)lock.try_lock();
  }
  for (std::size_t i = 0; i < lanes_.size(); ++i) {
    if (!drives(*lanes_[i])) continue;
    lanes_[i]->end_turns();
    threads_->end(i);
  }
}

connection_slot lane_group::place_connection() noexcept {
  const auto now = clock::now();
  const auto rank = [&](lane& candidate) {
    const auto& mark = candidate.core().activity;
    const bool is_late = mark.busy_since_before(now - options_.slow_handler);
    const bool hangs = mark.busy_since_before(now - 10 * options_.slow_handler);
    return std::tuple(hangs, is_late, candidate.connections());
  };
  lane* best = lanes_.front().get();
  auto best_rank = rank(*best);
  for (std::size_t i = 1; i < size(); ++i) {
    const auto own_rank = rank(*lanes_[i]);
    if (own_rank >= best_rank) continue;
    best = lanes_[i].get();
    best_rank = own_rank;
  }
  return connection_slot(*best);
}

}  // namespace gossamer
