// Errors of the public API, and the failures that an application answers with.
//
// docs/internals/glossary.md defines the terms.
#pragma once

#include "gossamer/result.hpp"

#include <string>
#include <type_traits>
#include <utility>

namespace gossamer {

enum class errc {
  disconnected = 1,  // the socket is gone; nothing was sent
  ack_timeout,       // the client did not answer in time
  bad_arguments,     // the answer has another type, or clients could not read the arguments
  lane_full,         // the queue of a lane or link is at its bound; see `was_partly_sent`
  server_stopped,    // the server is stopping or has stopped, or the namespace is gone
  dropped,           // a volatile packet was not sent, because the client is busy
  address_in_use,
  bad_option,
  not_supported,
  request_failed,       // the actor answered with an error or has ended
  reserved_event_name,  // Socket.IO uses this name: connect, disconnect, ...
  too_many_watches,     // the server has reached its limit of `room_handle::watch`
  // These errors concern messages to actors of other nodes.
  unknown_message_type,  // one of the two programs has not registered or cannot read the type
  message_too_large,     // the message has more than 1 MiB
  link_full,             // the queue for the node or the actor is full
  // These errors concern calls to entities.
  entity_unavailable,  // the call was not applied
  outcome_unknown,     // the call, or a request to an actor, may have been applied, or may still be
  /// The call was not applied, because entities wait for each other. Its `failure` names them.
  call_cycle,
  /// The message was not delivered, because no node offers the singleton or the name, or can run
  /// it.
  actor_unavailable,
};

[[nodiscard]] const boost::system::error_category& gossamer_category() noexcept;
[[nodiscard]] error_code make_error_code(errc code) noexcept;

/// True for the `errc::lane_full` of a broadcast that some lanes or nodes have accepted: to send it
/// again would give their clients the event twice. After any other `lane_full`, nobody got the
/// event. Both kinds compare equal to `errc::lane_full`, so pass the error that `emit` returned, or
/// a copy of it.
[[nodiscard]] bool was_partly_sent(const error_code& error) noexcept;

namespace detail {
/// Returns the `errc::lane_full` for which `was_partly_sent` is true.
[[nodiscard]] error_code partly_sent() noexcept;
/// Return an `errc::entity_unavailable` whose `failure` names this cause.
[[nodiscard]] error_code no_majority() noexcept;
[[nodiscard]] error_code owner_absent() noexcept;
/// Returns an `errc::call_cycle` whose `failure` shows the text `entities`. Only the texts of the
/// latest 1,024 such errors are kept.
[[nodiscard]] error_code call_cycle(std::string entities);
}  // namespace detail

/// The error that a handler returns in place of a value. The client's ack gets
/// `{"error":{"code":…,"message":…}}`.
struct failure {
  std::string code;
  std::string message;

  failure() = default;
  failure(std::string failure_code, std::string failure_message)
      : code(std::move(failure_code)), message(std::move(failure_message)) {}
  /// Sets `code` to the name of an errc, or to `<category>:<value>` for other errors.
  explicit failure(const error_code& error);
  friend bool operator==(const failure&, const failure&) = default;
};

/// A value, or the application's reason why there is none. A handler may return either. `{code,
/// message}` alone is not a failure: write `failure{code, message}`.
template <class T>
using outcome = boost::system::result<T, failure>;

/// Throws the exception of `outcome<T>::value()` for an outcome without a value.
[[noreturn]] void throw_exception_from_error(const failure& error,
                                             const boost::source_location& location);

}  // namespace gossamer

template <>
struct boost::system::is_error_code_enum<gossamer::errc> : std::true_type {};
