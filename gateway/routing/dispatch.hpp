// Executes the plan of one request.
//
// The steps share one routed_state, which has the answer. `co_await next` begins another one for
// the later steps, whose answer goes to the waiting middleware instead of the client.
//
//     exchange <- state <- (co_await next) <- state <- handler
//
// Runs on: the request's lane, except where marked.
#pragma once

#include "gateway/routing/guards.hpp"
#include "gateway/routing/plan.hpp"
#include "gossamer/http/handler.hpp"
#include "gossamer/http/responder.hpp"

#include <atomic>
#include <cstdint>
#include <functional>
#include <limits>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

namespace gossamer {
class lane;
}

namespace gossamer::http {
namespace routing {

/// What all functions of a request share.
class dispatch final : public request_handler, public std::enable_shared_from_this<dispatch> {
 public:
  /// Any thread.
  [[nodiscard]] static route_choice choose(std::shared_ptr<const table> routes,
                                           const request& head);
  dispatch() = default;
  dispatch(std::shared_ptr<const table> routes, const request& head);
  dispatch(const dispatch&) = delete;
  dispatch& operator=(const dispatch&) = delete;
  /// Any thread.
  ~dispatch() override;

  void on_body(std::shared_ptr<exchange> incoming) override;
  void on_abort(std::uint64_t number) override;
  [[nodiscard]] bool answers_half_closed() const override {
    return handed_to_ == nullptr || handed_to_->answers_half_closed();
  }

  void adopt(std::shared_ptr<exchange> incoming);
  /// Runs a request that has no connection, for gossamer::testing.
  void run_in_memory(request incoming, std::function<void(response)> done);
  /// Runs the first step from `step_index` on that applies. Any thread; it goes to the lane.
  static void proceed(std::shared_ptr<routed_state> state, std::size_t step_index);
  /// Passes the error of step `step_index` to the nearest error handler. Any thread.
  static void fail(std::shared_ptr<routed_state> state, std::size_t step_index, error problem);
  /// The same for an exception. One that comes after the step has passed on or answered is logged.
  static void threw(const std::shared_ptr<routed_state>& state, std::uint32_t step_index,
                    const std::exception_ptr& exception) noexcept;
  /// Any thread.
  void send(response&& answer);
  /// Logs and counts an exception. Any thread.
  void report(const std::exception_ptr& exception) const;
  void report_unanswered() const;

  // These do not change once a function runs. Any thread.
  [[nodiscard]] const request& head() const { return *head_; }
  /// True if the body was over the limit, so that only middleware and error handlers run.
  [[nodiscard]] bool is_oversize() const { return head_->content_length > head_->body.size(); }
  [[nodiscard]] lane& home() const { return *home_; }
  [[nodiscard]] const routing::plan& plan() const { return plan_; }
  /// Calls `visit(scope)` from that of a step outwards, until it returns true.
  template <class Visit>
  void each_scope(std::size_t step_index, Visit&& visit) const {
    auto scope_index = step_index < plan_.steps.size() ? plan_.steps[step_index].scope : 0;
    while (!visit(plan_.scopes[scope_index]) && scope_index != 0)
      scope_index = plan_.scopes[scope_index].outer;
  }

  route_params given_params;  // see make_routed
  std::vector<std::pair<const void*, std::shared_ptr<void>>> attached;
  std::optional<error> failure;  // the latest

 private:
  template <class Call>
  void on_lane(Call call);
  void run(const std::shared_ptr<routed_state>& state, std::size_t step_index);
  void call(const std::shared_ptr<routed_state>& state, std::size_t step_index);
  [[nodiscard]] bool runs_mounted(const std::shared_ptr<routed_state>& state,
                                  const step& current_step);
  [[nodiscard]] std::string full_name() const;
  [[nodiscard]] response default_answer(const error& problem) const;

  std::shared_ptr<const table> routes_;
  std::string path_;
  routing::plan plan_;
  std::shared_ptr<lane> home_;  // handles may outlive the lanes, and then do nothing
  std::shared_ptr<exchange> exchange_;
  const request* head_ = nullptr;
  request_handler* handed_to_ = nullptr;  // a mounted handler that answers by itself
  std::unique_ptr<request> own_head_;     // a copy, once it has the exchange
  bool in_scope_ = false;                 // of `on_lane`
};

/// Logs and counts the exception of a function with this name. Any thread.
void report_on(lane& home, std::string_view name, const std::exception_ptr& exception);

/// 308 to this path, with the request's query.
[[nodiscard]] response redirect_to(std::string_view path, const request& incoming);
/// 308 to the canonical form of a path, or 404 if it has none. See is_canonical_path.
[[nodiscard]] response canonical_redirect(const request& incoming);

}  // namespace routing

/// One answer in the making. Any thread, but one at a time, except for the atomic members.
struct routed_state {
  static constexpr std::uint32_t no_step = std::numeric_limits<std::uint32_t>::max();

  explicit routed_state(std::shared_ptr<routing::dispatch> request_dispatcher,
                        std::function<void(response)> answer_receiver = {})
      : dispatcher(std::move(request_dispatcher)), receiver(std::move(answer_receiver)) {}
  routed_state(const routed_state&) = delete;
  routed_state& operator=(const routed_state&) = delete;
  ~routed_state();

  /// Only the first call counts.
  void deliver(response&& final_answer);
  /// True once, for the step that has the request, and only before the answer.
  [[nodiscard]] bool take_from(std::uint32_t step) {
    return !answered && running_step.compare_exchange_strong(step, no_step);
  }
  /// Makes the fields that were set so far part of any answer.
  void keep_fields();
  /// The field as earlier middleware has set it.
  [[nodiscard]] std::optional<std::string_view> earlier_field(std::string_view name) const {
    const auto own_field = kept_fields.find(name);
    return own_field ? own_field : awaiting_fields.find(name);
  }
  /// Delivers a file from memory, whose Cache-Control yields to that of middleware.
  void deliver_file(response&& file);

  const std::shared_ptr<routing::dispatch> dispatcher;
  std::function<void(response)> receiver;  // empty: the client
  response answer;
  header_fields kept_fields;
  header_fields awaiting_fields;          // what the middleware that awaits this answer has kept
  bool has_awaited_type = false;          // the Content-Type of `answer` is that of the later steps
  std::uint32_t awaiting_step = no_step;  // the step whose end sends `answer`
  std::atomic<std::uint32_t> running_step{no_step};
  std::atomic<bool> opens_file{false};  // `send_file` will answer, so the responder does not
  std::atomic<bool> answered{false};
};

struct routed_access {
  static const std::shared_ptr<routed_state>& state(const routed_request& incoming) {
    return incoming.state_;
  }
  static std::uint32_t step(const routed_request& incoming) { return incoming.step_; }
  /// Empty if there is no parameter of that name.
  static std::optional<std::string> param(const routed_request& incoming, std::string_view name);
  /// See guards.hpp.
  static std::optional<std::string> guarded_spelling(const routed_request& incoming,
                                                     routing::path_reading reading);
};

}  // namespace gossamer::http
