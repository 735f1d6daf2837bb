// Runs the coroutine of an actor's handler in *steps*, each from one `co_await` to the next. A step
// comes to the actor as the response to a request that it has never sent. CAF's two kinds of
// response handlers then decide whether other messages run meanwhile.
#include "actors/remote/remote_proxy_caf.hpp"
#include "gossamer/detail/actor_tasks.hpp"
#include "gossamer/waiting.hpp"

#include <caf/allowed_unsafe_message_type.hpp>
#include <caf/response_promise.hpp>
#include <caf/scheduled_actor.hpp>

#include <optional>

namespace gossamer::detail {
struct coroutine_step {
  std::function<void()> proceed;
};
}  // namespace gossamer::detail
CAF_ALLOW_UNSAFE_MESSAGE_TYPE(gossamer::detail::coroutine_step)

namespace gossamer::detail {
namespace {

/// Runs on: its actor, whose response handler owns it. So it ends before the actor's state does.
class actor_task : public std::enable_shared_from_this<actor_task> {
 public:
  actor_task(caf::scheduled_actor& self, task<caf::message> work, bool is_exclusive)
      : self_(self),
        is_exclusive_(is_exclusive),
        id_(self.new_request_id(caf::message_priority::normal).response_id()) {
    const std::shared_ptr<const void> on_end(nullptr, [this](auto) { frame_ = nullptr; });
    frame_ = run_to_end(
                 owning_task<caf::message>{on_end, std::move(work)},
                 [this](caf::message values) { answer_ = std::move(values); },
                 [this](const std::exception_ptr& exception) { exception_ = exception; })
                 .handle;
  }
  actor_task(const actor_task&) = delete;
  actor_task& operator=(const actor_task&) = delete;
  ~actor_task() {
    if (frame_) frame_.destroy();
    if (!promise_.id().is_request() || !promise_.pending() || answer_) return;
    promise_.deliver(exception_ ? caf::error(caf::sec::runtime_error)
                                : error_with(errc::outcome_unknown, "its handler was ended"));
  }

  // The promise takes the sender from the message, so it is made after the first step.
  void start() {
    step([this] { frame_.resume(); });
    promise_ = self_.make_response_promise();
    conclude_step();
  }

  [[nodiscard]] static actor_runner runner_of(std::coroutine_handle<> root) {
    if (running == nullptr || running->frame_ != root) return nullptr;
    return [address = running->self_.address(), id = running->id_](std::function<void()> proceed) {
      if (const auto actor = caf::actor_cast<caf::strong_actor_ptr>(address)) {
        actor->enqueue(
            caf::make_mailbox_element(nullptr, id, {}, coroutine_step{std::move(proceed)}),
            nullptr);
      }
    };
  }

 private:
  static inline thread_local actor_task* running = nullptr;

  // `proceed` does not throw, because the outermost coroutine catches everything.
  void step(const std::function<void()>& proceed) {
    actor_task* const outer = std::exchange(running, this);
    proceed();
    running = outer;
  }

  void conclude_step() {
    if (exception_) std::rethrow_exception(exception_);
    if (answer_ && (!answer_->empty() || !promise_.async())) promise_.deliver(std::move(*answer_));
    if (!frame_ || self_.getf(caf::abstract_actor::is_shutting_down_flag)) return;
    caf::behavior next{[pinned = shared_from_this()](coroutine_step& arrived) {
      pinned->step(std::exchange(arrived.proceed, nullptr));
      pinned->conclude_step();
    }};
    if (is_exclusive_) return self_.add_awaited_response_handler(id_, std::move(next));
    self_.add_multiplexed_response_handler(id_, std::move(next));
  }

  caf::scheduled_actor& self_;
  const bool is_exclusive_;
  const caf::message_id id_;
  std::coroutine_handle<> frame_;  // It is null once the coroutine has ended or been destroyed.
  std::optional<caf::message> answer_;
  std::exception_ptr exception_;
  caf::response_promise promise_;
};

}  // namespace

void run_in_actor(caf::scheduled_actor& self, task<caf::message> work, bool is_exclusive) {
  std::make_shared<actor_task>(self, std::move(work), is_exclusive)->start();
}

actor_runner runner_of(std::coroutine_handle<> root) {
  return actor_task::runner_of(root);
}

// The cause's own code could tell the requester that its request has not run.
caf::message failure_message(const error_code& cause) {
  return caf::make_message(error_with(errc::request_failed, cause.message()));
}

}  // namespace gossamer::detail
