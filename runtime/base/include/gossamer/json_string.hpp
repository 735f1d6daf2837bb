// Writes text as a JSON string. Text inside the program is UTF-8 with one exception: an unpaired
// surrogate, which JavaScript strings may contain, is stored as its three bytes in WTF-8. Writing
// converts it back to `\udXXX`.
#pragma once

#include <string>
#include <string_view>

namespace gossamer {

/// Appends `text` in quotes, escaped like JSON.stringify. Invalid UTF-8 becomes U+FFFD, so that we
/// always send valid text messages.
void append_json_string(std::string& output, std::string_view text);
/// True if `text` needs no escapes in a JSON string: it is printable ASCII without quotes or
/// backslashes.
[[nodiscard]] bool is_plain_json(std::string_view text);

}  // namespace gossamer
