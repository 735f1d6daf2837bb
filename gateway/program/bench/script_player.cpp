// Runs one load test client through the steps of its script. The player is `pausing` until its next
// step is due, or `awaiting` an ack or an event.
#include "gateway/program/bench/script_player.hpp"

#include "gateway/program/bench/script_values.hpp"

#include <boost/json/parse.hpp>
#include <boost/json/serialize.hpp>

#include <algorithm>
#include <fmt/format.h>
#include <stdexcept>

namespace gossamer::bench {

using step_kind = script::step::kind;

script_player::script_player(const shared_context& context, boost::json::object variables,
                             emitter emit)
    : context_(context), variables_(std::move(variables)), emit_(std::move(emit)) {}

std::string script_player::auth() const {
  const auto& form = context_.program.auth;
  return form ? boost::json::serialize(filled(*form, variables_)) : "";
}

void script_player::begin(time_point now) {
  if (state_ != state::done) wake_ = scheduled_ = emitted_at_ = now;
}

void script_player::tick(time_point now) {
  if (now < wake_) return;
  if (state_ == state::pausing) return run(now);
  context_.counts.fail(context_.program.steps[step_index_].label + ": no answer within --timeout");
  abandon();
}

void script_player::run(time_point now) {
  for (std::size_t step_count = 0; state_ == state::pausing; ++step_count) {
    if (has_ended_ || step_index_ == context_.program.steps.size()) return stop();
    wake_ = scheduled_;
    if (scheduled_ > now || step_count == steps_per_turn_max) return;
    try {
      take_step(now);
    } catch (const std::invalid_argument& error) {  // A saved variable has the wrong type.
      fail(error.what());
    }
  }
}

void script_player::take_step(time_point now) {
  const script::step& step = context_.program.steps[step_index_];
  if (step.action == step_kind::emit) {
    early_events_.clear();
    emitted_at_ = scheduled_;
    has_emitted_ = true;
    ++context_.counts.sent;
    context_.counts.send_delay.add(now - scheduled_);
    emit_(boost::json::serialize(filled(step.event, variables_)),
          step.ack ? std::optional(++ack_id_) : std::nullopt);
    if (state_ == state::done) return;
  }
  if (step.awaits()) {
    pattern_ = filled(step.ack.value_or(step.event), variables_);
    state_ = state::awaiting;
    wake_ = now + context_.timeout;
    const auto match = std::ranges::find_if(
        early_events_, [this](auto& candidate) { return take_event(candidate); });
    if (match != early_events_.end()) early_events_.erase(match);
    return;
  }
  ++step_index_;
  if (step.action == step_kind::wait) {
    const auto spread = static_cast<std::uint64_t>((step.wait_max - step.wait_min).count());
    scheduled_ += step.wait_min + duration(context_.random.below(spread + 1));
  } else if (step.action == step_kind::repeat) {
    rounds_.push_back(0);
  } else if (step.action == step_kind::again) {
    const bool is_over = static_cast<std::uint64_t>(++rounds_.back()) == step.count;
    if (is_over) {
      rounds_.pop_back();
    } else {
      step_index_ = step.first;
    }
  }
  variables_["round"] = rounds_.empty() ? 0 : rounds_.back();
}

void script_player::receive(const packet& incoming, time_point now) {
  if (state_ == state::done || (!incoming.is_ack && context_.program.expected.empty())) return;
  boost::system::error_code error;
  event arrival{boost::json::parse(incoming.json, error), now};
  const auto* const items = arrival.content.if_array();
  if (items == nullptr)
    return context_.counts.fail("the server has sent an event that is no array");
  const bool awaits_ack = state_ == state::awaiting && context_.program.steps[step_index_].ack;
  if (incoming.is_ack) {
    if (!awaits_ack || incoming.id != ack_id_) {
      ++context_.counts.doubled;
      return;
    }
    if (!matches(pattern_, arrival.content))
      return fail(fmt::format("the ack is {}", incoming.json));
    complete(*items, now);
  } else if (state_ != state::awaiting || awaits_ack || !take_event(arrival)) {
    const auto* const name = items->empty() ? nullptr : items->front().if_string();
    if (name == nullptr || !context_.program.expected.contains(std::string_view(*name))) return;
    if (early_events_.size() == early_events_max) early_events_.erase(early_events_.begin());
    return early_events_.push_back(std::move(arrival));
  }
  run(now);
}

bool script_player::take_event(const event& candidate) {
  if (!matches(pattern_, candidate.content)) return false;
  const auto& items = candidate.content.get_array();
  complete(boost::json::array(items.begin() + 1, items.end()), candidate.came_at);
  return true;
}

void script_player::complete(const boost::json::array& args, time_point time) {
  for (const auto& [name, pointer] : context_.program.steps[step_index_].saves) {
    boost::system::error_code error;
    const boost::json::value arguments = args;
    const auto* const value = arguments.find_pointer(pointer, error);
    if (value == nullptr) return fail(fmt::format("the answer has nothing at {}", pointer));
    variables_[name] = *value;
  }
  const duration latency = std::max(time - emitted_at_, duration{});
  if (has_emitted_) {
    context_.counts.complete(latency);
  } else {
    ++context_.counts.completed;
  }
  context_.counts.steps[step_index_++].add(latency);
  scheduled_ = std::max(scheduled_, time);
  state_ = state::pausing;
}

void script_player::fail(std::string_view error) {
  context_.counts.fail(fmt::format("{}: {}", context_.program.steps[step_index_].label, error));
  stop();
}

void script_player::end() {
  has_ended_ = true;
  if (state_ == state::pausing) stop();
}

void script_player::abandon() {
  if (state_ == state::awaiting) ++context_.counts.lost;
  stop();
}

void script_player::stop() {
  state_ = state::done;
  wake_ = time_point::max();
}

}  // namespace gossamer::bench
