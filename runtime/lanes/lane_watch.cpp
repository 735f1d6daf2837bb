// Tracks which handler a lane is running, and logs the handlers that are slow or throw.
#include "runtime/base/check.hpp"
#include "runtime/base/log_field.hpp"
#include "runtime/lanes/entity_scope.hpp"
#include "runtime/lanes/lane_core.hpp"

#include <ctime>
#include <exception>

namespace gossamer {

namespace {

long long in_ms(duration elapsed) {
  return std::chrono::duration_cast<milliseconds>(elapsed).count();
}

// Returns the time for measuring a handler against `limit`. Reading the exact clock twice would be
// a twentieth of an event's cost. The kernel's coarse clock is cheaper, and at most 10 ms behind,
// which is good enough unless the limit is short.
time_point handler_clock(duration limit) noexcept {
  if (limit < milliseconds(100)) return clock::now();
  timespec now{};
  ::clock_gettime(CLOCK_MONOTONIC_COARSE, &now);
  return time_point(seconds(now.tv_sec) + std::chrono::nanoseconds(now.tv_nsec));
}

std::string current_exception_text() {
  try {
    throw;
  } catch (const std::exception& exception) {
    return exception.what();
  } catch (...) {
    return "not a std::exception";
  }
}

}  // namespace

void lane_core::enter(std::string_view name) noexcept {
  if (depth < nesting_max) {
    auto& top = frames[depth];
    top = {handler_name(name), handler_clock(slow_handler)};
    activity.set(top.name);
    if (depth == 0) activity.note_progress(top.since);
    // The lane is not marked as busy yet if the handler runs outside of a turn.
    if (!activity.busy()) activity.set_busy_since(top.since);
  }
  ++depth;
}

void lane_core::leave() noexcept {
  GOSSAMER_CHECK(depth != 0);
  if (--depth >= nesting_max) return;
  const auto& top = frames[depth];
  last_name = top.name;
  // An exception unwinds the innermost handler first. Keep its name for report_exception.
  if (failed_name.empty() && std::uncaught_exceptions() != 0) failed_name = top.name;
  if (handler_clock(slow_handler) - top.since >= slow_handler / 2) {
    const auto elapsed = clock::now() - top.since;
    if (elapsed >= slow_handler) report_slow(elapsed, top.name);
  }
  activity.set(depth == 0 ? handler_name{} : frames[depth - 1].name);
}

entity_scope::entity_scope(lane& home, std::string_view type, std::string_view key) noexcept
    : home_(home) {
  ++home_.core().entity_depth;
  home_.core().entity_key.set(handler_name(key));
  home_.core().entity_type.set(handler_name(type));
}

entity_scope::~entity_scope() {
  if (--home_.core().entity_depth == 0) home_.core().entity_type.set({});
}

std::string lane_core::entity_phrase() const {
  const handler_name type = entity_type.read().name;
  if (type.empty()) return {};
  return ", in the entity " +
         log_field(fmt::format("{}/{}", type.text(), entity_key.read().name.text()));
}

// Reports once per turn: the innermost slow handler, or else the turn as a whole.
void lane_core::report_slow(duration elapsed, const handler_name& name) noexcept {
  if (slow_reported) return;
  slow_reported = true;
  slow_turns.add();
  try {
    slow_names.add(name.text());
    if (name.empty()) {
      log.warn("{} was blocked for {} ms, outside named handlers", label, in_ms(elapsed));
    } else {
      log.warn("handler '{}' blocked {} for {} ms{}", name.text(), label, in_ms(elapsed),
               entity_phrase());
    }
  } catch (...) {  // There is no memory for a log line, but the slow turn is counted.
  }
}

void lane_core::report_slow_job(duration elapsed) noexcept {
  try {
    const auto job = jobs->running_job();
    if (!job || std::exchange(slow_reported, true)) return;
    slow_turns.add();
    slow_names.add(handler_name("actor " + job->actor_name).text());
    log.warn("actor '{}' (id {}) blocked {} for {} ms{}", job->actor_name, job->actor_id, label,
             in_ms(elapsed), job->message_phrase);
  } catch (...) {  // There is no memory for a log line.
  }
}

void lane_core::report_exception() noexcept {
  exceptions.fetch_add(1, std::memory_order_relaxed);
  handler_name name;
  if (self.is_current()) {
    name = std::exchange(failed_name, handler_name{});
    if (name.empty() && depth != 0 && depth <= nesting_max) name = frames[depth - 1].name;
  }
  try {
    const std::string_view log_name = name.empty() ? std::string_view("unnamed") : name.text();
    log.error("handler '{}' on {} threw: {}", log_name, label, current_exception_text());
  } catch (...) {  // There is no memory for a log line, but the exception is counted.
  }
}

}  // namespace gossamer
