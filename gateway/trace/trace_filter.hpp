// Decides which lines one run of `gossamer trace` shows, and gives them their JSON form.
//
// Pure.
#pragma once

#include "gossamer/trace_note.hpp"
#include "runtime/base/field_codec.hpp"

#include <boost/describe/class.hpp>

#include <cstdint>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <vector>

namespace gossamer::tracing {

/// A line is shown if `user`, `room`, `socket` or `key` matches it. An empty name matches nothing.
struct trace_filter {
  static constexpr std::size_t name_bytes_max = 1024;

  std::string id;  // Names the trace. The command chooses the id at random.
  std::string user;
  std::string room;
  std::string socket;
  bool shows_payloads = false;
  /// A key of affinity, which matches a note's detail `key`.
  std::optional<std::string> key{};

  [[nodiscard]] bool is_valid() const;
  /// Returns true if `socket` is this socket id, or the alias that logs and traces show for the id.
  [[nodiscard]] bool matches_socket(std::string_view candidate) const;
  /// Returns true if a room is the filter's room, or belongs to its socket or user. Any room whose
  /// name ends with the user's id counts as the user's, so a trace also shows an emit that has a
  /// wrong prefix.
  [[nodiscard]] bool matches_rooms(std::span<const std::string> rooms) const;
  [[nodiscard]] bool matches(const trace_note& note) const;
};
BOOST_DESCRIBE_STRUCT(trace_filter, (), (id, user, room, socket, shows_payloads, key))

template <class Io>
void fields(Io& io, trace_filter& filter) {
  std::string key = filter.key.value_or("");
  io(filter.id, filter.user, filter.room, filter.socket, filter.shows_payloads, key);
  if (std::same_as<Io, wire::field_reader> && !key.empty()) filter.key = std::move(key);
}

/// Returns the note as the JSON fields of a line. It cuts long texts and lists, and repairs their
/// UTF-8, so the result takes a few KiB at most.
[[nodiscard]] boost::json::object fields_of(const trace_note& note);

}  // namespace gossamer::tracing
