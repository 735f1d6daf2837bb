// Parses which entries of a room's history a request asks for.
#include "gateway/program/backend/history_range.hpp"

#include "gateway/program/backend/json_fields.hpp"

#include <algorithm>

namespace gossamer::backend {
namespace {

bool take_range(json_reader& reader, bool is_start, history_range& range) {
  return take_null(reader) || take_empty_array(reader) ||
         reader.each_member([&](std::string_view name) {
           if (is_start && name != "last" && name != "since")
             return reader.fail("a start has last or since");
           return read_range_field(reader, name, range);
         });
}

}  // namespace

std::size_t history_range::count() const {
  constexpr std::size_t default_count = 100;
  return last || limit ? std::min(last.value_or(count_max), limit.value_or(count_max))
                       : default_count;
}

bool read_range_field(json_reader& reader, std::string_view name, history_range& range) {
  if (name != "last" && name != "since" && name != "before" && name != "limit")
    return reader.fail("unknown field");
  if (take_null(reader)) return true;
  if (name == "limit")
    return read_integer(reader, range.limit.emplace(), 1, history_range::count_max);
  if (range.last || range.since || range.before)
    return reader.fail("give only one of last, since and before");
  if (name == "last")
    return read_integer(reader, range.last.emplace(), 0, history_range::count_max);
  return reader.string((name == "since" ? range.since : range.before).emplace());
}

outcome<history_range> read_range(std::string_view json, bool is_start) {
  history_range range;
  json_reader reader(json.empty() ? "null" : json);
  if (take_range(reader, is_start, range)) return range;
  return failure{"bad_arguments", "the second argument: " + reader.take_error().message()};
}

outcome<std::map<std::string, history_range>> read_starts(std::string_view auth_json) {
  std::map<std::string, history_range> starts;
  json_reader reader(auth_json.empty() ? "{}" : auth_json);
  const bool is_read =
      reader.next() != json_kind::object || reader.each_member([&](std::string_view name) {
        if (name != "history") return !reader.take().empty();
        return take_null(reader) || take_empty_array(reader) ||
               reader.each_member([&](std::string_view room) {
                 return take_range(reader, true, starts[std::string(room)]);
               });
      });
  if (is_read) return starts;
  return failure{"bad_arguments", "auth." + reader.take_error().message()};
}

}  // namespace gossamer::backend
