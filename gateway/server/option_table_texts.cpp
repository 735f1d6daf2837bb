// Sets options from the texts in files, flags and environment variables.
#include "gateway/server/option_table.hpp"
#include "gossamer/ascii.hpp"
#include "runtime/base/plain_text.hpp"
#include "runtime/base/units.hpp"

#include <algorithm>
#include <charconv>
#include <concepts>
#include <fmt/format.h>
#include <fmt/ranges.h>
#include <type_traits>

namespace gossamer {
namespace {

template <std::integral T>
bool read(const std::string& text, T& output) {
  const auto* end = text.data() + text.size();
  const auto [parsed_end, error] = std::from_chars(text.data(), end, output);
  return error == std::errc() && parsed_end == end;
}
bool read(const std::string& text, milliseconds& output) {
  std::int64_t count = 0;
  const bool is_number = read(text, count);
  output = milliseconds(count);
  return is_number;
}
bool read(const std::string& text, bool& output) {
  output = lower_case(text) == "true" || text == "1";
  return output || lower_case(text) == "false" || text == "0";
}
bool read(const std::string& text, std::string& output) {
  output = text;
  return true;
}

// Only a named value loses its capitals, because they matter in a path or an interface's name.
std::string canonical_text(const std::string& text, const allowed_values& allowed) {
  const std::string name = lower_case(text);
  return std::ranges::contains(allowed.names, std::string_view(name)) ? name : text;
}

}  // namespace

bool takes_unit(const option& entry) {
  return std::holds_alternative<milliseconds*>(entry.value) || entry.allowed.words == "bytes";
}

bool set_value(const option& entry, const std::vector<std::string>& texts) {
  const auto read_all = [&](auto* output) {
    if constexpr (std::is_same_v<decltype(output), std::vector<std::string>*>) {
      *output = texts;
      for (std::string& item : *output) item = canonical_text(item, entry.allowed);
      return true;
    } else {
      if (texts.size() != 1) return false;
      const auto with_unit =
          std::is_same_v<decltype(output), milliseconds*> ? read_milliseconds : read_byte_count;
      const auto number = takes_unit(entry) ? with_unit(texts.front()) : std::nullopt;
      return read(number ? std::to_string(*number) : canonical_text(texts.front(), entry.allowed),
                  *output);
    }
  };
  return std::visit(read_all, entry.value) && is_allowed(entry);
}

std::string wrong_value(std::string_view name, const option& entry,
                        const std::vector<std::string>& texts) {
  if (entry.allowed.is_secret) return fmt::format("{}: must be {}", name, allowed_text(entry));
  const std::string value_text = fmt::format("{}", fmt::join(texts, ","));
  const bool has_unit =
      takes_unit(entry) &&
      value_text.find_first_of("0123456789") < value_text.find_first_not_of("0123456789") &&
      value_text.back() > '9';
  const char* const units = entry.allowed.words == "bytes"
                                ? "; the units are B, kB, MB, GB, TB, KiB, MiB, GiB and TiB"
                                : "; the units are ms, s, min, h and d";
  const bool has_fraction = takes_unit(entry) && value_text.contains('.');
  return fmt::format("{} = '{}': must be {}{}{}", name, value_text, allowed_text(entry),
                     has_fraction ? ", and a whole number of them" : "", has_unit ? units : "");
}

std::vector<std::string> texts_in(std::string_view variable, const option& entry) {
  if (!std::holds_alternative<std::vector<std::string>*>(entry.value)) {
    return {std::string(entry.allowed.keeps_blanks ? variable : stripped(variable))};
  }
  std::vector<std::string> items;
  while (!variable.empty()) {
    const auto end =
        std::min(variable.find(entry.allowed.is_text_or_list ? '\n' : ','), variable.size());
    if (const auto item = stripped(variable.substr(0, end)); !item.empty())
      items.emplace_back(item);
    variable.remove_prefix(std::min(end + 1, variable.size()));
  }
  return items;
}

std::string variable_of(std::string_view name) {
  std::string variable = "GOSSAMER_";
  for (const char character : name) {
    const bool is_small = character >= 'a' && character <= 'z';
    variable += character == '.' ? '_'
                : is_small       ? static_cast<char>(character - 'a' + 'A')
                                 : character;
  }
  return variable;
}

}  // namespace gossamer
