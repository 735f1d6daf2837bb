// JSONP polling, for browsers without cross-origin requests: answers are scripts, POSTs are forms.
#pragma once

#include <optional>
#include <string>
#include <string_view>

namespace gossamer::engineio {

/// Returns the script `___eio[0]("...");` with the payload as a string. `index` is the value of the
/// query parameter `j`; only its digits are used. The payload must be valid UTF-8.
[[nodiscard]] std::string jsonp_answer(std::string_view index, std::string_view payload);

/// Returns the payload in a form's body: the field `d`, unescaped, in valid UTF-8. Since forms
/// change line feeds, clients write them as `\n`, and double a backslash before an n. Returns
/// nothing unless there is exactly one `d`; the reference implementation ignores such a body too.
[[nodiscard]] std::optional<std::string> jsonp_body(std::string_view form);

}  // namespace gossamer::engineio
