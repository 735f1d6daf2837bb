// The entry points of a lane. Posting also decides here whether to wake the receiving lane, and
// whether the sending lane must stop reading from its clients. The loop itself is in lane_core.cpp.
#include "runtime/lanes/lane.hpp"

#include "runtime/base/check.hpp"
#include "runtime/lanes/lane_core.hpp"
#include "runtime/lanes/wake_batch.hpp"

namespace gossamer {

namespace {

thread_local lane* current_lane = nullptr;

// Makes the calling thread the lane's thread in this scope.
struct current_scope {
  explicit current_scope(lane* home) : previous_lane(std::exchange(current_lane, home)) {}
  current_scope(const current_scope&) = delete;
  current_scope& operator=(const current_scope&) = delete;
  ~current_scope() { current_lane = previous_lane; }
  lane* previous_lane;
};

// Carries an object to the lane that must destroy it. The lane destroys the delivery, and with it
// the object, even if the delivery never ran.
class disposal final : public delivery {
 public:
  explicit disposal(std::shared_ptr<void> object) : object_(std::move(object)) { cost_bytes = 0; }
  void run(lane&) noexcept override { object_.reset(); }

 private:
  std::shared_ptr<void> object_;
};

}  // namespace

lane::lane(lane_index index, bool is_service, const lane_options& options, const lane_group* group)
    : index_(index),
      is_service_(is_service),
      group_(group),
      core_(std::make_unique<lane_core>(*this, options)) {}

lane::~lane() = default;

lane* lane::current() noexcept {
  return current_lane;
}

const lane_group* lane::current_group() noexcept {
  const lane* calling_lane = current_lane;
  return calling_lane == nullptr || calling_lane->is_service_ ? nullptr : calling_lane->group_;
}

void lane::run() {
  const current_scope scope(this);
  core_->run();
}

bool lane::turn_once() {
  const current_scope scope(this);
  return core_->turn_once();
}

void lane::end_turns() {
  const current_scope scope(this);
  core_->drop_rest();
}

void lane::check() const {
  GOSSAMER_CHECK(is_current());
}

const logger& lane::log() const noexcept {
  return core_->log;
}

std::uint64_t lane::read_wall_clock() const noexcept {
  if (core_->virtual_time == nullptr) return wall_microseconds();
  return static_cast<std::uint64_t>(read_clock().time_since_epoch() / std::chrono::microseconds(1));
}

time_point lane::read_clock() const noexcept {
  return core_->read_clock();
}

void lane::refresh() const noexcept {
  now_ = core_->read_clock();
  clock_stale_ = false;
}

post_result lane::post(std::unique_ptr<delivery> entry, post_kind kind) {
  lane* calling_lane = current_lane;
  // The service lane has no clients, so it cannot slow down by not reading from them.
  const bool can_pause = calling_lane != nullptr && !calling_lane->is_service();
  const auto pushed =
      core_->box.push(entry, kind, can_pause ? inbox::sender::lane : inbox::sender::other);
  if (pushed.wake && !wake_batch::takes(*this, group_)) core_->poke();
  if (!pushed.wake && is_service_) wake_now();
  if (pushed.congested) core_->feeders.pause(*calling_lane);
  return pushed.result;
}

// Posts to the service lane, but leaves its wake-up to the end of the calling lane's turn.
post_result lane::post_asleep(std::unique_ptr<delivery> entry) {
  if (group_ == nullptr || current_group() != group_)
    return post(std::move(entry), post_kind::control);
  const auto pushed = core_->box.push(entry, post_kind::control, inbox::sender::lane);
  if (pushed.wake) core_->lacks_wake = true;
  wake_after_turn();
  if (pushed.congested) core_->feeders.pause(*current_lane);
  return pushed.result;
}

void lane::wake_now() noexcept {
  if (core_->lacks_wake.load() && core_->lacks_wake.exchange(false)) core_->poke();
}

// Makes the calling lane wake this service lane at the end of its turn, or earlier after many
// posts. Any other thread wakes it at once.
void lane::wake_after_turn() noexcept {
  if (group_ == nullptr || current_group() != group_) return wake_now();
  lane_core& caller = *current_lane->core_;
  if (caller.service == nullptr) caller.service = shared_from_this();
  if (++caller.service_posts == lane_core::service_posts_per_wake) caller.wake_service();
}

void lane::dispose(std::shared_ptr<void> object) {
  std::unique_ptr<delivery> entry = std::make_unique<disposal>(std::move(object));
  // The delivery is pushed as if from a lane, because the queue refuses other senders during a
  // stop.
  const auto pushed = core_->box.push(entry, post_kind::control, inbox::sender::lane);
  if (pushed.wake) {
    core_->poke();
  } else {
    wake_now();
  }
  if (entry != nullptr) core_->keep(std::move(entry));
}

void lane::count_deliveries(std::size_t count) noexcept {
  core_->slice_count += count;
}

void lane::end_slice() noexcept {
  core_->slice_has_ended = true;
}

void lane::hold_deliveries(bool holds) noexcept {
  core_->holds_deliveries = holds;
  core_->slice_has_ended |= holds;
}

bool lane::has_entity_time() noexcept {
  const time_point time = read_clock();
  if (core_->entities_until == time_point::max()) core_->entities_until = time + actor_budget;
  return time < core_->entities_until;
}

void lane::renew_entity_time() noexcept {
  core_->entities_until = time_point::max();
}

bool lane::congested() const noexcept {
  return core_->box.congested();
}

void lane::arm(timer& alarm, time_point deadline) {
  check();
  core_->wheel.arm(alarm, deadline);
}

void lane::call_at(time_point deadline, std::function<void()> action) {
  check();
  core_->exact_calls.emplace(deadline, std::move(action));
}

duration lane::jittered(duration base, double fraction) {
  return gossamer::jittered(base, fraction, *core_->random);
}

random_source& lane::random() noexcept {
  return *core_->random;
}

result<void> lane::watch(int fd, pollable& handler, std::uint32_t events) {
  check();
  return core_->fds.add(fd, handler, events);
}

result<void> lane::modify(int fd, pollable& handler, std::uint32_t events) {
  check();
  return core_->fds.modify(fd, handler, events);
}

void lane::forget(int fd, pollable& handler) noexcept {
  core_->fds.remove(fd);
  // The kernel may already have reported the fd for this turn.
  for (auto& event : core_->batch) {
    if (event.data.ptr == &handler) event.data.ptr = nullptr;
  }
  if (core_->reporting == &handler) core_->reporting = nullptr;
}

std::span<char> lane::read_buffer() noexcept {
  return core_->read_buffer;
}

void lane::mark_dirty(flushable& output) {
  check();
  if (output.flush_marked()) return;
  core_->dirty.push_back(output);
  ++core_->marked_count;
}

std::uint64_t lane::marked_count() const {
  return core_->marked_count;
}

void lane::enter(std::string_view handler_name) noexcept {
  core_->enter(handler_name);
}
void lane::leave() noexcept {
  core_->leave();
}
void lane::report_exception() noexcept {
  core_->report_exception();
}

lane_stats lane::stats() const {
  const auto& core = *core_;
  lane_stats snapshot;
  snapshot.turns = core.turns.get();
  snapshot.wakes = core.wakes.load();
  for (std::size_t i = 0; i < post_kinds; ++i) snapshot.accepted[i] = core.accepted[i].get();
  snapshot.refused = core.box.refused();
  snapshot.delivered = core.delivered.get();
  snapshot.queue_bytes = core.box.bytes();
  snapshot.pauses = core.pauses.get();
  snapshot.timers_fired = core.timers_fired.get();
  snapshot.flushes = core.flushes.get();
  snapshot.exceptions = core.exceptions.load();
  snapshot.slow_turns = core.slow_turns.get();
  snapshot.longest_turn = duration(core.longest_turn.load());
  snapshot.connections = connections();
  snapshot.paused = core.paused_now.load();
  return snapshot;
}

}  // namespace gossamer
