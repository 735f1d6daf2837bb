#include "gateway/tokens/foreign_json.hpp"

#include "runtime/base/plain_text.hpp"
#include "runtime/base/utf8.hpp"

namespace gossamer::tokens {

std::string_view bare_text(std::string_view text) {
  constexpr std::string_view byte_order_mark = "\xEF\xBB\xBF";
  // PHP prints one for each included file that has it.
  for (text = stripped(text); text.starts_with(byte_order_mark);)
    text = stripped(text.substr(byte_order_mark.size()));
  return text;
}

std::optional<std::string_view> object_text(std::string_view text) {
  text = bare_text(text);
  if (!is_utf8(text) || !is_json(text)) return std::nullopt;
  if (text.starts_with('{')) return text;
  json_reader in(text);
  return take_empty_array(in) ? std::optional<std::string_view>("{}") : std::nullopt;
}

bool take_null(json_reader& in) {
  return in.next() == json_kind::null && !in.take().empty();
}

bool take_empty_array(json_reader& in) {
  if (in.next() != json_kind::array) return false;
  const auto begin = in.position();
  if (in.each_item([](std::size_t) { return false; })) return true;
  in.rewind(begin);
  return false;
}

}  // namespace gossamer::tokens
