// Logs handlers that fail or throw, and answers the clients that wait for their acks.
#include "actors/handlers/user_call.hpp"
#include "actors/table/server_core.hpp"

#include <utility>

namespace gossamer::detail {
namespace {

args default_answer(const failure& why) {
  return make_args(boost::json::value{{"error", {{"code", why.code}, {"message", why.message}}}});
}

const failure& internal_error() {
  static const failure hidden{"internal_error", "internal error"};
  return hidden;
}

void answer_by(const outlet& to, const socket_ref& who, socketio::ack_id id, const failure& why) {
  std::optional<std::string> text;
  bool threw = false;
  if (to.handlers->map_errors) {
    try {
      text = to.handlers->map_errors(why);
    } catch (...) {
      threw = true;
      report_exception(who.in(), "map_errors", std::current_exception());
    }
  }
  if (text && text->empty()) return;
  (void)answer(who, id, text ? args(*text, 1) : default_answer(threw ? internal_error() : why));
}

}  // namespace

std::string text_of(const std::exception_ptr& thrown) {
  try {
    std::rethrow_exception(thrown);
  } catch (const std::exception& caught) {
    return caught.what();
  } catch (...) {
    return "not a std::exception";
  }
}

std::optional<outlet> outlet_of(const nsp_ref& nsp, std::string_view warning_about) {
  const nsp_use in(nsp);
  if (!in) return std::nullopt;
  auto& server = nsp.core->server();
  outlet found{server.log(), nsp.core->name(), nsp.core->handlers()};
  if (!warning_about.empty()) {
    const auto* here = lane::current();
    found.may_warn =
        server.limiter().allows(warning_about, here != nullptr ? here->now() : clock::now());
  }
  return found;
}

// If memory runs out, only the log line is lost.
void report_exception(const nsp_ref& in, std::string_view where,
                      const std::exception_ptr& thrown) noexcept {
  try {
    const auto to = outlet_of(in);
    if (!to) return;
    to->log.error("handler threw nsp={} event={} what={}", to->nsp, where, text_of(thrown));
  } catch (...) {
  }
}

error_code answer(const socket_ref& to, socketio::ack_id id, const args_view& items) {
  const packet_origin from(to.in());
  if (!from) return errc::disconnected;
  auto frames = socketio::encode_ack(*from, id, items);
  if (frames.frames().empty() && (*from).parser == nullptr) {
    const failure why{"bad_arguments", "the answer has binary data and a reserved key"};
    frames = socketio::encode_ack(*from, id, default_answer(why));
  }
  const nsp_use in(to);
  if (!in) return errc::disconnected;
  const auto cost = delivery_cost + frames.size_bytes();
  return to.nsp->server().on_socket(
      to, cost, post_kind::control,
      [frames = std::move(frames)](socket_core& socket) -> error_code {
        if (socket.state != socket_state::connected) return errc::disconnected;
        return socket.send(frames.frames()) == send_status::closed
                   ? make_error_code(errc::disconnected)
                   : error_code();
      });
}

// If memory runs out, only the log line and the answer are lost.
void answer_failure(const socket_ref& to, std::optional<socketio::ack_id> id,
                    std::string_view event, const failure& why) noexcept {
  try {
    // Without an ack, the client never learns that its arguments do not fit: the log warns of it.
    const bool unnoticed = !id && why.code == "bad_arguments";
    const auto found = outlet_of(to.in(), unnoticed ? event : std::string_view());
    if (!found) return;
    if (found->may_warn) {
      found->log.warn("event dropped nsp={} event={} code={} message={}", found->nsp, event,
                      why.code, why.message);
    } else {
      // Debug only, because a client can provoke any number of these lines.
      found->log.debug("handler failed nsp={} event={} code={} message={}", found->nsp, event,
                       why.code, why.message);
    }
    if (id) answer_by(*found, to, *id, why);
  } catch (...) {
  }
}

void answer_exception(const socket_ref& to, std::optional<socketio::ack_id> id,
                      std::string_view event, const std::exception_ptr& thrown) noexcept {
  report_exception(to.in(), event, thrown);
  if (id) answer_failure(to, id, event, internal_error());
}

}  // namespace gossamer::detail
