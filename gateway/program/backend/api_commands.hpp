// The bodies of the HTTP API; docs/reference/openapi.json describes them.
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
  std::optional<double> until{};  // seconds since 1970
  history_range range{};
  std::optional<std::string> replaces{};
  bool is_deletion = false;  // The position in `replaces` was given as `deletes`.

  [[nodiscard]] bool selects_nobody() const { return !all && to.empty(); }
  [[nodiscard]] bool bars_rooms() const { return op == route::leave && until; }
};

/// Those of a batch, or else one. Errors: bad_request, with the place and the rule.
[[nodiscard]] outcome<std::vector<command>> read_commands(route op, std::string_view body);

/// False for an event that exceeds the limits for clients, which other nodes would drop.
[[nodiscard]] bool reaches_other_nodes(const command& instruction);

}  // namespace gossamer::backend
