// The only way in which the actors call functions of the application. An exception is logged with
// its origin and goes no further. docs/threads.md lists these functions.
//
// Do not call in a nsp_use that holds the gate, nor under a lock other than the turn of
// single_lane.
#pragma once

#include "actors/table/callback_scope.hpp"
#include "actors/table/nsp_core.hpp"
#include "gossamer/detail/operations.hpp"
#include "gossamer/log.hpp"

#include <exception>
#include <memory>
#include <optional>
#include <string>
#include <string_view>

namespace gossamer::detail {

/// What it takes to report a failure in a namespace. Copied out of the nsp_use, because the log and
/// the error mapper are code of the application.
struct outlet {
  logger log;
  std::string nsp;
  std::shared_ptr<const nsp_handlers> handlers;
  bool may_warn = false;  // see outlet_of
};
/// Empty if the namespace is gone. `may_warn` is true if a warning about `warning_topic` may be
/// logged now; see log_limiter.
[[nodiscard]] std::optional<outlet> outlet_of(const nsp_ref& nsp,
                                              std::string_view warning_topic = {});

/// The text of an exception, for a log line.
[[nodiscard]] std::string text_of(const std::exception_ptr& exception);

/// Calls a function for a socket, in the turn of its namespace. If it throws, returns false, and a
/// client that waits for an ack gets an error.
/// Runs on: the socket's lane.
template <class Call>
bool call_user(const socket_ref& socket_handle, std::optional<socketio::ack_id> id,
               std::string_view handler_name, Call&& call) noexcept {
  const turn_scope turn(socket_handle.nsp->turns());
  try {
    call();
    return true;
  } catch (...) {
    answer_exception(socket_handle, id, handler_name, std::current_exception());
    return false;
  }
}

/// The same for a namespace, without a turn and an ack. Any thread.
template <class Call>
bool call_user(const nsp_core& nsp, std::string_view handler_name, Call&& call) noexcept {
  try {
    call();
    return true;
  } catch (...) {
    report_exception(ref_of(nsp), handler_name, std::current_exception());
    return false;
  }
}

}  // namespace gossamer::detail
