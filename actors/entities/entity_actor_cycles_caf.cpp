// Finds entities that wait for each other, by edge chasing (Chandy, Misra and Haas).
//
// The call that closes a cycle arrives at an entity whose handler awaits a call itself. That entity
// sends a probe along the awaited calls. If the probe leads back to it, it refuses the call.
#include "actors/entities/entity_actor_caf.hpp"
#include "actors/table/callback_scope.hpp"
#include "runtime/base/field_codec.hpp"

#include <algorithm>

namespace gossamer::detail {

using entities::call_status;

void entity_actor::look_for_cycle() {
  follow_wait({}, [this](const bytes& cycle) {
    const auto path = wire::read_fields<std::vector<std::string>>(cycle.view());
    if (!path || path->empty()) return;
    std::erase_if(waiting_, [&](const waiting_call& waiter) {
      if (waiter.call.callers.empty() || waiter.call.callers.front() != path->back()) return false;
      warn("is in a cycle of calls", cycle_text(cycle));
      type_->on_executed(waiter.ticket, call_status::cycle, cycle);
      return true;
    });
  });
}

void entity_actor::probe(const entities::call_ticket& ticket, std::vector<std::string> path) {
  follow_wait(std::move(path), [type = type_, ticket](const bytes& cycle) {
    type->on_executed(ticket, cycle.empty() ? call_status::done : call_status::cycle, cycle);
  });
}

// Adds this entity to `path`, and sends the probe on to the entity that its handler awaits. `done`
// gets the encoded cycle, or no bytes if there is none. A cycle counts only if the handler still
// awaits the same call afterwards, because that call's answer may have been on its way.
void entity_actor::follow_wait(std::vector<std::string> path, const cycle_handler& done) {
  constexpr std::size_t length_max = 64;
  const auto awaited = coroutine_ == nullptr ? nullptr : coroutine_->awaited();
  if (awaited == nullptr || path.size() >= length_max) return done({});
  path.push_back(name_of(*type_, key_));
  const auto repetition = std::ranges::find(path, name_of(*awaited->type, awaited->key));
  if (repetition != path.end())
    return done(repetition == path.begin() ? wire::write_fields(path) : bytes());
  const callback_scope scope(home());
  const error_code error = awaited->type->call(
      {0, 0, awaited->key, {}, std::move(path)},
      [this, run = coroutine_, awaited, done](call_status status, const bytes& cycle) {
        const bool still_waits = coroutine_ == run && run->awaited() == awaited;
        done(status == call_status::cycle && still_waits ? cycle : bytes());
      });
  if (error) done({});
}

}  // namespace gossamer::detail
