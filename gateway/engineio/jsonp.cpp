// Escapes and unescapes the payloads of JSONP polling, in which old browsers load answers as
// scripts and post their packets in forms.
#include "gateway/engineio/jsonp.hpp"

#include "gateway/engineio/errc.hpp"
#include "gateway/engineio/query.hpp"
#include "gossamer/ascii.hpp"

#include <algorithm>
#include <cstddef>
#include <iterator>

namespace gossamer::engineio {
namespace {

// Appends a JSON string, with U+2028 and U+2029 escaped: they end a line in script, not in JSON.
void append_script_string(std::string& output, std::string_view text) {
  const std::string quoted = json_string(text);
  std::string_view rest = quoted;
  constexpr std::string_view separators = "\xe2\x80";
  for (auto offset = rest.find(separators); offset != std::string_view::npos;
       offset = rest.find(separators)) {
    output += rest.substr(0, offset);
    const char last = offset + 2 < rest.size() ? rest[offset + 2] : '\0';
    if (last == '\xa8' || last == '\xa9') {
      output += last == '\xa8' ? "\\u2028" : "\\u2029";
      rest.remove_prefix(offset + 3);
    } else {
      output += separators;
      rest.remove_prefix(offset + 2);
    }
  }
  output += rest;
}

// `\n` becomes a line feed. Of several backslashes before an n, one is removed.
std::string unescaped(std::string_view text) {
  std::string output;
  output.reserve(text.size());
  std::size_t backslashes = 0;
  for (const char character : text) {
    if (character == 'n' && backslashes > 0) {
      output.pop_back();
      output += backslashes == 1 ? '\n' : 'n';
    } else {
      output += character;
    }
    backslashes = character == '\\' ? backslashes + 1 : 0;
  }
  return output;
}

}  // namespace

std::string jsonp_answer(std::string_view index, std::string_view payload) {
  std::string script = "___eio[";
  std::copy_if(index.begin(), index.end(), std::back_inserter(script), is_digit);
  script += "](";
  append_script_string(script, payload);
  script += ");";
  return script;
}

std::optional<std::string> jsonp_body(std::string_view form) {
  std::optional<std::string_view> raw_payload;
  query_reader reader(form);
  while (const auto field = reader.next()) {
    if (!component_is(field->name, "d")) continue;
    if (raw_payload) return std::nullopt;
    raw_payload = field->value;
  }
  if (!raw_payload) return std::nullopt;
  return unescaped(decode_component(*raw_payload));
}

}  // namespace gossamer::engineio
