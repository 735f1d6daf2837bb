// Option values as texts: in files, flags and environment variables.
#include "gateway/server/option_table.hpp"
#include "runtime/base/plain_text.hpp"

#include <algorithm>
#include <charconv>
#include <concepts>
#include <fmt/format.h>
#include <fmt/ranges.h>
#include <type_traits>

namespace gossamer {
namespace {

template <std::integral T>
bool read(const std::string& text, T& to) {
  const auto* end = text.data() + text.size();
  const auto [stopped, failed] = std::from_chars(text.data(), end, to);
  return failed == std::errc() && stopped == end;
}
bool read(const std::string& text, milliseconds& to) {
  std::int64_t count = 0;
  const bool is_number = read(text, count);
  to = milliseconds(count);
  return is_number;
}
bool read(const std::string& text, bool& to) {
  to = text == "true" || text == "1";
  return to || text == "false" || text == "0";
}
bool read(const std::string& text, std::string& to) {
  to = text;
  return true;
}

}  // namespace

bool set_value(const option& which, const std::vector<std::string>& texts) {
  const auto read_all = [&](auto* to) {
    if constexpr (std::is_same_v<decltype(to), std::vector<std::string>*>) {
      *to = texts;
      return true;
    } else {
      return texts.size() == 1 && read(texts.front(), *to);
    }
  };
  return std::visit(read_all, which.value) && is_allowed(which);
}

std::string wrong_value(std::string_view name, const option& which,
                        const std::vector<std::string>& texts) {
  if (which.allowed.is_secret) return fmt::format("{}: must be {}", name, allowed_text(which));
  return fmt::format("{} = '{}': must be {}", name, fmt::join(texts, ","), allowed_text(which));
}

std::vector<std::string> texts_in(std::string_view variable, const option& of) {
  if (!std::holds_alternative<std::vector<std::string>*>(of.value)) {
    return {std::string(of.allowed.keeps_blanks ? variable : stripped(variable))};
  }
  std::vector<std::string> items;
  while (!variable.empty()) {
    const auto end =
        std::min(variable.find(of.allowed.is_text_or_list ? '\n' : ','), variable.size());
    if (const auto one = stripped(variable.substr(0, end)); !one.empty()) items.emplace_back(one);
    variable.remove_prefix(std::min(end + 1, variable.size()));
  }
  return items;
}

std::string variable_of(std::string_view name) {
  std::string out = "GOSSAMER_";
  for (const char c : name) {
    const bool is_small = c >= 'a' && c <= 'z';
    out += c == '.' ? '_' : is_small ? static_cast<char>(c - 'a' + 'A') : c;
  }
  return out;
}

}  // namespace gossamer
