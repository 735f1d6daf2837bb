// Lets handlers, which are no actors, send requests to actors. A socket asks through its own actor,
// and a server through a temporary actor. A call from another thread goes to a lane as a delivery.
#include "actors/sending/requests_caf.hpp"

#include "actors/handlers/user_call.hpp"
#include "actors/sending/charged_message_caf.hpp"
#include "actors/sending/request_time_caf.hpp"
#include "actors/table/callback_scope.hpp"
#include "actors/table/server_core.hpp"
#include "gossamer/waiting.hpp"
#include "runtime/base/deadline.hpp"
#include "runtime/lanes/actors_caf.hpp"
#include "runtime/lanes/lane_caf.hpp"

#include <caf/actor_control_block.hpp>
#include <caf/exit_reason.hpp>
#include <caf/make_message.hpp>
#include <caf/sec.hpp>

#include <atomic>
#include <utility>

namespace gossamer {
namespace detail {
namespace {

actor_answer failed_answer(const error_code& code) {
  return {{}, code, actor_request::error_of(code)};
}

actor_answer failed_answer(caf::error error) {
  errc code = errc::request_failed;
  if (error == caf::sec::request_timeout) code = errc::ack_timeout;
  if (error.category() == caf::atom("gossamer")) code = static_cast<errc>(error.code());
  return {{}, code, std::move(error)};
}

actor_answer answer_in(caf::mailbox_element& message) {
  auto content = message.move_content_to_message();
  if (!content.match_elements<caf::error>()) return {std::move(content), {}, {}};
  return failed_answer(std::move(content.get_mutable_as<caf::error>(0)));
}

/// The handler of a request, and the charge of the packet on whose behalf the request is sent.
struct open_request {
  answer_handler done;
  shared_work work;

  void finish(actor_answer answer) {
    const work_scope charged(std::move(work));
    std::exchange(done, nullptr)(std::move(answer));
  }
};

}  // namespace

error_code socket_requests::send(const caf::strong_actor_ptr& target, caf::message message,
                                 milliseconds timeout, shared_work work, answer_handler done) {
  auto& self = dynamic_cast<lean_actor&>(socket_);
  auto& home = socket_.home();
  const auto id = request_time::with(self.new_request_id(caf::message_priority::normal), timeout);
  const auto added = waiting_.add(request_time::number_of(id), std::move(done),
                                  deadline_after(home.now(), timeout));
  if (!added) return added.error();
  rearm();
  socket_.share_handle();
  target->enqueue(
      charged_message<shared_work>::make(self.ctrl(), id, std::move(message), std::move(work)),
      &unit(home));
  return {};
}

void socket_requests::on_answer(caf::mailbox_element& answer) {
  auto done = waiting_.complete(request_time::number_of(answer.mid));
  if (done) call(*done, answer_in(answer));
}

void socket_requests::end_all() {
  timer::cancel();
  for (auto& done : waiting_.drain())
    call(done, failed_answer(make_error_code(errc::disconnected)));
}

void socket_requests::on_timer(time_point now) {
  auto& server = socket_.nsp.server();
  const auto socket_handle = socket_.ref();
  const callback_scope scope(socket_.home());
  for (auto& done : waiting_.expire(now)) call(done, failed_answer(caf::sec::request_timeout));
  if (server.find(socket_handle) != nullptr) rearm();  // A handler may have ended the socket.
}

void socket_requests::rearm() {
  if (const auto due = waiting_.next_deadline()) socket_.home().arm(*this, *due);
}

// An exception of the handler is logged and goes no further.
void socket_requests::call(answer_handler& done, actor_answer answer) {
  const auto socket_handle = socket_.ref();
  const handler_scope watchdog_label(socket_.home(), "request");
  call_user(socket_handle, {}, "request", [&] { done(std::move(answer)); });
}

void take_answer(const socket_core& socket, caf::mailbox_element& answer) {
  if (socket.extras == nullptr || socket.extras->requests == nullptr) return;
  static_cast<socket_requests&>(*socket.extras->requests).on_answer(answer);
}

namespace {

// Sends a request on the socket's lane. Returns an error that is known at once; otherwise the
// request finishes later.
error_code try_ask(const socket_ref& socket_handle, caf::strong_actor_ptr target,
                   caf::message message, milliseconds timeout,
                   const std::shared_ptr<open_request>& request) {
  const nsp_use pinned_nsp(socket_handle);
  if (!pinned_nsp) return errc::disconnected;
  auto& home = socket_handle.nsp->server().lanes().at(socket_handle.home);
  const std::size_t cost = delivery_cost + text_bytes_of(message.content());
  const auto action = [socket_handle, target = std::move(target), message = std::move(message),
                       timeout, request]() -> error_code {
    auto* socket = socket_handle.nsp->server().find(socket_handle);
    const bool is_open = socket != nullptr && (socket->state == socket_state::connecting ||
                                               socket->state == socket_state::connected);
    if (!is_open) return errc::disconnected;
    if (target == nullptr) return errc::request_failed;
    auto& requests = socket->extra().requests;
    if (requests == nullptr) requests = std::make_unique<socket_requests>(*socket);
    return static_cast<socket_requests&>(*requests).send(
        target, message, timeout, request->work,
        [request](actor_answer answer) { request->finish(std::move(answer)); });
  };
  if (acting_lane() == &home) return action();
  return server_core::to_error(home.post(
      [&home, action, request] {
        const callback_scope scope(home);
        if (const auto error = action()) request->finish(failed_answer(error));
      },
      cost, post_kind::data));
}

/// An actor that sends one request on behalf of a server, and ends with the answer or the timeout.
class server_request final : public lean_actor, private timer {
 public:
  server_request(caf::actor_config& config, const nsp_ref& nsp,
                 std::shared_ptr<open_request> request)
      : lean_actor(config), nsp_(nsp), request_(std::move(request)) {
    ++open_count;
  }

  static constexpr std::size_t open_max = 262'144;
  static inline std::atomic<std::size_t> open_count{0};

  [[nodiscard]] const char* name() const override { return "request"; }

  void ask(const caf::strong_actor_ptr& target, caf::message message, milliseconds timeout) {
    const auto id = request_time::with(new_request_id(caf::message_priority::normal), timeout);
    home().arm(*this, deadline_after(home().now(), timeout));
    target->enqueue(
        charged_message<shared_work>::make(ctrl(), id, std::move(message), request_->work),
        &unit(home()));
  }

 private:
  void on_message(caf::mailbox_element& message) override {
    if (!message.mid.is_response()) return drop_unknown(message);
    finish(answer_in(message));
  }
  void on_timer(time_point) override { finish(failed_answer(caf::sec::request_timeout)); }
  // The server stops. The handler is dropped without a call, because it could send another request
  // and keep the actor system from ending.
  void on_exit_message(caf::error) override {
    const auto dropped = std::exchange(request_->done, nullptr);
    finish({});
  }
  void on_exit() override { --open_count; }
  void finish(actor_answer answer) {
    const caf::strong_actor_ptr keep(ctrl());
    timer::cancel();
    const callback_scope scope(home());
    const handler_scope watchdog_label(home(), "request");
    open_request request = std::exchange(*request_, {});
    // The lanes of a program's own actor system outlive the server. The handler must not run then,
    // because the objects that it uses may be gone.
    const bool server_lives = static_cast<bool>(nsp_use(nsp_));
    if (request.done && server_lives) request.finish(std::move(answer));
    if (!terminated()) terminate(caf::exit_reason::normal);
  }

  const nsp_ref nsp_;
  const std::shared_ptr<open_request> request_;
};

error_code try_ask(const nsp_ref& nsp, caf::strong_actor_ptr target, caf::message message,
                   milliseconds timeout, const std::shared_ptr<open_request>& request) {
  const nsp_use pinned_nsp(nsp);
  if (!pinned_nsp) return errc::server_stopped;
  if (target == nullptr) return errc::request_failed;
  if (server_request::open_count >= server_request::open_max) return errc::lane_full;
  lane* const acting = acting_lane();
  lane& home = acting != nullptr ? *acting : nsp.core->server().lanes().at(lane_index{});
  const std::size_t cost = delivery_cost + text_bytes_of(message.content());
  const auto action = [&home, nsp, target = std::move(target), message = std::move(message),
                       timeout, request] {
    const auto request_actor = spawn_on<server_request>(home, nsp, request);
    static_cast<server_request&>(*caf::actor_cast<caf::abstract_actor*>(request_actor))
        .ask(target, message, timeout);
  };
  if (acting != nullptr) {
    action();
    return {};
  }
  return server_core::to_error(home.post(action, cost, post_kind::data));
}

}  // namespace

task<actor_answer> ask_actor(requester origin, caf::strong_actor_ptr target, caf::message message,
                             std::chrono::milliseconds timeout) {
  co_return co_await completion<actor_answer>([&](auto done) {
    ask_actor(origin, std::move(target), std::move(message), timeout, std::move(done));
  });
}

void ask_actor(const requester& origin, caf::strong_actor_ptr target, caf::message message,
               milliseconds timeout, answer_handler done) {
  if (message.empty()) return done(failed_answer(make_error_code(errc::bad_arguments)));
  // `done` is shared with the delivery, so that it still gets the error if the delivery is refused
  // or finds no socket.
  const auto request = std::make_shared<open_request>(std::move(done), current_work());
  const auto error = std::visit(
      [&](const auto& handle) {
        return try_ask(handle, std::move(target), std::move(message), timeout, request);
      },
      origin);
  if (error) request->finish(failed_answer(error));
}

}  // namespace detail

caf::error actor_request::error_of(const error_code& code) {
  const bool is_ours = code.category() == gossamer_category();
  const auto number = is_ours ? code.value() : static_cast<int>(errc::request_failed);
  return {static_cast<std::uint8_t>(number), caf::atom("gossamer"),
          caf::make_message(code.message())};
}

}  // namespace gossamer
