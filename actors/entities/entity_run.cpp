// Implements what the handler of an entity can do while it runs: call other entities, and set
// timers.
#include "actors/entities/entity_run.hpp"

#include "gossamer/waiting.hpp"
#include "runtime/base/field_codec.hpp"

#include <algorithm>
#include <fmt/format.h>
#include <fmt/ranges.h>
#include <stdexcept>
#include <utility>

namespace gossamer {
namespace detail {
namespace {

using entities::call_status;

error_code error_of(call_status status) {
  switch (status) {
    case call_status::no_majority: return no_majority();
    case call_status::owner_absent: return owner_absent();
    case call_status::unavailable: return errc::entity_unavailable;
    case call_status::overloaded: return errc::lane_full;
    case call_status::no_handler: return errc::not_supported;
    case call_status::bad_arguments: return errc::bad_arguments;
    case call_status::done:
    case call_status::failed: return errc::request_failed;
    default: return errc::outcome_unknown;
  }
}

result<args> result_of(call_status status, const bytes& answer) {
  if (status == call_status::cycle) return call_cycle(cycle_text(answer));
  auto decoded = status == call_status::done ? read_request(answer) : std::nullopt;
  if (!decoded) return error_of(status);
  return std::move(decoded->values);
}

/// Awaiting this returns the run of the entity handler within which the task runs, or null. The
/// task does not suspend.
struct enclosing_run {
  entity_run* run = nullptr;
  bool await_ready() const noexcept { return false; }
  bool await_suspend(std::coroutine_handle<task_promise<result<args>>> coroutine) noexcept {
    run = coroutine.promise().within;
    return false;
  }
  entity_run* await_resume() const noexcept { return run; }
};

}  // namespace

std::string name_of(const entity_table::owner& type, const std::string& key) {
  return type.definition().name + "(\"" + key + "\")";
}

std::string cycle_text(const bytes& answer) {
  constexpr std::size_t bytes_max = 2048;
  const auto names = wire::read_fields<std::vector<std::string>>(answer.view());
  if (!names || names->empty()) return {};
  return fmt::format("{} -> {}", fmt::join(*names, " -> "), names->front()).substr(0, bytes_max);
}

// NOLINTBEGIN(performance-unnecessary-value-param): a coroutine keeps its arguments
task<result<args>> await_entity(std::shared_ptr<entity_table::owner> type, std::string key,
                                std::string event, args values) {
  entity_run* const caller = co_await enclosing_run();
  entities::entity_call outgoing{0, 0, std::move(key), write_request(event, values)};
  if (caller != nullptr) {
    outgoing.callers.push_back(name_of(caller->type, caller->key()));
    caller->set_awaited(
        std::make_shared<entity_run::awaited_call>(entity_run::awaited_call{type, outgoing.key}));
  }
  result<args> outcome = co_await completion<result<args>>([&](auto done) {
    const error_code error = type->call(
        std::move(outgoing),
        [done](call_status status, const bytes& answer) { done(result_of(status, answer)); });
    if (error) done(error);
  });
  if (caller != nullptr) caller->set_awaited(nullptr);
  co_return outcome;
}
// NOLINTEND(performance-unnecessary-value-param)

}  // namespace detail

void entity::set_timer(std::string_view name, any_duration delay, bool repeats,
                       std::string_view event, const args& values) {
  auto& run = static_cast<detail::entity_run&>(*this);
  const auto& type = run.type.definition();
  const auto refuse = [&](std::string_view problem) {
    throw std::invalid_argument(
        fmt::format("gossamer: entities '{}': timer '{}': {}", type.name, name, problem));
  };
  if (type.save && !type.stores_timers)
    refuse(
        "the store would lose it; give load_with_timers and save_with_timers instead of load and "
        "save");
  if (!(delay < std::chrono::years(100))) refuse("the time must be less than 100 years");
  if (repeats && delay.count() < 1) refuse("the period must be at least 1 ms");
  if (run.type.handler(event) == nullptr)
    refuse(fmt::format("the event '{}' has no handler", event));
  // A timer that sets itself again without a delay must not hold the lane.
  const auto micros = static_cast<std::uint64_t>(std::max(delay.count(), 1.0) * 1000);
  if (!run.timers.set({std::string(name), run.home.read_wall_clock() + micros, repeats ? micros : 0,
                       detail::write_request(event, values)}))
    refuse("an entity has at most 1024 timers");
  run.has_changed_timers = true;
}

bool entity::cancel(std::string_view name) {
  auto& run = static_cast<detail::entity_run&>(*this);
  const bool was_set = run.timers.cancel(name);
  run.has_changed_timers |= was_set;
  return was_set;
}

std::optional<milliseconds> entity::time_left(std::string_view name) const {
  const auto& run = static_cast<const detail::entity_run&>(*this);
  const auto* const named_timer = run.timers.find(name);
  if (named_timer == nullptr) return std::nullopt;
  const std::uint64_t micros_left =
      named_timer->due - std::min(named_timer->due, run.home.read_wall_clock());
  return std::chrono::ceil<milliseconds>(std::chrono::microseconds(micros_left));
}

}  // namespace gossamer
