// Runs the slices of one lane. CAF cannot interrupt an actor between its messages, so the lane
// resumes the actor for very few messages at a time, and looks at the time after each of these
// *batches*.
#include "runtime/lanes/lane_unit_caf.hpp"

#include "runtime/base/check.hpp"
#include "runtime/lanes/actors_caf.hpp"
#include "runtime/lanes/lane_caf.hpp"
#include "runtime/lanes/lane_core.hpp"
#include "runtime/lanes/scheduler_caf.hpp"
#include "runtime/lanes/wake_batch.hpp"

#include <caf/logger.hpp>
#include <caf/scheduled_actor.hpp>

#include <algorithm>

namespace gossamer {
namespace {

using std::chrono::microseconds;

/// An actor with more messages lets the other jobs of its lane go first.
constexpr std::size_t messages_per_job = 64;
/// Virtual time stands still, so this limit ends a slice there.
constexpr std::size_t jobs_per_slice_in_tests = 256;
/// CAF reads the clock after this many messages anyway.
constexpr std::size_t batch_size_max = 3;
/// A batch has several messages only after one that was this short.
constexpr microseconds short_batch{20};
/// CAF serves an actor's streams only after three ordinary messages.
constexpr std::size_t stream_batch_size = 8;
/// A steal that brings less work than this has cost more than it has gained.
constexpr microseconds worthwhile_steal{50};
constexpr duration patience_min = steal_timer::delay_min;
constexpr duration patience_max = milliseconds(2);

/// Returns the message that the actor will handle next, or null.
///
/// In a *round*, CAF handles six urgent messages and then three ordinary ones. But each batch
/// begins a new round, which would never get to the ordinary ones. CAF adds to the *deficit* of a
/// queue, its credit, for each round that passes the queue over. So the deficit of the ordinary
/// queue counts the batches, and in three of nine the urgent queue gets no credit.
const caf::mailbox_element* choose_next(caf::scheduled_actor& actor) {
  constexpr std::size_t ordinary_share = 3;
  constexpr std::size_t urgent_share = 6;
  const caf::mailbox_element* const first = actor.peek_at_next_mailbox_element();
  auto& urgent = actor.get_urgent_queue();
  auto& ordinary = actor.get_normal_queue();
  if (ordinary.empty() || !actor.stream_managers().empty()) return first;
  // CAF can only add to a deficit, so these differences wrap around.
  const auto set_deficit = [](auto& queue, std::size_t value) {
    queue.inc_deficit(value - queue.deficit());
  };
  const std::size_t place = ordinary.deficit() / ordinary_share % (urgent_share + ordinary_share);
  set_deficit(ordinary, urgent.empty() ? 0 : place * ordinary_share + 1);
  if (urgent.empty() || place < urgent_share) return first;
  set_deficit(urgent, 0 - urgent_share);
  return ordinary.peek();
}

/// Returns how many of the actor's next messages have the type of the first, up to `count_max`.
std::size_t count_alike(caf::scheduled_actor& actor, const message_type& type,
                        std::size_t count_max) {
  if (!actor.stream_managers().empty()) return stream_batch_size;
  if (count_max == 1 || !actor.get_urgent_queue().empty()) return 1;
  auto& queue = actor.get_normal_queue();
  count_max = std::min(count_max, queue.total_task_size());
  std::size_t count = 1;
  for (const caf::mailbox_element* message = queue.peek(); count < count_max; ++count) {
    message = static_cast<const caf::mailbox_element*>(message->next);
    if (message_type::of(message->content()) != type) break;
  }
  return count;
}

/// Ends a job that no lane runs any more. CAF stops its hidden actors only after the lanes, and
/// those of a group of another node refer to each other until their state is cleared.
void discard(caf::resumable* job) {
  auto* const actor = dynamic_cast<caf::scheduled_actor*>(job);
  if (actor != nullptr && !actor->getf(caf::abstract_actor::is_registered_flag) &&
      !actor->getf(caf::abstract_actor::is_cleaned_up_flag)) {
    actor->on_exit();
    actor->bhvr_stack().clear();
    actor->bhvr_stack().cleanup();
  }
  lane_scheduler::cleanup_and_release(job);
}

}  // namespace

caf::execution_unit& unit(lane& home) noexcept {
  auto* owner = static_cast<lane_unit*>(home.core().jobs_owner);
  GOSSAMER_CHECK(owner != nullptr);
  return *owner;
}

lane* lane_of(caf::execution_unit* unit) noexcept {
  auto* own_unit = dynamic_cast<lane_unit*>(unit);
  return own_unit == nullptr ? nullptr : &own_unit->home();
}

lane_unit::lane_unit(caf::actor_system& system, lane_scheduler& scheduler, lane& home)
    : caf::execution_unit(&system), scheduler_(scheduler), home_(home), patience_(patience_min) {
  home_.core().jobs = this;
  home_.core().jobs_owner = this;
}

// -- queueing -------------------------------------------------------------------------------------

void lane_unit::exec_later(caf::resumable* job) {
  if (home_.is_service()) return scheduler_.enqueue(job);
  if (!home_.is_current()) return push_from_elsewhere(job);
  // A handler of a socket asks for no help, because the slice follows in the same turn.
  const bool is_from_job = is_in_slice_.load(std::memory_order_relaxed);
  if (!jobs_.push(job, is_from_job ? now_ : home_.now())) return discard(job);
  if (is_from_job) ask_for_help();
}

// The job may end its actor, and with it the system and this unit, as soon as it is queued.
void lane_unit::push_from_elsewhere(caf::resumable* job) {
  const std::shared_ptr<lane> target = home_.shared_from_this();
  if (steal_timer* const timer = scheduler_.steals();
      timer != nullptr && is_in_slice_ && !timer->is_set())
    timer->set();
  const lane_group* const group = &scheduler_.lanes();
  if (!jobs_.push(job, target->read_clock())) return discard(job);
  if (target->core().box.interrupt() && !wake_batch::takes(*target, group)) target->core().poke();
}

bool lane_unit::pending() const {
  return !jobs_.empty() || victim() != nullptr;
}

void lane_unit::close() {
  jobs_.close();
  while (caf::resumable* const job = jobs_.pop()) discard(job);
}

// -- stealing -------------------------------------------------------------------------------------

void lane_unit::ask_for_help() {
  steal_timer* const timer = scheduler_.steals();
  if (timer == nullptr || timer->is_set()) return;
  timer->set();
  has_asked_for_help_ = true;
}

// A lane that turns often may reset the timer each time before a sleeping lane has seen it.
void lane_unit::wake_helper() {
  if (scheduler_.steals() == nullptr || jobs_.first_queued_at() > now_ - patience_min) return;
  if (lane_unit* const sleeper = scheduler_.sleeping_unit()) sleeper->home_.core().wake();
}

lane_unit* lane_unit::victim() const {
  const steal_timer* const timer = scheduler_.steals();
  if (timer == nullptr || !timer->is_set() || home_.is_service()) return nullptr;
  lane_unit* chosen = nullptr;
  time_point queued_at = home_.now() - patience_;
  for (std::size_t i = 0; i < scheduler_.lanes().size(); ++i) {
    lane_unit& candidate = scheduler_.unit(i);
    const time_point first_queued_at = candidate.jobs_.first_queued_at();
    if (&candidate == this || first_queued_at > queued_at) continue;
    chosen = &candidate;
    queued_at = first_queued_at;
  }
  return chosen;
}

caf::resumable* lane_unit::steal() {
  lane_unit* const owner = victim();
  if (owner == nullptr) return nullptr;
  caf::resumable* const job = owner->jobs_.pop(home_.now() - patience_);
  if (job != nullptr && patience_ <= patience_min && !owner->jobs_.seems_empty() &&
      scheduler_.sleeping_unit() != nullptr)
    scheduler_.steals()->set();
  return job;
}

// -- running --------------------------------------------------------------------------------------

std::size_t lane_unit::run_slice(lane&) {
  const bool steals = jobs_.seems_empty();
  caf::resumable* job = steals ? steal() : jobs_.pop();
  is_saturated_ = false;
  if (job == nullptr) {
    patience_ = std::max(patience_ - patience_ / 4, patience_min);
    return 0;
  }
  is_in_slice_ = true;
  const time_point began = now_ = home_.read_clock();
  const time_point end = began + lane::actor_budget;
  const std::size_t count_max = home_.core().virtual_time ? jobs_per_slice_in_tests : SIZE_MAX;
  std::size_t count = 0;
  do {
    if (!jobs_.seems_empty()) ask_for_help();
    run_job(*job, end);
  } while (++count < count_max && now_ < end && (job = jobs_.pop()) != nullptr);
  is_in_slice_ = false;
  is_saturated_ = now_ >= end;
  if (is_saturated_) wake_helper();
  if (now_ - began >= worthwhile_steal * count) {
    patience_ = duration::zero();
  } else if (steals && now_ - began >= worthwhile_steal) {
    patience_ = patience_min;
  } else {
    patience_ = std::clamp(steals ? 2 * patience_ : patience_, patience_min, patience_max);
  }
  if (jobs_.seems_empty() && std::exchange(has_asked_for_help_, false))
    scheduler_.steals()->withdraw();
  return count;
}

void lane_unit::run_job(caf::resumable& job, time_point slice_end) {
  const auto outcome = job.subtype() == caf::resumable::scheduled_actor
                           ? run_actor(static_cast<caf::scheduled_actor&>(job), slice_end)
                           : resume(job, messages_per_job);
  running_.clear();
  // A spawn gives the thread CAF's logger, whose bookkeeping would slow down each later message.
  if (caf::logger::current_logger() != nullptr) caf::logger::set_current_actor_system(nullptr);
  if (outcome == caf::resumable::resume_later) {
    if (!jobs_.push(&job, now_)) discard(&job);
  } else if (outcome != caf::resumable::shutdown_execution_unit) {
    caf::intrusive_ptr_release(&job);
  }
}

// Once an outcome is not `resume_later`, another lane may already run the actor.
caf::resumable::resume_result lane_unit::run_actor(caf::scheduled_actor& actor,
                                                   time_point slice_end) {
  running_.set(actor);
  if (!actor.getf(caf::abstract_actor::is_initialized_flag)) {
    scheduler_.census().started(actor);
    running_.set(message_type{});
    return resume(actor, 0);
  }
  std::size_t size_max = 1;
  for (std::size_t count = 0;;) {
    const caf::mailbox_element* const next = choose_next(actor);
    const message_type type = next == nullptr ? message_type{} : message_type::of(next->content());
    running_.set(type);
    const std::size_t size = count_alike(actor, type, size_max);
    const time_point began = now_;
    const auto outcome = resume(actor, size);
    count += size;
    if (outcome != caf::resumable::resume_later || count >= messages_per_job || now_ >= slice_end)
      return outcome;
    size_max = now_ - began < short_batch ? batch_size_max : 1;
  }
}

caf::resumable::resume_result lane_unit::resume(caf::resumable& job, std::size_t count_max) {
  lane_core& core = home_.core();
  auto outcome = caf::resumable::done;
  core.guarded([&] {
    try {
      outcome = job.resume(this, count_max);
    } catch (const std::exception& exception) {
      end_after_exception(job, exception.what());
    } catch (...) {
      end_after_exception(job, "not a std::exception");
    }
  });
  const time_point began = std::exchange(now_, actor_clock::last_reading());
  if (now_ <= began || count_max == 0 || outcome == caf::resumable::done) now_ = core.read_clock();
  if (now_ - began >= core.slow_handler) core.report_slow_job(now_ - began);
  return outcome;
}

// CAF does not catch what a stream or an exception handler throws, and would end the process.
void lane_unit::end_after_exception(caf::resumable& job, const char* text) {
  if (job.subtype() != caf::resumable::scheduled_actor) throw;
  auto& actor = static_cast<caf::scheduled_actor&>(job);
  scheduler_.lanes().faults().report(home_.log(), actor_fault::exception,
                                     scheduler_.census().name_of(actor.id(), running_.name()),
                                     actor.id(), text);
  if (actor.getf(caf::abstract_actor::is_cleaned_up_flag)) return;
  // The streams end first, because their functions may use the state that `on_exit` destroys.
  actor.cleanup(caf::make_error(caf::sec::runtime_error, text), this);
  actor.bhvr_stack().clear();
  actor.on_exit();
  actor.bhvr_stack().cleanup();
}

running_actor* lane_unit::running_here() noexcept {
  lane* const current_lane = lane::current();
  if (current_lane == nullptr || current_lane->core().jobs_owner == nullptr) return nullptr;
  return &static_cast<lane_unit*>(current_lane->core().jobs_owner)->running_;
}

std::optional<lane_jobs::description> lane_unit::running_job() const {
  const std::uint64_t id = running_.id();
  if (id == 0) return std::nullopt;
  return description{scheduler_.census().name_of(id, running_.name()), id,
                     running_.message().phrase()};
}

// -- lean actors ----------------------------------------------------------------------------------

void lane_unit::add(lean_actor& actor) noexcept {
  lean_actors_.push_back(actor);
}

void lane_unit::exit_all(const caf::error& reason) {
  detail::intrusive_list remaining;  // An actor that ends removes itself from its list.
  remaining.splice(lean_actors_);
  while (auto* hook = remaining.pop_front()) {
    auto& actor = static_cast<lean_actor&>(*hook);
    // Handling the exit message may drop the last reference to the actor.
    const caf::strong_actor_ptr handle(actor.ctrl());
    lean_actors_.push_back(actor);
    home_.core().guarded([&] { actor.on_exit_message(reason); });
  }
}

}  // namespace gossamer
