// The values of a script: `${name}` in its strings, and patterns for what the server sends.
//
// Pure.
#pragma once

#include <boost/json/value.hpp>

#include <string_view>

namespace gossamer::bench {

/// Replaces `${name}` and `${name % N}` in all strings. If that is the whole string, the value
/// keeps its type. `$${` stands for `${`. Errors: throws std::invalid_argument for an unknown
/// variable or a malformed reference.
[[nodiscard]] boost::json::value filled(const boost::json::value& form,
                                        const boost::json::object& variables);

/// True if `form` has `${name}` or `${name % N}`, escaped or not.
[[nodiscard]] bool refers_to(std::string_view form, std::string_view name);

/// `actual` may have more members and further elements than `pattern`. The string `*` matches
/// anything.
[[nodiscard]] bool matches(const boost::json::value& pattern, const boost::json::value& actual);

}  // namespace gossamer::bench
