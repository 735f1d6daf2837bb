// Runs the middleware, handlers and error handlers of one request. They are the *steps* of its plan
// (plan.hpp).
//
// A *scope* is the route or a router around a step. The steps share one routed_state, which has the
// answer. `co_await next` begins another state for the later steps, whose answer goes to the
// waiting middleware instead of the client.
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
namespace detail {
class work_budget;
class work_holder;
}  // namespace detail
}  // namespace gossamer

namespace gossamer::http {
namespace routing {

/// The request, its plan and its attached values, which all of its steps share.
class dispatch final : public request_handler, public std::enable_shared_from_this<dispatch> {
 public:
  /// Plans the request, and returns its handler and the limit of its body. Runs on: any thread.
  [[nodiscard]] static route_choice choose(std::shared_ptr<const table> routes,
                                           const request& head);
  dispatch() = default;
  dispatch(std::shared_ptr<const table> routes, const request& head);
  dispatch(const dispatch&) = delete;
  dispatch& operator=(const dispatch&) = delete;
  /// Runs on: any thread.
  ~dispatch() override;

  void on_body(std::shared_ptr<exchange> incoming) override;
  void on_abort(std::uint64_t number) override;
  [[nodiscard]] bool answers_half_closed() const override {
    return handed_to_ == nullptr || handed_to_->answers_half_closed();
  }

  /// Makes the request count as unfinished work of its address while a step waits. If the budget
  /// has no space, the request gets 503. `budget` must live until `on_body` has returned.
  void charge_to(const std::shared_ptr<detail::work_budget>& budget) { budget_ = &budget; }
  /// Returns what counts the request, for `work_scope`.
  [[nodiscard]] std::shared_ptr<detail::work_holder> holder_of_work() const;

  void adopt(std::shared_ptr<exchange> incoming);
  /// Runs a request that has no connection, for gossamer::testing.
  void run_in_memory(request incoming, std::function<void(response)> done);
  /// Runs the first step from `step_index` on that applies. Any thread may call this; the step runs
  /// on the request's lane.
  static void proceed(std::shared_ptr<routed_state> state, std::size_t step_index);
  /// Passes the error of step `step_index` to the nearest error handler. Runs on: any thread.
  static void fail(std::shared_ptr<routed_state> state, std::size_t step_index, error problem);
  /// Like `fail`, for an exception. If the step has already answered or passed the request on, the
  /// exception is only logged.
  static void threw(const std::shared_ptr<routed_state>& state, std::uint32_t step_index,
                    const std::exception_ptr& exception) noexcept;
  /// Sends the answer to the client. Runs on: any thread.
  void send(response&& answer);
  /// Logs and counts an exception. Runs on: any thread.
  void report(const std::exception_ptr& exception) const;
  void report_unanswered() const;

  // The results of the next functions are constant once a step runs, so any thread may call them.
  [[nodiscard]] const request& head() const { return *head_; }
  /// True if the body was over the limit, so that only middleware and error handlers run.
  [[nodiscard]] bool is_oversize() const { return head_->content_length > head_->body.size(); }
  [[nodiscard]] lane& home() const { return *home_; }
  [[nodiscard]] const routing::plan& plan() const { return plan_; }
  /// Calls `visit(scope)` for the step's scope and then for each enclosing scope, until `visit`
  /// returns true.
  template <class Visit>
  void each_scope(std::size_t step_index, Visit&& visit) const {
    auto scope_index = step_index < plan_.steps.size() ? plan_.steps[step_index].scope : 0;
    while (!visit(plan_.scopes[scope_index]) && scope_index != 0)
      scope_index = plan_.scopes[scope_index].outer;
  }

  route_params given_params;  // The path parameters that were passed to `make_routed`.
  std::vector<std::pair<const void*, std::shared_ptr<void>>> attached;
  std::optional<error> failure;  // The latest error that was passed to an error handler.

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
  std::shared_ptr<lane> home_;  // Shared, because a stored responder may outlive the lanes.
  std::shared_ptr<exchange> exchange_;
  const request* head_ = nullptr;
  const std::shared_ptr<detail::work_budget>* budget_ = nullptr;
  request_handler* handed_to_ = nullptr;  // A mounted handler that answers by itself.
  std::unique_ptr<request> own_head_;     // The request, if this object has no exchange to hold it.
  bool in_scope_ = false;                 // A call of `on_lane` is running.
};

/// Logs and counts the exception of a function with this name. Runs on: any thread.
void report_on(lane& home, std::string_view name, const std::exception_ptr& exception);

/// Makes a 308 redirect to `path`, with the request's query.
[[nodiscard]] response redirect_to(std::string_view path, const request& incoming);
/// Makes a 308 redirect to the canonical spelling of the request's path (percent.hpp), or a 404 if
/// there is no such spelling.
[[nodiscard]] response canonical_redirect(const request& incoming);

}  // namespace routing

/// An answer that the steps of a request are building.
/// Runs on: any thread, but one at a time, except for the atomic members.
struct routed_state {
  static constexpr std::uint32_t no_step = std::numeric_limits<std::uint32_t>::max();

  explicit routed_state(std::shared_ptr<routing::dispatch> request_dispatcher,
                        std::function<void(response)> answer_receiver = {})
      : dispatcher(std::move(request_dispatcher)), receiver(std::move(answer_receiver)) {}
  routed_state(const routed_state&) = delete;
  routed_state& operator=(const routed_state&) = delete;
  ~routed_state();

  /// Passes the answer to `receiver`, or else to the client. Only the first call counts.
  void deliver(response&& final_answer);
  /// Takes the request away from `step`, to pass it on. Returns false if that step does not have
  /// the request any more, or if the request is answered.
  [[nodiscard]] bool take_from(std::uint32_t step) {
    return !answered && running_step.compare_exchange_strong(step, no_step);
  }
  /// Makes the header fields that were set so far part of any later answer.
  void keep_fields();
  /// Returns the value that earlier middleware has set for this header field.
  [[nodiscard]] std::optional<std::string_view> earlier_field(std::string_view name) const {
    const auto own_field = kept_fields.find(name);
    return own_field ? own_field : awaiting_fields.find(name);
  }
  /// Delivers a file from memory. If middleware has set Cache-Control, that value replaces the
  /// file's.
  void deliver_file(response&& file);

  const std::shared_ptr<routing::dispatch> dispatcher;
  std::function<void(response)> receiver;  // If this is empty, the answer goes to the client.
  response answer;
  header_fields kept_fields;
  /// The `kept_fields` of the middleware that awaits this answer.
  header_fields awaiting_fields;
  /// True if the Content-Type of `answer` has come from later steps, through `co_await next`.
  bool has_awaited_type = false;
  /// The step that has got `answer` from `co_await next`. The answer is sent when that step ends.
  std::uint32_t awaiting_step = no_step;
  std::atomic<std::uint32_t> running_step{no_step};
  std::atomic<bool> opens_file{false};  // `send_file` will answer, so other answers are ignored.
  std::atomic<bool> answered{false};
};

/// Gives this folder access to the private parts of a `routed_request`.
struct routed_access {
  static const std::shared_ptr<routed_state>& state(const routed_request& incoming) {
    return incoming.state_;
  }
  static std::uint32_t step(const routed_request& incoming) { return incoming.step_; }
  /// Returns the decoded path parameter, or nothing if there is no parameter of that name.
  static std::optional<std::string> param(const routed_request& incoming, std::string_view name);
  /// Calls `routing::guarded_spelling` (guards.hpp) for the step that has the request.
  static std::optional<std::string> guarded_spelling(const routed_request& incoming,
                                                     routing::path_reading reading);
};

}  // namespace gossamer::http
