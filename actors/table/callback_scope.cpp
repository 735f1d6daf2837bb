// Keeps, for each thread, the lane whose callback is running, and the handler lock that the thread
// holds.
#include "actors/table/callback_scope.hpp"

#include "actors/table/work_budget.hpp"
#include "gossamer/waiting.hpp"
#include "runtime/lanes/lane.hpp"

namespace gossamer::detail {
namespace {

thread_local lane* acting = nullptr;
thread_local turn_taking* current_turn = nullptr;
thread_local int nested_resumptions = 0;
// Deeper resumptions go through the lane's queue, so that the stack cannot overflow.
constexpr int nested_resumptions_max = 100;

}  // namespace

lane* acting_lane() noexcept {
  return acting;
}

callback_scope::callback_scope(lane& current_lane) noexcept
    : previous_(std::exchange(acting, &current_lane)) {}

callback_scope::~callback_scope() {
  acting = previous_;
}

foreign_scope::foreign_scope() noexcept : previous_(std::exchange(acting, nullptr)) {}

foreign_scope::~foreign_scope() {
  acting = previous_;
}

turn_scope::turn_scope(turn_taking* turns)
    : locked_(turns == current_turn ? nullptr : turns), previous_(current_turn) {
  if (locked_ == nullptr) return;
  locked_->mutex_.lock();
  current_turn = locked_;
}

turn_scope::~turn_scope() {
  if (locked_ == nullptr) return;
  current_turn = previous_;
  locked_->mutex_.unlock();
}

turn_taking* turn_scope::current() noexcept {
  return current_turn;
}

resumption::resumption()
    : lane_(acting == nullptr ? nullptr : acting->shared_from_this()),
      turns_(current_turn),
      work_(current_work()) {}

// Continues on the lane, and with the handler lock, that the constructor has seen.
void resumption::run(std::function<void()> proceed) const {
  auto* home = lane_.get();
  if (home == nullptr) return proceed();
  if (home == acting && nested_resumptions < nested_resumptions_max) {
    struct nesting {
      nesting() { ++nested_resumptions; }
      ~nesting() { --nested_resumptions; }
    } const deeper;
    const turn_scope turn(turns_);
    const work_scope charged(work_);
    return proceed();
  }
  (void)home->post([home, turns = turns_, work = work_, proceed = std::move(proceed)] {
    const callback_scope scope(*home);
    const turn_scope turn(turns);
    const work_scope charged(work);
    proceed();
  });
}

}  // namespace gossamer::detail
