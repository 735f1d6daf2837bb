// Fills in the variables `${name}` in the values of a load test's script, and matches the server's
// answers against the script's patterns.
//
// Pure.
#pragma once

#include <boost/json/value.hpp>

#include <string_view>

namespace gossamer::bench {

/// Replaces `${name}` and `${name % N}` in all strings. If the reference is the whole string, the
/// variable's value keeps its type. `$${` stands for `${`.
/// Errors: throws std::invalid_argument for an unknown variable or a malformed reference.
[[nodiscard]] boost::json::value filled(const boost::json::value& form,
                                        const boost::json::object& variables);

/// Returns true if `form` has `${name}` or `${name % N}`, escaped or not.
[[nodiscard]] bool refers_to(std::string_view form, std::string_view name);

/// Returns true if `actual` has all that `pattern` has. It may have more members and further
/// elements. The string `*` in a pattern matches anything.
[[nodiscard]] bool matches(const boost::json::value& pattern, const boost::json::value& actual);

}  // namespace gossamer::bench
