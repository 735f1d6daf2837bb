// Writes and reads the *content* of an actor's message: the names of its types, and its values. The
// bytes are CAF's. The size of each value travels apart from them, so that a program whose type has
// another layout refuses the value instead of misreading it.
//
// Runs on: any thread.
#pragma once

#include "runtime/base/wire.hpp"

#include <caf/binary_deserializer.hpp>
#include <caf/binary_serializer.hpp>
#include <caf/error.hpp>
#include <caf/message.hpp>

#include <string>
#include <string_view>

namespace gossamer::detail {

/// The text that replaces the context of an error if this program cannot read it.
inline constexpr const char* unreadable_context =
    "the reason has a type that is not registered here, or has changed";

/// Returns the name of a type in the message that the program has not registered, or an empty text.
/// Without this test, CAF would complain on stderr for each such message.
[[nodiscard]] std::string unknown_type_in(const caf::actor_system& system,
                                          const caf::type_erased_tuple& content);

/// Writes `content`, whose types must be registered, and appends each value's size to `sizes`.
[[nodiscard]] caf::error write_content(caf::binary_serializer& sink,
                                       const caf::type_erased_tuple& content, std::string& sizes);

/// Reads a content. Without `sizes`, which release 0.8 does not send, no size is checked.
/// Errors: `caf::sec::unknown_type` for a type that is not registered or does not fit its value,
/// with a text that begins with the type's name; CAF's other errors for damaged bytes.
[[nodiscard]] caf::error read_content(caf::binary_deserializer& source, wire::reader sizes,
                                      caf::message& content);

/// Returns true if `content` has the input types of a typed actor's signature, as CAF spells it.
[[nodiscard]] bool has_signature(const caf::actor_system& system,
                                 const caf::type_erased_tuple& content, std::string_view signature);

}  // namespace gossamer::detail
