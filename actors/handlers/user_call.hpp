// The only way in which the actors call functions of the application. An exception is logged with
// its origin and goes no further. docs/reference/threads.md lists these functions.
//
// The application may block or call back. So do not call it in an `nsp_use` that `holds_gate`
// (table/nsp_cell.hpp), nor under any lock except the handler lock of single_lane namespaces.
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

/// The log, name and handlers with which a failure in a namespace is reported. They are copies,
/// because the log and the error mapper are code of the application, which must run outside of an
/// `nsp_use`.
struct outlet {
  logger log;
  std::string nsp;
  std::shared_ptr<const nsp_handlers> handlers;
  bool may_warn = false;  // True if the log's rate limit allows a warning now.
};
/// Returns the outlet of a namespace, or no value if the namespace is gone. With a `warning_topic`,
/// it also asks the server's `log_limiter`, and sets `may_warn`.
[[nodiscard]] std::optional<outlet> outlet_of(const nsp_ref& nsp,
                                              std::string_view warning_topic = {});

/// Returns the text of an exception, for a log line.
[[nodiscard]] std::string text_of(const std::exception_ptr& exception);

/// Calls a function of the application for a socket, under the handler lock of its namespace.
/// Returns false if the function throws; a client that waits for the ack `id` then gets an error.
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

/// Calls a function of the application for a namespace, without taking the handler lock. Returns
/// false if the function throws. Any thread.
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
