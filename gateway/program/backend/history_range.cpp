#include "gateway/program/backend/history_range.hpp"

#include "gateway/program/backend/json_fields.hpp"

#include <algorithm>

namespace gossamer::backend {
namespace {

bool take_range(json_reader& in, bool is_start, history_range& into) {
  return take_null(in) || take_empty_array(in) || in.each_member([&](std::string_view name) {
    if (is_start && name != "last" && name != "since") return in.fail("a start has last or since");
    return read_range_field(in, name, into);
  });
}

}  // namespace

std::size_t history_range::count() const {
  constexpr std::size_t usual = 100;
  return last || limit ? std::min(last.value_or(count_max), limit.value_or(count_max)) : usual;
}

bool read_range_field(json_reader& in, std::string_view name, history_range& into) {
  if (name != "last" && name != "since" && name != "before" && name != "limit")
    return in.fail("unknown field");
  if (take_null(in)) return true;
  if (name == "limit") return read_integer(in, into.limit.emplace(), 1, history_range::count_max);
  if (into.last || into.since || into.before)
    return in.fail("give only one of last, since and before");
  if (name == "last") return read_integer(in, into.last.emplace(), 0, history_range::count_max);
  return in.string((name == "since" ? into.since : into.before).emplace());
}

outcome<history_range> read_range(std::string_view json, bool is_start) {
  history_range range;
  json_reader in(json.empty() ? "null" : json);
  if (take_range(in, is_start, range)) return range;
  return failure{"bad_arguments", "the second argument: " + in.take_error().message()};
}

outcome<std::map<std::string, history_range>> read_starts(std::string_view auth_json) {
  std::map<std::string, history_range> all;
  json_reader in(auth_json.empty() ? "{}" : auth_json);
  const bool is_read = in.next() != json_kind::object || in.each_member([&](std::string_view name) {
    if (name != "history") return !in.take().empty();
    return take_null(in) || take_empty_array(in) || in.each_member([&](std::string_view room) {
      return take_range(in, true, all[std::string(room)]);
    });
  });
  if (is_read) return all;
  return failure{"bad_arguments", "auth." + in.take_error().message()};
}

}  // namespace gossamer::backend
