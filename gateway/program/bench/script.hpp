// A user's scenario, read from TOML. docs/bench.md has the format.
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
  /// A loop is `repeat`, its steps, and `again`.
  struct step {
    enum class kind : std::uint8_t { emit, expect, wait, repeat, again };
    kind action = kind::wait;
    std::string label;                         // for people
    boost::json::value event;                  // emit, expect: the name and the arguments
    std::optional<boost::json::value> ack;     // emit: a pattern
    std::map<std::string, std::string> saves;  // variable -> JSON pointer into the arguments
    duration wait_min{};                       // wait
    duration wait_max{};
    std::uint64_t count = 0;  // again: how often; 0 is until the test ends
    std::size_t first = 0;    // again: the loop's first step
    [[nodiscard]] bool awaits() const { return ack || action == kind::expect; }
  };

  std::optional<boost::json::value> auth;
  boost::json::object variables;
  std::vector<step> steps;
  std::set<std::string, std::less<>> expected;  // the names of events

  /// With `client`, `run` and `round`. Of a list, the clients take one element each, in turn.
  [[nodiscard]] boost::json::object variables_of(std::size_t client, std::uint32_t run) const;
};

/// As JSON, with the built-in variables. Empty if there is no `form`.
/// Errors: see `filled`.
[[nodiscard]] std::string auth_text(const std::optional<boost::json::value>& form,
                                    std::size_t client, std::uint32_t run);

/// A part of a request, such as a header, with the built-in variables. A `form` that refers to
/// neither `client` nor `run` stays as it is, because its `${` may be meant for the server.
/// Errors: see `filled`.
[[nodiscard]] std::string request_text(std::string form, std::size_t client, std::uint32_t run);

/// Errors: throws std::invalid_argument, which names the file, the line and what is wrong.
[[nodiscard]] script read_script(std::string_view text, const std::string& file_name);

}  // namespace gossamer::bench
