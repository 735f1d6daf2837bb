// Reads a load test scenario that a user has written in TOML. docs/reference/bench.md has the
// format.
//
// A form is a text or JSON value that may refer to variables as `${name}`. The built-in variables
// are `client`, `run` and `round`.
//
// Pure.
#pragma once

#include "runtime/base/time.hpp"

#include <boost/json/value.hpp>

#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <vector>

namespace gossamer::bench {

struct script {
  /// One instruction. A loop is stored as a step `repeat`, the loop's body, and a step `again`.
  struct step {
    enum class kind : std::uint8_t { emit, expect, wait, repeat, again };
    kind action = kind::wait;
    std::string label;         // Names the step in reports.
    boost::json::value event;  // For `emit` and `expect`, the event's name and arguments.
    std::optional<boost::json::value> ack;  // For `emit`, the pattern that the ack must match.
    /// Maps each variable to save to a JSON pointer into the answer's arguments.
    std::map<std::string, std::string> saves;
    duration wait_min{};  // A `wait` lasts a random time from `wait_min` to `wait_max`.
    duration wait_max{};
    std::uint64_t count = 0;  // For `again`, the number of rounds. 0 repeats until the test ends.
    std::size_t first = 0;    // For `again`, the index of the first step of the loop's body.
    [[nodiscard]] bool awaits() const { return ack || action == kind::expect; }
  };

  std::optional<boost::json::value> auth;
  boost::json::object variables;
  std::vector<step> steps;
  std::set<std::string, std::less<>> expected;  // The names of the events that steps expect.

  /// Returns one client's variables, including the built-in variables. If a variable is a list, the
  /// clients take one element each, in turn.
  [[nodiscard]] boost::json::object variables_of(std::size_t client, std::uint32_t run) const;
};

/// Returns a client's `auth` object as JSON, with the built-in variables filled in. Returns an
/// empty text if there is no `form`.
/// Errors: throws std::invalid_argument for an unknown variable or a malformed reference.
[[nodiscard]] std::string auth_text(const std::optional<boost::json::value>& form,
                                    std::size_t client, std::uint32_t run);

/// Fills in the built-in variables in a part of a request, such as a header. A `form` that refers
/// to neither `client` nor `run` stays as it is, because its `${` may be meant for the server.
/// Errors: throws std::invalid_argument for an unknown variable or a malformed reference.
[[nodiscard]] std::string request_text(std::string form, std::size_t client, std::uint32_t run);

/// Errors: throws std::invalid_argument, which names the file, the line and what is wrong.
[[nodiscard]] script read_script(std::string_view text, const std::string& file_name);

}  // namespace gossamer::bench
