// Finds the receiver of a message, and the answer to give if there is no such receiver.
//
// Pure.
#pragma once

#include "runtime/cluster/link_settings.hpp"
#include "runtime/cluster/message.hpp"

#include <optional>
#include <string>
#include <string_view>

namespace gossamer::cluster {

/// The name in a message that a scope belongs to: of a namespace, an Engine.IO server or a
/// service. Null if it has none.
[[nodiscard]] std::string* scoped_name_of(message& content);
/// True for the messages that a `session_channel` carries.
[[nodiscard]] bool is_for_sessions(const message& content);
/// True for the answers whose size depends on the clients or the application.
[[nodiscard]] bool is_answer_with_data(const message& content);
/// True for directory frames and barriers: they go to all peers, and no lane keeps them.
[[nodiscard]] bool is_bookkeeping(const message& content);
/// The message that refuses a request, or replaces an answer that cannot be sent. Empty for other
/// messages.
[[nodiscard]] std::optional<request_refusal> refusal_of(const message& content,
                                                        std::string_view reason);
/// What a node answers if it has no server for the message, or none any more. Empty for messages
/// that need no answer.
[[nodiscard]] std::optional<message> denial_of(const message& content);
/// Which sockets the message is for, or null if it is for the whole node.
[[nodiscard]] const selection* selection_of(const message& content);
/// Events that are not volatile, commands and reports of losses are held. Requests are not.
[[nodiscard]] retention retention_of(const message& content);
/// The time at which a message was issued. Null if its type has none.
[[nodiscard]] time_point* issue_time_of(message& content);

/// The `serial` of a message, or null if it has none or is volatile.
[[nodiscard]] std::uint64_t* serial_of(message& content);

/// The `serial` of a leave, a disconnect or a close. It is 0 for other messages, and for those of
/// release 0.3.
[[nodiscard]] std::uint64_t removal_serial_of(const message& content);

/// The sockets that a leave, a disconnect or a close selects. Null for other messages.
[[nodiscard]] const selection* removal_selection_of(const message& content);

}  // namespace gossamer::cluster
