#include "gateway/program/bench/script_values.hpp"

#include "runtime/base/plain_text.hpp"

#include <boost/json/serialize.hpp>

#include <algorithm>
#include <charconv>
#include <fmt/format.h>
#include <stdexcept>

namespace gossamer::bench {
namespace {

namespace json = boost::json;

json::value value_of(std::string_view reference, const json::object& variables) {
  const auto percent = reference.find('%');
  const auto name = stripped(reference.substr(0, percent));
  const auto* const found = variables.if_contains(name);
  if (found == nullptr) {
    const bool has_operator = name.find_first_of("+*/ ") != std::string_view::npos;
    throw std::invalid_argument(fmt::format("unknown variable '{}'{}", name,
                                            has_operator ? ": % is the only operator" : ""));
  }
  if (percent == std::string_view::npos) return *found;
  const auto digits = stripped(reference.substr(percent + 1));
  std::int64_t divisor = 0;
  const auto read = std::from_chars(digits.data(), digits.data() + digits.size(), divisor);
  if (read.ptr != digits.data() + digits.size() || divisor <= 0 || !found->is_int64()) {
    throw std::invalid_argument(
        fmt::format("${{{}}}: % needs a whole number on both sides, and no 0", reference));
  }
  return found->get_int64() % divisor;
}

json::value filled_text(std::string_view form, const json::object& variables) {
  std::string text;
  for (std::string_view rest = form;;) {
    const auto begin = rest.find("${");
    text += rest.substr(0, begin);
    if (begin == std::string_view::npos) return json::string(text);
    const bool is_escaped = begin != 0 && rest[begin - 1] == '$';
    rest.remove_prefix(begin + 2);
    if (is_escaped) {
      text += '{';
      continue;
    }
    const auto end = rest.find('}');
    if (end == std::string_view::npos) throw std::invalid_argument("a ${ has no }");
    json::value found = value_of(rest.substr(0, end), variables);
    if (end + 3 == form.size()) return found;
    text += found.is_string() ? std::string(found.get_string()) : json::serialize(found);
    rest.remove_prefix(end + 1);
  }
}

}  // namespace

json::value filled(const json::value& form, const json::object& variables) {
  if (form.is_string()) return filled_text(form.get_string(), variables);
  json::value copy = form;
  if (auto* const items = copy.if_array()) {
    for (auto& each : *items) each = filled(each, variables);
  } else if (auto* const members = copy.if_object()) {
    for (auto& each : *members) each.value() = filled(each.value(), variables);
  }
  return copy;
}

bool refers_to(std::string_view form, std::string_view name) {
  for (auto begin = form.find("${"); begin != std::string_view::npos; begin = form.find("${")) {
    form.remove_prefix(begin + 2);
    if (stripped(form.substr(0, form.find_first_of("%}$"))) == name) return true;
  }
  return false;
}

bool matches(const json::value& pattern, const json::value& got) {
  if (pattern.is_string() && pattern.get_string() == "*") return true;
  if (const auto* const items = pattern.if_array()) {
    return got.is_array() && got.get_array().size() >= items->size() &&
           std::equal(items->begin(), items->end(), got.get_array().begin(), matches);
  }
  if (const auto* const members = pattern.if_object()) {
    return got.is_object() && std::ranges::all_of(*members, [&got](const auto& each) {
             const auto* const found = got.get_object().if_contains(each.key());
             return found != nullptr && matches(each.value(), *found);
           });
  }
  if (pattern.is_number() && got.is_number() && (pattern.is_double() || got.is_double())) {
    return pattern.to_number<double>() == got.to_number<double>();
  }
  return pattern == got;
}

}  // namespace gossamer::bench
