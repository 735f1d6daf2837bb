// Parses and checks the request bodies of the HTTP API; docs/reference/openapi.json describes them.
// The members of `command` are named after the fields of these bodies.
//
// Pure.
#pragma once

#include "gateway/program/backend/api_routes.hpp"
#include "gateway/program/backend/grant.hpp"
#include "gateway/program/backend/history_range.hpp"
#include "gossamer/args.hpp"
#include "gossamer/errc.hpp"

#include <chrono>
#include <cstddef>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

namespace gossamer::backend {

struct command {
  route op = route::emit;
  bool all = false;
  names to{};
  names except{};
  std::string event{};
  args arguments{};
  bool is_volatile = false;
  bool reconnect = false;
  names rooms{};
  std::chrono::milliseconds timeout{5'000};
  std::size_t limit = 1'000;
  std::string room{};
  std::string user{};
  std::optional<double> until{};  // The end of a revocation in seconds since 1970, or 0 to lift it.
  bool bar = true;
  history_range range{};
  std::optional<std::string> replaces{};
  bool is_deletion = false;  // The position in `replaces` was given as `deletes`.

  [[nodiscard]] bool selects_nobody() const { return !all && to.empty(); }
};

/// Returns the commands of a batch, or the single command of another route.
/// Errors: bad_request, whose message names the wrong field and its rule.
[[nodiscard]] outcome<std::vector<command>> read_commands(route op, std::string_view body);

/// Returns false if the command's event has so long a name, or so deep arguments, that other nodes
/// would drop it.
[[nodiscard]] bool reaches_other_nodes(const command& instruction);

}  // namespace gossamer::backend
