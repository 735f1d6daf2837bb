// What one `gossamer trace` follows, and the form of its lines.
//
// Pure.
#pragma once

#include "gossamer/trace_note.hpp"

#include <boost/describe/class.hpp>

#include <cstdint>
#include <span>
#include <string>
#include <string_view>
#include <vector>

namespace gossamer::tracing {

/// A line is shown if any of the three names matches it. An empty one matches nothing.
struct trace_filter {
  static constexpr std::size_t name_bytes_max = 1024;

  std::string id;  // The command chooses it at random.
  std::string user;
  std::string room;
  std::string socket;
  bool shows_payloads = false;

  [[nodiscard]] bool is_valid() const;
  /// The filter may also have the alias that logs and traces show for the id.
  [[nodiscard]] bool matches_socket(std::string_view candidate) const;
  /// A room counts as the user's if its name ends with the id, which also finds a wrong prefix.
  [[nodiscard]] bool matches_rooms(std::span<const std::string> rooms) const;
  [[nodiscard]] bool matches(const trace_note& note) const;
};
BOOST_DESCRIBE_STRUCT(trace_filter, (), (id, user, room, socket, shows_payloads))

template <class Io>
void fields(Io& io, trace_filter& filter) {
  io(filter.id, filter.user, filter.room, filter.socket, filter.shows_payloads);
}

/// Cuts long texts and lists, and repairs their UTF-8. The result takes a few KiB at most.
[[nodiscard]] boost::json::object fields_of(const trace_note& note);

}  // namespace gossamer::tracing
