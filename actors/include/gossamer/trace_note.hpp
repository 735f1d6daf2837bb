// A line that a program adds to `gossamer trace`; see `server::trace`.
#pragma once

#include <boost/json/object.hpp>

#include <string>
#include <vector>

namespace gossamer {

/// A trace shows the note if the trace follows the note's user, its socket or one of its rooms.
struct trace_note {
  std::string kind;
  std::string user{};
  std::string socket{};
  std::vector<std::string> rooms{};
  /// Further fields of the line. Long texts and lists are cut.
  boost::json::object details{};
};

}  // namespace gossamer
