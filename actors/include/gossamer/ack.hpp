// Lets a handler or a middleware finish its work after it has returned. `ack` answers a client's
// event, and `next` passes on a middleware's decision.
#pragma once

#include "gossamer/detail/operations.hpp"
#include "gossamer/detail/shared_work.hpp"
#include "gossamer/event.hpp"
#include "gossamer/json_codec.hpp"

#include <atomic>
#include <cstdint>
#include <functional>
#include <memory>
#include <utility>

namespace gossamer {

/// Sends the answer to one event. It is a cheap value for any thread. Only the first call sends.
/// Calls do nothing after a disconnect, after the end of the server, or if the client wants no
/// answer. While a handler's ack is kept without an answer, its event counts against the client's
/// budget.
class ack {
 public:
  ack() = default;
  ack(const detail::socket_ref& socket_handle, socketio::ack_id id)
      : state_(std::make_shared<state>(socket_handle, id)) {}

  /// True if the client waits for an answer.
  [[nodiscard]] bool wanted() const { return state_ != nullptr; }
  explicit operator bool() const { return wanted(); }

  /// Answers with these values.
  template <class... Ts>
  error_code operator()(const Ts&... values) const {
    if (!first_use()) return {};
    return detail::answer(state_->target, state_->id, args_builder(values...).view());
  }
  /// Answers with a failure, like a handler that returns it.
  void fail(const failure& error) const {
    if (first_use()) detail::answer_failure(state_->target, state_->id, "ack", error);
  }
  void fail(const error_code& error) const { fail(failure(error)); }

 private:
  /// Called once, when the handler has returned, with a copy of its ack.
  friend void charge_if_kept(const ack& reply) {
    if (reply.state_.use_count() < 2 || reply.state_->flags != 0) return;
    reply.state_->work = detail::current_work();
    if (reply.state_->flags.fetch_or(charged) != 0) reply.state_->work = nullptr;
  }
  enum : std::uint8_t { used = 1, charged = 2 };
  struct state {
    state(const detail::socket_ref& socket_handle, socketio::ack_id event_id)
        : target(socket_handle), id(event_id) {}
    detail::socket_ref target;
    socketio::ack_id id;
    std::atomic<std::uint8_t> flags{0};
    detail::shared_work work;  // The thread that sets the second flag releases it.
  };
  /// Marks the ack as used. Returns true if the client waits for an answer and has got none yet.
  [[nodiscard]] bool first_use() const {
    if (!wanted()) return false;
    const std::uint8_t flags = state_->flags.fetch_or(used);
    if (flags == charged) state_->work = nullptr;
    return (flags & used) == 0;
  }
  std::shared_ptr<state> state_;
};

/// An `ack` that takes only an Answer. The handler of a typed event must name the event's Answer.
template <class Answer>
class typed_ack : private ack {
 public:
  typed_ack() = default;
  explicit typed_ack(ack untyped) : ack(std::move(untyped)) {}

  using ack::fail;
  using ack::wanted;
  using ack::operator bool;

  /// Answers with an Answer, which may be written in braces.
  template <class T = Answer>
  error_code operator()(const T& answer) const {
    if constexpr (detail::is_values<T>::value) {
      return std::apply([this](const auto&... parts) { return this->send(parts...); },
                        static_cast<const typename T::tuple&>(answer));
    } else {
      return send(answer);
    }
  }
  /// Answers with the parts of an Answer that is `values<...>`, or with nothing for `void`.
  template <class... Ts>
  error_code operator()(const Ts&... parts) const {
    return send(parts...);
  }

 private:
  template <class... Ts>
  error_code send(const Ts&... parts) const {
    static_assert(detail::is_answer<Answer, Ts...>(),
                  "gossamer: this ack has other types, or another number of values; an error goes "
                  "to its fail()");
    return ack::operator()(parts...);
  }
};

/// Tells the server whether a client, or an event, passes a middleware. It is a cheap value for any
/// thread. Only the first call counts, and no call counts after the socket or the server has ended.
class next {
 public:
  using done_handler = std::function<void(admission)>;
  explicit next(done_handler done) : state_(std::make_shared<state>(std::move(done))) {}

  void operator()() const { call(admit()); }
  void operator()(admission decision) const { call(std::move(decision)); }
  void operator()(refusal reason) const { call(admission(std::move(reason))); }

 private:
  struct state {
    explicit state(done_handler handler) : done(std::move(handler)) {}
    done_handler done;
    std::atomic<bool> is_used{false};
  };
  void call(admission decision) const {
    if (!state_->is_used.exchange(true)) std::exchange(state_->done, nullptr)(std::move(decision));
  }
  std::shared_ptr<state> state_;
};

}  // namespace gossamer
