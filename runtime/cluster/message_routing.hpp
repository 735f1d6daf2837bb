// Answers the questions that depend on the type of a message: whom it is for, whether it waits for
// an unreachable node, and what to answer if it has no receiver.
//
// Pure.
#pragma once

#include "runtime/cluster/link_settings.hpp"
#include "runtime/cluster/message.hpp"

#include <optional>
#include <string>
#include <string_view>

namespace gossamer::cluster {

/// Returns the field that names the message's namespace, Engine.IO server or service, or null if
/// there is none. Between nodes, that name begins with the scope of its server.
[[nodiscard]] std::string* scoped_name_of(message& content);
/// Returns true for the messages that a `session_channel` carries.
[[nodiscard]] bool is_for_sessions(const message& content);
/// Returns true for the answers whose size depends on the clients or the application.
[[nodiscard]] bool is_answer_with_data(const message& content);
/// Returns true for directory frames and barriers: they go to all peers, and no lane keeps them.
[[nodiscard]] bool is_bookkeeping(const message& content);
/// Returns the message that refuses a request, or replaces an answer that cannot be sent, or
/// nothing for other messages.
[[nodiscard]] std::optional<request_refusal> refusal_of(const message& content,
                                                        std::string_view reason);
/// Returns what a node answers if it has no server for the message, or none any more, or nothing
/// for messages that need no answer.
[[nodiscard]] std::optional<message> denial_of(const message& content);
/// Returns the selection by which the message is routed, or null if rooms do not limit its targets.
[[nodiscard]] const selection* selection_of(const message& content);
/// Returns what happens to the message while its receiver cannot be reached. Events that are not
/// volatile, commands and reports of losses are held. Requests are not.
[[nodiscard]] retention retention_of(const message& content);
/// Returns the time at which a message was issued, or null if its type has none.
[[nodiscard]] time_point* issue_time_of(message& content);

/// Returns the `serial` of a message, or null if it has none or is volatile.
[[nodiscard]] std::uint64_t* serial_of(message& content);

/// Returns the `serial` of a leave, a disconnect or a close. It is 0 for other messages, and for
/// a removal from before the two nodes met.
[[nodiscard]] std::uint64_t removal_serial_of(const message& content);

/// Returns the sockets that a leave, a disconnect or a close selects, or null for other messages.
[[nodiscard]] const selection* removal_selection_of(const message& content);

}  // namespace gossamer::cluster
