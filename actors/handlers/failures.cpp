// Logs handlers that fail or throw, and answers the clients that wait for their acks.
#include "actors/handlers/user_call.hpp"
#include "actors/table/server_core.hpp"

#include <utility>

namespace gossamer::detail {
namespace {

args default_answer(const failure& error) {
  return make_args(
      boost::json::value{{"error", {{"code", error.code}, {"message", error.message}}}});
}

const failure& internal_error() {
  static const failure hidden{"internal_error", "internal error"};
  return hidden;
}

// Answers a client's ack with a failure, in the form that the namespace's `map_errors` chooses. An
// empty text from that mapper means no answer.
void answer_by(const outlet& reporter, const socket_ref& socket_handle, socketio::ack_id id,
               const failure& error) {
  std::optional<std::string> text;
  bool has_thrown = false;
  if (reporter.handlers->map_errors) {
    try {
      text = reporter.handlers->map_errors(error);
    } catch (...) {
      has_thrown = true;
      report_exception(socket_handle.in(), "map_errors", std::current_exception());
    }
  }
  if (text && text->empty()) return;
  (void)answer(socket_handle, id,
               text ? args(*text, 1) : default_answer(has_thrown ? internal_error() : error));
}

}  // namespace

std::string text_of(const std::exception_ptr& exception) {
  try {
    std::rethrow_exception(exception);
  } catch (const std::exception& caught) {
    return caught.what();
  } catch (...) {
    return "not a std::exception";
  }
}

std::optional<outlet> outlet_of(const nsp_ref& nsp, std::string_view warning_topic) {
  const nsp_use pinned_nsp(nsp);
  if (!pinned_nsp) return std::nullopt;
  auto& server = nsp.core->server();
  outlet reporter{server.log(), nsp.core->name(), nsp.core->handlers()};
  if (!warning_topic.empty()) {
    const auto* current_lane = lane::current();
    reporter.may_warn = server.limiter().allows(
        warning_topic, current_lane != nullptr ? current_lane->now() : clock::now());
  }
  return reporter;
}

// If memory runs out, only the log line is lost.
void report_exception(const nsp_ref& nsp, std::string_view handler_name,
                      const std::exception_ptr& exception) noexcept {
  try {
    const auto reporter = outlet_of(nsp);
    if (!reporter) return;
    reporter->log.error("handler threw nsp={} event={} what={}", reporter->nsp, handler_name,
                        text_of(exception));
  } catch (...) {
  }
}

// Sends an ack to a client. `packet_origin` provides the namespace's name and parser. The default
// parser (a null `parser`) returns no frames for arguments that it cannot encode, and the client
// then gets an error instead.
error_code answer(const socket_ref& target, socketio::ack_id id, const args_view& arguments) {
  const packet_origin origin(target.in());
  if (!origin) return errc::disconnected;
  auto frames = socketio::encode_ack(*origin, id, arguments);
  if (frames.frames().empty() && (*origin).parser == nullptr) {
    const failure error{"bad_arguments", "the answer has binary data and a reserved key"};
    frames = socketio::encode_ack(*origin, id, default_answer(error));
  }
  const nsp_use pinned_nsp(target);
  if (!pinned_nsp) return errc::disconnected;
  const auto cost = delivery_cost + frames.size_bytes();
  return target.nsp->server().on_socket(
      target, cost, post_kind::control,
      [frames = std::move(frames)](socket_core& socket) -> error_code {
        if (socket.state != socket_state::connected) return errc::disconnected;
        return socket.send(frames.frames()) == send_status::closed
                   ? make_error_code(errc::disconnected)
                   : error_code();
      });
}

// If memory runs out, only the log line and the answer are lost.
void answer_failure(const socket_ref& target, std::optional<socketio::ack_id> id,
                    std::string_view event, const failure& error) noexcept {
  try {
    // Without an ack, the client never learns that its arguments do not fit: the log warns of it.
    const bool is_unnoticed = !id && error.code == "bad_arguments";
    const auto reporter = outlet_of(target.in(), is_unnoticed ? event : std::string_view());
    if (!reporter) return;
    if (reporter->may_warn) {
      reporter->log.warn("event dropped nsp={} event={} code={} message={}", reporter->nsp, event,
                         error.code, error.message);
    } else {
      // The level is only debug, because a client can provoke any number of these lines.
      reporter->log.debug("handler failed nsp={} event={} code={} message={}", reporter->nsp, event,
                          error.code, error.message);
    }
    if (id) answer_by(*reporter, target, *id, error);
  } catch (...) {
  }
}

void answer_exception(const socket_ref& target, std::optional<socketio::ack_id> id,
                      std::string_view event, const std::exception_ptr& exception) noexcept {
  report_exception(target.in(), event, exception);
  if (id) answer_failure(target, id, event, internal_error());
}

}  // namespace gossamer::detail
